// Composes the content of an annotation from one imported note: its link, text, tags, rating,
// original author and times. import_plan.h assigns the id.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_DRAFT_H
#define BRUSIO_APP_ANNOTATIONS_FILES_DRAFT_H

#include "app/annotations/annotation.h"
#include "app/annotations/files/importer.h"

struct draft {
    struct annotation annotation; // the result; points into the members below and the source note
    struct buf warnings;          // its losses, as importer_append_warning encodes them
    struct buf text;
    struct buf via;
    uint8_t tags[ANNOTATION_TAGS_MAX][ANNOTATION_TAG_BYTES_MAX];
};

void draft_init(struct draft *draft, struct slice channel);
void draft_release(struct draft *draft);

// Returns why an imported note must not be published, such as "is marked private", or NULL.
const char *draft_privacy_of(const struct source_note *note);

// Returns whether the note's link works only inside a browser, as "about:config" does.
bool draft_has_internal_link(const struct source_note *note);

// Builds `draft->annotation` from `note`. The note's author is recorded as the original author
// (`via`), unless it is `importer`, the importing user. A note without a time gets `undated_ms`.
// Returns false with a `reason` such as "has no link" if the note cannot become an annotation.
bool draft_compose(struct draft *draft, const struct source_note *note,
                   const uint8_t importer[ANNOTATION_AUTHOR_BYTES], uint64_t undated_ms,
                   struct errmsg *reason);

// Adds `tag`, without copying it, unless the annotation already has it. Returns false if the tag
// would exceed ANNOTATION_TAGS_MAX.
bool draft_add_tag(struct annotation *annotation, struct slice tag);

#endif
