// The editor for a list, set, sorted set, hash or stream. Items are loaded one page at a time.
/** @import {CollectionType, ItemPage, Target} from "./items.js" */
import { useAccess } from "../base/access.js";
import { Confirm, ErrorMessage, fieldOf, Pending, SearchInput, ShowMore } from "../base/components.js";
import { count, Expiry } from "../base/format.js";
import { html, useEffect, useRef, useState } from "../base/library.js";
import { navigate } from "../base/route.js";
import { fromBinary, parseName, percentDecode, percentEncode, toBinary } from "./bytes.js";
import { FORMATS } from "./formats.js";
import { readMore, run, TYPES } from "./items.js";
import { readSummary } from "./record.js";
import { binaryOf, readable } from "./redis.js";

const LABEL_LENGTH_MAX = 80;

/**
 * Shows a collection's size, which a listing does not contain. `name` is a binary string.
 * @param {{keyspace: Keyspace, name: string, etag: string}} props
 */
export function ItemCount({ keyspace, name, etag }) {
    const [summary, setSummary] = useState(/** @type {CollectionSummary | null} */ (null));
    useEffect(() => {
        readSummary(keyspace, percentEncode(fromBinary(name))).then(setSummary, () => setSummary(null));
    }, [etag]);
    return summary && count(summary.count, "item");
}

/**
 * The properties of a dialog that changes a collection.
 * @typedef {{title: string, verb: string, danger?: boolean, body: Children,
 *     apply: (data: FormData) => Promise<unknown>}} Change
 */

/**
 * @param {Promise<unknown>} write
 * @param {string} message the error if the write has changed nothing
 */
async function expectChange(write, message = "Another client has changed or removed it. Refresh, and try again.") {
    if (!(await write)) throw new Error(message);
}

/**
 * @param {string} label
 * @param {string} text
 */
const inputFor = (label, text, hint = "") =>
    html`<label>${label}${hint} <${label === "Value" ? "textarea" : "input"} name=${label} class="mono" rows="8"
        autocapitalize="off" autocomplete="off" spellcheck=${false} defaultValue=${text} /></label>`;

/** @type {(type: CollectionType, target: Target) => Change} */
const addition = ({ noun, inputs, add }, target) => ({
    title: `Add ${noun}`,
    verb: "Add",
    body: inputs.map((label) => inputFor(label, "")),
    apply: (data) => {
        const values = inputs.map((label) => binaryOf(fieldOf(data, label)));
        return expectChange(add(target, values), `This ${noun} already exists.`);
    },
});

/** @type {(type: CollectionType, target: Target, item: string[]) => Change} */
function modification({ noun, columns, edit }, target, item) {
    const bytes = fromBinary(item[1]);
    const isText = FORMATS.text.print(bytes) !== null;
    const format = isText ? FORMATS.text : FORMATS.hex;
    return {
        title: `Edit ${noun} ${readable(item[0], LABEL_LENGTH_MAX)}`,
        verb: "Save",
        body: inputFor(columns[1], format.print(bytes) ?? "", isText ? "" : " (hexadecimal)"),
        apply: async (data) => {
            const value = toBinary(format.parse(fieldOf(data, columns[1])));
            if (edit && value !== item[1]) await expectChange(edit(target, item, value));
        },
    };
}

/** @type {(type: CollectionType, target: Target, item: string[]) => Change} */
const removal = ({ noun, remove }, target, item) => ({
    title: `Remove this ${noun}?`,
    verb: "Remove",
    danger: true,
    body: html`<pre>${item.map((cell) => readable(cell, LABEL_LENGTH_MAX)).join("\n")}</pre>`,
    apply: () => expectChange(remove(target, item)),
});

/** @type {(target: Target) => Change} */
const expiration = (target) => ({
    title: "Set the TTL",
    verb: "Save",
    body: html`<label>Seconds until the key is deleted <input name="ttl" type="number" min="1" placeholder="Never" /></label>`,
    apply: (data) => {
        const seconds = Number(fieldOf(data, "ttl"));
        return seconds ? run(target, "EXPIRE", seconds) : run(target, "PERSIST");
    },
});

/** @type {(target: Target) => Change} */
const deletion = (target) => ({
    title: "Delete this key?",
    verb: "Delete",
    danger: true,
    body: html`<p>The key ${readable(target.key, LABEL_LENGTH_MAX)} and all its items will be deleted from the keyspace ${target.keyspace}.</p>`,
    apply: () => run(target, "DEL"),
});

/**
 * Loads the items that contain `text`, and starts again whenever the summary has been reloaded.
 * @param {Target} target
 * @param {CollectionSummary} summary
 * @param {string} text
 */
function useItems(target, summary, text) {
    const [state, setState] = useState(/** @type {{page?: ItemPage, error?: Error}} */ ({}));
    const latest = useRef(0);
    /** @param {ItemPage} from */
    const load = async (from) => {
        const number = ++latest.current;
        const result = await readMore(TYPES[summary.type], target, from, text).then(
            (page) => ({ page, error: undefined }),
            (error) => ({ error }),
        );
        if (number === latest.current) setState((old) => ({ ...old, ...result }));
    };
    useEffect(() => {
        load({ items: [], next: "" });
    }, [summary, text]);
    return { ...state, load };
}

/** @param {{keyspace: Keyspace, name: string, summary: CollectionSummary, reload: () => void, onChanged: () => void}} props */
export function Collection({ keyspace, name, summary, reload, onChanged }) {
    const type = TYPES[summary.type];
    const target = { keyspace: keyspace.name, key: toBinary(percentDecode(name)) };
    const { canWrite } = useAccess();
    const [text, setText] = useState("");
    const [change, setChange] = useState(/** @type {Change | null} */ (null));
    const { page, error, load } = useItems(target, summary, parseName(text));
    if (!page) return html`<${Pending} error=${error} retry=${reload} />`;
    /** @param {FormData} data */
    const apply = async (data) => {
        await change?.apply(data);
        onChanged();
        // A collection is deleted with its last item.
        if (await run(target, "EXISTS").catch(() => true)) reload();
        else navigate("keys", keyspace.name);
    };
    /** @type {(label: string, describe: () => Change, item?: string[]) => Children} */
    const opener = (label, describe, item) =>
        html`<button type="button" class=${item && "plain"} aria-label=${item && `${label} ${readable(item[0], LABEL_LENGTH_MAX)}`}
            onClick=${() => setChange(describe())}>${label}</button>`;
    const rows = page.items.map(
        (item) => html`<tr>${item.map((cell) => html`<td class="mono"><div>${readable(cell)}</div></td>`)}
            ${canWrite && html`<td>${type.edit && opener("Edit", () => modification(type, target, item), item)}${opener("Remove", () => removal(type, target, item), item)}</td>`}</tr>`,
    );
    const actions = [
        opener(`Add ${type.noun}`, () => addition(type, target)),
        opener("Set TTL", () => expiration(target)),
        opener("Delete", () => deletion(target)),
    ];
    return html`
        <p class="quiet">${type.label} · ${count(summary.count, type.noun)}
            ${summary.expires && html` · <${Expiry} time=${summary.expires} />`}</p>
        <p class="row"><button type="button" onClick=${reload}>Refresh</button>${canWrite && actions}</p>
        <${SearchInput} aria-label="Search the items" placeholder="Search the items, and press Enter" search=${setText} />
        <table class=${`collection ${summary.type}`} aria-label="Items">
            <thead><tr>${type.columns.map((column) => html`<th scope="col">${column}</th>`)}
                ${canWrite && html`<th scope="col"><span class="hidden">Actions</span></th>`}</tr></thead>
            <tbody>${rows}</tbody>
        </table>
        ${text && rows.length === 0 && html`<p role="status">No item ${page.next !== null && "so far "}contains this text.</p>`}
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${page.next === null ? null : () => load(page)} />
        ${change && html`<${Confirm} ...${change} action=${apply} onClose=${() => setChange(null)}>${change.body}<//>`}`;
}
