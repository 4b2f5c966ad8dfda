// Lists of notes on any link, newest first. A list can be filtered by channel, author or search text.
/** @import {Listing} from "../base/api.js" */
import { useListing, withQuery } from "../base/api.js";
import { ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { RelativeTime } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useAnnotationChanges } from "../base/live.js";
import { hrefOf } from "../base/route.js";
import { nameOf } from "./address.js";
import { Author } from "./author.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";

const PAGE_SIZE = 30;

/** @param {{note: Annotation}} props */
function Entry({ note }) {
    const { me, unread } = useLinksContext();
    const isUnread = unread.some((each) => each.id === note.id);
    return html`<li class="note">
        <h2 class="title"><a href=${hrefOf("links", "thread", note.link.original)}>${nameOf(note.link)}</a>
            ${isUnread && html`<span class="state good">new</span>`}</h2>
        <${Content} note=${note} />
        <p class="row byline"><${Author} author=${note.author} name=${note.author_name} isMe=${note.author === me} />
            <${RelativeTime} time=${note.modified} />
            <a class="channel" href=${hrefOf("links", "channel", note.channel)}>${note.channel}</a>
            ${note.replies_to && html`<span class="quiet">reply</span>`}</p>
    </li>`;
}

/** @param {{notes: Annotation[]}} props */
export function NoteList({ notes }) {
    return html`<ol class="notes" aria-label="Annotations">${notes.map((note) => html`<${Entry} key=${note.id} note=${note} />`)}</ol>`;
}

/**
 * `filter` holds the query parameters for /v1/annotations. `empty` is the message for an empty list.
 * @param {{filter: Query, empty: string}} props
 */
export function Notes({ filter, empty }) {
    /** @type {Listing<Annotation>} */
    const { items, error, loadMore, isFirstPage, reload } = useListing(
        withQuery("/v1/annotations", { ...filter, limit: PAGE_SIZE }),
        "annotations",
    );
    // Reloading returns to the first page. If the user has loaded more pages, a change only shows a reload button.
    const [isStale, setStale] = useState(false);
    const refresh = () => {
        setStale(false);
        reload();
    };
    const onChange = () => (isFirstPage ? refresh() : setStale(true));
    useAnnotationChanges(onChange);
    if (!items) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`
        ${isStale && html`<p class="more" role="status"><button type="button" onClick=${refresh}>Show new annotations</button></p>`}
        ${items.length === 0 && !loadMore && html`<p>${empty}</p>`}
        <${NoteList} notes=${items} />
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${loadMore} />`;
}
