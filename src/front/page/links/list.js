// Lists of links, each with its description and its latest note.
import { ShowMore } from "../base/components.js";
import { count, RelativeTime } from "../base/format.js";
import { html, useMemo, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { listLinks, select } from "../offline/query.js";
import { ExternalLink, nameOf, siteOf } from "./address.js";
import { Author } from "./author.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";
import { AverageRating } from "./rating.js";
import { descriptionOf, summarize } from "./summary.js";
import { StateMark } from "./unsent.js";

const PAGE_SIZE = 30;

/** @param {{note: Annotation, linkTitle: string | null}} props */
function Preview({ note, linkTitle }) {
    const { me } = useLinksContext();
    return html`<${Content} note=${note} linkTitle=${linkTitle} isPreview />
        <p class="row byline"><${Author} author=${note.author} name=${note.author_name} isMe=${note.author === me} />
            <${RelativeTime} time=${note.modified} />
            <a class="channel" href=${hrefOf("links", "channel", note.channel)}>${note.channel}</a>
            ${note.replies_to && html`<span class="quiet">reply</span>`}
            ${note.change && html`<${StateMark} note=${note} />`}</p>`;
}

/** @param {ListedLink} props */
function Entry({ latest, notes }) {
    const { unread } = useLinksContext();
    const summary = summarize(notes);
    const description = descriptionOf(notes) ?? latest;
    const { title } = summary;
    const { link } = latest;
    const thread = hrefOf("links", "thread", link.original);
    return html`<li class="note">
        <h2 class="title"><a href=${thread}>${title ?? nameOf(link)}</a></h2>
        <p class="row byline"><${ExternalLink} url=${link.original}>${siteOf(link)}<//>
            ${summary.rating !== null && html`<${AverageRating} ...${summary} isShort />`}
            <a class="quiet" href=${thread}>${count(summary.annotations, "note")}</a>
            ${unread.some((each) => each.link.identity === link.identity) && html`<span class="state good">new</span>`}</p>
        <${Preview} note=${description} linkTitle=${title} />
        ${latest !== description && html`<div class="replies"><${Preview} note=${latest} linkTitle=${title} /></div>`}
    </li>`;
}

/** @param {{links: ListedLink[]}} props */
export function LinkEntries({ links }) {
    return html`<ol class="notes" aria-label="Links">${links.map((link) => html`<${Entry} key=${link.latest.link.identity} ...${link} />`)}</ol>`;
}

/**
 * `empty` is the message for an empty list. The list of an author's notes also shows them if the author is muted.
 * @param {{filter: NoteFilter, empty: string}} props
 */
export function LinkList({ filter, empty }) {
    const { notes, allNotes } = useLinksContext();
    const name = JSON.stringify(filter);
    const [extended, setExtended] = useState({ name, limit: PAGE_SIZE });
    const limit = extended.name === name ? extended.limit : PAGE_SIZE;
    const links = useMemo(() => {
        const candidates = select(filter.author ? allNotes : notes, { channel: filter.channel });
        return listLinks(select(candidates, filter), candidates, limit + 1);
    }, [notes, name, limit]);
    return html`
        ${links.length === 0 && html`<p>${empty}</p>`}
        <${LinkEntries} links=${links.slice(0, limit)} />
        <${ShowMore} load=${links.length > limit ? () => setExtended({ name, limit: limit + PAGE_SIZE }) : null} />`;
}
