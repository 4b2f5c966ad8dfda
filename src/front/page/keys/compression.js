// Decompresses gzip and zlib values with the browser's own decoder.

/**
 * Returns the name of the format that the value's header indicates, or null.
 * @param {Bytes} bytes
 */
export function compressionOf([first, second]) {
    if (first === 0x1f && second === 0x8b) return "gzip";
    // The zlib header 78 5e is left out, because it is also the text "x^".
    return first === 0x78 && [0x01, 0x9c, 0xda].includes(second) ? "zlib" : null;
}

// The decoder expands each piece of input completely, by a factor of up to 1,000.
const PIECE_BYTES = 1024;

/**
 * Stops after `bytesMax` bytes of output, and then sets `isCut`. Throws if the data is damaged.
 * @param {Bytes} bytes
 * @param {number} bytesMax
 */
export async function decompress(bytes, bytesMax) {
    let offset = 0;
    const input = new ReadableStream({
        pull(controller) {
            controller.enqueue(bytes.subarray(offset, offset + PIECE_BYTES));
            offset += PIECE_BYTES;
            if (offset >= bytes.length) controller.close();
        },
    });
    const decoder = new DecompressionStream(compressionOf(bytes) === "gzip" ? "gzip" : "deflate");
    const reader = input.pipeThrough(decoder).getReader();
    const pieces = [];
    let length = 0;
    while (length <= bytesMax) {
        const { value } = await reader.read();
        if (!value) break;
        pieces.push(value);
        length += value.length;
    }
    await reader.cancel();
    const output = await new Blob(pieces).slice(0, bytesMax).arrayBuffer();
    return { bytes: new Uint8Array(output), isCut: length > bytesMax };
}
