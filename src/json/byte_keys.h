// A JSON object as a hash table whose keys are arbitrary bytes. The keys are stored in hexadecimal,
// because Jansson accepts a NUL in a key only from version 2.14 on.
#ifndef BRUSIO_JSON_BYTE_KEYS_H
#define BRUSIO_JSON_BYTE_KEYS_H

#include "base/buf.h"

#include <jansson.h>

// Returns the borrowed value, or NULL.
json_t *byte_keys_get(const json_t *table, struct slice key);

// Takes ownership of `value`.
void byte_keys_put(json_t *table, struct slice key, json_t *value);

#endif
