// What the page keeps on the device: the session, the copy of the notes and the outbox of unsent changes. All tabs share
// the database, and each tab mirrors it in `stored`. Without a database, `stored` is all there is.
//
// Each note is a record of its own, which is written in one transaction with the cursors that account for it.
import { useEffect, useState } from "../base/library.js";
import { DATABASE_NAME, resultOf, transact } from "./database.js";

/** @typedef {{session: Session | null, outbox: Change[], sync: SyncState, notes: Map<string, Annotation>}} Stored */

/** @type {Stored} */
const EMPTY = {
    session: null,
    outbox: [],
    notes: new Map(),
    sync: {
        revision: "",
        user: "",
        authors: [],
        channelList: null,
        channels: new Map(),
        muted: [],
        names: {},
        namesVersion: "",
        deletions: [],
        hasMore: false,
        updated: 0,
    },
};

export const stored = { ...EMPTY };

let hasDatabase = true;
// If the device is full, the copy on disk stays at an earlier state, and this tab continues in memory.
let isFull = false;

/** @type {Set<() => void>} */
const listeners = new Set();
const otherTabs = new BroadcastChannel(DATABASE_NAME);

/** @param {{id: string, channel: string}} note */
export const keyOf = (note) => `${note.channel} ${note.id}`;

/** @param {Session | null} session */
export const userOf = (session) => session?.person?.id ?? session?.name ?? "";

export const randomHex = () => crypto.getRandomValues(new BigUint64Array(1))[0].toString(16).padStart(16, "0");

// Only notes have arrays as keys, and arrays sort after all other keys.
const allNotes = () => IDBKeyRange.lowerBound([]);

/** @param {Partial<Stored>} records */
function mirror(records) {
    Object.assign(stored, records);
    for (const listener of listeners) listener();
}

/** @param {CopyPatch} patch */
function mirrorPatch({ sync, notes: changed }) {
    const notes = changed.size > 0 ? new Map(stored.notes) : stored.notes;
    for (const [key, note] of changed) {
        if (note) notes.set(key, note);
        else notes.delete(key);
    }
    mirror({ sync, notes });
}

/**
 * @template {keyof Stored} Key
 * @param {IDBObjectStore} store
 * @param {Key} key
 * @returns {Promise<Stored[Key]>}
 */
const read = async (store, key) => (await resultOf(store.get(key))) ?? EMPTY[key];

/** @param {IDBObjectStore} store */
async function readChanged(store) {
    const records = { session: await read(store, "session"), outbox: await read(store, "outbox") };
    const sync = await read(store, "sync");
    if (sync.revision === stored.sync.revision || (isFull && records.session)) return records;
    /** @type {Annotation[]} */
    const notes = await resultOf(store.getAll(allNotes()));
    return { ...records, sync, notes: new Map(notes.map((note) => [keyOf(note), note])) };
}

/** Reads what other tabs have written into `stored`. */
export async function reread() {
    if (hasDatabase) mirror(await transact("readonly", readChanged));
}

/**
 * Converts a database that keeps the session and all notes in one record, "copy". Its outbox needs no conversion.
 * @param {IDBObjectStore} store
 */
async function upgrade(store) {
    const copy = await resultOf(store.get("copy"));
    if (!copy) return;
    store.delete("copy");
    if (await read(store, "session")) return;
    const { session, channelList, updated } = copy;
    store.put(session, "session");
    store.put({ ...EMPTY.sync, revision: randomHex(), user: userOf(session), channelList, updated }, "sync");
    for (const note of copy.notes) store.put({ ...note, state: undefined }, [keyOf(note)]);
}

/** Resolves when `stored` is filled, or when it is clear that the browser does not let the page store anything. */
export const storageOpened = transact("readwrite", upgrade)
    .then(reread, reread)
    .catch(() => {
        hasDatabase = false;
    });

otherTabs.onmessage = ({ data }) => (data.base === stored.sync.revision ? mirrorPatch(data) : reread());

/** Browsers offer service workers and locks only on HTTPS and on localhost. */
export const worksOffline = () => hasDatabase && Boolean(navigator.serviceWorker && navigator.locks);

export const isDeviceFull = () => isFull;

/**
 * Replaces a record with the result of `change` in one transaction, and resolves when the record is on disk.
 * @template {"session" | "outbox"} Key
 * @param {Key} key
 * @param {(old: Stored[Key]) => Stored[Key]} change
 */
export async function update(key, change) {
    /** @param {IDBObjectStore} store */
    const write = async (store) => {
        const value = change(await read(store, key));
        store.put(value, key);
        return value;
    };
    mirror({ [key]: hasDatabase ? await transact("readwrite", write) : change(stored[key]) });
    otherTabs.postMessage(key);
}

/**
 * Applies a patch to the copy. Returns false if the copy has changed since the patch was made.
 * @param {CopyPatch} patch
 */
export async function patchCopy(patch) {
    /** @param {IDBObjectStore} store */
    const write = async (store) => {
        if ((await read(store, "sync")).revision !== patch.base) return false;
        store.put(patch.sync, "sync");
        for (const [key, note] of patch.notes) {
            if (note) store.put(note, [key]);
            else store.delete([key]);
        }
        return true;
    };
    try {
        if (hasDatabase && !isFull) {
            if (!(await transact("readwrite", write))) return reread().then(() => false);
            otherTabs.postMessage(patch);
        }
    } catch {
        isFull = true;
    }
    if (stored.sync.revision !== patch.base) return false;
    mirrorPatch(patch);
    return true;
}

/** Erases the session and the copy. The new revision prevents an in-flight response from being stored. */
export async function eraseCopy() {
    const sync = { ...EMPTY.sync, revision: randomHex() };
    if (hasDatabase)
        await transact("readwrite", async (store) => {
            for (const key of ["session", "copy", allNotes()]) store.delete(key);
            store.put(sync, "sync");
        });
    isFull = false;
    mirror({ session: null, sync, notes: EMPTY.notes });
    otherTabs.postMessage("sync");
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
