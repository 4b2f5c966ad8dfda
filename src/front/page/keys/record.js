// Reads one key. Besides the value, a read returns the ETag, the expiry time and any conflicting versions, which the
// editor needs in order to save without losing data.
import { getJson, request } from "../base/api.js";
import { fromBase64, fromText, percentDecode, toBinary } from "./bytes.js";
import { call } from "./redis.js";

// Larger values are offered as a download instead of being shown in the editor.
const EDITABLE_BYTES_MAX = 1 << 20;
// A node limits the size of a request line.
const ENCODED_KEY_LENGTH_MAX = 24 << 10;
const NOT_FOUND = 404;
export const OUTCOME_POLL_MS = 2000;

/** @type {KeyState} */
export const MISSING = { type: "none", etag: null };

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
    for (let page = json.conflicts; page.length > 0 && json.conflicts.length < json.conflicts_total;) {
        /** @type {typeof json} */
        const next = await getJson(`${path}?format=json&after=${page.at(-1)?.version}`);
        page = next.conflicts;
        json.conflicts.push(...page);
    }
    return {
        type: "string",
        ...versionOf(json),
        conflicts: json.conflicts.map(versionOf),
        etag: response.headers.get("ETag"),
    };
}

/** @param {string} path */
async function readStrong(path) {
    const response = await request("GET", path);
    const bytes = new Uint8Array(await response.arrayBuffer());
    const expires = response.headers.get("Brusio-Expires");
    return { type: "string", bytes, expires, conflicts: [], etag: response.headers.get("ETag") };
}

/**
 * Returns only the size, the ETag and the expiry time if the value is too large for the editor.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<KeyState>}
 */
async function readString(keyspace, key) {
    const path = pathOf(keyspace, key);
    // A response to HEAD has no error message, so a request that fails is repeated with GET.
    const head = await request("HEAD", path).catch(() => request("GET", path));
    const size = Number(head.headers.get("Content-Length"));
    if (size > EDITABLE_BYTES_MAX)
        return { type: "string", size, etag: head.headers.get("ETag"), expires: head.headers.get("Brusio-Expires") };
    return keyspace.mode === "optimistic" ? readOptimistic(path) : readStrong(path);
}

/**
 * Reads a key of any type, which may be missing.
 * @param {Keyspace} keyspace
 * @param {string} key
 * @returns {Promise<KeyState>}
 */
export async function readKey(keyspace, key) {
    // The type comes first, because a plain read of a collection would count as an error in the node's metrics.
    const hasTypes = keyspace.mode === "strong";
    const type = hasTypes ? await call(keyspace.name, ["TYPE", toBinary(percentDecode(key))]) : "string";
    if (type === "none") return MISSING;
    return (type === "string" ? readString : readSummary)(keyspace, key).catch((error) =>
        error.status === NOT_FOUND ? MISSING : Promise.reject(error),
    );
}
