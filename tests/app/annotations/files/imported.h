// Imports a text as `annotate import` does, without a server.
#ifndef BRUSIO_TESTS_APP_ANNOTATIONS_FILES_IMPORTED_H
#define BRUSIO_TESTS_APP_ANNOTATIONS_FILES_IMPORTED_H

#include "app/annotations/files/adoption.h"

#define IMPORTED_NOW_MS UINT64_C(1800000000000)

extern const uint8_t imported_author[ANNOTATION_AUTHOR_BYTES];

// Initializes `adoption` for the channel "films".
void imported_init(struct adoption *adoption);

// Imports `file` into an initialized adoption.
enum err imported_try(struct adoption *adoption, struct slice file, struct errmsg *problem);

// Initializes `adoption` and imports `file`, which must succeed. The annotations of `stored`, if it
// is not NULL, are in the channel already.
void imported_from(struct adoption *adoption, const char *file, const struct adoption *stored);

// Returns an annotation that is valid until the next call.
const struct annotation *imported_at(const struct adoption *adoption, size_t index);

// Fails the test unless the texts of all annotations, each followed by "|", are `expected`.
void imported_expect_texts(const struct adoption *adoption, const char *expected);

// Fails the test unless `json`, in compact form, is `expected`.
void imported_expect_json(const json_t *json, const char *expected);

#endif
