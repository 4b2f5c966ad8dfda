// Reads and writes one key. Besides the value, a read returns the ETag, the expiry time and any conflicting versions,
// which the editor needs in order to save without losing data.
import { getJson, request } from "../base/api.js";
import { fromBase64, fromText, percentDecode, toBinary } from "./bytes.js";
import { call } from "./redis.js";

// Larger values are offered as a download instead of being shown in the editor.
const EDITABLE_BYTES_MAX = 1 << 20;
// A node limits the size of a request line.
const ENCODED_KEY_LENGTH_MAX = 24 << 10;
export const OUTCOME_POLL_MS = 2000;

/**
 * Returns whether a URL can name the key. A browser removes the path segments "." and "..", even if they are encoded.
 * @param {string} key
 */
export const isAddressable = (key) => key.length <= ENCODED_KEY_LENGTH_MAX && !/^\.{0,2}$/.test(key);

/**
 * @param {Keyspace} keyspace
 * @param {string} key percent-encoded, as in all functions of this module
 */
export const pathOf = (keyspace, key) => `/v1/kv/${encodeURIComponent(keyspace.name)}/${key}`;

/**
 * @param {Keyspace} keyspace
 * @param {string} key
 */
const collectionPathOf = (keyspace, key) => `/v1/collections/${encodeURIComponent(keyspace.name)}/${key}`;

/**
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<CollectionSummary>}
 */
export const readSummary = (keyspace, key) => getJson(`${collectionPathOf(keyspace, key)}?limit=1`);

/**
 * Returns the path of one write in a first-wins keyspace.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @param {string} version
 */
export const writePathOf = (keyspace, key, version) =>
    `/v1/writes/${encodeURIComponent(keyspace.name)}/${key}?version=${encodeURIComponent(version)}`;

/** @param {VersionJson} json */
function versionOf(json) {
    const bytes = "value_base64" in json ? fromBase64(json.value_base64) : fromText(json.value);
    return { bytes, state: json.state, expires: json.expires };
}

/** @param {string} path */
async function readOptimistic(path) {
    const response = await request("GET", `${path}?format=json`);
    /** @type {VersionJson & {conflicts: (VersionJson & {version: string})[], conflicts_total: number}} */
    const json = await response.json();
    // The ETag stands for all versions, so the user must see them all before replacing them.
    for (let page = json.conflicts; page.length > 0 && json.conflicts.length < json.conflicts_total; ) {
        /** @type {typeof json} */
        const next = await getJson(`${path}?format=json&after=${page.at(-1)?.version}`);
        page = next.conflicts;
        json.conflicts.push(...page);
    }
    return { ...versionOf(json), conflicts: json.conflicts.map(versionOf), etag: response.headers.get("ETag") };
}

/** @param {string} path */
async function readStrong(path) {
    const response = await request("GET", path);
    const bytes = new Uint8Array(await response.arrayBuffer());
    const expires = response.headers.get("Brusio-Expires");
    return { bytes, expires, conflicts: [], etag: response.headers.get("ETag") };
}

/**
 * Returns only the size, the ETag and the expiry time if the value is too large for the editor.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<KeyRecord>}
 */
export async function read(keyspace, key) {
    const path = pathOf(keyspace, key);
    // A response to HEAD has no error message, so a request that fails is repeated with GET.
    const head = await request("HEAD", path).catch(() => request("GET", path));
    const size = Number(head.headers.get("Content-Length"));
    if (size > EDITABLE_BYTES_MAX)
        return { bytes: null, size, etag: head.headers.get("ETag"), expires: head.headers.get("Brusio-Expires") };
    return keyspace.mode === "optimistic" ? readOptimistic(path) : readStrong(path);
}

/**
 * Like `read`, but returns a summary if the key holds a collection.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<{record?: KeyRecord, summary?: CollectionSummary}>}
 */
export async function readAnyType(keyspace, key) {
    // The type comes first, because a plain read of a collection would count as an error in the node's metrics.
    const hasTypes = keyspace.mode === "strong";
    const type = hasTypes ? await call(keyspace.name, ["TYPE", toBinary(percentDecode(key))]) : "string";
    if (type === "string" || type === "none") return { record: await read(keyspace, key) };
    return { summary: await readSummary(keyspace, key) };
}

/**
 * Like `read`, but returns a record without an ETag if the key does not exist.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<KeyRecord>}
 */
export async function readIfExists(keyspace, key) {
    try {
        return await read(keyspace, key);
    } catch (error) {
        if (error.status !== 404) throw error;
        return { bytes: null, size: 0, etag: null };
    }
}

/**
 * @param {string | null} etag the version that the key must have, or null if the key must not exist
 * @returns {Record<string, string>}
 */
const precondition = (etag) => (etag === null ? { "If-None-Match": "*" } : { "If-Match": etag });

/**
 * @param {Keyspace} keyspace
 * @param {string} key
 * @param {Bytes} bytes
 * @param {string | null} etag
 * @param {number | null} ttl in seconds, or null if the key never expires
 */
export function write(keyspace, key, bytes, etag, ttl) {
    const path = pathOf(keyspace, key) + (ttl === null ? "" : `?ttl=${ttl}`);
    return request("PUT", path, { body: bytes, headers: precondition(etag) });
}

/**
 * @param {Keyspace} keyspace
 * @param {string} key
 * @param {string} etag
 */
export const remove = (keyspace, key, etag) =>
    request("DELETE", pathOf(keyspace, key), { headers: precondition(etag) });
