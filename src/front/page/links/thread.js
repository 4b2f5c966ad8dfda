// A thread: all notes on one link, followed by the form for a new note.
/** @import {Resource} from "../base/api.js" */
import { useResource, withQuery } from "../base/api.js";
import { ErrorMessage, ShowMore } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { count } from "../base/format.js";
import { html, safeText, useEffect, useMemo, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { provisionalLink, select } from "../offline/query.js";
import { ExternalLink, isInvalidLink, nameOf } from "./address.js";
import { isWarning } from "./content.js";
import { useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { Note } from "./note.js";
import { AverageRating } from "./rating.js";
import { summarize } from "./summary.js";
import { NewNoteForm, newNoteDraftId, OrphanedDrafts } from "./write.js";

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
 * @param {{link: string, parsed: Link, heading: string, notes: Annotation[]}} props
 */
function Header({ link, parsed, heading, notes }) {
    const warnings = new Set(notes.filter(isWarning).map((note) => note.author)).size;
    return html`<header class="thread">
        <h1><${ExternalLink} url=${parsed.original}>${heading}<//></h1>
        <p class="address" title=${safeText(link)}>${link}</p>
        ${warnings > 0 && html`<p class="warning">${count(warnings, "author")} reported this as fake or corrupt.</p>`}
        <div class="row actions"><p><${AverageRating} ...${summarize(notes)} /> · ${count(notes.length, "note")}</p>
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
 * Polls with exponential backoff while any note is tentative, that is, not yet confirmed by the keyspace's primary. No
 * event reports the confirmation.
 * @param {Annotation[]} notes
 * @param {() => void} reload
 */
function usePollUntilStable(notes, reload) {
    const tentative = notes.flatMap((note) => (note.state === "tentative" ? note.version : [])).join();
    useEffect(() => {
        let timer = 0;
        /** @param {number} delay */
        const poll = (delay) => {
            timer = setTimeout(() => {
                reload();
                poll(Math.min(2 * delay, POLL_MS_MAX));
            }, delay);
        };
        if (tentative) poll(POLL_MS_MIN);
        return () => clearTimeout(timer);
    }, [tentative]);
}

// Input such as "raft.pdf" or "example.org" can be a link without a scheme, a file name or a part of other links.
const MAY_BE_SEARCH = /^[^:]{1,64}$/;

/**
 * Offers a text search for the input, if that search has results.
 * @param {{text: string}} props
 */
function Matches({ text }) {
    if (select(useLinksContext().notes, { q: text }).length === 0) return null;
    return html`<p><a href=${hrefOf("links", "search", text)}>Show the notes that contain “${text}”</a></p>`;
}

/**
 * Returns the notes on a link. Only the node knows every spelling of a link, so its response can add notes.
 * @param {string} text
 */
function useThread(text) {
    const { notes, allNotes } = useLinksContext();
    /** @type {Resource<{link: Link}>} */
    const { value, error } = useResource(withQuery("/v1/link", { link: text }));
    const thread = useMemo(() => {
        const link = value?.link ?? provisionalLink(text);
        return { resolved: link, unmuted: select(notes, { link }), all: select(allNotes, { link }) };
    }, [text, value, notes]);
    return { ...thread, invalid: isInvalidLink(error) ? error : null };
}

/**
 * `suggestedTitle` fills the form's title field if the link has no title yet.
 * @param {{link: string, suggestedTitle?: string}} props
 */
export function Thread({ link, suggestedTitle = "" }) {
    const [showsMuted, setShowsMuted] = useState(false);
    // Saving an orphaned edit brings its note back, which must then not continue the same draft.
    const [closedDrafts, setClosedDrafts] = useState(0);
    const [limit, setLimit] = useState(PAGE_SIZE);
    const { me, canPost, markRead, reload } = useLinksContext();
    const { resolved, unmuted, all, invalid } = useThread(link);
    const notes = showsMuted ? all : unmuted;
    const { roots, replies } = useMemo(
        () => buildTree(notes.toReversed().sort((a, b) => a.created.localeCompare(b.created))),
        [notes],
    );
    const parsed = notes[0]?.link ?? { original: link, identity: link, name: null };
    const { title } = summarize(notes);
    const heading = title ?? nameOf(parsed);
    usePollUntilStable(notes, reload);
    useEffect(() => markRead(notes), [notes, markRead]);
    useEffect(() => {
        document.title = `${safeText(heading)} · Brusio`;
    }, [heading]);
    if (invalid && all.length === 0) return html`<${ErrorMessage} error=${invalid} /><${Matches} text=${link} />`;
    return html`
        <${Header} link=${link} parsed=${parsed} heading=${heading} notes=${notes} />
        ${notes.length === 0 && html`<p>This link has no notes yet.</p>`}
        <ol key=${closedDrafts} class="notes" aria-label="Notes">
            ${roots.slice(0, limit).map((note) => html`<${Subtree} key=${note.id} note=${note} replies=${replies} linkTitle=${title} onChanged=${reload} />`)}
        </ol>
        <${ShowMore} load=${limit < roots.length ? () => setLimit(limit + PAGE_SIZE) : null} />
        <${OrphanedDrafts} link=${resolved} notes=${all} onClose=${() => setClosedDrafts((old) => old + 1)} />
        <${MutedNotice} hidden=${all.length - notes.length} onShow=${() => setShowsMuted(true)} />
        ${notes.length === 0 && MAY_BE_SEARCH.test(link) && html`<${Matches} text=${link} />`}
        ${(canPost || drafts.has(newNoteDraftId(link))) && html`<h2>Add a note</h2><${NewNoteForm} link=${link} title=${title === null ? suggestedTitle : undefined} channel=${(notes.find(({ author }) => author === me) ?? notes[0])?.channel} />`}
        ${!canPost && html`<p class="quiet">You do not have write access to any channel.</p>`}`;
}
