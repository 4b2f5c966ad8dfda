// What the page keeps on the device, in IndexedDB: the copy of the notes and the outbox of unsent changes. All tabs
// share the database, and each tab mirrors it in `stored`.
import { useEffect, useState } from "../base/library.js";
import { urlOf } from "../base/url.js";

// Several nodes can share an origin under different sub-paths.
const NAME = `brusio ${urlOf("/")}`;
const STORE = "records";
const OPEN_TIMEOUT_MS = 10000;

/** @typedef {{copy: NoteCopy | null, outbox: Change[]}} Stored */

/** @type {Stored} */
const EMPTY = { copy: null, outbox: [] };

export const stored = { ...EMPTY };

/** @type {IDBDatabase | null} */
let database = null;

/** @type {Set<() => void>} */
const listeners = new Set();
const otherTabs = new BroadcastChannel(NAME);

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const resultOf = (request) =>
    new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
    });

/**
 * @template {keyof Stored} Key
 * @param {Key} key
 * @param {Stored[Key] | undefined} value
 */
function mirror(key, value) {
    stored[key] = value ?? EMPTY[key];
    for (const listener of listeners) listener();
}

/**
 * Reads a record from the database into `stored`.
 * @param {keyof Stored} key
 */
export async function reread(key) {
    if (database) mirror(key, await resultOf(database.transaction(STORE).objectStore(STORE).get(key)));
}

async function open() {
    // Browsers offer service workers and locks only on HTTPS and on localhost.
    if (!navigator.serviceWorker || !navigator.locks) return;
    const request = indexedDB.open(NAME);
    request.onupgradeneeded = () => request.result.createObjectStore(STORE);
    database = await resultOf(request);
    await Promise.all([reread("copy"), reread("outbox")]);
    otherTabs.onmessage = ({ data }) => reread(data);
}

/** Resolves when `stored` is filled, or when it is clear that the browser does not let the page store anything. */
export const storageOpened = Promise.race([
    open().catch(() => {
        database = null;
    }),
    new Promise((resolve) => setTimeout(resolve, OPEN_TIMEOUT_MS)),
]);

export const hasStorage = () => database !== null;

/**
 * Replaces a record with the result of `change` in one transaction, and resolves when the record is on disk. Does
 * nothing if the page has no storage.
 * @template {keyof Stored} Key
 * @param {Key} key
 * @param {(old: Stored[Key]) => Stored[Key]} change
 */
export async function update(key, change) {
    if (!database) return;
    const transaction = database.transaction(STORE, "readwrite", { durability: "strict" });
    const store = transaction.objectStore(STORE);
    const value = change((await resultOf(store.get(key))) ?? EMPTY[key]);
    store.put(value, key);
    await new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () =>
            reject(
                new Error(`Cannot save on this device (${transaction.error?.name}). Free some space and try again.`),
            );
    });
    mirror(key, value);
    otherTabs.postMessage(key);
}

/**
 * Returns a record, and renders the component again when it changes.
 * @template {keyof Stored} Key
 * @param {Key} key
 */
export function useStored(key) {
    const [, setValue] = useState(stored[key]);
    useEffect(() => {
        const listener = () => setValue(stored[key]);
        listeners.add(listener);
        listener();
        return () => {
            listeners.delete(listener);
        };
    }, [key]);
    return stored[key];
}
