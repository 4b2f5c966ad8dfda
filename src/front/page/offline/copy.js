// Keeps the copy of the notes current, by asking the node what has changed since the copy's cursors.
import { useEffect } from "../base/library.js";
import { announce, useAnnotationChanges } from "../base/live.js";
import { call } from "./call.js";
import { merge } from "./merge.js";
import { keyOf, patchCopy, stored, update, userOf } from "./storage.js";

const AUTHORS_MAX = 1000;
const PAUSE_MS = 300;
const RETRY_MS = 5000;
const TIMEOUT_MS = 60000;

/** @type {Session | null} */
let session = null;
let namesVersion = "";
let lagTimer = 0;
let lagDelayMs = PAUSE_MS;
// A repair can remove notes from a guest peer without a trace. That peer is local, so each visit lists everything.
let startsOver = false;

/** Maps each author to a channel in which the node can look up the author's name. */
function authorsOfCopy() {
    const authors = new Map([...stored.notes.values()].map((note) => [note.author, note.channel]));
    return Object.fromEntries([...authors].slice(-AUTHORS_MAX));
}

/**
 * Offers go first, because an unsent change may build on a lost note.
 * @param {Change[]} offers
 */
function queueOffers(offers) {
    const byKey = new Map(offers.map((offer) => [keyOf(offer), offer]));
    return update("outbox", (old) => [
        ...byKey.values(),
        ...old.filter((each) => !each.offer || !byKey.has(keyOf(each))),
    ]);
}

/**
 * No event reports that the changes for which a lagging node waits are lost, so this polls with exponential backoff.
 * @param {Changes} changes
 */
function pollWhileLagging({ channels }) {
    const isLagging = channels.some(({ lagging }) => lagging);
    clearTimeout(lagTimer);
    lagDelayMs = isLagging ? Math.min(2 * lagDelayMs, TIMEOUT_MS) : PAUSE_MS;
    if (isLagging) lagTimer = setTimeout(refreshSoon, lagDelayMs);
}

/** Fetches and applies one response. Returns whether the copy is current. */
async function fetchChanges() {
    const { sync, notes } = stored;
    const user = userOf(session);
    const needsNames = notes.size === 0 || (namesVersion !== "" && namesVersion !== sync.namesVersion);
    const cursors = Object.fromEntries(
        [...sync.channels].map(([name, { cursor }]) => [name, startsOver ? "" : cursor]),
    );
    const json = { cursors, authors: needsNames ? authorsOfCopy() : undefined };
    /** @type {Changes} */
    const changes = await call("POST", "/v1/annotation-changes", { json, timeoutMs: TIMEOUT_MS });
    pollWhileLagging(changes);
    if (stored.sync !== sync || userOf(session) !== user) return false;
    const { offers, ...patch } = merge({ sync, notes }, changes, user);
    namesVersion = changes.names_version;
    if (needsNames) patch.sync.namesVersion = namesVersion;
    // A guest peer gives lost notes back by itself.
    if (offers.length > 0 && !session?.guest_node) await queueOffers(offers);
    if (!(await patchCopy(patch))) return false;
    startsOver = false;
    return !changes.more && patch.sync.namesVersion === namesVersion;
}

let running = Promise.resolve();
/** @type {Promise<void> | null} */
let queued = null;

/** Resolves when the copy has everything that the node had at the time of the call. Calls are coalesced. */
export function synchronize() {
    queued ??= running.then(async () => {
        queued = null;
        let isCurrent = false;
        while (session && !isCurrent) isCurrent = await fetchChanges();
    });
    running = queued.catch(() => {});
    return queued;
}

let pauseTimer = 0;
let retryTimer = 0;

/** Updates the copy in the background, and retries until it succeeds. */
export function refresh() {
    clearTimeout(pauseTimer);
    clearTimeout(retryTimer);
    pauseTimer = 0;
    return synchronize().catch((error) => {
        announce("syncError", error);
        clearTimeout(retryTimer);
        retryTimer = setTimeout(refresh, RETRY_MS);
    });
}

function refreshSoon() {
    if (!document.hidden) pauseTimer ||= setTimeout(refresh, PAUSE_MS);
}

export function stopCopyUpdates() {
    session = null;
}

/**
 * Keeps the copy current while the component is mounted and the tab is visible.
 * @param {Session} current
 */
export function useCopyUpdates(current) {
    useAnnotationChanges(refreshSoon);
    useEffect(() => {
        session = current;
        startsOver = Boolean(current.guest_node);
        // The event stream is about to open, which also asks for an update.
        if (stored.sync.user === userOf(current)) refreshSoon();
        else refresh();
        document.addEventListener("visibilitychange", refreshSoon);
        return () => {
            stopCopyUpdates();
            document.removeEventListener("visibilitychange", refreshSoon);
        };
    }, []);
}
