// The editor for one key. Saving and deleting are conditional on the version that the user has seen.
/** @import {Change} from "./actions.js" */
import { useAccess } from "../base/access.js";
import { ActionButton, Confirm, Form, fieldOf, Pending, Select } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { count, Expiry, size } from "../base/format.js";
import { html, useCallback, useEffect, useLayoutEffect, useRef, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { urlOf } from "../base/url.js";
import { ChangeDialog, deletion, expiration, renaming } from "./actions.js";
import { fromText, fullName, percentDecode, percentEncode, shortName, toBinary } from "./bytes.js";
import { Collection, inputFor, submittedInput } from "./collection.js";
import { display } from "./formats.js";
import { run, TYPE_LABELS, TYPES } from "./items.js";
import { isAddressable, pathOf, readAnyType, readIfExists, remove, write } from "./record.js";
import { call } from "./redis.js";
import { WriteState } from "./state.js";
import { remainingTtl, submittedTtl, TtlField } from "./ttl.js";
import { EMPTY, submittedBytes, ValueField } from "./viewer.js";

/**
 * `name` is the percent-encoded key.
 * @typedef {{keyspace: Keyspace, name: string, onChanged: () => void}} EditorProps
 */

const PRECONDITION_FAILED = 412;
const NOT_FOUND = 404;

/** @param {string} name */
const labelOf = (name) => shortName(percentDecode(name));

/**
 * @param {Keyspace} keyspace
 * @param {string} name
 */
const draftIdOf = (keyspace, name) => `key ${keyspace.name} ${name}`;

const NOT_ADDRESSABLE =
    "The page cannot open this key, because a URL cannot contain it. Use the console or a Redis client.";

/** @type {(keyspace: Keyspace, name: string) => import("./items.js").Target} */
const targetOf = (keyspace, name) => ({ keyspace: keyspace.name, key: toBinary(percentDecode(name)) });

/** @param {{record: LoadedRecord, keep: (version: ValueVersion) => Promise<void>}} props */
function Conflicts({ record, keep }) {
    const { canWrite } = useAccess();
    if (record.conflicts.length === 0) return null;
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
 * Shows the value that another client wrote while the user was editing.
 * @param {{record: KeyRecord}} props
 */
function CurrentValue({ record }) {
    const reason = record.etag === null ? "none, because the key was deleted" : "too large to display";
    return html`<div class="card" role="status"><p><strong>Current value:</strong> ${!record.bytes && reason}</p>
        ${record.bytes && html`<pre>${display(record.bytes).text}</pre>`}</div>`;
}

/** @param {EditorProps & {record: LoadedRecord, reload: () => void, onRename: () => void}} props */
function EditForm({ keyspace, name, record, reload, onChanged, onRename }) {
    const draftId = draftIdOf(keyspace, name);
    const { canWrite } = useAccess();
    const [isDeleting, setDeleting] = useState(false);
    const [isSaved, setSaved] = useState(false);
    const [reverts, setReverts] = useState(0);
    const [newer, setNewer] = useState(/** @type {KeyRecord | null} */ (null));
    // A restored draft keeps its original ETag, so that saving fails if the key has changed since editing began.
    const [draftEtag, setDraftEtag] = useState(() => drafts.get(draftId)?.get("etag")?.toString());
    const etag = newer ? newer.etag : (draftEtag ?? record.etag);
    const reset = () => {
        drafts.delete(draftId);
        setDraftEtag(undefined);
        setNewer(null);
        reload();
    };
    /**
     * If another client has changed the key, the write fails and the form shows the newer value. The next attempt
     * overwrites that value.
     * @param {Bytes} bytes
     * @param {number | null} ttl
     */
    const save = async (bytes, ttl) => {
        try {
            await write(keyspace, name, bytes, etag, ttl);
        } catch (error) {
            if (error.status !== PRECONDITION_FAILED) throw error;
            setNewer(await readIfExists(keyspace, name));
            throw new Error("Another client has changed this key since you opened it. Save again to overwrite it.");
        }
        reset();
        setSaved(true);
        onChanged();
    };
    /** @param {FormData} data */
    const submit = (data) => save(submittedBytes(data, record.bytes), submittedTtl(data, record.expires));
    /** @param {ValueVersion} version */
    const keep = (version) => save(version.bytes, remainingTtl(version.expires));
    const revert = () => {
        reset();
        setReverts(reverts + 1);
    };
    const deleteKey = async () => {
        if (etag !== null) await remove(keyspace, name, etag);
        drafts.delete(draftId);
        onChanged();
        navigate("keys", keyspace.name);
    };
    const status = isSaved ? "Saved." : draftEtag !== undefined && "Your unsaved changes were restored.";
    const state = keyspace.first_wins
        ? html`<${WriteState} key=${record.etag} ...${{ keyspace, name, record }} />`
        : record.state;
    const buttons = html`<button class="primary">Save</button>
        <button type="button" onClick=${revert}>Revert</button>
        ${keyspace.mode === "strong" && html`<button type="button" onClick=${onRename}>Rename</button>`}
        <button type="button" onClick=${() => setDeleting(true)}>Delete</button>`;
    return html`
        <p class="quiet">${size(record.bytes.length)}${record.state && html` · ${state}`}
            ${record.expires && html` · <${Expiry} time=${record.expires} />`}</p>
        <${Conflicts} record=${record} keep=${keep} />
        <${Form} key=${`${record.etag} ${record.expires} ${reverts}`} draftId=${draftId} submit=${submit} onInput=${() => setSaved(false)}>
            <input type="hidden" name="etag" value=${draftEtag ?? record.etag} />
            <${ValueField} bytes=${record.bytes} draftId=${draftId} readOnly=${!canWrite} onFormatChange=${() => setSaved(false)} />
            ${canWrite && html`<${TtlField} expires=${record.expires} />`}
            ${newer && html`<${CurrentValue} record=${newer} />`}
            <p class="row">${canWrite && buttons}
                <a href=${urlOf(pathOf(keyspace, name))} download=${labelOf(name)}>Download</a>
                <span role="status">${status}</span></p>
        <//>
        ${
            isDeleting &&
            html`<${Confirm} title="Delete this key?" verb="Delete" danger action=${deleteKey} onClose=${() => setDeleting(false)}>
            <p>The key ${labelOf(name)} will be deleted from the keyspace ${keyspace.name}, unless another client has changed it since you opened it.</p>
        <//>`
        }`;
}

/**
 * The panel that holds the editor. On a narrow screen it is above the tree, so it scrolls into view when it opens.
 * @param {{keyspace: Keyspace, title: string, children: Children}} props
 */
function Panel({ keyspace, title, children }) {
    const heading = useRef(/** @type {HTMLElement | null} */ (null));
    useLayoutEffect(() => {
        heading.current?.scrollIntoView({ block: "nearest" });
    }, []);
    return html`<section class="editor" aria-labelledby="key">
        <div class="heading"><h2 id="key" ref=${heading}>${title}</h2><a href=${hrefOf("keys", keyspace.name)}>Close</a></div>
        ${children}
    </section>`;
}

/** @param {{keyspace: Keyspace, name: string, record: UnloadedRecord, start: (change: Change) => void}} props */
function LargeValue({ keyspace, name, record, start }) {
    const { canWrite } = useAccess();
    const target = targetOf(keyspace, name);
    const buttons = html`<p class="row">
        <button type="button" onClick=${() => start(expiration(target, record.expires))}>Set TTL</button>
        <button type="button" onClick=${() => start(renaming(target))}>Rename</button>
        <button type="button" onClick=${() => start(deletion(target, "its value"))}>Delete</button></p>`;
    return html`<p>This value is too large to display (${size(record.size)}). <a href=${urlOf(pathOf(keyspace, name))} download=${labelOf(name)}>Download it</a></p>
        ${record.expires && html`<p class="quiet sentence"><${Expiry} time=${record.expires} /></p>`}
        ${canWrite && keyspace.mode === "strong" && buttons}`;
}

/** @param {EditorProps} props */
export function Editor({ keyspace, name, onChanged }) {
    const [content, setContent] = useState(/** @type {{record?: KeyRecord, summary?: CollectionSummary}} */ ({}));
    const { record, summary } = content;
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const [change, setChange] = useState(/** @type {Change | null} */ (null));
    const target = targetOf(keyspace, name);
    const load = useCallback(() => {
        if (!isAddressable(name)) return;
        readAnyType(keyspace, name)
            .catch((thrown) => {
                // The draft of a key that has been deleted or has expired can still be saved.
                if (thrown.status !== NOT_FOUND || !drafts.has(draftIdOf(keyspace, name))) throw thrown;
                return { record: { bytes: EMPTY, etag: null, conflicts: [] } };
            })
            .then((loaded) => {
                setContent(loaded);
                setError(null);
            }, setError);
    }, [keyspace.name, name]);
    useEffect(load, [load]);
    const full = fullName(percentDecode(name));
    return html`<${Panel} keyspace=${keyspace} title=${labelOf(name)}>
        ${full !== labelOf(name) && html`<details><summary>Full key</summary><pre>${full}</pre></details>`}
        ${isAddressable(name) ? (error || !(record || summary)) && html`<${Pending} error=${error} retry=${load} />` : html`<p>${NOT_ADDRESSABLE}</p>`}
        ${summary && html`<${Collection} key=${summary.type} ...${{ keyspace, name, summary, onChanged }} reload=${load} />`}
        ${record?.bytes && html`<${EditForm} ...${{ keyspace, name, record, onChanged }} reload=${load} onRename=${() => setChange(renaming(target))} />`}
        ${record?.bytes === null && html`<${LargeValue} ...${{ keyspace, name, record }} start=${setChange} />`}
        ${change && html`<${ChangeDialog} ...${{ change, target, onChanged }} reload=${load} onClose=${() => setChange(null)} />`}
    <//>`;
}

/**
 * Links to the keys that have drafts, other than the open key. The tree may no longer show these keys.
 * @param {{keyspace: Keyspace, openName?: string}} props
 */
export function UnsavedKeys({ keyspace, openName }) {
    const start = draftIdOf(keyspace, "");
    const links = [...drafts.keys()]
        .flatMap((id) => (id.startsWith(start) ? id.slice(start.length) : []))
        .filter((name) => name !== openName)
        .map((name) => html`<a href=${hrefOf("keys", keyspace.name, name)}>${labelOf(name)}</a>`);
    return links.length > 0 && html`<p class="row">Unsaved changes: ${links}</p>`;
}

/**
 * Creates a collection with its first item, because an empty one cannot exist.
 * @param {import("./items.js").Target} target
 * @param {import("./items.js").CollectionType} type
 * @param {FormData} data
 */
async function createCollection(target, { inputs, add }, data) {
    const ttl = submittedTtl(data);
    const [command, ...words] = add(inputs.map((label) => submittedInput(data, label)));
    if (await run(target, "EXISTS")) throw new Error("A key with this name already exists.");
    const expiry = ttl === null ? [] : [["EXPIRE", target.key, ttl]];
    await call(target.keyspace, ["MULTI"], [command, target.key, ...words], ...expiry, ["EXEC"]);
}

/**
 * The form that creates a key. It fails if the key already exists.
 * @param {Omit<EditorProps, "name">} props
 */
export function NewKey({ keyspace, onChanged }) {
    const draftId = `new key ${keyspace.name}`;
    const { prefix } = useAccess();
    const [typeName, setTypeName] = useState(() => drafts.get(draftId)?.get("type") ?? "string");
    const type = TYPES[typeName];
    /** @param {FormData} data */
    const submit = async (data) => {
        const key = percentEncode(fromText(fieldOf(data, "key")));
        if (!isAddressable(key)) throw new Error(NOT_ADDRESSABLE);
        if (type) await createCollection(targetOf(keyspace, key), type, data);
        else await write(keyspace, key, submittedBytes(data, EMPTY), null, submittedTtl(data));
        onChanged();
        navigate("keys", keyspace.name, key);
    };
    const cancel = () => {
        drafts.delete(draftId);
        navigate("keys", keyspace.name);
    };
    const fields = (type?.inputs ?? ["Value"]).map((label) =>
        label === "Value" ? html`<${ValueField} key=${label} bytes=${EMPTY} draftId=${draftId} />` : inputFor(label),
    );
    return html`<${Panel} keyspace=${keyspace} title=${`New key in ${keyspace.name}`}>
        <${Form} draftId=${draftId} submit=${submit}>
            <label>Key <input name="key" required autofocus autocapitalize="off" autocomplete="off" defaultValue=${prefix} /></label>
            ${keyspace.mode === "strong" && html`<${Select} label="Type" name="type" options=${TYPE_LABELS} onChange=${(event) => setTypeName(event.currentTarget.value)} />`}
            ${fields}
            <${TtlField} />
            <p class="row"><button class="primary">Save</button><button type="button" onClick=${cancel}>Cancel</button></p>
        <//>
    <//>`;
}
