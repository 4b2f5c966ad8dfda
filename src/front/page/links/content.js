// The content of a note: its rating, text and tags.
import { html } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { linkify } from "./address.js";
import { Stars } from "./rating.js";

// This tag marks a file as fake or corrupt. The aMule file-sharing client uses the rating 1 for this purpose.
const FAKE = "fake";

/** @param {AnnotationVersion} note */
export const isWarning = (note) => note.tags.includes(FAKE);

/** @param {{note: AnnotationVersion}} props */
export function Content({ note }) {
    const tags = note.tags.map(
        (tag) =>
            html`<li class=${tag === FAKE ? "warning" : ""}><a href=${hrefOf("links", "search", tag)}>${tag}</a></li>`,
    );
    return html`
        ${note.rating !== null && html`<p><${Stars} rating=${note.rating} /></p>`}
        ${note.text && html`<p class="text">${linkify(note.text)}</p>`}
        ${tags.length > 0 && html`<ul class="tags" aria-label="Tags">${tags}</ul>`}`;
}
