// Shows MessagePack as JSON.
import { Decoder, ExtData } from "../vendor/msgpack.js";
import { toEscaped } from "./bytes.js";
import { indentJson } from "./json.js";

/** The library allocates an array when it reads the length, so a few bytes could claim all of the tab's memory. */
class BoundedDecoder extends Decoder {
    elementsLeft = 0;

    /** @param {number} length */
    pushArrayState(length) {
        this.elementsLeft -= length;
        if (this.elementsLeft < 0) throw new RangeError("The arrays have more elements than the value has bytes.");
        super.pushArrayState(length);
    }
}

/**
 * Unlike JSON.stringify, it keeps all digits of 64-bit integers, and shows binary data as escaped text.
 * @param {unknown} value
 * @returns {string}
 */
function toJson(value) {
    if (value instanceof Uint8Array) return JSON.stringify(toEscaped(value.slice()));
    if (value instanceof ExtData) return `{"extension":${value.type},"data":${toJson(value.data)}}`;
    if (Array.isArray(value)) return `[${value.map(toJson).join()}]`;
    if (typeof value === "string" || value instanceof Date) return JSON.stringify(value);
    if (typeof value !== "object" || value === null) return String(value);
    const fields = Object.entries(value).map(
        ([name, field]) => `${name.slice(name.indexOf(" ") + 1)}:${toJson(field)}`,
    );
    return `{${fields.join()}}`;
}

/**
 * Returns null unless the bytes are exactly one map or array. Too many other byte strings are valid by chance.
 * @param {Bytes} bytes
 */
export function printMessagePack(bytes) {
    const isContainer = (bytes[0] >= 0x80 && bytes[0] <= 0x9f) || (bytes[0] >= 0xdc && bytes[0] <= 0xdf);
    if (!isContainer) return null;
    // A map becomes an object, so each key gets a number that keeps it apart from the others. toJson removes it.
    let keys = 0;
    const decoder = new BoundedDecoder({ useBigInt64: true, mapKeyConverter: (key) => `${keys++} ${toJson(key)}` });
    decoder.elementsLeft = bytes.length;
    try {
        return indentJson(toJson(decoder.decode(bytes)));
    } catch {
        return null;
    }
}
