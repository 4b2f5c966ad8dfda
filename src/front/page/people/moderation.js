// A channel's banned authors and hidden notes, each with a button that undoes the decision.
/** @import {Resource} from "../base/api.js" */
import { request, useResource } from "../base/api.js";
import { ActionButton, Pending } from "../base/components.js";
import { html } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { hrefOf } from "../base/route.js";
import { Author } from "../links/author.js";
import { NoteText } from "../links/content.js";

/** @param {{channel: string}} props */
export function Moderation({ channel }) {
    const path = `/v1/moderation/${encodeURIComponent(channel)}`;
    /** @type {Resource<ModerationList>} */
    const { value, error, reload } = useResource(path);
    useEvent("moderation", reload);
    useEvent("lagged", reload);
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    /** @param {string} subject */
    const undo = (subject) => () => request("DELETE", `${path}/${subject}`).then(reload);
    const bans = value.bans.map(
        ({
            author,
            author_name: name,
        }) => html`<li key=${author} class="row"><${Author} author=${author} name=${name} />
            <${ActionButton} class="plain" action=${undo(`bans/${author}`)}>Lift ban<//></li>`,
    );
    const hidden = value.hidden.map(
        ({ id, author, author_name: name, link, text }) => html`<li key=${id}>
            <div class="row"><${Author} author=${author} name=${name} />
                <${ActionButton} class="plain" action=${undo(`hidden/${id}`)}>Show again<//></div>
            <p class="address">${link ?? "This note has been deleted."}</p>
            <${NoteText} text=${text ?? ""} isPreview /></li>`,
    );
    return html`<h1>Moderation of <a href=${hrefOf("links", "channel", channel)}>${channel}</a></h1>
        <p>To hide a note or ban its author, open the note's link and use the buttons below the note.</p>
        <h2>Banned authors</h2>
        ${bans.length === 0 ? html`<p>Nobody is banned.</p>` : html`<ul class="rows" aria-label="Banned authors">${bans}</ul>`}
        <h2>Hidden notes</h2>
        ${hidden.length === 0 ? html`<p>No note is hidden.</p>` : html`<ul class="rows" aria-label="Hidden notes">${hidden}</ul>`}`;
}
