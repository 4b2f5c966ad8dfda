// A read-only view of a list, set, sorted set, hash or stream. Items are loaded one page at a time.
/** @import {Listing} from "../base/api.js" */
import { useListing } from "../base/api.js";
import { ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { count, Expiry } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { fromBinary, percentEncode } from "./bytes.js";
import { collectionPathOf, readSummary } from "./record.js";

const TEXT_LENGTH_MAX = 2000;

/** @type {Record<string, {label: string, noun: string, columns: string[]}>} */
const TYPES = {
    list: { label: "List", noun: "element", columns: ["Index", "Value"] },
    set: { label: "Set", noun: "member", columns: ["Member"] },
    zset: { label: "Sorted set", noun: "member", columns: ["Member", "Score"] },
    hash: { label: "Hash", noun: "field", columns: ["Field", "Value"] },
    stream: { label: "Stream", noun: "item", columns: ["ID", "Fields"] },
};

/**
 * Returns undefined for a string.
 * @param {string} type
 */
export const collectionLabel = (type) => TYPES[type]?.label;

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
 * Returns a part of an item as text. Bytes that are not UTF-8 are shown as base64, and long text is truncated.
 * @param {CollectionItem} item
 * @param {ItemPart} name
 */
function textOf(item, name) {
    const text = item[name] ?? `base64:${item[`${name}_base64`]}`;
    return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}… (truncated)` : text;
}

/**
 * @param {string} type
 * @param {CollectionItem} item
 * @param {number} index
 */
function cellsOf(type, item, index) {
    if (type === "list") return [index, textOf(item, "value")];
    if (type === "hash") return [textOf(item, "field"), textOf(item, "value")];
    if (type === "zset") return [textOf(item, "member"), textOf(item, "score")];
    if (type === "set") return [textOf(item, "member")];
    const fields = item.fields?.map((pair) => html`<div>${textOf(pair, "field")}: ${textOf(pair, "value")}</div>`);
    return [textOf(item, "id"), fields];
}

/** @param {{keyspace: Keyspace, name: string, summary: CollectionSummary}} props */
export function Collection({ keyspace, name, summary }) {
    /** @type {Listing<CollectionItem>} */
    const { items, error, loadMore, reload } = useListing(collectionPathOf(keyspace, name), "items");
    if (!items) return html`<${Pending} error=${error} retry=${reload} />`;
    const { label, noun, columns } = TYPES[summary.type];
    const rows = items.map(
        (item, index) => html`<tr>${cellsOf(summary.type, item, index).map((cell) => html`<td>${cell}</td>`)}</tr>`,
    );
    return html`
        <p class="quiet">${label} · ${count(summary.count, noun)}
            ${summary.expires && html` · <${Expiry} time=${summary.expires} />`}</p>
        <table class="mono collection" aria-label="Items">
            <thead><tr>${columns.map((column) => html`<th scope="col">${column}</th>`)}</tr></thead>
            <tbody>${rows}</tbody>
        </table>
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${loadMore} />
        <p class="quiet">This view is read-only. To change a collection, use a Redis client.</p>`;
}
