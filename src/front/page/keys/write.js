// The only way in which the editor changes a key. A write carries the user's change together with what the user saw, and
// the node checks and applies both in one transaction. All keys and values are binary strings.
/** @import {Target} from "./items.js" */
import { request } from "../base/api.js";
import { NAME_TAKEN } from "../base/errors.js";
import { fromBinary, percentEncode, toBinary } from "./bytes.js";
import { pathOf } from "./record.js";
import { call } from "./redis.js";
import { forgetReports } from "./usage.js";

/**
 * A clause of the command CHECKED. If it does not hold, the user is told `refusal`, or else sees a conflict.
 * @typedef {{clause: RedisCommand, refusal?: string}} Condition
 */

/**
 * A strong keyspace runs `commands` if all `conditions` hold. An optimistic one has no transactions, but compares the
 * ETag, which is null for a missing key. It then stores `bytes`, or deletes the key if they are absent.
 * @typedef {{conditions: Condition[], commands: RedisCommand[], newName?: string}} CheckedWrite
 * @typedef {{etag: string | null, bytes?: Bytes, query?: string}} OptimisticWrite
 * @typedef {CheckedWrite | OptimisticWrite} Write
 */

const PRECONDITION_FAILED = 412;

/** @param {string | number | null} reply */
function encodeReply(reply) {
    if (reply === null) return "$-1\r\n";
    return typeof reply === "number" ? `:${reply}\r\n` : `$${reply.length}\r\n${reply}\r\n`;
}

/** @type {(word: string, reply: string, command: RedisCommand) => Condition} */
const comparison = (word, reply, command) => ({ clause: [word, reply, command.length, ...command] });

/** @type {(command: RedisCommand, reply: string | number | null) => Condition} */
export const returns = (command, reply) => comparison("IF", encodeReply(reply), command);

/** @type {(command: RedisCommand, reply: string | number | null) => Condition} */
export const doesNotReturn = (command, reply) => comparison("UNLESS", encodeReply(reply), command);

/** @type {(key: string, type: string) => Condition} */
export const hasType = (key, type) => comparison("IF", `+${type}\r\n`, ["TYPE", key]);

/** @type {(etag: string) => Condition} */
export const hasVersion = (etag) => ({ clause: ["VERSION", etag.replaceAll('"', "")] });

/** @type {(key: string) => Condition} */
export const isFree = (key) => ({ ...hasType(key, "none"), refusal: NAME_TAKEN });

/** @type {(key: string, seen: KeyState) => Condition} */
export function hasValueOf(key, { bytes, etag }) {
    if (bytes) return returns(["GET", key], toBinary(bytes));
    return etag === null ? hasType(key, "none") : hasVersion(etag);
}

/** @type {(key: string, seen: KeyState) => Condition} */
export function hasTtlOf(key, { etag, expires }) {
    if (etag === null) return hasType(key, "none");
    // The HTTP API shows all later times as the end of the year 9999.
    if (expires?.startsWith("9999-")) return doesNotReturn(["PEXPIRETIME", key], -1);
    return returns(["PEXPIRETIME", key], expires ? Date.parse(expires) : -1);
}

/** @type {(key: string, ttl: TtlChange) => RedisCommand[]} */
export function ttlCommands(key, ttl) {
    if (ttl === undefined) return [];
    return [ttl === null ? ["PERSIST", key] : ["EXPIRE", key, ttl]];
}

/**
 * Returns the write that changes a string's value, its TTL or both. A part that is left out is neither sent nor checked.
 * @param {Target} target
 * @param {KeyState} seen
 * @param {{bytes?: Bytes, ttl?: TtlChange}} change
 * @returns {Write}
 */
export function stringWrite({ keyspace, key }, seen, { bytes, ttl }) {
    if (keyspace.mode === "optimistic") {
        const kept = seen.expires && ttl === undefined ? `?expires=${seen.expires}` : "";
        return { etag: seen.etag, bytes: bytes ?? seen.bytes, query: ttl ? `?ttl=${ttl}` : kept };
    }
    return {
        conditions: [...(bytes ? [hasValueOf(key, seen)] : []), ...(ttl === undefined ? [] : [hasTtlOf(key, seen)])],
        commands: [...(bytes ? [["SET", key, toBinary(bytes), "KEEPTTL"]] : []), ...ttlCommands(key, ttl)],
    };
}

/**
 * @param {Target} target
 * @param {OptimisticWrite} change
 */
async function writeOptimistic({ keyspace, key }, { etag, bytes, query = "" }) {
    if (etag === null && !bytes) return true;
    /** @type {Record<string, string>} */
    const headers = etag === null ? { "If-None-Match": "*" } : { "If-Match": etag };
    const path = pathOf(keyspace, percentEncode(fromBinary(key))) + query;
    return request(bytes ? "PUT" : "DELETE", path, { body: bytes, headers }).then(
        () => true,
        (error) => (error.status === PRECONDITION_FAILED ? false : Promise.reject(error)),
    );
}

/**
 * Resolves to false, and changes nothing, if the key is no longer as the user saw it. Repeating a call with the same
 * arguments has no second effect, so the user can try again after a lost reply.
 * @param {Target} target
 * @param {Write} change
 * @param {string} id is random, and belongs to the form that the user has submitted
 */
export async function write(target, change, id) {
    forgetReports();
    if ("etag" in change) return writeOptimistic(target, change);
    const { conditions, commands, newName } = change;
    const keys = newName === undefined ? [target.key] : [target.key, newName];
    const clauses = [
        ...conditions.flatMap(({ clause }) => clause),
        ...commands.flatMap((words) => ["DO", words.length, ...words]),
    ];
    const reply = await call(target.keyspace.name, ["CHECKED", id, keys.length, ...keys, ...clauses]);
    if (reply === "OK") return true;
    const { refusal } = conditions[Number(reply) - 1];
    if (refusal) throw new Error(refusal);
    return false;
}
