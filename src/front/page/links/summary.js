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
 * Summarizes the notes on one link. The oldest title counts, and each author's newest rating.
 * @param {Annotation[]} notes
 * @returns {Omit<LinkSummary, "latest">}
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
