// Imports a text as `annotate import` does, without a server.
#ifndef BRUSIO_TESTS_APP_ANNOTATIONS_FILES_IMPORTED_H
#define BRUSIO_TESTS_APP_ANNOTATIONS_FILES_IMPORTED_H

#include "app/annotations/files/import_plan.h"

#define IMPORTED_NOW_MS UINT64_C(1800000000000)

extern const uint8_t imported_author[ANNOTATION_AUTHOR_BYTES];

// Initializes `plan` for the channel "films".
void imported_init(struct import_plan *plan);

// Imports `file` into an initialized plan.
enum err imported_try(struct import_plan *plan, struct slice file, struct errmsg *problem);

// Initializes `plan` and imports `file`, which must succeed. The annotations of `stored`, if it
// is not NULL, are in the channel already.
void imported_from(struct import_plan *plan, const char *file, const struct import_plan *stored);

// Returns an annotation that is valid until the next call.
const struct annotation *imported_at(const struct import_plan *plan, size_t index);

// Fails the test unless the texts of all annotations, each followed by "|", are `expected`.
void imported_expect_texts(const struct import_plan *plan, const char *expected);

// Fails the test unless `json`, in compact form, is `expected`.
void imported_expect_json(const json_t *json, const char *expected);

#endif
