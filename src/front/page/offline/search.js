// Text search in notes. The rules are those of src/app/annotations/annotation_search.h.

/**
 * Removes letter case, accents and the shapes of apostrophes and quotation marks.
 * @param {string} text
 */
export const fold = (text) =>
    text
        .toLowerCase()
        .normalize("NFD")
        .replace(/[\u0300-\u036f]/g, "")
        .normalize("NFC")
        .replace(/[‘’ʼ´]/g, "'")
        .replace(/[“”„]/g, '"')
        .replace(/ς/g, "σ");

/** @param {string} text */
function decodeLink(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return "";
    }
}

/** @type {WeakMap<Annotation, string>} */
const foldedNotes = new WeakMap();

/** @param {Annotation} note */
function searchedTextOf(note) {
    const { text, tags, link } = note;
    const folded = foldedNotes.get(note) ?? fold([text, ...tags, link.original, decodeLink(link.original)].join("\n"));
    foldedNotes.set(note, folded);
    return folded;
}

/**
 * Returns a test for whether a note contains all terms of a query.
 * @param {string} query
 * @returns {(note: Annotation) => boolean}
 */
export function searchFor(query) {
    const terms = (fold(query).match(/"[^"]*"?|[^\s"]+/g) ?? []).map((term) => term.replaceAll('"', ""));
    return (note) =>
        terms.every(
            (term) =>
                searchedTextOf(note).includes(term) ||
                (term.startsWith("#") && note.tags.some((tag) => fold(tag) === term.slice(1))),
        );
}
