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

const GZIP_HEADER = [0x1f, 0x8b, 0x08];
// Compressed data can contain a header by chance, but hardly this often within one member.
const FALSE_HEADERS_MAX = 8;

/**
 * Returns the pieces of output, and stops once they exceed `bytesMax`. Throws unless the bytes are one whole stream.
 * @param {Bytes} bytes
 * @param {number} bytesMax
 */
async function inflate(bytes, bytesMax) {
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
    return new Blob(pieces);
}

/**
 * Returns the offsets at which a gzip member may end. Browsers decode only one member at a time.
 * @param {Bytes} bytes
 */
function* possibleEnds(bytes) {
    if (compressionOf(bytes) === "gzip")
        for (let at = bytes.indexOf(GZIP_HEADER[0], 1); at >= 0; at = bytes.indexOf(GZIP_HEADER[0], at + 1))
            if (GZIP_HEADER.every((byte, offset) => bytes[at + offset] === byte)) yield at;
    yield bytes.length;
}

/**
 * Stops after `bytesMax` bytes of output, and then sets `isCut`. Throws if the data is damaged.
 * @param {Bytes} bytes
 * @param {number} bytesMax
 */
export async function decompress(bytes, bytesMax) {
    const members = [];
    let [start, length, failures] = [0, 0, 0];
    for (const end of possibleEnds(bytes)) {
        try {
            const member = await inflate(bytes.subarray(start, end), bytesMax - length);
            members.push(member);
            [start, length, failures] = [end, length + member.size, 0];
        } catch (error) {
            if (end === bytes.length || ++failures > FALSE_HEADERS_MAX) throw error;
        }
        if (length > bytesMax) break;
    }
    const output = await new Blob(members).slice(0, bytesMax).arrayBuffer();
    return { bytes: new Uint8Array(output), isCut: length > bytesMax };
}
