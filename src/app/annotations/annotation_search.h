// Text search in annotations.
//
// A search consists of terms. Whitespace separates terms, except between double quotes. An
// annotation matches if each term occurs in its text, in one of its tags or in its link. A link is
// searched both as written and percent-decoded, so that file names are found.
//
// Letter case, accents and the shapes of apostrophes and quotation marks are ignored. A term also
// matches inside a longer word, and "#name" also matches the tag "name". The web page applies the
// same rules to its copy (front/page/offline/search.js).
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_SEARCH_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_SEARCH_H

#include "app/annotations/annotation.h"

#define ANNOTATION_SEARCH_BYTES_MAX 256u
// The lowercase form of a letter can be longer in UTF-8, but not by this factor.
#define ANNOTATION_SEARCH_GROWTH 2u

// A zeroed search has no terms and matches every annotation.
struct annotation_search {
    // The folded terms, each followed by a NUL byte.
    uint8_t terms[ANNOTATION_SEARCH_GROWTH * ANNOTATION_SEARCH_BYTES_MAX + 1];
    size_t length;
};

// `text` must be UTF-8 of at most ANNOTATION_SEARCH_BYTES_MAX bytes.
void annotation_search_parse(struct slice text, struct annotation_search *out);

bool annotation_search_matches(const struct annotation_search *search,
                               const struct annotation *annotation);

// A tag in lower case. Tags that differ only in letter case are the same tag.
struct annotation_tag_key {
    char text[ANNOTATION_SEARCH_GROWTH * ANNOTATION_TAG_BYTES_MAX + 1];
};

// `tag` must have at most ANNOTATION_TAG_BYTES_MAX bytes.
struct annotation_tag_key annotation_tag_key_of(struct slice tag);
bool annotation_has_tag(const struct annotation *annotation, struct slice tag);

// The tags of an annotation, each in the first spelling that the annotation uses.
struct annotation_tags {
    unsigned count;
    struct annotation_tag_key keys[ANNOTATION_TAGS_MAX];
    struct slice spellings[ANNOTATION_TAGS_MAX]; // borrowed from the annotation
};

void annotation_distinct_tags(const struct annotation *annotation, struct annotation_tags *out);

#endif
