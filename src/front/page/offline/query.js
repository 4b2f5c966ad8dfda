// Selects notes, links and tags from the copy on the device. All views use these functions, online and offline.
import { searchFor } from "./search.js";
import { keyOf, stored } from "./storage.js";

const CLOCK_SKEW_MS = 5 * 60 * 1000;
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
 * Two links name the same resource if they share one of these.
 * @param {Link} link
 */
const keysOf = (link) => [link.identity, ...(link.keys ?? [])];

/**
 * Returns the link that stands for a text until the node has parsed that text.
 * @param {string} original
 * @returns {Link}
 */
export function provisionalLink(original) {
    const identity = normalize(original);
    for (const { link } of stored.notes.values())
        if (link.original === original || link.identity === identity) return { ...link, original };
    return { original, identity, name: null };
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
    const created = change.offer?.created ?? modified;
    return { id, channel, link, replies_to, created, modified, version, author, ...content, change };
}

/**
 * Returns the notes as they will be after the unsent changes, newest first. A time in the future sorts last.
 * @param {typeof stored} copy
 */
export function currentNotes({ notes, outbox, sync: { channelList, names } }) {
    const channels = new Set(channelList?.channels.map(({ name }) => name));
    const all = new Map(notes);
    for (const change of outbox) {
        const old = notes.get(keyOf(change));
        const note = {
            ...old,
            has_title: false,
            ...noteOf(change),
            ...(old && { created: old.created, link: old.link }),
        };
        if (change.content || change.problem) all.set(keyOf(change), note);
        else all.delete(keyOf(change));
    }
    const future = Date.now() + CLOCK_SKEW_MS;
    return [...all.values()]
        .filter((note) => note.change || channels.has(note.channel))
        .map((note) => {
            const name = note.author in names ? names[note.author] : note.author_name;
            const time = Date.parse(note.modified);
            return {
                note: name === note.author_name ? note : { ...note, author_name: name },
                time: time > future ? 0 : time,
            };
        })
        .sort((a, b) => b.time - a.time)
        .map(({ note }) => note);
}

/**
 * An imported note is attributed to the author who signed the original.
 * @param {Annotation} note
 */
export const writerOf = (note) => note.signed_by ?? note.author;

/**
 * @param {NoteContent} note
 * @param {string} tag
 */
export const hasTag = (note, tag) => note.tags.some((each) => each.toLowerCase() === tag.toLowerCase());

/**
 * @param {Annotation[]} notes
 * @param {NoteFilter} filter
 */
export function select(notes, { channel, link, author, answers_to: addressee, tag, q = "" }) {
    const keys = link && keysOf(link);
    const isFound = searchFor(q);
    return notes.filter(
        (note) =>
            (!channel || note.channel === channel) &&
            (!keys || note.link.original === link.original || keysOf(note.link).some((key) => keys.includes(key))) &&
            (!author || writerOf(note) === author) &&
            (!addressee || (note.replies_to?.startsWith(addressee) && note.author !== addressee)) &&
            (!tag || hasTag(note, tag)) &&
            isFound(note),
    );
}

/**
 * Returns the first links of `selected`, each with its first note there and with its notes among `all`.
 * @param {Annotation[]} selected
 * @param {Annotation[]} all
 * @param {number} limit
 */
export function listLinks(selected, all, limit) {
    /** @type {Map<string, ListedLink>} */
    const byKey = new Map();
    /** @type {ListedLink[]} */
    const links = [];
    /** @param {Annotation} note */
    const find = (note) =>
        keysOf(note.link)
            .map((key) => byKey.get(key))
            .find(Boolean);
    for (const latest of selected) {
        if (links.length === limit) break;
        if (find(latest)) continue;
        const listed = { latest, notes: [] };
        links.push(listed);
        for (const key of keysOf(latest.link)) byKey.set(key, listed);
    }
    for (const note of all) find(note)?.notes.push(note);
    return links;
}

/**
 * Returns the tags, the most frequent first. Of several spellings, the one in lower case is preferred.
 * @param {Annotation[]} notes
 */
export function listTags(notes) {
    /** @type {Map<string, Tag>} */
    const tags = new Map();
    for (const note of notes)
        for (const [key, name] of new Map(note.tags.map((tag) => [tag.toLowerCase(), tag]))) {
            const old = tags.get(key) ?? { name, annotations: 0 };
            tags.set(key, { name: [name, old.name].sort()[1], annotations: old.annotations + 1 });
        }
    return [...tags.values()].sort((a, b) => b.annotations - a.annotations);
}
