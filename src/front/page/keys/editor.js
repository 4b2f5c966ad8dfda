// The panel that shows one key of any type, and the form for a new key.
/** @import {AnyChange} from "./actions.js" */
/** @import {CollectionType, Target} from "./items.js" */
/** @import {Write} from "./write.js" */
import { useAccess } from "../base/access.js";
import { Form, fieldOf, Pending, Select } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { NAME_TAKEN } from "../base/errors.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { randomHex } from "../offline/storage.js";
import { ChangeDialog, draftsOf } from "./actions.js";
import {
    fromBinary,
    fullName,
    nameText,
    parseName,
    percentDecode,
    percentEncode,
    shortName,
    toBinary,
} from "./bytes.js";
import { Collection } from "./collection.js";
import { inputFor, submittedInput } from "./item-changes.js";
import { TYPE_LABELS, TYPES } from "./items.js";
import { isAddressable, MISSING, readKey } from "./record.js";
import { binaryOf } from "./redis.js";
import { LargeString, StringEditor } from "./string.js";
import { submittedTtl, TtlField } from "./ttl.js";
import { EMPTY, submittedBytes } from "./viewer.js";
import { isFree, stringWrite, ttlCommands, write } from "./write.js";

/** @param {string} name a percent-encoded key */
const labelOf = (name) => shortName(percentDecode(name));

const NOT_ADDRESSABLE =
    "The page cannot open this key, because a URL cannot contain it. Use the console or a Redis client.";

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

/**
 * Reopens the dialogs that the user has left with typed text. Their items may no longer exist.
 * @param {{target: Target, start: (change: AnyChange) => void}} props
 */
function UnfinishedChanges({ target, start }) {
    const buttons = drafts.keys(draftsOf(target)).flatMap((id) => {
        /** @type {{change?: AnyChange}} */
        const { change } = drafts.baseOf(id) ?? {};
        return change
            ? [
                  html`<button key=${id} type="button" class="plain" onClick=${() => start(change)}>${change.title}</button>`,
              ]
            : [];
    });
    return (
        buttons.length > 0 && html`<p class="row card notice" role="group" aria-label="Unsaved">Unsaved: ${buttons}</p>`
    );
}

/**
 * Reads a key, and again whenever `revision` changes. `reload` resolves when the key has been read once more.
 * @param {Keyspace} keyspace
 * @param {string} name
 * @param {number} revision
 */
function useKey(keyspace, name, revision) {
    const [state, setState] = useState(/** @type {{current?: KeyState, error?: Error}} */ ({}));
    const latest = useRef(0);
    const reload = async () => {
        const number = ++latest.current;
        const result = await readKey(keyspace, name).then(
            (current) => ({ current, error: undefined }),
            (error) => ({ error }),
        );
        if (number === latest.current) setState((old) => ({ ...old, ...result }));
    };
    useEffect(() => {
        if (isAddressable(name)) reload();
    }, [revision]);
    return { ...state, reload };
}

/**
 * `name` is the percent-encoded key. `onChanged` must change `revision`.
 * @param {{keyspace: Keyspace, name: string, revision: number, onChanged: () => void}} props
 */
export function Editor({ keyspace, name, revision, onChanged }) {
    const { current, error, reload } = useKey(keyspace, name, revision);
    const [change, start] = useState(/** @type {AnyChange | null} */ (null));
    const target = { keyspace, key: toBinary(percentDecode(name)) };
    const full = fullName(percentDecode(name));
    return html`<${Panel} keyspace=${keyspace} title=${labelOf(name)}>
        ${full !== labelOf(name) && html`<details><summary>Full key</summary><pre>${full}</pre></details>`}
        ${isAddressable(name) ? (error || !current) && html`<${Pending} error=${error} retry=${reload} />` : html`<p>${NOT_ADDRESSABLE}</p>`}
        ${!change && html`<${UnfinishedChanges} ...${{ target, start }} />`}
        ${current === MISSING && html`<p role="status">This key does not exist.</p>`}
        ${current && html`<${StringEditor} ...${{ target, current, start, reload, onChanged }} />`}
        ${current?.size !== undefined && html`<${LargeString} ...${{ target, current, start }} />`}
        ${current?.count !== undefined && html`<${Collection} key=${current.type} summary=${current} ...${{ target, start, reload }} />`}
        ${change && html`<${ChangeDialog} key=${change.name} ...${{ change, target, onChanged }} onClose=${() => start(null)} />`}
    <//>`;
}

/**
 * Links to the keys that have drafts, other than the open key. The tree may no longer show these keys.
 * @param {{keyspace: Keyspace, openName?: string}} props
 */
export function UnsavedKeys({ keyspace, openName }) {
    const names = new Set(drafts.keys(`key ${keyspace.name} `).map((id) => id.split(" ")[2]));
    const links = [...names]
        .filter((name) => name !== openName)
        .map((name) => html`<a href=${hrefOf("keys", keyspace.name, name)}>${labelOf(name)}</a>`);
    return links.length > 0 && html`<p class="row">Unsaved changes: ${links}</p>`;
}

/**
 * A collection is created with its first item, because an empty one cannot exist.
 * @param {Target} target
 * @param {CollectionType | undefined} type is undefined for a string
 * @param {FormData} data
 * @returns {Write}
 */
function creation(target, type, data) {
    const ttl = submittedTtl(data);
    if (!type) return stringWrite(target, MISSING, { bytes: submittedBytes(data, EMPTY), ttl });
    const values = type.inputs.map((label) => submittedInput(data, label));
    return {
        conditions: [isFree(target.key)],
        commands: [type.add(target.key, values), ...ttlCommands(target.key, ttl)],
    };
}

/**
 * The form that creates a key. It fails if the key already exists.
 * @param {{keyspace: Keyspace, onChanged: () => void}} props
 */
export function NewKey({ keyspace, onChanged }) {
    const draftId = `new key ${keyspace.name}`;
    const { prefix } = useAccess();
    /** @type {[string, unknown]} */
    const [id] = useState(() => drafts.baseOf(draftId) ?? randomHex());
    const [typeName, setTypeName] = useState(() => drafts.get(draftId)?.get("type") ?? "string");
    const type = TYPES[typeName];
    /** @param {FormData} data */
    const submit = async (data) => {
        const target = { keyspace, key: parseName(fieldOf(data, "key")) };
        const name = percentEncode(fromBinary(target.key));
        if (!isAddressable(name)) throw new Error(NOT_ADDRESSABLE);
        if (!(await write(target, creation(target, type, data), id))) throw new Error(NAME_TAKEN);
        onChanged();
        navigate("keys", keyspace.name, name);
    };
    const cancel = () => {
        drafts.delete(draftId);
        navigate("keys", keyspace.name);
    };
    return html`<${Panel} keyspace=${keyspace} title=${`New key in ${keyspace.name}`}>
        <${Form} draftId=${draftId} draftBase=${id} submit=${submit}>
            <label>Key <input name="key" required autofocus autocapitalize="off" autocomplete="off" defaultValue=${nameText(binaryOf(prefix))} /></label>
            ${keyspace.mode === "strong" && html`<${Select} label="Type" name="type" options=${TYPE_LABELS} onChange=${(event) => setTypeName(event.currentTarget.value)} />`}
            ${(type?.inputs ?? ["Value"]).map((label) => inputFor(label, draftId))}
            <${TtlField} />
            <p class="row"><button class="primary">Save</button><button type="button" onClick=${cancel}>Cancel</button></p>
        <//>
    <//>`;
}
