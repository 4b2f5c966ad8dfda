// Answers the page's requests for channels, notes, links and tags from the copy on the device, in the node's format.
import { summarize } from "../links/summary.js";
import { keyOf } from "./copy.js";
import { stored } from "./storage.js";

const TRACKING_PARAMETER = /^(utm_.*|gclid|fbclid)$/;

/**
 * Approximates the node's normalization of web links. Other links match only as written or by their identity.
 * @param {string} text
 */
function normalize(text) {
    const absolute = /^[a-z][a-z0-9+.-]*:(?!\d)/i.test(text) ? text : `https://${text}`;
    if (!/^https?:/i.test(absolute) || !URL.canParse(absolute)) return text;
    const { host, pathname, searchParams, hash } = new URL(absolute);
    const parameters = [...searchParams].filter(([name]) => !TRACKING_PARAMETER.test(name)).sort();
    const query = parameters.length > 0 ? `?${new URLSearchParams(parameters)}` : "";
    const fragment = /^#!|[/=]/.test(hash) ? hash : "";
    return `https://${host.replace(/^www\./, "")}${pathname.replace(/\/+$/, "")}${query}${fragment}`;
}

/**
 * Returns a test for whether a link names the same resource as `text`.
 * @param {string} text
 * @returns {(link: Link) => boolean}
 */
export function matcherOf(text) {
    const wanted = normalize(text);
    return (link) => normalize(link.original) === wanted || normalize(link.identity) === wanted;
}

/**
 * Returns the link of a new note until the node has parsed it.
 * @param {string} original
 * @returns {Link}
 */
export function provisionalLink(original) {
    const matches = matcherOf(original);
    const known = stored.copy?.notes.find((note) => matches(note.link))?.link;
    return { original, identity: known?.identity ?? normalize(original), name: known?.name ?? null };
}

/**
 * Returns the note that a change describes. A note whose deletion is unsent keeps its last content.
 * @param {Change} change
 * @returns {Annotation}
 */
export function noteOf(change) {
    const { id, channel, link, replies_to, modified, revision: version } = change;
    const content = change.content ?? change.replaces.findLast(Boolean) ?? { text: "", rating: null, tags: [] };
    const [author] = id.split("-");
    const { author: me, author_name: myName } = stored.copy?.channelList ?? {};
    const authorship = { author, author_name: author === me ? myName : null };
    return { id, channel, link, replies_to, created: modified, modified, version, ...authorship, ...content, change };
}

/**
 * Returns `notes` as they will be after `changes`. New notes come first.
 * @param {Annotation[]} notes
 * @param {Change[]} changes oldest first
 */
export function applyChanges(notes, changes) {
    const latest = new Map(changes.map((change) => [keyOf(change), change]));
    const known = new Set(notes.map(keyOf));
    const added = [...latest.values()].filter((change) => !known.has(keyOf(change))).reverse();
    const changed = notes.map((note) => {
        const change = latest.get(keyOf(note));
        return change ? { ...note, ...noteOf(change), created: note.created } : note;
    });
    return [...added.map(noteOf), ...changed].filter(({ change }) => !change || change.content || change.problem);
}

/**
 * @param {Annotation} note
 * @param {string[]} terms
 */
function containsAll({ text, tags, link }, terms) {
    const fields = [text, ...tags, link.original, link.name].join("\n").toLowerCase();
    return terms.every((term) => fields.includes(term));
}

/**
 * @param {Annotation[]} notes
 * @param {Record<string, string>} query
 */
function select(notes, { channel, link, author, answers_to: addressee, tag, q = "" }) {
    const terms = (q.toLowerCase().match(/"[^"]*"?|[^\s"]+/g) ?? []).map((term) => term.replaceAll('"', ""));
    const identity = link && provisionalLink(link).identity;
    return notes.filter(
        (note) =>
            (!channel || note.channel === channel) &&
            (!identity || note.link.identity === identity) &&
            (!author || (note.signed_by ?? note.author) === author) &&
            (!addressee || (note.replies_to?.startsWith(addressee) && note.author !== addressee)) &&
            (!tag || note.tags.includes(tag)) &&
            containsAll(note, terms),
    );
}

/**
 * @template Item
 * @param {Item[]} items
 * @param {(item: Item) => string} nameOf
 */
function groupBy(items, nameOf) {
    /** @type {Map<string, Item[]>} */
    const groups = new Map(items.map((item) => [nameOf(item), []]));
    for (const item of items) groups.get(nameOf(item))?.push(item);
    return groups;
}

/**
 * @param {Annotation[]} all
 * @param {Record<string, string>} query
 * @returns {LinkSummary[]}
 */
function listLinks(all, query) {
    /** @param {Annotation} note */
    const identityOf = (note) => note.link.identity;
    const threads = groupBy(select(all, { channel: query.channel }), identityOf);
    return [...groupBy(select(all, query), identityOf)].map(([identity, [latest]]) => ({
        ...summarize(threads.get(identity) ?? []),
        latest,
    }));
}

/** @param {Annotation[]} notes */
function listTags(notes) {
    const tags = notes.flatMap((note) => note.tags).sort();
    const counted = [...groupBy(tags, String)].map(([name, uses]) => ({ name, annotations: uses.length }));
    return counted.sort((a, b) => b.annotations - a.annotations);
}

/**
 * @param {string} name
 * @param {object[]} items
 * @param {Record<string, string>} query
 */
function pageOf(name, items, { cursor = "0", limit }) {
    const start = Number(cursor);
    const end = start + Number(limit);
    const next = end < items.length ? String(end) : null;
    return { [name]: items.slice(start, end), cursor: next, total: items.length, muted: 0 };
}

/**
 * Returns the response to a GET request, or null if the copy cannot answer it.
 * @param {string} path
 */
export function readCopy(path) {
    const { pathname, searchParams } = new URL(path, location.href);
    const query = Object.fromEntries(searchParams);
    if (!stored.copy?.channelList) return null;
    if (pathname === "/v1/channels") return stored.copy.channelList;
    // The copy is not updated when the primary confirms a note, so the stored state may be outdated.
    const copied = stored.copy.notes.map((note) => ({ ...note, state: undefined }));
    const notes = applyChanges(copied, stored.outbox);
    if (pathname === "/v1/links") return pageOf("links", listLinks(notes, query), query);
    if (pathname === "/v1/tags") return { tags: listTags(select(notes, query)) };
    return pathname === "/v1/annotations" ? pageOf("annotations", select(notes, query), query) : null;
}
