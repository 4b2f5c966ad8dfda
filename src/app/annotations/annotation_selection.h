// The page of annotations that answers a query, found by offering everything there is.
//
// Promise: once all was offered, in any order, it holds those that match, behind the query's
// cursor, from the first on without a gap: at most the query's limit, and not many more bytes than
// ANNOTATION_SELECTION_BYTES_MAX, whatever was offered.
//
// Invariants
//  1. The items are in the query's order.
//  2. What was dropped for lack of room comes behind all of them, and nothing that comes behind
//     what was dropped is taken any more.
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_SELECTION_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_SELECTION_H

#include "app/annotations/annotation_entry.h"
#include "app/annotations/annotation_query.h"

#define ANNOTATION_SELECTION_BYTES_MAX (4u << 20)
// More than all versions of one note need in a scan.
#define ANNOTATION_VERSIONS_BYTES_MAX (256u << 20)

struct annotation_selection {
    const struct annotation_query *query; // borrowed
    struct selected **items;              // owned
    size_t count;
    size_t bytes;
    bool dropped; // something had to go: there are more pages
    struct annotation_place bound;
    uint64_t total;      // all that match, on whichever page
    uint64_t checksum;   // the sum of annotation_selection_checksum_of over those
    uint64_t muted;      // that match but for their muted authors
    json_t *made;        // owned; of the first ones, or NULL
    uint64_t unreadable; // what is stored as annotations and is none; of lists that name no link
};

void annotation_selection_init(struct annotation_selection *selection,
                               const struct annotation_query *query);
void annotation_selection_release(struct annotation_selection *selection);

// One key of a scan of a channel; copied if it is taken.
void annotation_selection_offer(struct annotation_selection *selection, struct slice channel,
                                const struct scan_entry *scanned);

// Returns an annotation's term of a listing's checksum. Clients compute the same term from the id
// and the version, to find out whether their copy of the other pages is still current.
uint64_t annotation_selection_checksum_of(const struct annotation_entry *entry);

// Offers a matching annotation without its contents, and does not count it. Returns false if the
// page is full, and no annotation at or after this place can be on it.
bool annotation_selection_offer_place(struct annotation_selection *selection,
                                      const struct annotation_place *place);

// Appends a note's versions, as a scan has them.
typedef enum err annotation_versions_read(void *context, struct slice channel, struct slice key,
                                          struct buf *versions);

// Reads the contents of the page after only places were offered. Returns an error if a note cannot
// be read, and the selection can then only be released.
WARN_UNUSED enum err annotation_selection_load(struct annotation_selection *selection,
                                               annotation_versions_read *reader, void *context);

// Makes JSON of at most `most` more annotations, for that may take 0.2 ms each
// (annotation_proof.h). True when all are made. Nothing may be offered any more.
bool annotation_selection_make(struct annotation_selection *selection, size_t most);

// Gives {"annotations": [...], "total": ..., "muted": ..., "unreadable": ..., "cursor": "..."},
// with null for a cursor on the last page.
json_t *annotation_selection_to_json(struct annotation_selection *selection);

#endif
