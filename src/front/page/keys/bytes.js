// Keys and values are byte strings. This module converts them to and from text.

const UNRESERVED = /[A-Za-z0-9_.~-]/;

/** @param {number} byte */
const hexPair = (byte) => byte.toString(16).padStart(2, "0");

/**
 * Percent-encodes bytes as a URL path segment. The editor and the route identify a key by this string.
 * @param {Bytes} bytes
 */
export function percentEncode(bytes) {
    return Array.from(bytes, (byte) => {
        const character = String.fromCharCode(byte);
        return UNRESERVED.test(character) ? character : `%${hexPair(byte).toUpperCase()}`;
    }).join("");
}

/** @param {string} encoded */
export function percentDecode(encoded) {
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

/**
 * Returns a binary string, which has one character per byte. Binary strings compare in the order of a sorted listing.
 * @param {Bytes} bytes
 */
export const toBinary = (bytes) => bytes.reduce((binary, byte) => binary + String.fromCharCode(byte), "");

/** @param {string} binary */
export const fromBinary = (binary) => new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));

/** @param {string} text */
export const fromBase64 = (text) => fromBinary(atob(text));

/**
 * Returns the bytes of a response's field as a binary string.
 * @template {string} Name
 * @param {BytesField<Name>} object
 * @param {Name} name
 */
export function binaryField(object, name) {
    const base64 = object[`${name}_base64`];
    return base64 === undefined ? toBinary(fromText(object[name] ?? "")) : atob(base64);
}

/**
 * Prints lines of hexadecimal bytes, each followed by the same bytes as ASCII between bars.
 * @param {Bytes} bytes
 */
export function toHex(bytes) {
    const perLine = matchMedia("(max-width: 72rem)").matches ? 8 : 16;
    const lines = [];
    for (let at = 0; at < bytes.length; at += perLine) {
        const line = bytes.subarray(at, at + perLine);
        const pairs = Array.from(line, hexPair).join(" ");
        lines.push(`${pairs.padEnd(3 * perLine)}|${toBinary(line).replace(/[^ -~]/g, ".")}|`);
    }
    return lines.join("\n");
}

/**
 * Ignores white space and the ASCII column. Throws if the rest is not valid hexadecimal.
 * @param {string} text
 */
export function fromHex(text) {
    const digits = text.replace(/\|.*|\s+/g, "");
    if (!/^([0-9a-f]{2})*$/i.test(digits))
        throw new Error("The value is not valid hexadecimal. Write each byte as two digits from 0-9 and a-f.");
    return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** @param {Bytes} bytes */
const escaped = (bytes) => Array.from(bytes, (byte) => `\\x${hexPair(byte)}`).join("");

/**
 * Returns text from which `fromEscaped` restores the bytes. Only line feeds and tabs stay as control characters.
 * @param {Bytes} bytes
 */
export function toEscaped(bytes) {
    const text = toText(bytes);
    const plain = (text ?? toBinary(bytes)).replaceAll("\\", "\\\\").replaceAll("\r", "\\r");
    if (text === null) return plain.replace(/[^\n\t -~]+/g, (run) => escaped(fromBinary(run)));
    return plain.replace(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu, (control) => escaped(fromText(control)));
}

/** @type {Record<string, string>} */
const ESCAPES = { "\\": "\\", r: "\r", n: "\n", t: "\t" };

/** @param {string} text */
export function fromEscaped(text) {
    const binary = toBinary(fromText(text)).replace(/\\(?:x([0-9a-fA-F]{2})|([\\rnt]))?/g, (_, pair, letter) => {
        if (!pair && !letter)
            throw new Error("A backslash must start one of the escapes \\\\, \\r, \\n, \\t and \\xNN.");
        return pair ? toBinary(fromHex(pair)) : ESCAPES[letter];
    });
    return fromBinary(binary);
}

/**
 * Returns a key as text from which `parseName` restores it. Control characters appear as \xNN, and so do a backslash that
 * would start such an escape, and all but ASCII if the key is not valid UTF-8.
 * @param {Bytes} bytes
 */
export function fullName(bytes) {
    if (bytes.length === 0) return "(empty key)";
    const text = toText(bytes);
    const plain = (text ?? toBinary(bytes)).replace(/\\(?=x[0-9a-f]{2})/gi, "\\x5c");
    if (text === null) return plain.replace(/[^ -~]+/g, (run) => escaped(fromBinary(run)));
    return plain.replace(/[\p{Cc}\p{Bidi_Control}]+/gu, (run) => escaped(fromText(run)));
}

/**
 * Returns what a form field shows for a name or a prefix.
 * @param {string} binary
 */
export const nameText = (binary) => binary && fullName(fromBinary(binary));

/**
 * Like `fullName`, but omits the middle of a long key.
 * @param {Bytes} bytes
 */
export const shortName = (bytes) => fullName(bytes).replace(/^(.{40}).{10,}(.{20})$/su, "$1…$2");

/**
 * Converts a name that the user has typed, with any \xNN escapes, to a binary string.
 * @param {string} text
 */
export function parseName(text) {
    return toBinary(fromText(text)).replace(/\\x([0-9a-f]{2})/gi, (_, pair) => toBinary(fromHex(pair)));
}
