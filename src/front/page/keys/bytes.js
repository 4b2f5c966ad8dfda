// Keys and values are byte strings. This module converts them to and from text.

const UNRESERVED = /[A-Za-z0-9_.~-]/;

/** @param {number} byte */
const hexPair = (byte) => byte.toString(16).padStart(2, "0");

/**
 * Percent-encodes bytes as a URL path segment. The other modules identify a key by this string.
 * @param {Bytes} bytes
 */
export function percentEncode(bytes) {
    return Array.from(bytes, (byte) => {
        const character = String.fromCharCode(byte);
        return UNRESERVED.test(character) ? character : `%${hexPair(byte).toUpperCase()}`;
    }).join("");
}

/** @param {string} encoded */
function percentDecode(encoded) {
    /** @type {string[]} */
    const parts = encoded.match(/%[0-9A-F]{2}|[^%]/gi) ?? [];
    return Uint8Array.from(parts, (part) =>
        part.length === 3 ? Number.parseInt(part.slice(1), 16) : part.charCodeAt(0),
    );
}

/** @param {string} text */
export const fromText = (text) => new TextEncoder().encode(text);

/**
 * Returns null if the bytes are not valid UTF-8.
 * @param {Bytes} bytes
 */
export function toText(bytes) {
    try {
        return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
        return null;
    }
}

/** @param {string} text */
export const fromBase64 = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

const HEX_PER_LINE = 16;

/** @param {Bytes} bytes */
export function toHex(bytes) {
    const pairs = Array.from(bytes, hexPair);
    const lines = [];
    for (let at = 0; at < pairs.length; at += HEX_PER_LINE) lines.push(pairs.slice(at, at + HEX_PER_LINE).join(" "));
    return lines.join("\n");
}

/**
 * Ignores white space. Throws if the rest is not valid hexadecimal.
 * @param {string} text
 */
export function fromHex(text) {
    const digits = text.replace(/\s+/g, "");
    if (!/^([0-9a-f]{2})*$/i.test(digits))
        throw new Error("The value is not valid hexadecimal. Write each byte as two digits from 0-9 and a-f.");
    return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/**
 * Returns a percent-encoded key as text, or in hexadecimal if it is not valid UTF-8.
 * @param {string} encoded
 */
export function keyName(encoded) {
    const bytes = percentDecode(encoded);
    const text = toText(bytes);
    return text === null || text === "" ? `0x${toHex(bytes).replace(/\s/g, "")}` : text;
}

/**
 * Pretty-prints JSON. It works on tokens instead of parsed values, so that large numbers keep all their digits.
 * @param {string} json
 */
export function indentJson(json) {
    let depth = 0;
    const newline = () => `\n${"  ".repeat(depth)}`;
    const tokens = json.match(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
    /** @param {string} token */
    const print = (token) => {
        if (token === "{" || token === "[") {
            depth++;
            return token + newline();
        }
        if (token === "}" || token === "]") {
            depth--;
            return newline() + token;
        }
        if (token === ",") return token + newline();
        return token === ":" ? ": " : token.replace(/^([{[])\s+/, "$1");
    };
    return tokens.map(print).join("");
}
