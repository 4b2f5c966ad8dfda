// Displays links that users have entered. A link is clickable only if a browser or an eMule client can open it.
import { html } from "../base/library.js";

const ALLOWED_SCHEME = /^(https?:\/\/|ed2k:|magnet:\?)/i;
const ANY_SCHEME = /^[a-z][a-z0-9+.-]*:(?!\d)/i;

/**
 * Returns the URL to open, or null if the scheme is not allowed. A link without a scheme gets "https://".
 * @param {string} text
 */
function targetOf(text) {
    if (ALLOWED_SCHEME.test(text)) return text;
    return ANY_SCHEME.test(text) ? null : `https://${text}`;
}

/** @param {string} text */
function shortUrl(text) {
    const url = URL.canParse(text) ? new URL(text) : null;
    if (!url?.host) return null;
    const path = decodeSafely(url.pathname + url.search).replace(/\/$/, "");
    return url.host.replace(/^www\./, "") + path;
}

/** @param {string} text */
function decodeSafely(text) {
    try {
        return decodeURI(text);
    } catch {
        return text;
    }
}

/**
 * Returns a link's display name: the file name if it has one, or else the URL without its scheme and "www.".
 * @param {Link} link
 */
export function nameOf(link) {
    if (link.name) return link.name;
    const magnet = /^magnet:\?/i.test(link.original) ? new URLSearchParams(link.original.slice(8)).get("dn") : null;
    return magnet || shortUrl(link.identity) || link.original;
}

/**
 * Returns the host of a web link, or the scheme of any other link.
 * @param {Link} link
 */
export function siteOf({ identity }) {
    const host = /^https?:/.test(identity) && URL.canParse(identity) ? new URL(identity).host : "";
    return host || identity.split(":")[0];
}

/**
 * Opens a link in a new tab, which gets no referrer and no access to this page.
 * @param {{url: string, children: Children}} props
 */
export function ExternalLink({ url, children }) {
    const target = targetOf(url);
    if (target === null) return html`<span>${children}</span>`;
    return html`<a href=${target} target="_blank" rel="noopener noreferrer external">${children}</a>`;
}

// A URL in running text. It may contain balanced parentheses, and it does not end with a punctuation mark.
const URL_REST = /(?:[^\s<>"()]|\([^\s<>"()]*\))*(?:[^\s<>"().,;:!?'\]”’]|\([^\s<>"()]*\))/;
const URL_IN_TEXT = new RegExp(String.raw`\b(https?://${URL_REST.source})`, "i");

/**
 * Makes the HTTP and HTTPS URLs in a text clickable.
 * @param {string} text
 */
export function linkify(text) {
    // split() puts the captured URLs at the odd indexes.
    return text
        .split(URL_IN_TEXT)
        .map((part, at) => (at % 2 === 1 ? html`<${ExternalLink} url=${part}>${part}<//>` : part));
}

// The file name in an ed2k link can contain spaces.
const ED2K_IN_TEXT = /\bed2k:\/\/\|file\|[^|\n]+\|\d+\|\S*\|\/?/i;
const LINK_IN_TEXT = new RegExp(
    String.raw`${ED2K_IN_TEXT.source}|\b(?:https?://|ed2k://|magnet:\?)${URL_REST.source}`,
    "i",
);

/**
 * Returns the first web, ed2k or magnet link in a text, or an empty string.
 * @param {string} text
 */
export const findLink = (text) => LINK_IN_TEXT.exec(text)?.[0] ?? "";

/**
 * Returns whether GET /v1/link has failed because the link is invalid.
 * @param {{status: number} | null} error
 */
export const isInvalidLink = (error) => error?.status === 400 || error?.status === 413;
