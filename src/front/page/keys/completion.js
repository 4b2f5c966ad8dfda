// Completes the names of Redis commands and shows their syntax, from the node's own COMMAND DOCS.
import { useEffect, useState } from "../base/library.js";
import { call, pairsOf } from "./redis.js";

/**
 * `name` is in upper case, and has two words for a subcommand.
 * @typedef {{name: string, syntax: string, summary: string}} CommandDoc
 */

/**
 * @param {RedisReply} reply
 * @returns {CommandDoc[]}
 */
function docsOf(reply) {
    return pairsOf(/** @type {RedisReply[]} */ (reply)).flatMap(([name, fields]) => {
        const doc = Object.fromEntries(pairsOf(/** @type {RedisReply[]} */ (fields)));
        // The node describes all arguments as one, whose name is the syntax.
        const syntax = Object.fromEntries(pairsOf(doc.arguments?.[0] ?? [])).name ?? "";
        const own = { name: String(name).toUpperCase().replace("|", " "), syntax, summary: doc.summary };
        return [own, ...docsOf(doc.subcommands ?? [])];
    });
}

/**
 * The list is empty until the node has answered. The console also works without it.
 * @param {string} keyspace
 */
export function useCommandDocs(keyspace) {
    const [docs, setDocs] = useState(/** @type {CommandDoc[]} */ ([]));
    useEffect(() => {
        call(keyspace, ["COMMAND", "DOCS"]).then(
            (reply) => setDocs(docsOf(reply).sort((a, b) => (a.name < b.name ? -1 : 1))),
            () => {},
        );
    }, []);
    return docs;
}

/**
 * Returns the commands whose last word the line has begun, and the command that the line already names.
 * @param {CommandDoc[]} docs in sorted order
 * @param {string} line
 */
export function lookUp(docs, line) {
    const typed = line.trimStart().replace(/\s+/g, " ").toUpperCase();
    const matches = docs.filter(({ name }) => typed && name.startsWith(typed) && !name.includes(" ", typed.length));
    return { matches, named: docs.findLast(({ name }) => `${typed} `.startsWith(`${name} `)) };
}

/**
 * Returns the line with the start that all matches share, or with the first match if that adds nothing.
 * @param {CommandDoc[]} matches in sorted order, at least one
 * @param {string} line
 */
export function complete(matches, line) {
    const [first, last] = [matches[0].name, matches[matches.length - 1].name];
    const sharedLength = [...`${first} `].findIndex((letter, at) => letter !== last[at]);
    const addsLetters = matches.length > 1 && sharedLength > line.trimStart().length;
    return addsLetters ? first.slice(0, sharedLength) : `${first} `;
}
