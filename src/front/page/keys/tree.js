// The tree of keys. It follows the ARIA tree pattern: the tree is one tab stop, and the arrow keys move within it.
/** @import {Folder, Row} from "./folders.js" */
/** @import {Range} from "./listing.js" */
import { count, shortDuration, size } from "../base/format.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../base/library.js";
import { ItemCount } from "./collection.js";
import { useFolders } from "./folders.js";
import { TYPES } from "./items.js";
import { isSearch } from "./listing.js";

const REFRESH_MS = 2000;
const PAUSE_FACTOR = 4;

/**
 * @param {Keyspace} keyspace
 * @param {string} name
 * @param {ListedKey} listed
 */
function detailsOf(keyspace, name, { type, etag, size: bytes, count: items, ttl_ms: ttlMs }) {
    const label = TYPES[type]?.label;
    const length = items === undefined ? html`<${ItemCount} ...${{ keyspace, name, etag }} />` : count(items, "item");
    return html` <small class="details"><span>${label ?? "String"}</span>${" "}
        <span>${label ? length : size(bytes)}</span>${" "}
        <span>${ttlMs !== undefined && html`<span class="caption">TTL </span>${shortDuration(ttlMs / 1000)}`}</span></small>`;
}

/** @param {Folder} folder */
function statusOf({ range, contents, error }) {
    if (error) return html`<span class="error sentence">${error.message} <u>Try again</u></span>`;
    if (!contents) return html`<span class="quiet">Loading…</span>`;
    if (!contents.next && isSearch(range)) return html`<span>No keys match.</span>`;
    if (!contents.next)
        return html`<span>${range.prefix ? "No keys have this prefix." : "This keyspace is empty."}</span>`;
    return html`<span><u>Show more</u>${!contents.next.isSorted && " (more keys can appear anywhere above)"}</span>`;
}

/** @param {Row} row */
const isOpen = ({ parent, entry }) => (entry && !entry.listed ? parent.children.has(entry.name) : undefined);

/**
 * Calls `refresh` periodically. The page polls instead of watching, because a watch would send it every write to a busy
 * keyspace. The pause grows with the duration of a refresh, so that an open tab cannot keep the node busy.
 * @param {() => Promise<unknown>} refresh
 */
function usePolling(refresh) {
    const latest = useRef(refresh);
    latest.current = refresh;
    useEffect(() => {
        let isMounted = true;
        const poll = async () => {
            if (!isMounted) return;
            const started = performance.now();
            if (!document.hidden) await latest.current();
            setTimeout(poll, Math.max(REFRESH_MS, PAUSE_FACTOR * (performance.now() - started)));
        };
        setTimeout(poll, REFRESH_MS);
        return () => {
            isMounted = false;
        };
    }, []);
}

/**
 * Returns the index of the row that a key press moves to, or undefined if the key is not a navigation key.
 * @param {string} key
 * @param {Row[]} rows
 * @param {number} at
 */
function targetOf(key, rows, at) {
    const parent = rows.findLastIndex(({ level }, index) => index < at && level < rows[at].level);
    /** @type {Record<string, number | undefined>} */
    const targets = {
        ArrowDown: Math.min(at + 1, rows.length - 1),
        ArrowUp: Math.max(at - 1, 0),
        ArrowRight: isOpen(rows[at]) ? at + 1 : at,
        ArrowLeft: parent < 0 ? at : parent,
        Home: 0,
        End: rows.length - 1,
    };
    return targets[key];
}

/**
 * Names are binary strings. The tree reloads whenever `revision` changes.
 * @param {{range: Range, selected?: string, hasEditor: boolean, revision: number, onSelect: (name: string) => void}} props
 */
export function Tree({ range, selected, hasEditor, revision, onSelect }) {
    const { rows, load, toggle, reveal } = useFolders(range);
    const tree = useRef(/** @type {HTMLElement | null} */ (null));
    // If the active row disappears, the row that takes its place becomes active.
    const [active, setActive] = useState({ id: "", index: 0 });
    const found = rows.findIndex(({ id }) => id === active.id);
    const at = found < 0 ? Math.min(active.index, rows.length - 1) : found;
    /** @param {number} index */
    const scrollTo = (index) => tree.current?.children[index]?.scrollIntoView({ block: "nearest" });
    /** @param {Row[]} shown */
    const foldersOf = (shown) => [...new Set(shown.map(({ parent }) => parent))];
    usePolling(async () => {
        if (isSearch(range)) return; // It may read all keys.
        const visible = rows.filter((_, index) => {
            const box = tree.current?.children[index]?.getBoundingClientRect();
            return box && box.bottom > 0 && box.top < innerHeight;
        });
        // The top level is always included, because the deletion of a whole folder shows only there.
        for (const folder of foldersOf([rows[0], ...visible])) if (!folder.request) await load(folder);
    });
    useEffect(() => {
        if (revision > 0) for (const folder of foldersOf(rows)) load(folder);
    }, [revision]);
    useLayoutEffect(() => {
        if (selected !== undefined) {
            reveal(selected);
            setActive({ id: `key ${selected}`, index: at });
        } else if (active.id && !hasEditor) {
            // The editor has closed, and on a narrow screen it has moved the page away from the key.
            scrollTo(at);
            tree.current?.focus({ preventScroll: true });
        }
    }, [selected]);
    /** @param {number} index */
    const activate = (index) => {
        const { id, parent, entry } = rows[index];
        setActive({ id: entry ? id : "", index });
        if (!entry) load(parent, !parent.error);
        else if (entry.listed) onSelect(entry.name);
        else toggle(parent, entry.name);
    };
    /** @param {KeyboardEvent} event */
    const onKeyDown = (event) => {
        const { key } = event;
        if (event.altKey || event.ctrlKey || event.metaKey) return;
        const wasOpen = isOpen(rows[at]);
        const index = targetOf(key, rows, at);
        if (key === "Enter" || key === " " || (wasOpen !== undefined && key === (wasOpen ? "ArrowLeft" : "ArrowRight")))
            activate(at);
        else if (index === undefined) return;
        else {
            setActive({ id: rows[index].id, index });
            scrollTo(index);
        }
        event.preventDefault();
    };
    const items = rows.map((row, index) => {
        const { id, level, parent, entry } = row;
        return html`<div key=${id} id=${`row-${index}`} role="treeitem" class=${index === at ? "active" : undefined}
            style=${{ "--level": level }} aria-level=${level} aria-expanded=${isOpen(row)}
            aria-selected=${entry?.listed && entry.name === selected} onClick=${() => activate(index)}>
            ${entry ? html`<bdi>${entry.label}</bdi>${entry.listed && detailsOf(range.keyspace, entry.name, entry.listed)}` : statusOf(parent)}
        </div>`;
    });
    return html`<div>
        <div class="tree-head" aria-hidden="true"><small>Key</small><small class="details"><span>Type</span><span>Size</span><span>TTL</span></small></div>
        <div class="tree" role="tree" aria-label="Keys" tabindex="0" aria-activedescendant=${`row-${at}`} ref=${tree} onKeyDown=${onKeyDown}>${items}</div>
    </div>`;
}
