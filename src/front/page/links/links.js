// The Links view, for reading and writing annotations. The code in this folder calls an annotation a note.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { request, useResource, withQuery } from "../base/api.js";
import { ActionButton, Pending } from "../base/components.js";
import { lazy } from "../base/lazy.js";
import { html, useLayoutEffect, useRef } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { Author } from "./author.js";
import { Bookmarklet } from "./bookmarklet.js";
import { Channel } from "./channel.js";
import { Channels } from "./channels.js";
import { LinksProvider, useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { NameForm } from "./name.js";
import { NoteList, Notes } from "./notes.js";
import { Thread } from "./thread.js";

const Import = lazy(async () => (await import("../files/import.js")).Import);
const Export = lazy(async () => (await import("../files/export.js")).Export);
const Moderation = lazy(async () => (await import("../people/moderation.js")).Moderation);

const LOOKS_LIKE_LINK = /^\s*([a-z][a-z0-9+.-]*:\S|[^\s/]+\.[a-z]{2,}([/?#:]\S*)?\s*$)/i;

/**
 * If the input is a link, opens the notes on that link. Any other input starts a text search. The "/" key focuses the
 * field.
 * @param {{query: string}} props
 */
function SearchBox({ query }) {
    const field = useRef(/** @type {HTMLInputElement | null} */ (null));
    useLayoutEffect(() => {
        /** @param {KeyboardEvent} event */
        const onKeyDown = (event) => {
            const isTyping = event.target instanceof Element && event.target.closest("input, textarea, select");
            if (event.key !== "/" || event.ctrlKey || event.metaKey || isTyping) return;
            event.preventDefault();
            field.current?.select();
        };
        addEventListener("keydown", onKeyDown);
        return () => removeEventListener("keydown", onKeyDown);
    }, []);
    /** @param {Event & {currentTarget: HTMLFormElement}} event */
    const submit = (event) => {
        event.preventDefault();
        const text = String(new FormData(event.currentTarget).get("text")).trim();
        if (text !== "") navigate("links", LOOKS_LIKE_LINK.test(text) ? "thread" : "search", text);
    };
    return html`<form role="search" class="search" onSubmit=${submit}>
        <label for="search">Paste a link to see its annotations, or enter text to search for</label>
        <p class="row"><input id="search" ref=${field} aria-keyshortcuts="/" name="text" key=${query} defaultValue=${query} placeholder="https://…  ed2k://…  magnet:…" />
            <button class="primary">Search</button></p>
    </form>`;
}

/** @returns {Resource<{authors: string[]}>} */
const useMutedAuthors = () => useResource("/v1/authors/muted");

/** @param {{author: string}} props */
function MuteButton({ author }) {
    const { value, reload } = useMutedAuthors();
    if (!value) return null;
    const isMuted = value.authors.includes(author);
    const toggle = () => request(isMuted ? "DELETE" : "PUT", `/v1/authors/${author}/mute`).then(reload);
    return html`<p class="row"><${ActionButton} action=${toggle}>${isMuted ? "Unmute" : "Mute"}<//>
        <span class="quiet">${isMuted ? "This author's annotations are hidden from lists and threads." : ""}</span></p>`;
}

function MutedAuthors() {
    const { value, error, reload } = useMutedAuthors();
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`<h1>Muted authors</h1>
        ${value.authors.length === 0 && html`<p>You have not muted anyone.</p>`}
        <ul>${value.authors.map((author) => html`<li key=${author}><${Author} author=${author} /></li>`)}</ul>`;
}

function Unread() {
    const { unread, markRead } = useLinksContext();
    return html`<h1>Unread annotations</h1>
        ${
            unread.length === 0
                ? html`<p>You have no unread annotations.</p>`
                : html`<p><button type="button" onClick=${() => markRead(unread)}>Mark all as read</button></p>`
        }
        <${NoteList} notes=${unread} />`;
}

function Replies() {
    const filter = { answers_to: useLinksContext().me };
    return html`<h1>Replies to you</h1><${Feed} filter=${filter} /><${Notes} filter=${filter} empty="You have no replies yet." />`;
}

/** @param {{author: string}} props */
function Profile({ author }) {
    const { me, myName, canPost } = useLinksContext();
    const { canMute } = useAccess();
    /** @type {Resource<AnnotationList>} */
    const { value } = useResource(withQuery("/v1/annotations", { author, muted: "show", limit: 1 }));
    const name = author === me ? myName : value?.annotations[0]?.author_name;
    return html`<h1><${Author} author=${author} name=${name} isMe=${author === me} /></h1>
        <p class="address">${author}</p>
        <${Feed} filter=${{ author }} />
        ${author === me ? canPost && html`<${NameForm} />` : canMute && html`<${MuteButton} author=${author} />`}
        <${Notes} filter=${{ author, muted: "show" }} empty="This node has no annotations by this author." />`;
}

/**
 * The first segment of the route selects the tab, and the remaining segments are passed to the tab's function.
 * @type {Record<string, (argument: string) => Children>}
 */
const TABS = {
    thread: (link) => html`<${Thread} key=${link} link=${link} />`,
    channel: (name) => html`<${Channel} name=${name} />`,
    import: (channel) => html`<${Import} key=${channel} channel=${channel} />`,
    export: (channel) => html`<${Export} channel=${channel} />`,
    moderation: (channel) => html`<${Moderation} channel=${channel} />`,
    unread: () => html`<${Unread} />`,
    answers: () => html`<${Replies} />`,
    muted: () => html`<${MutedAuthors} />`,
    author: (author) => html`<${Profile} author=${author} />`,
    search: (q) =>
        html`<h1>Results for “${q}”</h1><${Notes} filter=${{ q }} empty="No annotation contains all of these words in its text, tags or link." />`,
};

const CHANNEL_TABS = ["channel", "import", "export", "moderation"];

const newest = () =>
    html`<h1>Newest annotations</h1><${Notes} filter=${{}} empty="There are no annotations yet. Paste a link above to see or write its annotations." />`;

/** @param {{selected?: string}} props */
function TabBar({ selected }) {
    const { me, myName, unread } = useLinksContext();
    // `replies_to` is the parent note's id, which starts with the id of the parent's author.
    const replies = unread.filter((note) => me && note.replies_to?.startsWith(me)).length;
    /**
     * @param {string} title
     * @param {string[]} tab
     */
    const link = (title, ...tab) =>
        html`<li><a href=${hrefOf("links", ...tab)} aria-current=${selected === tab[0] ? "page" : undefined}>${title}</a></li>`;
    return html`<nav class="tabs" aria-label="Annotations"><ul class="row">
        ${link("Newest")}
        ${link(unread.length > 0 ? `Unread (${unread.length})` : "Unread", "unread")}
        ${link(replies > 0 ? `Replies to you (${replies})` : "Replies to you", "answers")}
        ${link("Muted", "muted")}
        ${me && html`<li><${Author} author=${me} name=${myName} isMe /></li>`}
    </ul></nav>`;
}

/** @param {ViewProps} props */
export function Links({ route: [tab, ...rest] }) {
    const argument = rest.join("/");
    return html`<${LinksProvider}>
        <${SearchBox} query=${tab === "search" || tab === "thread" ? argument : ""} />
        <${TabBar} selected=${tab} />
        <div class="columns">
            <div>${(TABS[tab] ?? newest)(argument)}</div>
            <div class="sidebar">
                <${Channels} selected=${CHANNEL_TABS.includes(tab) ? argument : null} />
                <${Bookmarklet} />
            </div>
        </div>
    <//>`;
}
