// How the items of each type of collection are read and changed. All keys and cells are binary strings.
import { call } from "./redis.js";

/**
 * An item is the cells of its row. `next` is the cursor of the following page, or null.
 * @typedef {{keyspace: string, key: string}} Target
 * @typedef {{items: string[][], next: string | null}} ItemPage
 * @typedef {(target: Target, cursor: string, limit: number) => Promise<ItemPage>} Reader
 */

/**
 * `inputs` labels the arguments of `add`. `edit` replaces an item's last cell. The three functions that write resolve
 * to a falsy value if they have changed nothing.
 * @typedef {{label: string, noun: string, columns: string[], inputs: string[], lengthCommand: string, read: Reader,
 *     add: (target: Target, values: string[]) => Promise<unknown>,
 *     edit?: (target: Target, item: string[], value: string) => Promise<unknown>,
 *     remove: (target: Target, item: string[]) => Promise<unknown>}} CollectionType
 */

/**
 * @template {RedisReply} Reply
 * @param {Target} target
 * @param {string} name
 * @param {RedisCommand} words the arguments after the key
 * @returns {Promise<Reply>}
 */
export const run = ({ keyspace, key }, name, ...words) => call(keyspace, [name, key, ...words]);

/** @type {(cells: string[], width: number) => string[][]} */
const rowsOf = (cells, width) =>
    Array.from({ length: cells.length / width }, (_, at) => cells.slice(at * width, (at + 1) * width));

/** @type {(name: string, width: number) => Reader} */
const scanner = (name, width) => async (target, cursor, limit) => {
    /** @type {[string, string[]]} */
    const [next, cells] = await run(target, name, cursor || 0, "COUNT", limit);
    return { items: rowsOf(cells, width), next: next === "0" ? null : next };
};

/** @type {(name: string, options: string[], toItems: (cells: string[], first: number) => string[][]) => Reader} */
const ranger = (name, options, toItems) => async (target, cursor, limit) => {
    const first = Number(cursor);
    const items = toItems(await run(target, name, first, first + limit, ...options), first);
    return { items: items.slice(0, limit), next: items.length > limit ? String(first + limit) : null };
};

/** @type {Reader} */
async function readStream(target, cursor, limit) {
    /** @type {[string, string[]][]} */
    const entries = await run(target, "XREVRANGE", cursor || "+", "-", "COUNT", limit + 1);
    const items = entries.map(([id, fields]) => {
        const lines = rowsOf(fields, 2).map((pair) => pair.join(": "));
        return [id, lines.join("\n")];
    });
    return { items: items.slice(0, limit), next: items[limit]?.[0] ?? null };
}

const REPLACE_AT = `if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('LSET', KEYS[1], ARGV[1], ARGV[4] or ARGV[3])
return ARGV[4] and 1 or redis.call('LREM', KEYS[1], 1, ARGV[3])`;

/**
 * Replaces or removes an element of a list. The indexes of a queue change all the time, so the element is found by its
 * value. Only a repeated value needs its index, which a script then checks.
 * @param {Target} target
 * @param {string[]} item
 * @param {string[]} replacement one value, or none
 */
async function replaceElement(target, [index, old], ...replacement) {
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
        read: ranger("LRANGE", [], (values, first) => values.map((value, at) => [String(first + at), value])),
        add: (target, [value]) => run(target, "RPUSH", value),
        edit: replaceElement,
        remove: replaceElement,
    },
    set: {
        label: "Set",
        noun: "member",
        columns: ["Member"],
        inputs: ["Member"],
        lengthCommand: "SCARD",
        read: scanner("SSCAN", 1),
        add: (target, [member]) => run(target, "SADD", member),
        remove: (target, [member]) => run(target, "SREM", member),
    },
    zset: {
        label: "Sorted set",
        noun: "member",
        columns: ["Member", "Score"],
        inputs: ["Member", "Score"],
        lengthCommand: "ZCARD",
        read: ranger("ZRANGE", ["WITHSCORES"], (cells) => rowsOf(cells, 2)),
        add: (target, [member, score]) => run(target, "ZADD", "NX", score, member),
        edit: async (target, [member, old], score) =>
            (await run(target, "ZSCORE", member)) === old && run(target, "ZADD", "XX", "CH", score, member),
        remove: (target, [member]) => run(target, "ZREM", member),
    },
    hash: {
        label: "Hash",
        noun: "field",
        columns: ["Field", "Value"],
        inputs: ["Field", "Value"],
        lengthCommand: "HLEN",
        read: scanner("HSCAN", 2),
        add: (target, pair) => run(target, "HSETNX", ...pair),
        edit: async (target, [field, old], value) =>
            (await run(target, "HGET", field)) === old &&
            run(target, "HSETEX", "FXX", "KEEPTTL", "FIELDS", 1, field, value),
        remove: (target, [field]) => run(target, "HDEL", field),
    },
    stream: {
        label: "Stream",
        noun: "item",
        columns: ["ID (newest first)", "Fields"],
        inputs: ["Field", "Value"],
        lengthCommand: "XLEN",
        read: readStream,
        add: (target, pair) => run(target, "XADD", "*", ...pair),
        remove: (target, [id]) => run(target, "XDEL", id),
    },
};

const PAGE_SIZE = 100;
const SEARCH_PAGE_SIZE = 1000;
const SEARCH_REQUESTS_MAX = 20;
// This many items of the greatest size fit in a response.
const SMALL_PAGE_SIZE = 2;
const TOO_LARGE = 413;

/**
 * Returns `page` with further items that contain `text`. A search gives up after a number of requests.
 * @param {CollectionType} type
 * @param {Target} target
 * @param {ItemPage} page
 * @param {string} text
 */
export async function readMore({ read }, target, { items, next }, text) {
    const found = [];
    for (let left = text ? SEARCH_REQUESTS_MAX : 1; left > 0 && next !== null && found.length < PAGE_SIZE; left--) {
        const cursor = next;
        const page = await read(target, cursor, text ? SEARCH_PAGE_SIZE : PAGE_SIZE).catch((error) => {
            if (error.status !== TOO_LARGE) throw error;
            return read(target, cursor, SMALL_PAGE_SIZE);
        });
        found.push(...page.items.filter((cells) => cells.some((cell) => cell.includes(text))));
        next = page.next;
    }
    return { items: [...items, ...found], next };
}
