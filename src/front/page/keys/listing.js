// Lists the contents of a folder. A folder is a key prefix that ends with ":" or "/". All names are binary strings.
import { getJson } from "../base/api.js";
import { binaryField, fromBinary, percentEncode, shortName } from "./bytes.js";
import { searchPage } from "./search.js";

/**
 * A key, or a folder if `listed` is absent. `label` is the part of the name that the tree displays.
 * @typedef {{name: string, label: string, listed?: ListedKey}} Entry
 */

/**
 * The parameters of a listing's next request. `isSorted` is false if the node lists the keys in hash order.
 * @typedef {{isSorted: boolean, delimiter?: string, start?: string, cursor?: string}} Position
 */

/**
 * The entries that have been loaded, in byte order. `next` is null if there are no more.
 * @typedef {{entries: Entry[], next: Position | null}} Contents
 */

/**
 * The keys that start with `prefix`, and that have the `pattern` and the `type` unless these are empty. Labels omit
 * the first `labelFrom` bytes of a name.
 * @typedef {{keyspace: Keyspace, prefix: string, pattern: string, type: string, labelFrom: number,
 *     hasFolders: boolean}} Range
 */

const PAGE_SIZE = 100;
const LIMIT_MAX = 1000;
// A node sorts and groups keys by this many bytes at their start.
const SORTED_BYTES = 454;
// After this many requests, a short page is displayed instead of being filled.
const REQUESTS_PER_PAGE = 10;
// A node refuses a delimiter with one of these statuses while it cannot list keys in order.
const NOT_SORTED = [400, 503];

/** @param {Pick<Range, "pattern" | "type">} range */
export const isSearch = ({ pattern, type }) => Boolean(pattern || type);

/**
 * Returns the subfolder of the range that contains `name`, or null if there is none.
 * @param {Range} range
 * @param {string} name
 */
export function folderOf({ prefix, hasFolders }, name) {
    const at = hasFolders && name.startsWith(prefix) ? name.slice(prefix.length, SORTED_BYTES).search(/[:/]/) : -1;
    return at < 0 ? null : name.slice(0, prefix.length + at + 1);
}

/**
 * @param {Range} range
 * @param {Position} position
 * @param {number} wanted
 * @param {AbortSignal} signal
 * @returns {Promise<KeyPage>}
 */
async function fetchPage(range, { isSorted, delimiter, start, cursor }, wanted, signal) {
    if (isSearch(range)) return searchPage(range, cursor, signal);
    const limit = String(isSorted ? Math.min(wanted, LIMIT_MAX) : LIMIT_MAX);
    // URLSearchParams would encode the bytes as UTF-8 a second time.
    const query = Object.entries({ prefix: range.prefix, delimiter, start, cursor, limit })
        .flatMap(([name, value]) => (value ? `${name}=${percentEncode(fromBinary(value))}` : []))
        .join("&");
    try {
        return await getJson(`/v1/kv/${encodeURIComponent(range.keyspace.name)}?${query}`, signal);
    } catch (error) {
        if (!delimiter || !NOT_SORTED.includes(error.status)) throw error;
        return { ...(await fetchPage(range, { isSorted: false }, wanted, signal)), sorted: false };
    }
}

/**
 * The node groups keys by one delimiter, but folders have two. If a page ends inside a folder that the node has not
 * grouped, the next request starts after that folder and uses its delimiter. No folder is therefore read key by key.
 * @param {Range} range
 * @param {Position} position
 * @param {KeyPage} page
 * @param {string} last the greatest name on the page
 * @returns {Position | null}
 */
function positionAfter(range, position, { cursor, sorted }, last) {
    if (cursor === null) return null;
    if (!sorted) return { isSorted: false, cursor };
    const folder = folderOf(range, last);
    if (folder === null) return { ...position, cursor };
    const delimiter = folder.slice(-1);
    return { isSorted: true, delimiter, start: folder.slice(0, -1) + String.fromCharCode(delimiter.charCodeAt(0) + 1) };
}

/** @type {(a: {name: string}, b: {name: string}) => number} */
const byName = (a, b) => (a.name < b.name ? -1 : 1);

/**
 * Extends `contents` to `wanted` entries. The result has at least `needed` entries, unless the range has fewer.
 * @param {Range} range
 * @param {Contents} contents
 * @param {{needed: number, wanted: number}} counts
 * @param {AbortSignal} signal
 * @returns {Promise<Contents>}
 */
async function extend(range, contents, { needed, wanted }, signal) {
    const entries = new Map(contents.entries.map((entry) => [entry.name, entry]));
    let { next } = contents;
    for (let requests = 0; next && entries.size < (requests < REQUESTS_PER_PAGE ? wanted : needed); requests++) {
        const page = await fetchPage(range, next, wanted - entries.size, signal);
        const found = [
            ...page.keys.map((listed) => ({ name: binaryField(listed, "key"), listed })),
            ...(page.prefixes ?? []).map((each) => ({ name: binaryField(each, "prefix") })),
        ].sort(byName);
        for (const item of found) {
            const folder = folderOf(range, item.name);
            const name = folder ?? item.name;
            // A key can have the same name as the folder that contains it.
            const label = shortName(fromBinary(name.slice(range.labelFrom) || name));
            entries.set(name, folder === null ? { ...item, label } : { name, label });
        }
        next = positionAfter(range, next, page, found.at(-1)?.name ?? "");
    }
    return { entries: [...entries.values()].sort(byName), next };
}

/**
 * Loads the first page, or as many entries as `previous` has.
 * @param {Range} range
 * @param {Contents | undefined} previous
 * @param {AbortSignal} signal
 */
export function loadFromStart(range, previous, signal) {
    const isSorted = range.keyspace.mode === "strong";
    const next = { isSorted, delimiter: isSorted && range.hasFolders ? ":" : "" };
    const needed = previous?.entries.length || 1;
    return extend(range, { entries: [], next }, { needed, wanted: Math.max(needed, PAGE_SIZE) }, signal);
}

/**
 * @param {Range} range
 * @param {Contents} contents
 * @param {AbortSignal} signal
 */
export function loadNextPage(range, contents, signal) {
    const { length } = contents.entries;
    return extend(range, contents, { needed: length + 1, wanted: length + PAGE_SIZE }, signal);
}
