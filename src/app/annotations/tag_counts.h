// Counts the annotations of each tag, and lists the most frequent tags.
//
// Tags that differ only in letter case are one tag. It is listed under the spelling that sorts
// last, which is the one in lower case if any annotation uses that.
#ifndef BRUSIO_APP_ANNOTATIONS_TAG_COUNTS_H
#define BRUSIO_APP_ANNOTATIONS_TAG_COUNTS_H

#include "app/annotations/annotation.h"
#include "base/table.h"

#include <jansson.h>

// Further tags are ignored.
#define TAG_COUNTS_MAX 20000u

struct tag_counts {
    struct table tags; // owns its nodes
};

void tag_counts_init(struct tag_counts *counts);
void tag_counts_release(struct tag_counts *counts);

// `key` is the tag in lower case (annotation_tag_key_of). Both texts are copied.
void tag_counts_add(struct tag_counts *counts, const char *key, struct slice spelling,
                    uint64_t annotations);
void tag_counts_add_annotation(struct tag_counts *counts, const struct annotation *annotation);

// Returns a new array of {"name", "annotations"}, the most frequent tag first.
json_t *tag_counts_to_json(const struct tag_counts *counts);

#endif
