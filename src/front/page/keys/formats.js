// The formats in which the page displays a value.
import { fromEscaped, fromHex, fromText, toEscaped, toHex, toText } from "./bytes.js";
import { indentJson, withLayoutOf } from "./json.js";
import { printMessagePack } from "./messagepack.js";

// A value is shown as escaped text if at least this part of it is printable.
const PRINTABLE_FRACTION_MIN = 0.8;

/** @param {string} text */
function isJsonObject(text) {
    try {
        return typeof JSON.parse(text) === "object";
    } catch {
        return false;
    }
}

/**
 * Returns null for text with a carriage return, because a text area would convert it to a newline.
 * @param {Bytes} bytes
 */
function editableText(bytes) {
    const text = toText(bytes);
    return text?.includes("\r") ? null : text;
}

/**
 * The editor indents JSON only for display, so a value keeps its own layout.
 * @param {string} text
 * @param {Bytes} [original]
 */
function fromJson(text, original) {
    try {
        JSON.parse(text);
    } catch (error) {
        throw new Error(`The value is not valid JSON: ${error.message}`);
    }
    const before = (original && toText(original)) ?? "";
    return fromText(isJsonObject(before) ? withLayoutOf(before, text) : text);
}

/**
 * `print` returns null if the format cannot represent the bytes. `parse` throws if the text is invalid, and is missing
 * if the format is read-only.
 * @type {Record<string, {label: string, print: (bytes: Bytes) => string | null,
 *     parse?: (text: string, original?: Bytes) => Bytes}>}
 */
export const FORMATS = {
    text: { label: "Text", print: editableText, parse: fromText },
    json: {
        label: "JSON",
        print: (bytes) => {
            const text = editableText(bytes);
            return text !== null && isJsonObject(text) ? indentJson(text) : null;
        },
        parse: fromJson,
    },
    escaped: { label: "Escaped", print: toEscaped, parse: fromEscaped },
    hex: { label: "Hexadecimal", print: toHex, parse: fromHex },
    messagepack: { label: "MessagePack", print: printMessagePack },
};

/**
 * Prints the bytes in the most readable format that can represent them.
 * @param {Bytes} bytes
 */
export function display(bytes) {
    const text = toText(bytes);
    const isPlain = text !== null && !/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u.test(text);
    for (const format of isPlain ? ["json", "text"] : ["messagepack"]) {
        const printed = FORMATS[format].print(bytes);
        if (printed !== null) return { format, text: printed };
    }
    const isPrintable = (/** @type {number} */ byte) =>
        (byte >= 0x20 && (byte < 0x7f || text !== null)) || [0x09, 0x0a, 0x0d].includes(byte);
    if (bytes.filter(isPrintable).length < PRINTABLE_FRACTION_MIN * bytes.length)
        return { format: "hex", text: toHex(bytes) };
    return { format: "escaped", text: toEscaped(bytes) };
}
