// Saves new, edited and deleted notes on the device, and sends them to the node in order.
//
// The outbox holds at most one change for each note, after any offer of it (merge.js). The page chooses the id of a new
// note, and a change lists the contents that it may replace. Sending a change again after a lost response therefore has
// no second effect, and a change never overwrites an edit that its author has not seen.
import { ApiError } from "../base/errors.js";
import { useEffect } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { call } from "./call.js";
import { refresh, synchronize } from "./copy.js";
import { keyOf, randomHex, reread, stored, update, useStored, worksOffline } from "./storage.js";

const CHANGES_MAX = 1000;
const REPLACED_CONTENTS_MAX = 20;
// The node forgets a deletion after the retention period, which is a week by default.
const SAFE_RETRY_MS = 24 * 3600 * 1000;
const BATCH_SIZE = 50;
const RETRY_MS = 5000;
const TIMEOUT_MS = 30000;
const FORBIDDEN = 403;
const NOT_FOUND = 404;
const GONE = 410;
const PRECONDITION_FAILED = 412;
const TEMPORARY_STATUSES = [0, 401, 408, 429];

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

class LagError extends Error {
    constructor() {
        super("This server has not received the latest version of the note yet. Try again later.");
    }
}

export class ConflictError extends Error {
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
    return call("GET", pathOf(change), { timeoutMs: TIMEOUT_MS }).then(
        (/** @type {{annotation: Annotation}} */ { annotation }) => annotation,
        (error) => (error.status === NOT_FOUND ? null : Promise.reject(error)),
    );
}

/**
 * Replaces a change in the outbox, or removes it if `next` is null. Does nothing if the note was changed again.
 * @param {Change} change
 * @param {Change | null} next
 */
const replace = (change, next) =>
    update("outbox", (changes) => changes.flatMap((each) => (each.revision === change.revision ? (next ?? []) : each)));

/**
 * Returns the fields that create a change's note, or null for a deletion.
 * @param {Change} change
 */
const fieldsOf = ({ channel, link, replies_to: parent, content }) =>
    content && {
        ...content,
        rating: content.rating ?? undefined,
        channel,
        link: link.original,
        replies_to: parent ?? undefined,
    };

/**
 * Creates a note that the node does not have, unless an earlier attempt has arrived and the note was deleted since.
 * @param {Change} change
 */
async function create(change) {
    const { id, undelete, firstSent = Date.now() } = change;
    if (Date.now() - firstSent > SAFE_RETRY_MS)
        throw new ApiError(GONE, "This note either did not arrive, or was deleted on another device.");
    // A full device must not keep the outbox from shrinking.
    await replace(change, { ...change, firstSent, undelete: undefined }).catch(() => {});
    try {
        await call("POST", "/v1/annotations", {
            json: { ...fieldsOf(change), id, undelete },
            timeoutMs: TIMEOUT_MS,
        });
    } catch (error) {
        if (error.status !== GONE) throw error;
        const hasNewText = change.replaces.length > 1;
        if (hasNewText) throw new ConflictError(null);
    }
}

/**
 * Returns whether the node lacks the version of a note that the copy has. A write there could not replace that version,
 * so a deleted note would return, and an edit would conflict with it.
 * @param {Change} change
 * @param {Annotation | null} current the node's version
 */
async function isNodeBehind(change, current) {
    const differs = () => {
        const kept = stored.notes.get(keyOf(change));
        return kept !== undefined && kept.version !== current?.version;
    };
    if (differs()) await synchronize();
    return differs();
}

/** @param {Change} change */
async function write(change) {
    const { content, replaces } = change;
    const current = await fetchNote(change);
    if (await isNodeBehind(change, current)) throw new LagError();
    // The check may have found that the note was lost, and it must be given back first.
    if (waitingChanges().some((each) => each.offer && keyOf(each) === keyOf(change))) throw new LagError();
    if (!current && stored.sync.hidden?.includes(keyOf(change)))
        throw new ApiError(FORBIDDEN, "A moderator has hidden this note. It can be changed when it is shown again.");
    if (isSameContent(current, content)) return;
    if (!replaces.some((each) => isSameContent(current, each))) throw new ConflictError(current);
    if (!current) return create(change);
    const options = {
        json: content ?? undefined,
        headers: { "If-Match": `"${current.version}"` },
        timeoutMs: TIMEOUT_MS,
    };
    await call(content ? "PATCH" : "DELETE", pathOf(change), options);
}

/** @param {Change} change */
async function giveBack(change) {
    const json = { ...change.offer, modified: change.modified, annotation: fieldsOf(change) };
    await call("POST", `/v1/annotations/${change.id}/recover?channel=${change.channel}`, {
        json,
        timeoutMs: TIMEOUT_MS,
    });
}

/** @param {Change} change */
async function deliver(change) {
    const apply = change.offer ? giveBack : write;
    try {
        await apply(change);
    } catch (error) {
        // The browser repeats a request by itself when a connection breaks, so the request may have succeeded.
        if (error.status !== PRECONDITION_FAILED && error.status !== NOT_FOUND) throw error;
        await apply({ ...change, undelete: undefined });
    }
}

/**
 * Sends a change, and returns whether it is done. A conflict or a refusal is recorded in the change. A change that must
 * wait for a lagging node is postponed. Any other error is thrown.
 * @param {Change} change
 */
async function send(change) {
    try {
        await deliver(change);
        return true;
    } catch (error) {
        if (error instanceof LagError) {
            postponed.add(change.revision);
            return false;
        }
        const isRefusal = error instanceof ApiError && error.status < 500 && !TEMPORARY_STATUSES.includes(error.status);
        if (!isRefusal && !(error instanceof ConflictError)) throw error;
        const theirs = error instanceof ConflictError ? error.theirs : undefined;
        await replace(change, { ...change, problem: { message: error.message, theirs } });
        return false;
    }
}

let isSignedIn = false;
let retryTimer = 0;
let isSending = false;
/** @type {Set<string>} the revisions of the changes that wait for the next attempt */
const postponed = new Set();

const waitingChanges = () =>
    isSignedIn ? stored.outbox.filter((change) => !change.problem && !postponed.has(change.revision)) : [];

/** A change stays in the outbox until the copy has its result, so the device has each note at all times. */
async function sendBatch() {
    await reread();
    // If the node has lost a note, the note must be given back before it is edited or deleted.
    if (waitingChanges().some((change) => change.replaces[0])) await synchronize();
    const done = new Set();
    try {
        for (const change of waitingChanges().slice(0, BATCH_SIZE)) {
            const isWanted = waitingChanges().some((each) => each.revision === change.revision);
            if (isWanted && (await send(change))) done.add(change.revision);
        }
    } finally {
        if (done.size > 0) {
            await synchronize();
            await update("outbox", (changes) => changes.filter((change) => !done.has(change.revision)));
            postponed.clear();
        }
    }
}

function retryLater() {
    // The user may close the browser now, so ask it not to evict the outbox when space is short.
    navigator.storage?.persist?.();
    retryTimer = setTimeout(flush, RETRY_MS);
}

/** Sends the waiting changes. The lock keeps two tabs from sending at the same time. */
async function flush() {
    if (isSending) return;
    isSending = true;
    clearTimeout(retryTimer);
    postponed.clear();
    try {
        while (waitingChanges().length > 0) await (navigator.locks?.request("brusio outbox", sendBatch) ?? sendBatch());
        if (postponed.size > 0) retryLater();
    } catch {
        retryLater();
    }
    isSending = false;
}

/**
 * Changes a note's content from `before` to `content`. Null stands for a note that does not exist. Resolves when the
 * change is on the device, or, if the page does not work offline, when the node has accepted it.
 * @param {Pick<Annotation, "id" | "channel" | "link" | "replies_to"> & {undelete?: boolean}} note
 * @param {NoteContent | null} before
 * @param {NoteContent | null} content
 */
export async function saveChange({ id, channel, link, replies_to, undelete }, before, content) {
    const modified = new Date().toISOString();
    /** @type {Change} */
    const change = { id, channel, link, replies_to, modified, content, replaces: [], revision: randomHex() };
    change.replaces.push(contentOf(before));
    if (undelete) change.undelete = true;
    if (!worksOffline()) return deliver(change).then(refresh);
    await update("outbox", (changes) => {
        const earlier = changes.find((each) => !each.offer && keyOf(each) === keyOf(change));
        if (!earlier && changes.length >= CHANGES_MAX)
            throw new Error(`This device already has ${CHANGES_MAX} unsent changes. Connect it to send them first.`);
        if (!earlier) return [...changes, change];
        // The node may or may not have received the earlier change.
        const [original, ...later] = [...earlier.replaces, earlier.content];
        change.replaces = [original, ...later.slice(-REPLACED_CONTENTS_MAX)];
        if (earlier.link.original === link.original) change.firstSent = earlier.firstSent;
        return changes.map((each) => (each === earlier ? change : each));
    });
    flush();
}

/**
 * Sends a refused change again. A change that was in conflict replaces the other version.
 * @param {Change} change
 */
export async function resend({ problem, ...change }) {
    const replaces = problem?.theirs === undefined ? change.replaces : [...change.replaces, problem.theirs];
    await replace(change, { ...change, replaces, firstSent: undefined, undelete: problem?.theirs === null });
    flush();
}

/**
 * Posts a change as a new note of `author`. A new invitation makes the user another author, who cannot send the changes
 * of the earlier one.
 * @param {Change} change
 * @param {string} author
 */
export async function postAs(change, author) {
    const { channel, link, replies_to, modified, content } = change;
    const id = `${author}-${randomHex()}`;
    const adopted = { id, channel, link, replies_to, modified, content, replaces: [null], revision: randomHex() };
    /** @param {Change} other */
    const follow = (other) => (other.replies_to === change.id ? { ...other, replies_to: id } : other);
    await update("outbox", (all) => all.map((each) => (each.revision === change.revision ? adopted : follow(each))));
    flush();
}

/** @param {Change} change */
export const discard = (change) => replace(change, null);

/** Sends the waiting changes when the component is mounted, when there are more, and when the connection returns. */
export function useOutboxDelivery() {
    const { length } = useStored("outbox");
    useEvent("lagged", flush);
    useEffect(() => {
        isSignedIn = true;
        flush();
        addEventListener("online", flush);
        return () => {
            isSignedIn = false;
            removeEventListener("online", flush);
        };
    }, [length]);
}
