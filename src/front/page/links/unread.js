// Tracks unread notes in this browser's local storage. A recent note by another author is unread until its current
// version has been displayed. A "last read" time would not work, because a note written offline can arrive days later.
import { useCallback, useEffect, useMemo, useState } from "../base/library.js";

const TRACKED_NOTES = 200;
const STORAGE_KEY = "brusio read";

/**
 * `begun` is the time of the first visit. `versions` maps a note's id to the version that was displayed.
 * @typedef {{begun: string, versions: Record<string, string>}} ReadState
 */

/** @returns {ReadState} */
function load() {
    try {
        const stored = JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null");
        if (stored?.begun && stored.versions) return stored;
    } catch {
        // An invalid entry is treated as missing.
    }
    return { begun: new Date().toISOString(), versions: {} };
}

/**
 * Removes the notes that are not in `newest` from the read state, saves the result in local storage and returns it.
 * @param {ReadState} read
 * @param {Annotation[]} newest
 * @returns {ReadState}
 */
function store(read, newest) {
    const kept = newest.filter((note) => note.id in read.versions).map((note) => [note.id, read.versions[note.id]]);
    const next = { ...read, versions: Object.fromEntries(kept) };
    localStorage.setItem(STORAGE_KEY, JSON.stringify(next));
    return next;
}

/**
 * @param {Annotation[]} all newest first
 * @param {string | null} [me] the user's author id
 */
export function useUnread(all, me) {
    const [read, setRead] = useState(load);
    const newest = useMemo(() => all.slice(0, TRACKED_NOTES), [all]);
    useEffect(() => {
        if (localStorage.getItem(STORAGE_KEY) === null) store(read, []);
    }, []);
    useEffect(() => {
        const onStorage = () => setRead(load());
        addEventListener("storage", onStorage);
        return () => removeEventListener("storage", onStorage);
    }, []);

    const unread = useMemo(
        () =>
            newest.filter(
                (note) => note.author !== me && note.modified > read.begun && read.versions[note.id] !== note.version,
            ),
        [newest, read, me],
    );

    const markRead = useCallback(
        (/** @type {Annotation[]} */ notes) => {
            const old = load();
            if (notes.some((note) => old.versions[note.id] !== note.version)) {
                const versions = Object.fromEntries(notes.map((note) => [note.id, note.version]));
                setRead(store({ ...old, versions: { ...old.versions, ...versions } }, newest));
            }
        },
        [newest],
    );
    return { unread, markRead };
}
