// Saves new, edited and deleted notes on the device, and sends them to the node in order.
//
// The outbox holds at most one change for each note. The page chooses the id of a new note, and a change lists the
// contents that it may replace. Sending a change again after a lost response therefore has no second effect, and a
// change never overwrites an edit that its author has not seen.
import { ApiError, getJson, request } from "../base/api.js";
import { useEffect } from "../base/library.js";
import { announce, useEvent } from "../base/live.js";
import { keyOf, rememberNote } from "./copy.js";
import { hasStorage, reread, stored, update } from "./storage.js";

const CHANGES_MAX = 1000;
const REPLACED_CONTENTS_MAX = 20;
const DELIVERED_MAX = 100;
const RETRY_MS = 5000;
const TIMEOUT_MS = 30000;
const NOT_FOUND = 404;
const PRECONDITION_FAILED = 412;
const TEMPORARY_STATUSES = [0, 401, 408, 429];

export function randomHex() {
    return crypto.getRandomValues(new BigUint64Array(1))[0].toString(16).padStart(16, "0");
}

/**
 * Returns what an author can change about a note, or null for a note that does not exist.
 * @param {NoteContent | null} note
 * @returns {NoteContent | null}
 */
const contentOf = (note) =>
    note && { text: note.text, has_title: Boolean(note.has_title), rating: note.rating, tags: note.tags };

/**
 * @param {NoteContent | null} a
 * @param {NoteContent | null} b
 */
export const isSameContent = (a, b) => JSON.stringify(contentOf(a)) === JSON.stringify(contentOf(b));

class ConflictError extends Error {
    /** @param {Annotation | null} current */
    constructor(current) {
        super(`This note was ${current ? "changed" : "deleted"} on another device.`);
        this.theirs = contentOf(current);
    }
}

/** @param {Change} change */
const pathOf = ({ id, channel }) => `/v1/annotations/${id}?channel=${channel}`;

/**
 * @param {Change} change
 * @returns {Promise<Annotation | null>}
 */
function fetchNote(change) {
    return getJson(pathOf(change), AbortSignal.timeout(TIMEOUT_MS)).then(
        (/** @type {{annotation: Annotation}} */ { annotation }) => annotation,
        (error) => (error.status === NOT_FOUND ? null : Promise.reject(error)),
    );
}

/**
 * Applies a change on the condition that the node has `current`. Returns the resulting note.
 * @param {Change} change
 * @param {Annotation | null} current
 * @returns {Promise<Annotation | null>}
 */
async function write(change, current) {
    const { id, channel, link, replies_to: parent, content, replaces } = change;
    if (isSameContent(current, content)) return current;
    if (!replaces.some((each) => isSameContent(current, each))) throw new ConflictError(current);
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const headers = current ? { "If-Match": `"${current.version}"` } : undefined;
    if (!content) return request("DELETE", pathOf(change), { headers, signal }).then(() => null);
    const rating = content.rating ?? undefined;
    const created = { ...content, rating, id, channel, link: link.original, replies_to: parent ?? undefined };
    const response = await (current
        ? request("PATCH", pathOf(change), { json: content, headers, signal })
        : request("POST", "/v1/annotations", { json: created, signal }));
    return (await response.json()).annotation;
}

/** @param {Change} change */
async function deliver(change) {
    const isProbablyNew = change.content !== null && change.replaces.includes(null);
    try {
        return await write(change, isProbablyNew ? null : await fetchNote(change));
    } catch (error) {
        // An earlier attempt may have succeeded. The browser also repeats a request by itself when a connection breaks.
        if (error.status !== PRECONDITION_FAILED && error.status !== NOT_FOUND) throw error;
        return write(change, await fetchNote(change));
    }
}

/**
 * The changes that this tab has sent most recently. A view applies them to data that it fetched before `time`.
 * @type {{change: Change, time: number}[]}
 */
export const delivered = [];

/** @param {Change} change */
const announceChange = ({ id, channel, link }) => announce("annotation", { id, channel, link: link.identity });

/**
 * Replaces a change in the outbox, or removes it if `next` is null. Does nothing if the note was changed again.
 * @param {Change} change
 * @param {Change | null} next
 */
async function replace(change, next) {
    await update("outbox", (changes) =>
        changes.flatMap((each) => (each.revision === change.revision ? (next ?? []) : each)),
    );
    announceChange(change);
}

/**
 * Sends a change. A conflict or a refusal is recorded in the change. Any other error is thrown.
 * @param {Change} change
 */
async function send(change) {
    try {
        const note = await deliver(change);
        // A full device must not keep the outbox from shrinking.
        await rememberNote(change, note).catch(() => {});
        delivered.push({ change, time: performance.now() });
        delivered.splice(0, delivered.length - DELIVERED_MAX);
        await replace(change, null);
    } catch (error) {
        const isRefusal = error instanceof ApiError && error.status < 500 && !TEMPORARY_STATUSES.includes(error.status);
        if (!isRefusal && !(error instanceof ConflictError)) throw error;
        const theirs = error instanceof ConflictError ? error.theirs : undefined;
        await replace(change, { ...change, problem: { message: error.message, theirs } });
    }
}

let isSignedIn = false;
let retryTimer = 0;

/** Sends the waiting changes. The lock keeps two tabs from sending at the same time. */
function flush() {
    clearTimeout(retryTimer);
    const next = () => isSignedIn && stored.outbox.find((change) => !change.problem);
    if (!next()) return;
    navigator.locks
        .request("brusio outbox", async () => {
            await reread("outbox");
            for (let change = next(); change; change = next()) await send(change);
        })
        .catch(() => {
            // The user may close the browser now, so ask it not to evict the outbox when space is short.
            navigator.storage?.persist?.();
            clearTimeout(retryTimer);
            retryTimer = setTimeout(flush, RETRY_MS);
        });
}

/**
 * Changes a note's content from `before` to `content`. Null stands for a note that does not exist. Resolves when the
 * change is on the device, or, if the page has no storage, when the node has accepted it.
 * @param {Pick<Annotation, "id" | "channel" | "link" | "replies_to">} note
 * @param {NoteContent | null} before
 * @param {NoteContent | null} content
 */
export async function saveChange({ id, channel, link, replies_to }, before, content) {
    const modified = new Date().toISOString();
    /** @type {Change} */
    const change = { id, channel, link, replies_to, modified, content, replaces: [], revision: randomHex() };
    change.replaces.push(contentOf(before));
    if (!hasStorage()) await deliver(change);
    await update("outbox", (changes) => {
        const earlier = changes.find((each) => keyOf(each) === keyOf(change));
        if (!earlier && changes.length >= CHANGES_MAX)
            throw new Error(`This device already has ${CHANGES_MAX} unsent changes. Connect it to send them first.`);
        if (!earlier) return [...changes, change];
        // The node may or may not have received the earlier change.
        const [original, ...later] = [...earlier.replaces, earlier.content];
        change.replaces = [original, ...later.slice(-REPLACED_CONTENTS_MAX)];
        return changes.map((each) => (each === earlier ? change : each));
    });
    announceChange(change);
    flush();
}

/**
 * Sends a refused change again. A change that was in conflict replaces the other version.
 * @param {Change} change
 */
export async function resend({ problem, ...change }) {
    const replaces = problem?.theirs === undefined ? change.replaces : [problem.theirs];
    await replace(change, { ...change, replaces });
    flush();
}

/** @param {Change} change */
export const discard = (change) => replace(change, null);

/** Sends the waiting changes when the component is mounted, and whenever the connection returns. */
export function useOutboxDelivery() {
    useEvent("lagged", flush);
    useEffect(() => {
        isSignedIn = true;
        flush();
        addEventListener("online", flush);
        return () => {
            isSignedIn = false;
            removeEventListener("online", flush);
        };
    }, []);
}
