// The formats in which the editor displays a value: text, JSON and hexadecimal.
import { compactJson, fromHex, fromText, indentJson, toHex, toText } from "./bytes.js";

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
 * The editor indents JSON only for display, so a value that had one line is saved on one line.
 * @param {string} text
 * @param {Bytes} [original]
 */
function fromJson(text, original) {
    try {
        JSON.parse(text);
    } catch (error) {
        throw new Error(`The value is not valid JSON: ${error.message}`);
    }
    const isCompact = original && /^[^\n]+\n?$/.test(toText(original) ?? "");
    return fromText(isCompact ? compactJson(text) : text);
}

/**
 * `print` returns null if the format cannot represent the bytes. `parse` throws if the text is invalid.
 * @type {Record<string, {label: string, print: (bytes: Bytes) => string | null,
 *     parse: (text: string, original?: Bytes) => Bytes}>}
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
    hex: { label: "Hexadecimal", print: toHex, parse: fromHex },
};

/**
 * Prints the bytes in the most readable format that can represent them.
 * @param {Bytes} bytes
 */
export function display(bytes) {
    for (const format of ["json", "text"]) {
        const text = FORMATS[format].print(bytes);
        if (text !== null) return { format, text };
    }
    return { format: "hex", text: toHex(bytes) };
}
