// Converts between JSON text and Jansson's values.
//
// Jansson's parser reads each byte through a callback and copies it twice, which takes about 10 ns.
// This module reads well-formed documents directly from memory, and long strings eight bytes at a
// time. It leaves real numbers, rare shapes and all errors to Jansson, so its results and messages
// are always those of json_loadb.
#ifndef BRUSIO_JSON_DOCUMENT_H
#define BRUSIO_JSON_DOCUMENT_H

#include "base/buf.h"

#include <jansson.h>

enum document_duplicates { DOCUMENT_KEEPS_LAST_DUPLICATE, DOCUMENT_REJECTS_DUPLICATES };

// Returns a new object or array, or NULL with the reason in `error`, which may be NULL. Strings may
// contain NUL. It is safe on any bytes and on any thread.
json_t *document_parse(struct slice text, enum document_duplicates duplicates, json_error_t *error);

// Appends the value without spaces. It must not contain itself, and its strings must be UTF-8.
void document_append(struct buf *out, const json_t *value);

#endif
