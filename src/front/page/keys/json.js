// Indents JSON for display, and carries an edit of the indented text back into the original layout. Both work on tokens
// instead of parsed values, so that large numbers keep all their digits.

const TOKEN = /(\s*)("(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+)/g;
// Without a limit, the indentation of deeply nested JSON would grow with the square of its length.
const INDENT_DEPTH_MAX = 32;
// After more differences than this, the search for common tokens gives up.
const DIFFERENCES_MAX = 2000;

/**
 * `gap` is the white space before the token. `place` names what is on both sides of that gap.
 * @typedef {{gap: string, text: string, depth: number, place: "empty" | "first" | "last" | "next" | "value" | ""}} Token
 */

/**
 * @param {string} previous
 * @param {string} text
 * @returns {Token["place"]}
 */
function placeOf(previous, text) {
    const isClosing = text === "}" || text === "]";
    if (previous === "{" || previous === "[") return isClosing ? "empty" : "first";
    if (isClosing) return "last";
    if (previous === ",") return "next";
    return previous === ":" ? "value" : "";
}

/**
 * @param {string} json
 * @returns {Token[]}
 */
function tokensOf(json) {
    let depth = 0;
    let previous = "";
    return Array.from(json.trimEnd().matchAll(TOKEN), ([, gap, text]) => {
        depth += Number(previous === "{" || previous === "[") - Number(text === "}" || text === "]");
        const place = placeOf(previous, text);
        previous = text;
        return { gap, text, depth, place };
    });
}

/** @param {string} json */
export function indentJson(json) {
    /** @param {Token} token */
    const gapOf = ({ place, depth }) => {
        if (place === "first" || place === "next" || place === "last")
            return `\n${"  ".repeat(Math.min(depth, INDENT_DEPTH_MAX))}`;
        return place === "value" ? " " : "";
    };
    return tokensOf(json)
        .map((token) => gapOf(token) + token.text)
        .join("");
}

/**
 * Returns the runs of tokens that both lists have in common, as [old index, new index, length]. This is the algorithm
 * of Myers, in which each path links to the one that it extends.
 * @param {Token[]} old
 * @param {Token[]} edited
 */
function commonRuns(old, edited) {
    /** @typedef {{run: number[], end: number, earlier?: Path}} Path */
    /** @type {Map<number, Path>} the furthest path on each diagonal */
    const paths = new Map();
    for (let differences = 0; differences <= DIFFERENCES_MAX; differences++)
        for (let diagonal = -differences; diagonal <= differences; diagonal += 2) {
            const [removing, adding] = [paths.get(diagonal - 1), paths.get(diagonal + 1)];
            const removes = removing && (!adding || removing.end >= adding.end);
            const start = removes ? removing.end + 1 : (adding?.end ?? 0);
            let end = start;
            while (end < old.length && old[end].text === edited[end - diagonal]?.text) end++;
            /** @type {Path | undefined} */
            let path = { run: [start, start - diagonal, end - start], end, earlier: removes ? removing : adding };
            paths.set(diagonal, path);
            if (end < old.length || end - diagonal < edited.length) continue;
            const runs = [];
            for (; path; path = path.earlier) if (path.run[2] > 0) runs.push(path.run);
            return runs.reverse();
        }
    return [];
}

/**
 * Returns for each edited token the index of the old token that it equals or replaces, if there is one.
 * @param {Token[]} old
 * @param {Token[]} edited
 */
function align(old, edited) {
    /** @type {(number | undefined)[]} */
    const origins = [];
    let [oldAt, newAt] = [0, 0];
    for (const [oldStart, newStart, length] of [...commonRuns(old, edited), [old.length, edited.length, 0]]) {
        const isReplacement = oldStart - oldAt === newStart - newAt;
        for (let at = isReplacement ? newAt : newStart; at < newStart + length; at++)
            origins[at] = at - newStart + oldStart;
        [oldAt, newAt] = [oldStart + length, newStart + length];
    }
    return origins;
}

/**
 * Returns the tokens of `edited` with the white space of `original`. A new token is spaced like the last old one in
 * the same kind of place. Without such an example, it stays as typed, unless the original has only one line.
 * @param {string} original
 * @param {string} edited
 */
export function withLayoutOf(original, edited) {
    const [old, tokens] = [tokensOf(original), tokensOf(edited)];
    const origins = align(old, tokens);
    const isOneLine = !original.trim().includes("\n");
    /** @param {Token} token */
    const kindOf = ({ place, depth }) => (isOneLine ? place : `${place} ${depth}`);
    const examples = new Map(old.toReversed().map((token) => [kindOf(token), token.gap]));
    const pieces = tokens.map((token, at) => {
        const origin = origins[at];
        const isKept = origin !== undefined && old[origin].place === token.place && old[origin].depth === token.depth;
        if (isKept) examples.set(kindOf(token), old[origin].gap);
        const usual = token.place === "next" ? (examples.get("value") ?? "") : "";
        return (examples.get(kindOf(token)) ?? (isOneLine ? usual : token.gap)) + token.text;
    });
    return pieces.join("") + original.slice(original.trimEnd().length);
}
