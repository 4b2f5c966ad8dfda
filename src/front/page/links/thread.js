// A thread: all notes on one link, followed by the form for a new note.
/** @import {Resource} from "../base/api.js" */
import { useResource, withQuery } from "../base/api.js";
import { ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { count } from "../base/format.js";
import { html, safeText, useEffect, useMemo, useRef, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { hrefOf } from "../base/route.js";
import { delivered } from "../offline/outbox.js";
import { applyChanges, matcherOf } from "../offline/query.js";
import { useStored } from "../offline/storage.js";
import { ExternalLink, nameOf } from "./address.js";
import { isWarning } from "./content.js";
import { useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { Note } from "./note.js";
import { AverageRating } from "./rating.js";
import { summarize } from "./summary.js";
import { NewNoteForm, newNoteDraftId } from "./write.js";

// More notes are fetched than displayed, so that the average rating includes notes that are not yet shown.
const FETCH_LIMIT = 1000;
const PAGE_SIZE = 50;
const POLL_MS_MIN = 1000;
const POLL_MS_MAX = 60000;

/**
 * Arranges notes as a tree. A note is a root if its parent is not among the notes. Roots that warn of a fake file come
 * first, and otherwise the order is preserved.
 * @param {Annotation[]} notes
 */
function buildTree(notes) {
    /** @type {Map<string | null, Annotation[]>} */
    const replies = new Map(notes.map((note) => [note.id, []]));
    /** @type {Annotation[]} */
    const roots = [];
    for (const note of notes) (replies.get(note.replies_to) ?? roots).push(note);
    return { roots: [...roots.filter(isWarning), ...roots.filter((note) => !isWarning(note))], replies };
}

/**
 * @param {{note: Annotation, replies: Map<string | null, Annotation[]>, linkTitle: string | null, onChanged: () => void}} props
 * @returns {Children}
 */
function Subtree({ note, replies, ...shared }) {
    const children = (replies.get(note.id) ?? []).map(
        (reply) => html`<${Subtree} key=${reply.id} note=${reply} replies=${replies} ...${shared} />`,
    );
    return html`<${Note} note=${note} ...${shared}>
        ${children.length > 0 && html`<ol class="replies" aria-label="Replies">${children}</ol>`}
    <//>`;
}

/**
 * `link` is the user's input, and `parsed` is the node's parsed and normalized form of that link.
 * @param {{link: string, parsed: Link, heading: string, list: AnnotationList, notes: Annotation[]}} props
 */
function Header({ link, parsed, heading, list, notes }) {
    const total = list.total + notes.length - list.annotations.length;
    const warnings = new Set(notes.filter(isWarning).map((note) => note.author)).size;
    return html`<header class="thread">
        <h1><${ExternalLink} url=${parsed.original}>${heading}<//></h1>
        <p class="address" title=${safeText(link)}>${link}</p>
        ${warnings > 0 && html`<p class="warning">${count(warnings, "author")} reported this as fake or corrupt.</p>`}
        <div class="row actions"><p><${AverageRating} ...${summarize(notes)} /> · ${count(total, "note")}
            ${list.cursor && html` · showing the newest ${notes.length}`}</p>
            <${Feed} filter=${{ link }} /></div>
    </header>`;
}

/** @param {{hidden: number, onShow: () => void}} props */
function MutedNotice({ hidden, onShow }) {
    if (!hidden) return null;
    return html`<p class="quiet">${count(hidden, "note")} by muted authors ${hidden === 1 ? "is" : "are"} hidden.
        <button type="button" class="plain" onClick=${onShow}>Show</button></p>`;
}

/**
 * Returns whether a change may affect the thread. A change names its link in normalized form, which the page learns
 * only from the thread's notes. For a thread without notes, the result is therefore always true.
 * @param {ServerEvents["annotation"]} change
 * @param {Annotation[]} notes
 */
function mayAffect(change, notes) {
    return notes.length === 0 || notes.some((note) => note.id === change.id || note.link.identity === change.link);
}

/**
 * Polls with exponential backoff while any note is tentative, that is, not yet confirmed by the keyspace's primary. No
 * event reports the confirmation.
 * @param {Annotation[]} notes
 * @param {() => void} reload
 */
function usePollUntilStable(notes, reload) {
    const delay = useRef(POLL_MS_MIN);
    const isTentative = notes.some((note) => note.state === "tentative");
    useEffect(() => {
        if (!isTentative) {
            delay.current = POLL_MS_MIN;
            return undefined;
        }
        const timer = setTimeout(reload, delay.current);
        delay.current = Math.min(2 * delay.current, POLL_MS_MAX);
        return () => clearTimeout(timer);
    }, [notes]);
}

// Input such as "raft.pdf" or "example.org" can be a link without a scheme, a file name or a part of other links.
const MAY_BE_SEARCH = /^[^:]{1,64}$/;

/**
 * Offers a text search for the input, if that search has results.
 * @param {{text: string}} props
 */
function Matches({ text }) {
    /** @type {Resource<AnnotationList>} */
    const { value } = useResource(withQuery("/v1/annotations", { q: text, limit: 1 }));
    if (!value || (value.total === 0 && !value.cursor)) return null;
    return html`<p><a href=${hrefOf("links", "search", text)}>Show the notes that contain “${text}”</a></p>`;
}

/** @type {Annotation[]} */
const NO_NOTES = [];

/**
 * Returns a thread's notes together with the user's changes that the response from `time` does not contain yet.
 * @param {string} link
 * @param {Annotation[]} fetched
 * @param {number} time
 */
function useNotesWithChanges(link, fetched, time) {
    const outbox = useStored("outbox");
    return useMemo(() => {
        const matches = matcherOf(link);
        /** @param {Change} change */
        const belongs = (change) =>
            matches(change.link) || fetched.some((note) => note.link.identity === change.link.identity);
        const sent = delivered.filter((each) => each.time > time).map((each) => each.change);
        return applyChanges(fetched, [...sent, ...outbox].filter(belongs));
    }, [link, fetched, time, outbox]);
}

/**
 * `suggestedTitle` fills the form's title field if the link has no title yet.
 * @param {{link: string, suggestedTitle?: string}} props
 */
export function Thread({ link, suggestedTitle = "" }) {
    const [muted, setMuted] = useState("");
    const [limit, setLimit] = useState(PAGE_SIZE);
    const path = withQuery("/v1/annotations", { link, muted, sort: "created", limit: FETCH_LIMIT });
    /** @type {Resource<AnnotationList>} */
    const { value, error, time, reload } = useResource(path);
    const notes = useNotesWithChanges(link, value?.annotations ?? NO_NOTES, time);
    const { roots, replies } = useMemo(
        () => buildTree(notes.toReversed().sort((a, b) => a.created.localeCompare(b.created))),
        [notes],
    );
    const parsed = notes[0]?.link ?? { original: link, identity: link, name: null };
    const { title } = summarize(notes);
    const heading = title ?? nameOf(parsed);
    useEvent("annotation", (change) => mayAffect(change, value?.annotations ?? NO_NOTES) && reload());
    useEffect(() => {
        if (delivered.some((each) => each.time > time)) reload();
    }, [notes]);
    useEvent("author", reload);
    useEvent("moderation", reload);
    useEvent("lagged", reload);
    usePollUntilStable(notes, reload);
    const { canPost, markRead } = useLinksContext();
    useEffect(() => markRead(notes), [notes, markRead]);
    useEffect(() => {
        document.title = `${safeText(heading)} · Brusio`;
    }, [heading]);
    if (!value) return html`<${Pending} error=${error} retry=${error?.status === 400 ? null : reload} />`;
    return html`
        <${Header} link=${link} parsed=${parsed} heading=${heading} list=${value} notes=${notes} />
        <${ErrorMessage} error=${error} retry=${reload} />
        ${notes.length === 0 && html`<p>This link has no notes yet.</p>`}
        <ol class="notes" aria-label="Notes">
            ${roots.slice(0, limit).map((note) => html`<${Subtree} key=${note.id} note=${note} replies=${replies} linkTitle=${title} onChanged=${reload} />`)}
        </ol>
        <${ShowMore} load=${limit < roots.length ? () => setLimit(limit + PAGE_SIZE) : null} />
        <${MutedNotice} hidden=${value.muted} onShow=${() => setMuted("show")} />
        ${notes.length === 0 && MAY_BE_SEARCH.test(link) && html`<${Matches} text=${link} />`}
        ${(canPost || drafts.has(newNoteDraftId(link))) && html`<h2>Add a note</h2><${NewNoteForm} link=${link} title=${title === null ? suggestedTitle : undefined} channel=${notes[0]?.channel} />`}
        ${!canPost && html`<p class="quiet">You do not have write access to any channel.</p>`}`;
}
