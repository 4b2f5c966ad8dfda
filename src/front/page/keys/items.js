// How the items of each type of collection are read and changed. All keys and cells are binary strings.
import { call, pairsOf } from "./redis.js";

/**
 * `name` is an index, a member, a field or an ID. `value` is an element, a score or a field's value. `fields` has the
 * pairs of a stream's entry.
 * @typedef {{name: string, value?: string, fields?: string[][], ttlMs?: number}} Item
 */

/**
 * `text` must occur in an item. The other filters apply to sorted sets, and an empty score sets no limit.
 * @typedef {{text: string, isDescending: boolean, min: string, max: string}} ItemFilter
 */

/**
 * `next` is the cursor of the following page, or null.
 * @typedef {{keyspace: string, key: string}} Target
 * @typedef {{items: Item[], next: string | null}} ItemPage
 * @typedef {(target: Target, cursor: string, limit: number, filter: ItemFilter) => Promise<ItemPage>} Reader
 */

/**
 * `find` looks an item up by its whole name. `inputs` labels the arguments of `add`, which returns a command without
 * its key. `edit` replaces an item's value. That command, `edit` and `remove` give a falsy result if the item is not
 * in the expected state.
 * @typedef {{label: string, noun: string, columns: string[], inputs: string[], lengthCommand: string, read: Reader,
 *     find?: (target: Target, name: string) => Promise<Item[]>,
 *     add: (values: string[]) => [name: string, ...words: string[]],
 *     edit?: (target: Target, item: Item, value: string) => Promise<unknown>,
 *     remove: (target: Target, item: Item) => Promise<unknown>}} CollectionType
 */

/**
 * @template {RedisReply} Reply
 * @param {Target} target
 * @param {string} name
 * @param {RedisCommand} words the arguments after the key
 * @returns {Promise<Reply>}
 */
export const run = ({ keyspace, key }, name, ...words) => call(keyspace, [name, key, ...words]);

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

/**
 * ZADD reports no change if the new score is another spelling of the old one, such as 1.0 for 1.
 * @type {(target: Target, item: Item, score: string) => Promise<unknown>}
 */
async function replaceScore(target, { name, value }, score) {
    if ((await run(target, "ZSCORE", name)) !== value) return false;
    return (await run(target, "ZADD", "XX", "CH", score, name)) || (await run(target, "ZSCORE", name)) !== null;
}

const REPLACE_AT = `if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('LSET', KEYS[1], ARGV[1], ARGV[4] or ARGV[3])
return ARGV[4] and 1 or redis.call('LREM', KEYS[1], 1, ARGV[3])`;

/**
 * Replaces or removes an element of a list. The indexes of a queue change all the time, so the element is found by its
 * value. Only a repeated value needs its index, which a script then checks.
 * @param {Target} target
 * @param {Item} item
 * @param {string[]} replacement one value, or none
 */
async function replaceElement(target, { name: index, value: old = "" }, ...replacement) {
    const { keyspace, key } = target;
    if ((await run(target, "LPOS", old, "RANK", 2)) !== null)
        return call(keyspace, ["EVAL", REPLACE_AT, 1, key, index, old, `removed ${Math.random()}`, ...replacement]);
    const inserts = replacement.map((value) => ["LINSERT", key, "AFTER", old, value]);
    /** @type {bigint[]} */
    const replies = await call(keyspace, ["MULTI"], ...inserts, ["LREM", key, 1, old], ["EXEC"]);
    return replies.at(-1);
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
        add: ([value]) => ["RPUSH", value],
        edit: replaceElement,
        remove: replaceElement,
    },
    set: {
        label: "Set",
        noun: "member",
        columns: ["Member"],
        inputs: ["Member"],
        lengthCommand: "SCARD",
        read: readSet,
        find: async (target, name) => ((await run(target, "SISMEMBER", name)) ? [{ name }] : []),
        add: ([member]) => ["SADD", member],
        remove: (target, { name }) => run(target, "SREM", name),
    },
    zset: {
        label: "Sorted set",
        noun: "member",
        columns: ["Member", "Score"],
        inputs: ["Member", "Score"],
        lengthCommand: "ZCARD",
        read: readSortedSet,
        find: (target, name) => findValue(target, "ZSCORE", name),
        add: ([member, score]) => ["ZADD", "NX", score, member],
        edit: replaceScore,
        remove: (target, { name }) => run(target, "ZREM", name),
    },
    hash: {
        label: "Hash",
        noun: "field",
        columns: ["Field", "Value"],
        inputs: ["Field", "Value"],
        lengthCommand: "HLEN",
        read: readHash,
        find: async (target, name) => withFieldTtls(target, await findValue(target, "HGET", name)),
        add: (pair) => ["HSETNX", ...pair],
        edit: async (target, { name, value: old }, value) =>
            (await run(target, "HGET", name)) === old &&
            run(target, "HSETEX", "FXX", "KEEPTTL", "FIELDS", 1, name, value),
        remove: (target, { name }) => run(target, "HDEL", name),
    },
    stream: {
        label: "Stream",
        noun: "item",
        columns: ["ID (newest first)", "Fields"],
        inputs: ["Field", "Value"],
        lengthCommand: "XLEN",
        read: readStream,
        add: (pair) => ["XADD", "*", ...pair],
        remove: (target, { name }) => run(target, "XDEL", name),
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

const PAGE_SIZE = 100;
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
