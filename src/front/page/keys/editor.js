// The editor for one key. Saving and deleting are conditional on the version that the user has seen.
import { useAccess } from "../base/access.js";
import { ActionButton, Confirm, ErrorMessage, Form, fieldOf, Pending } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { count, Expiry, size } from "../base/format.js";
import { html, useCallback, useEffect, useLayoutEffect, useRef, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { urlOf } from "../base/url.js";
import { fromText, fullName, percentDecode, percentEncode, shortName } from "./bytes.js";
import { Collection } from "./collection.js";
import { display, FORMATS } from "./formats.js";
import { isAddressable, pathOf, readAnyType, readIfExists, remove, write } from "./record.js";
import { WriteState } from "./state.js";

/**
 * `name` is the percent-encoded key.
 * @typedef {{keyspace: Keyspace, name: string, onChanged: () => void}} EditorProps
 */

const PRECONDITION_FAILED = 412;
const NOT_FOUND = 404;
const EMPTY = new Uint8Array();
const MINUTE = 60;
const TTLS = [
    [MINUTE, "In 1 minute"],
    [60 * MINUTE, "In 1 hour"],
    [24 * 60 * MINUTE, "In 1 day"],
    [30 * 24 * 60 * MINUTE, "In 30 days"],
];

/** @param {string} name */
const labelOf = (name) => shortName(percentDecode(name));

/**
 * @param {Keyspace} keyspace
 * @param {string} name
 */
const draftIdOf = (keyspace, name) => `key ${keyspace.name} ${name}`;

const NOT_ADDRESSABLE =
    "The page cannot open this key, because a URL cannot contain it. Use the console or a Redis client.";

/**
 * Selects a TTL. The default is to keep the key's current expiry time.
 * @param {{expires?: string | null}} props
 */
function ExpiryField({ expires }) {
    return html`<label>Expires
        <select name="ttl">
            ${expires && html`<option value="unchanged">${new Date(expires).toLocaleString()} (unchanged)</option>`}
            <option value="">Never</option>
            ${TTLS.map(([seconds, label]) => html`<option value=${seconds}>${label}</option>`)}
        </select>
    </label>`;
}

/** @param {string | null} [expires] */
function remainingTtl(expires) {
    return expires ? Math.max(1, Math.ceil((new Date(expires).getTime() - Date.now()) / 1000)) : null;
}

/**
 * @param {FormData} data
 * @param {string | null} [expires] the key's current expiry time
 */
function ttlOf(data, expires) {
    const choice = fieldOf(data, "ttl");
    if (choice === "unchanged") return remainingTtl(expires);
    return choice ? Number(choice) : null;
}

/** @param {FormData | URLSearchParams} data */
const inputOf = (data) => ({ format: fieldOf(data, "format"), text: fieldOf(data, "value") });

/**
 * Converts the editor's text to bytes. Unedited text yields the original bytes, so saving does not reformat JSON.
 * @param {{format: string, text: string}} input
 * @param {Bytes} original
 */
function bytesOf({ format, text }, original) {
    return text === FORMATS[format].print(original) ? original : FORMATS[format].parse(text, original);
}

/**
 * A text area with a format selector. Switching the format converts the text.
 * @param {{bytes: Bytes, draftId: string, onFormatChange?: () => void}} props
 */
function ValueField({ bytes, draftId, onFormatChange }) {
    const [input, setInput] = useState(() => {
        const draft = drafts.get(draftId);
        return draft ? inputOf(draft) : display(bytes);
    });
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const { canWrite } = useAccess();
    /** @param {string} format */
    const switchTo = (format) => {
        try {
            const text = FORMATS[format].print(bytesOf(input, bytes));
            if (text === null) throw new Error(`This value cannot be displayed as ${FORMATS[format].label}.`);
            setInput({ format, text });
            onFormatChange?.();
            setError(null);
        } catch (thrown) {
            setError(thrown);
        }
    };
    const choices = Object.entries(FORMATS).map(
        ([format, { label }]) => html`<label><input type="radio" name="format" value=${format}
            checked=${format === input.format} onChange=${() => switchTo(format)} /> ${label}</label>`,
    );
    // Switching the format is not an edit, so the selector's input events must not create a draft.
    return html`
        <fieldset class="choice" onInput=${(event) => event.stopPropagation()}><legend>Format</legend>${choices}</fieldset>
        <${ErrorMessage} error=${error} />
        <label>Value <textarea name="value" class="mono" rows="10" spellcheck=${false} readonly=${!canWrite} value=${input.text}
            onInput=${(event) => setInput({ ...input, text: event.currentTarget.value })}></textarea></label>`;
}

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

/** @param {EditorProps & {record: LoadedRecord, reload: () => void}} props */
function EditForm({ keyspace, name, record, reload, onChanged }) {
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
    const submit = (data) => save(bytesOf(inputOf(data), record.bytes), ttlOf(data, record.expires));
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
        <button type="button" onClick=${() => setDeleting(true)}>Delete</button>`;
    return html`
        <p class="quiet">${size(record.bytes.length)}${record.state && html` · ${state}`}
            ${record.expires && html` · <${Expiry} time=${record.expires} />`}</p>
        <${Conflicts} record=${record} keep=${keep} />
        <${Form} key=${`${record.etag} ${reverts}`} draftId=${draftId} submit=${submit} onInput=${() => setSaved(false)}>
            <input type="hidden" name="etag" value=${draftEtag ?? record.etag} />
            <${ValueField} bytes=${record.bytes} draftId=${draftId} onFormatChange=${() => setSaved(false)} />
            ${canWrite && html`<${ExpiryField} expires=${record.expires} />`}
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

/** @param {EditorProps} props */
export function Editor({ keyspace, name, onChanged }) {
    const [content, setContent] = useState(/** @type {{record?: KeyRecord, summary?: CollectionSummary}} */ ({}));
    const { record, summary } = content;
    const [error, setError] = useState(/** @type {Error | null} */ (null));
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
        ${record?.bytes && html`<${EditForm} ...${{ keyspace, name, record, onChanged }} reload=${load} />`}
        ${
            record?.bytes === null &&
            html`<p>This value is too large to display (${size(record.size)}). <a href=${urlOf(pathOf(keyspace, name))} download=${labelOf(name)}>Download it</a></p>`
        }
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
 * The form that creates a key. It fails if the key already exists.
 * @param {Omit<EditorProps, "name">} props
 */
export function NewKey({ keyspace, onChanged }) {
    const draftId = `new key ${keyspace.name}`;
    const { prefix } = useAccess();
    /** @param {FormData} data */
    const submit = async (data) => {
        const key = percentEncode(fromText(fieldOf(data, "key")));
        if (!isAddressable(key)) throw new Error(NOT_ADDRESSABLE);
        await write(keyspace, key, bytesOf(inputOf(data), EMPTY), null, ttlOf(data));
        onChanged();
        navigate("keys", keyspace.name, key);
    };
    const cancel = () => {
        drafts.delete(draftId);
        navigate("keys", keyspace.name);
    };
    return html`<${Panel} keyspace=${keyspace} title=${`New key in ${keyspace.name}`}>
        <${Form} draftId=${draftId} submit=${submit}>
            <label>Key <input name="key" required autofocus autocapitalize="off" autocomplete="off" defaultValue=${prefix} /></label>
            <${ValueField} bytes=${EMPTY} draftId=${draftId} />
            <${ExpiryField} />
            <p class="row"><button class="primary">Save</button><button type="button" onClick=${cancel}>Cancel</button></p>
        <//>
    <//>`;
}
