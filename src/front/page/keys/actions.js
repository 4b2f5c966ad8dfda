// The dialogs that rename a key, set its TTL or delete it. They use Redis commands, so they work for all types.
/** @import {Target} from "./items.js" */
import { Confirm, fieldOf } from "../base/components.js";
import { html } from "../base/library.js";
import { navigate } from "../base/route.js";
import { fromBinary, fullName, parseName, percentEncode, shortName } from "./bytes.js";
import { run } from "./items.js";
import { isTtlUnchanged, submittedTtl, TtlField } from "./ttl.js";

/**
 * A dialog that changes a key. `apply` resolves to the key's new name, if it has one.
 * @typedef {{title: string, verb: string, danger?: boolean, body: Children,
 *     apply: (data: FormData) => Promise<{newName: string} | undefined>}} Change
 */

/** @type {(target: Target) => Change} */
export const renaming = (target) => ({
    title: "Rename this key",
    verb: "Rename",
    body: html`<label>New name <input name="name" class="mono" required autocapitalize="off" autocomplete="off"
        spellcheck=${false} defaultValue=${fullName(fromBinary(target.key))} /></label>`,
    apply: async (data) => {
        const text = fieldOf(data, "name");
        if (text === fullName(fromBinary(target.key))) return undefined;
        const newName = parseName(text);
        if (!(await run(target, "RENAMENX", newName))) throw new Error("A key with this name already exists.");
        return { newName };
    },
});

/** @type {(target: Target, expires?: string | null) => Change} */
export const expiration = (target, expires) => ({
    title: "Set the TTL",
    verb: "Save",
    body: html`<${TtlField} expires=${expires} />`,
    apply: async (data) => {
        if (isTtlUnchanged(data)) return;
        const seconds = submittedTtl(data);
        await (seconds === null ? run(target, "PERSIST") : run(target, "EXPIRE", seconds));
    },
});

/** @type {(target: Target, contents: string) => Change} */
export const deletion = (target, contents) => ({
    title: "Delete this key?",
    verb: "Delete",
    danger: true,
    body: html`<p>The key ${shortName(fromBinary(target.key))} and ${contents} will be deleted from the keyspace ${target.keyspace}.</p>`,
    apply: async () => {
        await run(target, "DEL");
    },
});

/**
 * Shows a change's dialog. Afterwards it follows the key to its new name, reloads it, or closes it if it is gone.
 * @param {{change: Change, target: Target, reload: () => void, onChanged: () => void, onClose: () => void}} props
 */
export function ChangeDialog({ change, target, reload, onChanged, onClose }) {
    /** @param {FormData} data */
    const action = async (data) => {
        const result = await change.apply(data);
        onChanged();
        if (result) navigate("keys", target.keyspace, percentEncode(fromBinary(result.newName)));
        else if (await run(target, "EXISTS").catch(() => true)) reload();
        else navigate("keys", target.keyspace);
    };
    return html`<${Confirm} ...${change} action=${action} onClose=${onClose}>${change.body}<//>`;
}
