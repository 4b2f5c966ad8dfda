// Displays an author: an identicon, and the display name or a short form of the author's id.
import { html } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { stored } from "../offline/storage.js";

const GRID = 5;

/**
 * A symmetric pattern of squares. The hexadecimal digits of the author's id determine the pattern and the colour.
 * @param {{author: string}} props
 */
function Identicon({ author }) {
    /** @param {number} at */
    const digit = (at) => Number.parseInt(author[at], 16);
    const hue = digit(30) * 16 + digit(31);
    const squares = [];
    for (let row = 0; row < GRID; row++) {
        for (let column = 0; column < GRID; column++) {
            const mirrored = Math.min(column, GRID - 1 - column);
            if (digit(row * 3 + mirrored) % 2 === 0) squares.push(`M${column} ${row}h1v1h-1z`);
        }
    }
    return html`<svg class="identicon" viewBox="-1 -1 7 7" aria-hidden="true">
        <rect x="-1" y="-1" width="7" height="7" fill=${`hsl(${hue * 1.4} 45% 88%)`} />
        <path d=${squares.join("")} fill=${`hsl(${hue * 1.4} 55% 38%)`} />
    </svg>`;
}

/** @param {string} author */
export function shortId(author) {
    return `${author.slice(0, 4)} ${author.slice(4, 8)}`;
}

/**
 * The short id follows the name if `hasNamesake` is set, which by default depends on the authors of the notes.
 * @param {{author: string, name?: string | null, isMe?: boolean, hasNamesake?: boolean}} props
 */
export function Author({ author, name, isMe, hasNamesake }) {
    const showsId =
        name &&
        (hasNamesake || Object.entries(stored.sync.names).some(([id, other]) => other === name && id !== author));
    return html`<a class="author" href=${hrefOf("links", "author", author)} title=${`Author ID ${author}`}>
        <${Identicon} author=${author} /> <span>${name || shortId(author)}</span>${showsId && html` <small class="quiet">${shortId(author)}</small>`}${isMe && html` <small>(you)</small>`}
    </a>`;
}
