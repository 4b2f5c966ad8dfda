// The editor for a list, set, sorted set, hash or stream. Items are loaded one page at a time.
/** @import {AnyChange} from "./actions.js" */
/** @import {CollectionType, Item, ItemFilter, ItemPage, Target} from "./items.js" */
import { useAccess } from "../base/access.js";
import { Dialog, ErrorMessage, Pending, SearchInput, Select, ShowMore } from "../base/components.js";
import { count, Expiry, shortDuration } from "../base/format.js";
import { html, useEffect, useMemo, useRef, useState } from "../base/library.js";
import { deletion, expiration, renaming } from "./actions.js";
import { fromBinary, parseName, percentEncode } from "./bytes.js";
import { EntryTime, Groups } from "./groups.js";
import { addition, labelOf, modification, removal } from "./item-changes.js";
import { readMore, TYPES } from "./items.js";
import { readSummary } from "./record.js";
import { readable } from "./redis.js";
import { isShort, Preview, ValueField } from "./viewer.js";

const ORDERS = { ascending: "Lowest first", descending: "Highest first" };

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

/** @param {CollectionType} type */
const hasMembers = (type) => type.columns[0] === "Member";

/**
 * Returns the label and the binary string of each part of an item that holds the application's data.
 * @param {CollectionType} type
 * @param {Item} item
 */
function contentsOf(type, { name, value = "", fields }) {
    if (fields) return fields.map(([field, content]) => [labelOf(field), content]);
    return hasMembers(type) ? [["Member", name]] : [["Value", value]];
}

/** @param {{type: CollectionType, item: Item, onClose: () => void}} props */
function ItemDialog({ type, item, onClose }) {
    // Each viewer has a form of its own, which keeps its radio buttons apart from the others.
    const viewers = useMemo(
        () =>
            contentsOf(type, item).map(
                ([label, binary]) =>
                    html`<form><${ValueField} label=${label} bytes=${fromBinary(binary)} readOnly /></form>`,
            ),
        [item],
    );
    /** @param {() => void} close */
    const content = (close) =>
        html`${viewers}<p class="row end"><button type="button" onClick=${close}>Close</button></p>`;
    return html`<${Dialog} title=${labelOf(item.name)} content=${content} onClose=${onClose} />`;
}

/** @param {{type: CollectionType, item: Item, hasTtls: boolean, children: Children}} props */
function ItemRow({ type, item, hasTtls, children }) {
    const { name, value, fields, ttlMs } = item;
    const isBrief = contentsOf(type, item).every(([, binary]) => isShort(binary));
    const pairs = fields?.map(
        ([field, binary]) => html`<div>${readable(field)}: <${Preview} binary=${binary} /></div>`,
    );
    const content = html`<td class=${`mono content${isBrief ? "" : " long"}`}>${pairs ?? html`<${Preview} binary=${hasMembers(type) ? name : value} />`}</td>`;
    return html`<tr>
        ${!hasMembers(type) && html`<td class="mono name">${readable(name)}${fields && html`<${EntryTime} id=${name} />`}</td>`}
        ${content}
        ${hasMembers(type) && value !== undefined && html`<td class="mono score">${value}</td>`}
        ${hasTtls && html`<td class="ttl">${ttlMs === undefined ? "–" : shortDuration(ttlMs / 1000)}</td>`}
        <td class="buttons">${children}</td>
    </tr>`;
}

/**
 * Loads the items that pass the filter, and starts again whenever the summary has been reloaded. `shown` is the
 * summary that was read before the items of `page`.
 * @param {Target} target
 * @param {CollectionSummary} summary
 * @param {ItemFilter} filter
 */
function useItems(target, summary, filter) {
    const [state, setState] = useState(/** @type {{page?: ItemPage, shown?: CollectionSummary, error?: Error}} */ ({}));
    const latest = useRef(0);
    /** @param {ItemPage} from */
    const load = async (from) => {
        const number = ++latest.current;
        const result = await readMore(TYPES[summary.type], target, from, filter).then(
            (page) => ({ page, shown: summary, error: undefined }),
            (error) => ({ error }),
        );
        if (number === latest.current) setState((old) => ({ ...old, ...result }));
    };
    useEffect(() => {
        load({ items: [], next: "" });
    }, [summary, filter]);
    return { ...state, load };
}

/** @param {{update: (change: Partial<ItemFilter>) => void}} props */
function ScoreFilters({ update }) {
    return html`<div class="row fields scores">
        <${Select} label="Order" options=${ORDERS} onChange=${(event) => update({ isDescending: event.currentTarget.value === "descending" })} />
        <label>Minimum <${SearchInput} placeholder="-inf" search=${(/** @type {string} */ min) => update({ min: min.trim() })} /></label>
        <label>Maximum <${SearchInput} placeholder="+inf" search=${(/** @type {string} */ max) => update({ max: max.trim() })} /></label>
    </div>`;
}

/** @param {{target: Target, summary: CollectionSummary, reload: () => void, start: (change: AnyChange) => void}} props */
export function Collection({ target, summary, reload, start }) {
    const type = TYPES[summary.type];
    const { canWrite } = useAccess();
    const [filter, setFilter] = useState({ text: "", isDescending: false, min: "", max: "" });
    const [viewed, setViewed] = useState(/** @type {Item | null} */ (null));
    const { page, shown = summary, error, load } = useItems(target, summary, filter);
    if (!page) return html`<${Pending} error=${error} retry=${reload} />`;
    /** @param {Partial<ItemFilter>} changed */
    const update = (changed) => setFilter((old) => ({ ...old, ...changed }));
    /** @type {(label: string, onClick: () => void, item?: Item) => Children} */
    const opener = (label, onClick, item) =>
        html`<button type="button" class=${item && "plain"} aria-label=${item && `${label} ${labelOf(item.name)}`}
            onClick=${onClick}>${label}</button>`;
    /** @param {Item} item */
    const located = (item) => type.locate?.(item, page, shown) ?? item;
    const hasTtls = page.items.some(({ ttlMs }) => ttlMs !== undefined);
    const rows = page.items.map(
        (item) => html`<${ItemRow} ...${{ type, item, hasTtls }}>
            ${opener("View", () => setViewed(item), item)}
            ${canWrite && type.isEditable && opener("Edit", () => start(modification(type, located(item))), item)}
            ${canWrite && opener("Remove", () => start(removal(type, located(item))), item)}
        <//>`,
    );
    const actions = [
        opener(`Add ${type.noun}`, () => start(addition(type, shown))),
        opener("Set TTL", () => start(expiration(summary))),
        opener("Rename", () => start(renaming(target, summary))),
        opener("Delete", () => start(deletion(target, shown))),
    ];
    const classes = hasMembers(type) ? ["content", "score"] : ["name", "content"];
    const isFiltered = filter.text || filter.min || filter.max;
    return html`
        <p class="quiet">${type.label} · ${count(summary.count, type.noun)}
            ${summary.expires && html` · <${Expiry} time=${summary.expires} />`}</p>
        <p class="row"><button type="button" onClick=${reload}>Refresh</button>${canWrite && actions}</p>
        ${summary.type === "stream" && html`<${Groups} target=${target} summary=${summary} />`}
        ${summary.type === "zset" && html`<${ScoreFilters} update=${update} />`}
        <${SearchInput} aria-label="Search the items" placeholder="Search the items, and press Enter"
            search=${(/** @type {string} */ text) => update({ text: parseName(text) })} />
        <${ErrorMessage} error=${error} />
        <table class=${`collection ${summary.type}${canWrite ? "" : " read-only"}`} aria-label="Items">
            <thead><tr>${type.columns.map((column, at) => html`<th scope="col" class=${classes[at]}>${column}</th>`)}
                ${hasTtls && html`<th scope="col" class="ttl">TTL</th>`}
                <th scope="col" class="buttons"><span class="hidden">Actions</span></th></tr></thead>
            <tbody>${rows}</tbody>
        </table>
        ${isFiltered && rows.length === 0 && html`<p role="status">No item ${page.next !== null && "so far "}matches.</p>`}
        <${ShowMore} load=${page.next === null ? null : () => load(page)} />
        ${viewed && html`<${ItemDialog} type=${type} item=${viewed} onClose=${() => setViewed(null)} />`}`;
}
