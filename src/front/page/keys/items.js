// How the items of each type of collection are read and changed. All keys and cells are binary strings.
/** @import {CheckedWrite, Condition} from "./write.js" */
import { call, pairsOf } from "./redis.js";
import { doesNotReturn, hasVersion, returns } from "./write.js";

/**
 * `name` is an index, a member, a field or an ID. `value` is an element, a score or a field's value. `fields` has the
 * pairs of a stream's entry. The last three properties tell how an element of a list is identified (`locateElement`).
 * @typedef {{name: string, value?: string, fields?: string[][], ttlMs?: number, isMissing?: boolean,
 *     isUnique?: boolean, looksUnique?: boolean, listEtag?: string | null}} Item
 */

/**
 * `text` must occur in an item. The other filters apply to sorted sets, and an empty score sets no limit.
 * @typedef {{text: string, isDescending: boolean, min: string, max: string}} ItemFilter
 */

/**
 * `next` is the cursor of the following page, or null.
 * @typedef {{keyspace: Keyspace, key: string}} Target
 * @typedef {{items: Item[], next: string | null}} ItemPage
 * @typedef {(target: Target, cursor: string, limit: number, filter: ItemFilter) => Promise<ItemPage>} Reader
 */

/**
 * `find` looks an item up by its whole name. `inputs` labels the arguments of `add`, and `isAbsent` holds unless the
 * item that they name exists. `change` gives an item a new value, or removes it if `value` is null. `reread` returns
 * what has become of an item.
 * @typedef {{label: string, noun: string, columns: string[], inputs: string[], lengthCommand: string, read: Reader,
 *     isEditable?: boolean, find?: (target: Target, name: string) => Promise<Item[]>,
 *     locate?: (item: Item, page: ItemPage, summary: CollectionSummary) => Item,
 *     add: (key: string, values: string[]) => RedisCommand, isAbsent?: (key: string, name: string) => Condition,
 *     change: (key: string, item: Item, value: string | null, id: string) => CheckedWrite,
 *     reread: (target: Target, item: Item) => Promise<Item>}} CollectionType
 */

const PAGE_SIZE = 100;

/**
 * @template {RedisReply} Reply
 * @param {Target} target
 * @param {string} name
 * @param {RedisCommand} words the arguments after the key
 * @returns {Promise<Reply>}
 */
export const run = ({ keyspace, key }, name, ...words) => call(keyspace.name, [name, key, ...words]);

/** @type {(cells: string[]) => Item[]} */
const itemsOf = (cells) => pairsOf(cells).map(([name, value]) => ({ name, value }));

/**
 * @param {Item[]} items up to one more than `limit`
 * @param {number} first
 * @param {number} limit
 */
const pageFrom = (items, first, limit) => ({
    items: items.slice(0, limit),
    next: items.length > limit ? String(first + limit) : null,
});

/**
 * @param {Target} target
 * @param {string} name
 * @param {string} cursor
 * @param {number} limit
 */
async function scan(target, name, cursor, limit) {
    /** @type {[string, string[]]} */
    const [next, cells] = await run(target, name, cursor || 0, "COUNT", limit);
    return { cells, next: next === "0" ? null : next };
}

/** @type {Reader} */
async function readList(target, cursor, limit) {
    const first = Number(cursor);
    /** @type {string[]} */
    const values = await run(target, "LRANGE", first, first + limit);
    const items = values.map((value, at) => ({ name: String(first + at), value }));
    return pageFrom(items, first, limit);
}

/** @type {Reader} */
async function readSet(target, cursor, limit) {
    const { cells, next } = await scan(target, "SSCAN", cursor, limit);
    return { items: cells.map((name) => ({ name })), next };
}

/** @type {Reader} */
async function readSortedSet(target, cursor, limit, { isDescending, min, max }) {
    const first = Number(cursor);
    const scores = isDescending ? [max || "+inf", min || "-inf"] : [min || "-inf", max || "+inf"];
    const range = min || max ? [...scores, "BYSCORE", "LIMIT", first, limit + 1] : [first, first + limit];
    const order = isDescending ? ["REV"] : [];
    return pageFrom(itemsOf(await run(target, "ZRANGE", ...range, ...order, "WITHSCORES")), first, limit);
}

/**
 * @param {Target} target
 * @param {Item[]} items
 */
async function withFieldTtls(target, items) {
    if (items.length === 0) return items;
    /** @type {bigint[]} */
    const ttls = await run(target, "HPTTL", "FIELDS", items.length, ...items.map(({ name }) => name));
    return items.map((item, at) => (ttls[at] >= 0 ? { ...item, ttlMs: Number(ttls[at]) } : item));
}

/** @type {Reader} */
async function readHash(target, cursor, limit) {
    const { cells, next } = await scan(target, "HSCAN", cursor, limit);
    return { items: await withFieldTtls(target, itemsOf(cells)), next };
}

/** @type {Reader} */
async function readStream(target, cursor, limit) {
    /** @type {[string, string[]][]} */
    const entries = await run(target, "XREVRANGE", cursor || "+", "-", "COUNT", limit + 1);
    const items = entries.map(([name, fields]) => ({ name, fields: pairsOf(fields) }));
    return { items: items.slice(0, limit), next: items[limit]?.name ?? null };
}

/** @type {(target: Target, command: string, name: string) => Promise<Item[]>} */
async function findValue(target, command, name) {
    /** @type {string | null} */
    const value = await run(target, command, name);
    return value === null ? [] : [{ name, value }];
}

/** @type {(target: Target, name: string) => Promise<Item[]>} */
const findMember = async (target, name) => ((await run(target, "SISMEMBER", name)) ? [{ name }] : []);

/** @type {(target: Target, name: string) => Promise<Item[]>} */
const findScore = (target, name) => findValue(target, "ZSCORE", name);

/** @type {(target: Target, name: string) => Promise<Item[]>} */
const findField = async (target, name) => withFieldTtls(target, await findValue(target, "HGET", name));

/** @type {(find: (target: Target, name: string) => Promise<Item[]>) => CollectionType["reread"]} */
const rereadWith =
    (find) =>
    async (target, { name }) =>
        (await find(target, name))[0] ?? { name, isMissing: true };

/**
 * The indexes of a queue change all the time, so an element whose value is unique is found by that value. Others need
 * their index. If the user has seen equal elements, one of them could take that index, so the list must not change.
 * @type {CollectionType["locate"]}
 */
const locateElement = (item, { items, next }, { etag, count }) => {
    const looksUnique = items.filter(({ value }) => value === item.value).length === 1;
    const isUnique = looksUnique && next === null && count <= PAGE_SIZE;
    return { ...item, isUnique, looksUnique, listEtag: looksUnique ? null : etag };
};

/** @type {CollectionType["change"]} */
function changeElement(key, { name: index, value: old = "", isMissing, isUnique, listEtag }, value, id) {
    if (isMissing) return { conditions: [], commands: [["RPUSH", key, value ?? old]] };
    if (isUnique)
        return {
            conditions: [doesNotReturn(["LPOS", key, old], null), returns(["LPOS", key, old, "RANK", 2], null)],
            commands: [...(value === null ? [] : [["LINSERT", key, "AFTER", old, value]]), ["LREM", key, 1, old]],
        };
    const marker = `removed ${id}`;
    return {
        conditions: [returns(["LINDEX", key, index], old), ...(listEtag ? [hasVersion(listEtag)] : [])],
        commands: [["LSET", key, index, value ?? marker], ...(value === null ? [["LREM", key, 1, marker]] : [])],
    };
}

/** @type {CollectionType["reread"]} */
async function rereadElement({ keyspace, key }, { name, value: old = "", looksUnique }) {
    /** @type {[string | null, bigint[]]} */
    const [value, indexes] = await call(
        keyspace.name,
        ["MULTI"],
        ["LINDEX", key, name],
        ["LPOS", key, old, "COUNT", 2],
        ["EXEC"],
    );
    if (looksUnique && indexes.length === 1) return { name: String(indexes[0]), value: old, isUnique: true };
    return value === null ? { name, isMissing: true } : { name, value };
}

/** @type {Record<string, CollectionType>} */
export const TYPES = {
    list: {
        label: "List",
        noun: "element",
        columns: ["Index", "Value"],
        inputs: ["Value"],
        lengthCommand: "LLEN",
        read: readList,
        isEditable: true,
        locate: locateElement,
        add: (key, [value]) => ["RPUSH", key, value],
        change: changeElement,
        reread: rereadElement,
    },
    set: {
        label: "Set",
        noun: "member",
        columns: ["Member"],
        inputs: ["Member"],
        lengthCommand: "SCARD",
        read: readSet,
        find: findMember,
        add: (key, [member]) => ["SADD", key, member],
        isAbsent: (key, member) => returns(["SISMEMBER", key, member], 0),
        change: (key, { name }) => ({
            conditions: [returns(["SISMEMBER", key, name], 1)],
            commands: [["SREM", key, name]],
        }),
        reread: rereadWith(findMember),
    },
    zset: {
        label: "Sorted set",
        noun: "member",
        columns: ["Member", "Score"],
        inputs: ["Member", "Score"],
        lengthCommand: "ZCARD",
        read: readSortedSet,
        isEditable: true,
        find: findScore,
        add: (key, [member, score]) => ["ZADD", key, score, member],
        isAbsent: (key, member) => returns(["ZSCORE", key, member], null),
        change: (key, { name, value: old }, score) => ({
            conditions: [returns(["ZSCORE", key, name], old ?? null)],
            commands: [score === null ? ["ZREM", key, name] : ["ZADD", key, score, name]],
        }),
        reread: rereadWith(findScore),
    },
    hash: {
        label: "Hash",
        noun: "field",
        columns: ["Field", "Value"],
        inputs: ["Field", "Value"],
        lengthCommand: "HLEN",
        read: readHash,
        isEditable: true,
        find: findField,
        add: (key, pair) => ["HSET", key, ...pair],
        isAbsent: (key, field) => returns(["HEXISTS", key, field], 0),
        change: (key, { name, value: old }, value) => ({
            conditions: [returns(["HGET", key, name], old ?? null)],
            commands: [value === null ? ["HDEL", key, name] : ["HSETEX", key, "KEEPTTL", "FIELDS", 1, name, value]],
        }),
        reread: rereadWith(findField),
    },
    stream: {
        label: "Stream",
        noun: "item",
        columns: ["ID (newest first)", "Fields"],
        inputs: ["Field", "Value"],
        lengthCommand: "XLEN",
        read: readStream,
        add: (key, pair) => ["XADD", key, "*", ...pair],
        // An entry never changes, and its ID is not used again.
        change: (key, { name }) => ({ conditions: [], commands: [["XDEL", key, name]] }),
        reread: async (_, item) => item,
    },
};

/** The label of each type, including strings. */
export const TYPE_LABELS = Object.fromEntries([
    ["string", "String"],
    ...Object.entries(TYPES).map(([type, { label }]) => [type, label]),
]);

/** @param {Item} item */
export const cellsOf = ({ name, value, fields = [] }) => [
    name,
    ...(value === undefined ? [] : [value]),
    ...fields.flat(),
];

const SEARCH_PAGE_SIZE = 1000;
const SEARCH_REQUESTS_MAX = 20;
// This many items of the greatest size fit in a response.
const SMALL_PAGE_SIZE = 2;
const TOO_LARGE = 413;

/**
 * Returns `page` with further items that pass the filter. A search gives up after a number of requests. An item whose
 * name is exactly the text comes first, without a search, and "Show more" then finds the others.
 * @param {CollectionType} type
 * @param {Target} target
 * @param {ItemPage} page
 * @param {ItemFilter} filter
 */
export async function readMore({ read, find }, target, { items, next }, filter) {
    const { text, min, max } = filter;
    const findsByName = find && text && !min && !max;
    const found = findsByName && next === "" ? await find(target, text) : [];
    const requestsMax = text && found.length === 0 ? SEARCH_REQUESTS_MAX : 1;
    /** @param {Item} item */
    const isWanted = (item) =>
        !(findsByName && item.name === text) && cellsOf(item).some((cell) => cell.includes(text));
    for (let left = requestsMax; left > 0 && next !== null && found.length < PAGE_SIZE; left--) {
        const cursor = next;
        const page = await read(target, cursor, text ? SEARCH_PAGE_SIZE : PAGE_SIZE, filter).catch((error) => {
            if (error.status !== TOO_LARGE) throw error;
            return read(target, cursor, SMALL_PAGE_SIZE, filter);
        });
        found.push(...page.items.filter(isWanted));
        next = page.next;
    }
    return { items: [...items, ...found], next };
}
