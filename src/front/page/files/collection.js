// Web Annotation collections, the format of /v1/annotations/export and /v1/annotations/import.

/**
 * @param {string} id
 * @param {object[]} items
 */
export function collectionOf(id, items) {
    return {
        "@context": "http://www.w3.org/ns/anno.jsonld",
        id,
        type: "AnnotationCollection",
        total: items.length,
        first: { id: `${id}#1`, type: "AnnotationPage", startIndex: 0, items },
    };
}

/**
 * Returns the items of a collection that embeds its first page, or of a single page.
 * @param {AnnotationDocument} document
 */
export const itemsOf = (document) => (document.first ?? document).items;
