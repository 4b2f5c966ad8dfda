// The editor for a string and its TTL.
/** @import {AnyChange} from "./actions.js" */
/** @import {Edit} from "./conflict.js" */
/** @import {Target} from "./items.js" */
import { useAccess } from "../base/access.js";
import { ActionButton, Form, NOT_SUBMITTED } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { count, Expiry, size } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { urlOf } from "../base/url.js";
import { randomHex } from "../offline/storage.js";
import { deletion, draftsOf, expiration, renaming } from "./actions.js";
import { fromBinary, percentEncode, shortName, toBinary } from "./bytes.js";
import { OF_KEY, useEdit } from "./conflict.js";
import { display } from "./formats.js";
import { pathOf } from "./record.js";
import { WriteState } from "./state.js";
import { describeTtl, submittedTtl, TtlField } from "./ttl.js";
import { submittedBytes, ValueField } from "./viewer.js";
import { stringWrite, write } from "./write.js";

/**
 * `reload` resolves when `current` has been read again.
 * @typedef {{target: Target, current: KeyState, start: (change: AnyChange) => void, reload: () => Promise<unknown>,
 *     onChanged: () => void}} StringProps
 */

/** @param {{target: Target, children: Children}} props */
function DownloadLink({ target: { keyspace, key }, children }) {
    const bytes = fromBinary(key);
    return html`<a href=${urlOf(pathOf(keyspace, percentEncode(bytes)))} download=${shortName(bytes)}>${children}</a>`;
}

/**
 * The versions that were written concurrently in an optimistic keyspace.
 * @param {Pick<StringProps, "target" | "onChanged"> & {record: LoadedRecord}} props
 */
function ConcurrentVersions({ target, record, onChanged }) {
    const { canWrite } = useAccess();
    if (record.conflicts.length === 0) return null;
    /** @param {ValueVersion} version */
    const keep = async ({ bytes, expires }) => {
        const isWritten = await write(target, stringWrite(target, { ...record, expires }, { bytes }), randomHex());
        onChanged();
        if (!isWritten) throw new Error("Another client has changed this key. Look at its versions again.");
    };
    const versions = [record, ...record.conflicts].map(
        (version) => html`<li class="card"><pre>${display(version.bytes).text}</pre>
            ${canWrite && html`<${ActionButton} action=${() => keep(version)}>Keep this version<//>`}</li>`,
    );
    return html`<section class="versions">
        <p>This key has <strong>${count(versions.length, "conflicting version")}</strong>.${canWrite && " Keep one, or save a new value to replace them all."}</p>
        <ul class="cards">${versions}</ul>
    </section>`;
}

/**
 * An untouched value is sent only if the key has lost its string.
 * @param {LoadedRecord} opened
 * @returns {Edit<KeyState>}
 */
function stringEdit(opened) {
    /** @type {(seen: KeyState, data: FormData) => {bytes?: Bytes, ttl: TtlChange}} */
    const changeOf = (seen, data) => {
        const bytes = submittedBytes(data, opened.bytes);
        const isUntouched = toBinary(bytes) === toBinary(opened.bytes) && seen.bytes;
        return { bytes: isUntouched ? undefined : bytes, ttl: submittedTtl(data) };
    };
    return {
        ...OF_KEY,
        seen: opened,
        plan(target, seen, data) {
            const change = changeOf(seen, data);
            return change.bytes || change.ttl !== undefined ? stringWrite(target, seen, change) : null;
        },
        mine(seen, data) {
            const { bytes = seen.bytes, ttl } = changeOf(seen, data);
            return { value: bytes && toBinary(bytes), note: describeTtl(seen.expires, ttl) };
        },
    };
}

/** @param {StringProps & {status: string, restart: (status: string) => Promise<void>, onEdited: () => void}} props */
function StringForm({ target, current, start, status, restart, onEdited }) {
    const { canWrite } = useAccess();
    const draftId = draftsOf(target);
    // A restored draft keeps the version on which it is based.
    /** @type {[{opened: LoadedRecord, id: string}, unknown]} */
    const [base] = useState(
        () => drafts.baseOf(draftId) ?? { opened: /** @type {LoadedRecord} */ (current), id: randomHex() },
    );
    const [isRestored] = useState(() => drafts.has(draftId));
    const { opened } = base;
    const edit = useEdit(target, stringEdit(opened), base.id);
    /** @param {FormData} data */
    const submit = async (data) => {
        const applied = await edit.submit(data);
        if (applied !== false) await restart(applied ? "Saved." : "There were no changes to save.");
        return NOT_SUBMITTED; // The form has been replaced, or shows a conflict.
    };
    const exists = current.bytes && !edit.conflict;
    const buttons = html`<button class="primary">${edit.conflict ? "Save mine" : "Save"}</button>
        <button type="button" onClick=${() => restart("")}>${edit.conflict ? "Keep theirs" : "Revert"}</button>
        ${exists && target.keyspace.mode === "strong" && html`<button type="button" onClick=${() => start(renaming(target, opened))}>Rename</button>`}
        ${exists && html`<button type="button" onClick=${() => start(deletion(target, opened))}>Delete</button>`}`;
    return html`<${Form} draftId=${draftId} draftBase=${base} submit=${submit} onInput=${onEdited}>
        <${ValueField} bytes=${opened.bytes} draftId=${draftId} readOnly=${!canWrite} onFormatChange=${onEdited} />
        ${canWrite && html`<${TtlField} expires=${opened.expires} />`}
        ${edit.conflict}
        <p class="row">${canWrite && buttons}
            ${exists && html`<${DownloadLink} target=${target}>Download<//>`}
            <span role="status">${status || (isRestored && "Your unsaved changes were restored.")}</span></p>
    <//>`;
}

/**
 * It also shows the draft of a key that no longer holds a string.
 * @param {StringProps} props
 */
export function StringEditor(props) {
    const { target, current, reload, onChanged } = props;
    const [status, setStatus] = useState("");
    const [restarts, setRestarts] = useState(0);
    /** @param {string} message */
    const restart = async (message) => {
        drafts.delete(draftsOf(target));
        await reload();
        setRestarts((old) => old + 1);
        setStatus(message);
        onChanged();
    };
    const record = current.bytes && /** @type {LoadedRecord} */ (current);
    if (!record && !drafts.has(draftsOf(target))) return null;
    const name = percentEncode(fromBinary(target.key));
    const state = target.keyspace.first_wins
        ? html`<${WriteState} key=${current.etag} keyspace=${target.keyspace} ...${{ name, record }} />`
        : record?.state;
    return html`
        ${
            record &&
            html`<p class="quiet">${size(record.bytes.length)}${record.state && html` · ${state}`}
                ${record.expires && html` · <${Expiry} time=${record.expires} />`}</p>
            <${ConcurrentVersions} ...${{ target, record, onChanged }} />`
        }
        <${StringForm} key=${`${current.etag} ${current.expires} ${restarts}`} ...${{ ...props, status, restart }} onEdited=${() => setStatus("")} />`;
}

/** @param {Pick<StringProps, "target" | "current" | "start">} props */
export function LargeString({ target, current, start }) {
    const { canWrite } = useAccess();
    const buttons = html`<p class="row">
        <button type="button" onClick=${() => start(expiration(current))}>Set TTL</button>
        <button type="button" onClick=${() => start(renaming(target, current))}>Rename</button>
        <button type="button" onClick=${() => start(deletion(target, current))}>Delete</button></p>`;
    return html`<p>This value is too large to display (${size(current.size ?? 0)}). <${DownloadLink} target=${target}>Download it<//></p>
        ${current.expires && html`<p class="quiet sentence"><${Expiry} time=${current.expires} /></p>`}
        ${canWrite && target.keyspace.mode === "strong" && buttons}`;
}
