// The content of a note: its title, rating, text and tags.
import { html, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { hasTag } from "../offline/query.js";
import { linkify } from "./address.js";
import { Stars } from "./rating.js";
import { partsOf } from "./summary.js";

// This tag marks a file as fake or corrupt. The aMule file-sharing client uses the rating 1 for this purpose.
const FAKE = "fake";

const PREVIEW = { characters: 240, lines: 4 };
const EXCERPT = { characters: 1000, lines: 15 };

/** @param {NoteContent} note */
export const isWarning = (note) => hasTag(note, FAKE);

/**
 * Returns the start of a text. The cut is at a space where possible, and never leaves a part of a URL.
 * @param {string} text
 * @param {typeof PREVIEW} limits
 */
function shorten(text, { characters, lines }) {
    const start = [...text.split("\n", lines).join("\n")];
    if (start.length <= characters) return start.join("");
    return start
        .slice(0, characters)
        .join("")
        .replace(/\s\S{0,30}$|https?:\/\/\S*$/i, "");
}

/** @param {{text: string, isPreview?: boolean}} props */
export function NoteText({ text, isPreview }) {
    const [isExpanded, setExpanded] = useState(false);
    const whole = text.replace(/\n\s*\n/g, "\n\n").trimEnd();
    const shown = isExpanded ? whole : shorten(whole, isPreview ? PREVIEW : EXCERPT).trimEnd();
    const more = html`… <button type="button" class="plain" onClick=${() => setExpanded(true)}>Show all</button>`;
    return html`<p class="text">${linkify(shown)}${shown !== whole && more}</p>`;
}

/**
 * The note's title is omitted if it is `linkTitle`, which the caller displays. A preview is shorter and has no rating.
 * @param {{note: NoteContent & {link?: Link}, linkTitle?: string | null, isPreview?: boolean}} props
 */
export function Content({ note, linkTitle, isPreview }) {
    const { title, body } = partsOf(note);
    const tags = note.tags.map(
        (tag) =>
            html`<li class=${tag.toLowerCase() === FAKE ? "warning" : ""}><a href=${hrefOf("links", "tag", tag)}>${tag}</a></li>`,
    );
    return html`
        ${title && title !== linkTitle && html`<p class="title"><strong>${title}</strong></p>`}
        ${note.rating !== null && !isPreview && html`<p><${Stars} rating=${note.rating} /></p>`}
        ${body && body !== note.link?.original && html`<${NoteText} text=${body} isPreview=${isPreview} />`}
        ${tags.length > 0 && html`<ul class="tags" aria-label="Tags">${tags}</ul>`}`;
}
