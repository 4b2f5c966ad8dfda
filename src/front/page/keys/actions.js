// The dialog for a change to a key, and the changes that apply to keys of all types: renaming, the TTL and deletion.
/** @import {Edit} from "./conflict.js" */
/** @import {Target} from "./items.js" */
import { Confirm, fieldOf, NOT_SUBMITTED } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { html, useState } from "../base/library.js";
import { navigate } from "../base/route.js";
import { randomHex } from "../offline/storage.js";
import { fromBinary, nameText, parseName, percentEncode, shortName } from "./bytes.js";
import { OF_KEY, useEdit } from "./conflict.js";
import { describeTtl, submittedTtl, TtlField } from "./ttl.js";
import { hasTtlOf, hasType, hasValueOf, isFree, ttlCommands } from "./write.js";

/**
 * An Edit with its dialog. `name` tells its draft from the key's other drafts, and `overrule` replaces `verb` after a
 * conflict. `fields` gets the id of that draft.
 * @template Seen
 * @typedef {Edit<Seen> & {name: string, title: string, verb: string, overrule: string, danger?: boolean,
 *     deletesKey?: boolean, fields: (draftId: string) => Children}} KeyChange
 */

/** @typedef {KeyChange<KeyState> | KeyChange<import("./items.js").Item>} AnyChange */

/**
 * Returns the start of the ids of all drafts of a key. It is also the id of the draft of a string's value.
 * @param {Target} target
 */
export const draftsOf = ({ keyspace, key }) => `key ${keyspace.name} ${percentEncode(fromBinary(key))} `;

const GONE = "This key no longer exists.";

/** @type {(target: Target, opened: KeyState) => KeyChange<KeyState>} */
export const renaming = (target, opened) => ({
    ...OF_KEY,
    name: "rename",
    title: "Rename this key",
    verb: "Rename",
    overrule: "Rename it anyway",
    seen: opened,
    fields: () => html`<label>New name <input name="name" class="mono" required autocapitalize="off" autocomplete="off"
        spellcheck=${false} defaultValue=${nameText(target.key)} /></label>`,
    plan({ key }, seen, data) {
        const newName = parseName(fieldOf(data, "name"));
        if (newName === key) return null;
        if (seen.etag === null) throw new Error(GONE);
        return {
            conditions: [hasType(key, seen.type), isFree(newName)],
            commands: [["RENAME", key, newName]],
            newName,
        };
    },
    mine: (_, data) => ({ note: `Rename it to ${fieldOf(data, "name")}.` }),
});

/** @type {(opened: KeyState) => KeyChange<KeyState>} */
export const expiration = (opened) => ({
    ...OF_KEY,
    name: "ttl",
    title: "Set the TTL",
    verb: "Save",
    overrule: "Save mine",
    seen: opened,
    fields: () => html`<${TtlField} expires=${opened.expires} />`,
    plan({ key }, seen, data) {
        const ttl = submittedTtl(data);
        if (ttl === undefined) return null;
        if (seen.etag === null) throw new Error(GONE);
        return { conditions: [hasType(key, seen.type), hasTtlOf(key, seen)], commands: ttlCommands(key, ttl) };
    },
    mine: (seen, data) => ({ note: describeTtl(seen.expires, submittedTtl(data)) }),
});

/**
 * After a conflict, only the type is checked, because a busy key changes faster than the user can confirm.
 * @type {(target: Target, opened: KeyState) => KeyChange<KeyState>}
 */
export const deletion = (target, opened) => ({
    ...OF_KEY,
    name: "delete",
    title: "Delete this key?",
    verb: "Delete",
    overrule: "Delete it anyway",
    danger: true,
    deletesKey: true,
    seen: opened,
    fields: () =>
        html`<p>The key ${shortName(fromBinary(target.key))} and ${opened.type === "string" ? "its value" : "all its items"} will be deleted from the keyspace ${target.keyspace.name}.</p>`,
    plan({ keyspace, key }, seen) {
        if (keyspace.mode === "optimistic") return { etag: seen.etag };
        return {
            conditions: [seen === opened ? hasValueOf(key, seen) : hasType(key, seen.type)],
            commands: [["DEL", key]],
        };
    },
    mine: () => ({ note: "Delete the key, even if it changes again." }),
});

/**
 * Shows a change's dialog, or continues its draft. Afterwards it follows the key to its new name, or closes a deleted key.
 * @template Seen
 * @param {{change: KeyChange<Seen>, target: Target, onChanged: () => void, onClose: () => void}} props
 */
export function ChangeDialog({ change: requested, target, onChanged, onClose }) {
    const draftId = draftsOf(target) + requested.name;
    /** @type {[{change: KeyChange<Seen>, id: string}, unknown]} */
    const [base] = useState(() => drafts.baseOf(draftId) ?? { change: requested, id: randomHex() });
    const { change } = base;
    const { submit, conflict } = useEdit(target, change, base.id);
    /** @param {FormData} data */
    const action = async (data) => {
        const applied = await submit(data);
        if (applied === false) return NOT_SUBMITTED;
        drafts.delete(draftId);
        if (applied && "newName" in applied && applied.newName !== undefined) {
            drafts.move(draftsOf(target), draftsOf({ ...target, key: applied.newName }));
            navigate("keys", target.keyspace.name, percentEncode(fromBinary(applied.newName)));
        } else if (change.deletesKey) {
            drafts.clear(draftsOf(target));
            navigate("keys", target.keyspace.name);
        }
        return onChanged();
    };
    // After a conflict, the editor behind the dialog is out of date.
    const close = () => {
        if (conflict) onChanged();
        onClose();
    };
    return html`<${Confirm} title=${change.title} verb=${conflict ? change.overrule : change.verb} danger=${change.danger}
        ...${{ draftId, action }} onClose=${close} draftBase=${base}>${change.fields(draftId)}${conflict}<//>`;
}
