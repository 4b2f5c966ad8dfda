// Keeps a copy of the session, the channels and the newest notes on the device.
//
// An update fetches the newest notes, and stops as soon as the listing's checksum shows that the older notes in the
// copy are unchanged. It usually needs one small request, and still finds deletions and notes that arrive late.
import { getJson, withQuery } from "../base/api.js";
import { useEffect } from "../base/library.js";
import { useAnnotationChanges } from "../base/live.js";
import { hasStorage, stored, update } from "./storage.js";

export const COPY_NOTES_MAX = 5000;
export const COPY_BYTES_MAX = 10_000_000;
const FIRST_PAGE_SIZE = 30;
const PAGE_SIZE = 1000;
const PAUSE_MS = 2000;
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 60000;
const TIMEOUT_MS = 120000;

/** @param {Session} session */
const userOf = (session) => session.person?.id ?? session.name;

/**
 * Stores the session, so that the page can start without the node. Deletes the copy if the session has ended or belongs
 * to another user.
 * @param {Session} session
 */
export function rememberSession(session) {
    return update("copy", (old) => {
        if (!session.signed_in) return null;
        if (old && userOf(old.session) === userOf(session)) return { ...old, session };
        return { session, channelList: null, notes: [], total: 0, remainder: 0n, updated: 0 };
    });
}

/** @param {{id: string, channel: string}} note */
export const keyOf = (note) => `${note.channel} ${note.id}`;

/**
 * Puts a note that this device has just written into the copy, or removes it if `note` is null.
 * @param {Change} change
 * @param {Annotation | null} note
 */
export function rememberNote(change, note) {
    return update("copy", (old) => {
        if (!old) return old;
        const others = old.notes.filter((each) => keyOf(each) !== keyOf(change));
        return { ...old, notes: note ? [note, ...others] : others };
    });
}

/**
 * Returns the part of a listing's checksum that `notes` do not account for. docs/openapi.json defines the checksum.
 * @param {string} checksum
 * @param {Annotation[]} notes
 */
function remainderOf(checksum, notes) {
    /** @param {string} text */
    const numbersOf = (text) => text.split("-").map((digits) => BigInt(`0x${digits}`));
    let remainder = BigInt(`0x${checksum}`);
    for (const note of notes) {
        const [counter, origin] = numbersOf(note.version);
        remainder -= numbersOf(note.id)[1] * (2n * (counter + origin) + 1n);
    }
    return BigInt.asUintN(64, remainder);
}

/**
 * Returns `newest`, followed by the notes of the copy that are older, under their authors' current names.
 * @param {Annotation[]} newest
 * @param {Annotation[]} copied
 */
function merge(newest, copied) {
    const versions = new Map(newest.map((note) => [keyOf(note), note.version]));
    const names = new Map(newest.map((note) => [note.author, note.author_name]));
    const end = copied.findLastIndex((note) => versions.get(keyOf(note)) === note.version);
    const older = copied.slice(end + 1).filter((note) => !versions.has(keyOf(note)));
    return [...newest, ...older.map((note) => ({ ...note, author_name: names.get(note.author) ?? note.author_name }))];
}

/**
 * Returns the first notes that fit within the limits of the copy.
 * @param {Annotation[]} notes
 */
function withinLimits(notes) {
    const encoder = new TextEncoder();
    let bytes = 0;
    return notes.slice(0, COPY_NOTES_MAX).filter((note) => {
        bytes += encoder.encode(JSON.stringify(note)).length;
        return bytes <= COPY_BYTES_MAX;
    });
}

/** @param {NoteCopy} old */
async function fetchNotes(old) {
    /**
     * @param {Query} query
     * @returns {Promise<AnnotationList>}
     */
    const fetchPage = (query) => getJson(withQuery("/v1/annotations", query), AbortSignal.timeout(TIMEOUT_MS));
    let page = await fetchPage({ limit: FIRST_PAGE_SIZE });
    const { checksum, total } = page;
    let notes = page.annotations;
    while (page.cursor !== null && withinLimits(notes).length === notes.length) {
        const merged = merge(notes, old.notes);
        if (remainderOf(checksum, merged) === old.remainder) {
            notes = merged;
            break;
        }
        page = await fetchPage({ limit: PAGE_SIZE, cursor: page.cursor });
        notes = [...notes, ...page.annotations];
    }
    notes = withinLimits(notes);
    return { notes, total, remainder: remainderOf(checksum, notes) };
}

async function updateOnce() {
    const old = stored.copy;
    if (!old) return;
    /** @type {ChannelList} */
    const channelList = await getJson("/v1/channels", AbortSignal.timeout(TIMEOUT_MS));
    const fetched = { channelList, ...(await fetchNotes(old)), updated: Date.now() };
    // The user may have signed out during the requests.
    await update("copy", (now) => (now && userOf(now.session) === userOf(old.session) ? { ...now, ...fetched } : now));
}

let isBusy = false;
let isStale = false;

/** Updates the copy. Calls are coalesced, and a failed update is repeated when the event stream reconnects. */
async function updateCopy() {
    isStale = true;
    if (isBusy || !hasStorage()) return;
    isBusy = true;
    while (isStale) {
        isStale = false;
        const started = performance.now();
        await updateOnce().catch(() => {});
        const pauseMs = Math.min(PAUSE_MS + PAUSE_FACTOR * (performance.now() - started), PAUSE_MS_MAX);
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
    isBusy = false;
}

/** Keeps the copy current while the component is mounted. */
export function useCopyUpdates() {
    useAnnotationChanges(updateCopy);
    useEffect(() => {
        updateCopy();
    }, []);
}
