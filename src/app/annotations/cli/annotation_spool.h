// Sorts a long listing of annotations on the client.
//
// The annotations are written to an unlinked temporary file in $TMPDIR. Only a sort key of about 64
// bytes per annotation stays in memory. The order is the same as the server's (annotation_query.h).
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATION_SPOOL_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATION_SPOOL_H

#include "app/annotations/annotation_query.h"

#include <jansson.h>
#include <stdio.h>

struct annotation_spool {
    enum annotation_sort sort;
    bool ascending;
    FILE *file;
    uint64_t file_bytes;
    struct buf keys; // an array with one sort key per annotation
    size_t count;
};

// Creates the temporary file that holds the annotations to sort. Call annotation_spool_close
// afterwards, even after an error.
WARN_UNUSED enum err annotation_spool_open(struct annotation_spool *spool,
                                           enum annotation_sort sort, bool ascending,
                                           struct errmsg *detail);
void annotation_spool_close(struct annotation_spool *spool);

// Appends `item`, an annotation as Brusio's HTTP API returns it, to the temporary file. Annotations
// with equal sort keys are ordered by insertion, so add the channels in name order to match the
// server's order.
WARN_UNUSED enum err annotation_spool_add(struct annotation_spool *spool, const json_t *item,
                                          struct errmsg *detail);

void annotation_spool_sort(struct annotation_spool *spool);

// Returns a new reference to the annotation at `position` of the sorted listing in `*item`.
WARN_UNUSED enum err annotation_spool_get(struct annotation_spool *spool, size_t position,
                                          json_t **item, struct errmsg *detail);

#endif
