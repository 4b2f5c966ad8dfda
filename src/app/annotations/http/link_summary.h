// Summarizes the annotations on one link: their number, the link's title and the average rating.
//
// Invariants
//  1. The result does not depend on the order in which annotations are added, unless two of them
//     have the same time.
//  2. The title comes from the oldest annotation that has one, so a later author cannot rename the
//     link.
//  3. Each author counts once in the average, with the rating that the author changed last.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_LINK_SUMMARY_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_LINK_SUMMARY_H

#include "app/annotations/annotation.h"

#include <jansson.h>

struct link_summary {
    uint64_t annotations;
    struct buf title;
    uint64_t title_created_ms;
    struct buf votes; // one record for each annotation that has a rating
};

void link_summary_init(struct link_summary *summary);
void link_summary_release(struct link_summary *summary);

void link_summary_add(struct link_summary *summary, const struct annotation *annotation);

// Returns a new object {"title", "annotations", "rating", "ratings"}. The title and the rating are
// null if no annotation has one.
json_t *link_summary_to_json(struct link_summary *summary);

#endif
