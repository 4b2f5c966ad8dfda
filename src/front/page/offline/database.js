// The connection to IndexedDB. A browser may close it at any time, as iOS does in the background.
import { urlOf } from "../base/url.js";

// Several nodes can share an origin under different sub-paths.
export const DATABASE_NAME = `brusio ${urlOf("/")}`;
const STORE = "records";
const OPEN_TIMEOUT_MS = 10000;
const CONNECTION_ERRORS = ["InvalidStateError", "UnknownError", "AbortError"];

/** @type {Promise<IDBDatabase> | null} */
let connection = null;

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
export const resultOf = (request) =>
    new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
    });

/** @returns {Promise<IDBDatabase>} */
const open = () =>
    new Promise((resolve, reject) => {
        const request = indexedDB.open(DATABASE_NAME);
        request.onupgradeneeded = () => request.result.createObjectStore(STORE);
        resultOf(request).then(resolve, reject);
        setTimeout(() => reject(new Error("The browser's database is not responding.")), OPEN_TIMEOUT_MS);
    });

/**
 * @template T
 * @param {IDBTransactionMode} mode
 * @param {(store: IDBObjectStore) => Promise<T>} work
 */
async function attempt(mode, work) {
    connection ??= open();
    try {
        const transaction = (await connection).transaction(STORE, mode, { durability: "strict" });
        const committed = new Promise((resolve, reject) => {
            transaction.oncomplete = resolve;
            transaction.onabort = () => reject(transaction.error ?? new DOMException("", "AbortError"));
        });
        const [result] = await Promise.all([work(transaction.objectStore(STORE)), committed]);
        return result;
    } catch (error) {
        connection = null;
        throw error;
    }
}

/**
 * Runs `work` in a transaction, and resolves when its writes are on disk. If the connection was lost, `work` runs again
 * on a new one.
 * @type {typeof attempt}
 */
export const transact = (mode, work) =>
    attempt(mode, work)
        .catch((error) => (CONNECTION_ERRORS.includes(error.name) ? attempt(mode, work) : Promise.reject(error)))
        .catch((error) => {
            if (!(error instanceof DOMException)) throw error;
            throw new Error(`Cannot save on this device (${error.name}). Free some space and try again.`);
        });
