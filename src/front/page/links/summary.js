// Titles and average ratings. The rules are those of GET /v1/links.

/**
 * Splits a note's text into the title that it gives its link, which may be empty, and the rest.
 * @param {NoteContent} note
 */
export function partsOf({ text, has_title: hasTitle }) {
    const title = hasTitle ? text.split("\n", 1)[0] : "";
    return { title, body: hasTitle ? text.slice(title.length).replace(/^\n+/, "") : text };
}

/**
 * Returns the note that describes a link: the oldest one that is not a reply and has a comment or a tag.
 * @param {Annotation[]} notes
 */
export function descriptionOf(notes) {
    /** @param {Annotation} note */
    const hasComment = (note) => !["", note.link.original].includes(partsOf(note).body);
    const candidates = notes.filter((note) => !note.replies_to && (hasComment(note) || note.tags.length > 0));
    return candidates.sort((a, b) => a.created.localeCompare(b.created)).at(0);
}

/**
 * Summarizes the notes on one link. The oldest title counts, and each author's newest rating.
 * @param {Annotation[]} notes
 * @returns {LinkSummary}
 */
export function summarize(notes) {
    const titled = notes.filter((note) => partsOf(note).title).sort((a, b) => a.created.localeCompare(b.created));
    const rated = notes.filter((note) => note.rating !== null).sort((a, b) => a.modified.localeCompare(b.modified));
    const ratings = [...new Map(rated.map((note) => [note.author, Number(note.rating)])).values()];
    return {
        title: titled.length > 0 ? partsOf(titled[0]).title : null,
        annotations: notes.length,
        rating: ratings.length > 0 ? ratings.reduce((sum, rating) => sum + rating) / ratings.length : null,
        ratings: ratings.length,
    };
}
