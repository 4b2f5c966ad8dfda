// A request's JSON body, parsed strictly; json/members.h reads what is in it.
//
// Promise
//  1. Any bytes give an object or an error with a sentence that says what is wrong.
//  2. Refused: what is not one object, duplicate names, bytes after the object, text that is not
//     Unicode, and nesting deeper than FIELDS_DEPTH_MAX or more than FIELDS_VALUES_MAX values
//     (found before anything is parsed).
//  3. A string may hold NUL characters.
//  4. A byte-order mark, and UTF-16, are read as meant (base/transcode.h).
#ifndef BRUSIO_FRONT_HTTP_SERVER_FIELDS_H
#define BRUSIO_FRONT_HTTP_SERVER_FIELDS_H

#include "base/err.h"
#include "base/slice.h"

#include <jansson.h>

#define FIELDS_DEPTH_MAX 8
#define FIELDS_VALUES_MAX 100000

// Gives an object to be ended by json_decref, or ERR_INVALID with `problem`. Copies what it needs
// of `body`.
WARN_UNUSED enum err fields_parse(struct slice body, json_t **out, struct errmsg *problem);

#endif
