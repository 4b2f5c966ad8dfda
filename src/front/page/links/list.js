// Lists of links, each with its latest note. A list can be filtered by channel, author, tag or search text.
/** @import {Listing} from "../base/api.js" */
import { useListing, withQuery } from "../base/api.js";
import { ErrorMessage, Pending, ShowMore } from "../base/components.js";
import { count, RelativeTime } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useAnnotationChanges } from "../base/live.js";
import { hrefOf } from "../base/route.js";
import { ExternalLink, nameOf, siteOf } from "./address.js";
import { Author } from "./author.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";
import { AverageRating } from "./rating.js";
import { StateMark } from "./unsent.js";

// The number of notes that one request examines. Notes on the same link make the page shorter.
const PAGE_SIZE = 30;
const FIRST_LINKS_MIN = 10;

/** @param {{summary: LinkSummary}} props */
function Entry({ summary }) {
    const { me, unread } = useLinksContext();
    const { latest: note, title } = summary;
    const { link } = note;
    const thread = hrefOf("links", "thread", link.original);
    return html`<li class="note">
        <h2 class="title"><a href=${thread}>${title ?? nameOf(link)}</a></h2>
        <p class="row byline"><${ExternalLink} url=${link.original}>${siteOf(link)}<//>
            ${summary.rating !== null && html`<${AverageRating} ...${summary} isShort />`}
            <a class="quiet" href=${thread}>${count(summary.annotations, "note")}</a>
            ${unread.some((each) => each.link.identity === link.identity) && html`<span class="state good">new</span>`}</p>
        <${Content} note=${note} linkTitle=${title} isPreview />
        <p class="row byline"><${Author} author=${note.author} name=${note.author_name} isMe=${note.author === me} />
            <${RelativeTime} time=${note.modified} />
            <a class="channel" href=${hrefOf("links", "channel", note.channel)}>${note.channel}</a>
            ${note.replies_to && html`<span class="quiet">reply</span>`}
            ${note.change && html`<${StateMark} note=${note} />`}</p>
    </li>`;
}

/** @param {{links: LinkSummary[]}} props */
export function LinkEntries({ links }) {
    return html`<ol class="notes" aria-label="Links">${links.map((summary) => html`<${Entry} key=${summary.latest.link.identity} summary=${summary} />`)}</ol>`;
}

/**
 * `filter` holds the query parameters for /v1/links. `empty` is the message for an empty list.
 * @param {{filter: Query, empty: string}} props
 */
export function LinkList({ filter, empty }) {
    const path = withQuery("/v1/links", { ...filter, limit: PAGE_SIZE });
    /** @type {Listing<LinkSummary>} */
    const { items, error, loadMore, reload } = useListing(path, "links", FIRST_LINKS_MIN);
    // Reloading returns to the first page. If the user has loaded more pages, a change only shows a reload button.
    const [extendedPath, setExtendedPath] = useState("");
    const [isStale, setStale] = useState(false);
    const refresh = () => {
        setExtendedPath("");
        setStale(false);
        reload();
    };
    useAnnotationChanges(() => (extendedPath === path ? setStale(true) : refresh()));
    if (!items) return html`<${Pending} error=${error} retry=${reload} />`;
    const showMore = () => {
        setExtendedPath(path);
        return loadMore?.();
    };
    return html`
        ${isStale && extendedPath === path && html`<p class="more" role="status"><button type="button" onClick=${refresh}>Show new notes</button></p>`}
        ${items.length === 0 && !loadMore && html`<p>${empty}</p>`}
        <${LinkEntries} links=${items} />
        <${ErrorMessage} error=${error} />
        <${ShowMore} load=${loadMore && showMore} />`;
}
