// Runs Redis commands through /v1/call. Arguments and string replies are binary strings.
import { request } from "../base/api.js";
import { errorOfReply } from "../base/errors.js";
import { fromBinary, fromText, fullName, toBinary, toText } from "./bytes.js";

const TIMEOUT_MS = 60000;
const TEXT_LENGTH_MAX = 2000;

/**
 * Returns a reply or an argument for display. It keeps line breaks, escapes other control characters, and truncates.
 * @param {string} binary
 */
export function readable(binary, lengthMax = TEXT_LENGTH_MAX) {
    const isLong = binary.length > lengthMax;
    // The cut must not divide a character.
    const start = isLong ? binary.slice(0, lengthMax).replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, "") : binary;
    const lines = toText(fromBinary(start)) === null ? [start] : start.split("\n");
    return lines.map((line) => line && fullName(fromBinary(line))).join("\n") + (isLong ? "… (truncated)" : "");
}

/** @param {string} text */
export const binaryOf = (text) => toBinary(fromText(text));

/**
 * Groups the elements of a reply that alternates between names and values.
 * @template T
 * @param {T[]} cells
 */
export const pairsOf = (cells) => Array.from({ length: cells.length / 2 }, (_, at) => cells.slice(2 * at, 2 * at + 2));

/**
 * Returns a SCAN pattern that matches exactly this text.
 * @param {string} text
 */
export const literalGlob = (text) => text.replace(/[*?[\\]/g, "\\$&");

/** @param {string} input complete replies in RESP2 */
function parse(input) {
    let at = 0;
    /** @returns {RedisReply} */
    const next = () => {
        const end = input.indexOf("\r\n", at);
        const type = input[at];
        const line = input.slice(at + 1, end);
        const length = Number(line);
        at = end + 2;
        if (type === "+") return line;
        if (type === "-") return new Error(readable(line));
        if (type === ":") return BigInt(line);
        if (length < 0) return null;
        if (type === "*") return Array.from({ length }, next);
        if (type !== "$") throw new Error("The commands have run, but the page cannot show replies in RESP3.");
        at += length + 2;
        return input.slice(end + 2, at - 2);
    };
    const replies = [];
    while (at < input.length) replies.push(next());
    return replies;
}

/**
 * Returns one reply for each command. An error reply is an Error.
 * @param {string} keyspace
 * @param {RedisCommand[]} commands
 * @param {{signal?: AbortSignal, isRecorded?: boolean}} [options] only recorded commands appear in the slow log and in
 *     the statistics
 */
export async function pipeline(keyspace, commands, { signal, isRecorded = false } = {}) {
    if (commands.length === 0) return [];
    const lines = commands.flatMap((words) => [
        `*${words.length}`,
        ...words.map(String).flatMap((word) => [`$${word.length}`, word]),
    ]);
    const options = { body: fromBinary(`${lines.join("\r\n")}\r\n`), signal, timeoutMs: TIMEOUT_MS };
    const response = await request("POST", `/v1/call/${encodeURIComponent(keyspace)}?record=${isRecorded}`, options);
    return parse(toBinary(new Uint8Array(await response.arrayBuffer())));
}

/**
 * Returns the reply to the last command. Throws the first error, in the page's words.
 * @template {RedisReply} Reply
 * @param {string} keyspace
 * @param {RedisCommand[]} commands
 */
export async function call(keyspace, ...commands) {
    const replies = await pipeline(keyspace, commands);
    const error = replies.flat().find((reply) => reply instanceof Error);
    if (error) throw errorOfReply(error);
    return /** @type {Reply} */ (replies.at(-1));
}
