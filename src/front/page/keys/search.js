// Finds keys by pattern and type with SCAN, and describes them as a listing does.
/** @import {Range} from "./listing.js" */
import { TYPES } from "./items.js";
import { call, literalGlob, pipeline } from "./redis.js";

const SCAN_COUNT = 1000;

/**
 * A pattern without * or ? is plain text, which matches anywhere in a key.
 * @param {Range} range
 */
function globOf({ prefix, pattern }) {
    if (pattern) return /[*?]/.test(pattern) ? pattern : `*${literalGlob(pattern)}*`;
    return `${literalGlob(prefix)}*`;
}

/**
 * @param {Range} range
 * @param {string | undefined} cursor
 * @param {AbortSignal} signal
 * @returns {Promise<KeyPage>}
 */
export async function searchPage(range, cursor, signal) {
    const { name } = range.keyspace;
    const filters = ["MATCH", globOf(range), ...(range.type ? ["TYPE", range.type] : [])];
    signal.throwIfAborted();
    /** @type {[string, string[]]} */
    const [next, matches] = await call(name, ["SCAN", cursor ?? 0, "COUNT", SCAN_COUNT, ...filters]);
    // A key that is named exactly like the pattern is found at once, whichever characters it has.
    const candidates = cursor === undefined && range.pattern ? [range.pattern, ...matches] : matches;
    const found = candidates.filter((key) => key.startsWith(range.prefix));
    /** @param {(at: number) => string} commandAt */
    const askEach = (commandAt) => {
        const commands = found.map((key, at) => [commandAt(at), key]);
        return pipeline(name, commands, { signal });
    };
    const types = (await askEach(() => "TYPE")).map(String);
    const lengths = await askEach((at) => TYPES[types[at]]?.lengthCommand ?? "STRLEN");
    const ttls = (await askEach(() => "PTTL")).map(Number);
    const keys = found.map((key, at) => {
        const size = Number(lengths[at]) || 0;
        const ttl = ttls[at] >= 0 ? ttls[at] : undefined;
        return { key_base64: btoa(key), etag: "", type: types[at], size, count: size, ttl_ms: ttl };
    });
    return {
        keys: keys.filter(({ type }) => (range.type ? type === range.type : type !== "none")),
        cursor: next === "0" ? null : next,
    };
}
