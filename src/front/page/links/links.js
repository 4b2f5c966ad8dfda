// The Links view, for reading and writing notes. The API calls a note an annotation.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ActionButton, NotFound } from "../base/components.js";
import { lazy } from "../base/lazy.js";
import { html, useLayoutEffect, useRef } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { listLinks } from "../offline/query.js";
import { Add } from "./add.js";
import { Author } from "./author.js";
import { Bookmarklet } from "./bookmarklet.js";
import { Channel } from "./channel.js";
import { Channels } from "./channels.js";
import { LinksProvider, useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { LinkEntries, LinkList } from "./list.js";
import { HiddenNotes, LostChannels } from "./lost.js";
import { NameForm } from "./name.js";
import { FrequentTags, Tags } from "./tags.js";
import { Thread } from "./thread.js";
import { Unsent } from "./unsent.js";

const Import = lazy(async () => (await import("../files/import.js")).Import);
const Export = lazy(async () => (await import("../files/export.js")).Export);
const Devices = lazy(async () => (await import("../people/devices.js")).Devices);
const Moderation = lazy(async () => (await import("../people/moderation.js")).Moderation);

const LOOKS_LIKE_LINK = /^([a-z][a-z0-9+.-]*:\/\/|magnet:\?|urn:\S|[^\s/#]+\.[a-z]{2,}([/?#:]\S*)?$)/i;
// Text such as "Re:Zero" or "isbn:0262033844" is more often a word than a link.
const MAY_BE_LINK = /^[a-z][a-z0-9+.-]*:\S+$/i;

/**
 * If the input is a link, opens the notes on that link. Any other input starts a text search. The "/" key focuses the
 * field.
 * @param {{query: string, channel: string | null}} props
 */
function SearchBox({ query, channel }) {
    const { canPost, allNotes } = useLinksContext();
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
        const isLink = LOOKS_LIKE_LINK.test(text) || allNotes.some(({ link }) => link.original === text);
        if (text !== "") navigate("links", isLink ? "thread" : "search", text);
    };
    return html`<form role="search" class="search" onSubmit=${submit}>
        <label for="search" class="hidden">Paste a link to see its notes, or enter text to search for</label>
        <p class="row"><input id="search" ref=${field} aria-keyshortcuts="/" name="text" key=${query} defaultValue=${query} placeholder="Words, #tag or link" />
            <button>Search</button>
            ${canPost && html`<a class="button primary" href=${channel ? hrefOf("links", "add-to", channel) : hrefOf("links", "add")}>Add</a>`}</p>
    </form>`;
}

/** @param {{author: string}} props */
function MuteButton({ author }) {
    const { muted, reload } = useLinksContext();
    const isMuted = muted.includes(author);
    const toggle = () => request(isMuted ? "DELETE" : "PUT", `/v1/authors/${author}/mute`).then(reload);
    return html`<p class="row"><${ActionButton} action=${toggle}>${isMuted ? "Unmute" : "Mute"}<//>
        <span class="quiet">${isMuted ? "This author's notes are hidden from lists and threads." : ""}</span></p>`;
}

/**
 * @param {string} author
 * @param {Annotation[]} notes
 */
const nameOf = (author, notes) => notes.find((note) => note.author === author)?.author_name;

function MutedAuthors() {
    const { muted, allNotes } = useLinksContext();
    const { canMute } = useAccess();
    /** @param {string} author */
    const item = (author) =>
        html`<li key=${author}><${Author} author=${author} name=${nameOf(author, allNotes)} />
            ${canMute && html`<${MuteButton} author=${author} />`}</li>`;
    return html`<h1>Muted authors</h1>
        ${muted.length === 0 && html`<p>You have not muted anyone.</p>`}
        <ul>${muted.map(item)}</ul>`;
}

function Unread() {
    const { notes, unread, markRead } = useLinksContext();
    const links = listLinks(unread, notes, unread.length);
    return html`<h1>Unread notes</h1>
        ${
            unread.length === 0
                ? html`<p>You have no unread notes.</p>`
                : html`<p><button type="button" onClick=${() => markRead(unread)}>Mark all as read</button></p>`
        }
        <${LinkEntries} links=${links} />`;
}

function Replies() {
    const filter = { answers_to: useLinksContext().me };
    return html`<div class="row headline"><h1>Replies to you</h1><${Feed} filter=${filter} /></div>
        <${LinkList} filter=${filter} empty="You have no replies yet." />`;
}

/** @param {{author: string}} props */
function Profile({ author }) {
    const { me, myName, canPost, allNotes } = useLinksContext();
    const { canMute } = useAccess();
    const name = author === me ? myName : nameOf(author, allNotes);
    return html`<h1><${Author} author=${author} name=${name} isMe=${author === me} /></h1>
        <p class="address">${author}</p>
        <${Feed} filter=${{ author }} />
        ${author === me ? canPost && html`<${NameForm} />` : canMute && html`<${MuteButton} author=${author} />`}
        <${LinkList} filter=${{ author }} empty="This node has no notes by this author." />`;
}

/**
 * The first segment of the route selects the tab, and the remaining segments are passed to the tab's function: first
 * joined, because a link in a handwritten URL may contain slashes, and then separately.
 * @type {Record<string, (argument: string, segments: string[]) => Children>}
 */
const TABS = {
    thread: (link) => html`<${Thread} key=${link} link=${link} />`,
    page: (_, [link, title]) => html`<${Thread} key=${link} link=${link} suggestedTitle=${title} />`,
    add: (key, [link, title, text]) => html`<${Add} key=${key} link=${link} title=${title} text=${text} />`,
    "add-to": (channel) => html`<${Add} key=${`to ${channel}`} channel=${channel} />`,
    tags: () => html`<${Tags} />`,
    tag: (_, [tag, channel]) =>
        html`<h1>Tagged “${tag}”${channel && ` in ${channel}`}</h1><${LinkList} filter=${{ tag, channel }} empty="No note has this tag." />`,
    unsent: () => html`<${Unsent} />`,
    devices: () => html`<${Devices} />`,
    channel: (name) => html`<${Channel} name=${name} />`,
    import: (channel) => html`<${Import} key=${channel} channel=${channel} />`,
    export: (channel) => html`<${Export} channel=${channel} />`,
    moderation: (channel) => html`<${Moderation} channel=${channel} />`,
    unread: () => html`<${Unread} />`,
    answers: () => html`<${Replies} />`,
    muted: () => html`<${MutedAuthors} />`,
    author: (author) => html`<${Profile} author=${author} />`,
    search: (q) =>
        html`<h1>Results for “${q}”</h1>
        ${MAY_BE_LINK.test(q) && html`<p><a href=${hrefOf("links", "thread", q)}>Open “${q}” as a link</a></p>`}
        <${LinkList} filter=${{ q }} empty="No note contains all of these words in its text, tags or link." />`,
};

const CHANNEL_TABS = ["channel", "add-to", "import", "export", "moderation"];
// These tabs are about one link. On a phone, they move the channel list to the bottom to make room.
const LINK_TABS = ["thread", "page", "add", "add-to"];

function Newest() {
    const { canPost, channels, lost } = useLinksContext();
    if (channels.length === 0 && lost.length > 0) return html`<h1>You have no channels</h1>`;
    const empty = canPost ? "There are no links yet. Use Add to share the first one." : "There are no links yet.";
    return html`<h1>Newest links</h1><${LinkList} filter=${{}} empty=${empty} />`;
}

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
    return html`<nav class="tabs" aria-label="Lists"><ul class="row">
        ${link("Newest")}
        ${link(unread.length > 0 ? `Unread (${unread.length})` : "Unread", "unread")}
        ${link(replies > 0 ? `Replies (${replies})` : "Replies", "answers")}
        ${link("Tags", "tags")}
        ${link("Devices", "devices")}
        ${link("Muted", "muted")}
        ${me && html`<li><${Author} author=${me} name=${myName} isMe /></li>`}
    </ul></nav>`;
}

/** @param {ViewProps} props */
function Layout({ route: [tab, ...rest] }) {
    const { channels, lost } = useLinksContext();
    const argument = rest.join("/");
    const channel = CHANNEL_TABS.includes(tab) ? argument : null;
    const otherTab = tab
        ? html`<${NotFound} title="This page does not exist." href=${hrefOf("links")}>Open the newest links<//>`
        : html`<${Newest} />`;
    return html`<${SearchBox} query=${tab === "search" || tab === "thread" ? argument : ""} channel=${channel} />
        <${TabBar} selected=${tab} />
        <${LostChannels} lost=${lost} hasChannels=${channels.length > 0} />
        <${HiddenNotes} />
        <div class=${LINK_TABS.includes(tab) ? "columns focused" : "columns"}>
            <div>${Object.hasOwn(TABS, tab) ? TABS[tab](argument, rest) : otherTab}</div>
            <div class="sidebar">
                <${Channels} selected=${channel} />
                ${tab !== "tags" && html`<${FrequentTags} channel=${channel} />`}
                <${Bookmarklet} />
            </div>
        </div>`;
}

/** @param {ViewProps} props */
export function Links({ route }) {
    return html`<${LinksProvider}><${Layout} route=${route} /><//>`;
}
