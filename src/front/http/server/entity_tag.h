// Entity tags (RFC 9110 section 8.8.3), over version stamps.
//
// The tag of a version is its stamp in double quotes, always strong: `"<stamp>"` of its bytes, and
// `"<stamp>.<form>"` of JSON that tells it, where `form` is a number that changes with the rest of
// what the JSON says.
#ifndef BRUSIO_FRONT_HTTP_SERVER_ENTITY_TAG_H
#define BRUSIO_FRONT_HTTP_SERVER_ENTITY_TAG_H

#include "model/request.h"

// With a form's 16 hexadecimal digits, and a closing NUL.
#define ENTITY_TAG_BYTES (STAMP_TEXT_BYTES + 2 + 17)

// The form's upper half is the `versions_hash` of the read (model/reply.h).
#define ENTITY_TAG_HASH_SHIFT 32

// A tag that somebody sent.
struct entity_tag {
    bool is_weak;
    bool is_ours; // else it names no version that there ever was, and the rest is zero
    struct stamp stamp;
    uint64_t form; // of JSON; 0 of the bytes themselves
};

// Writes the tag of the bytes (`form` 0), or of JSON.
void entity_tag_format(struct stamp stamp, uint64_t form, char text[ENTITY_TAG_BYTES]);

// Takes the next tag off the front of a list. Quotes may be missing: shells eat them. False at the
// end, or where the list is malformed: then something but blanks and commas is left of it.
bool entity_tag_next(struct slice *list, struct entity_tag *out);

// The condition of a write, if it is a single one: `If-Match: *`, `If-Match: "<stamp>"` or
// `If-None-Match: *`. Headers that are absent have `bytes` NULL. ERR_INVALID for anything else
// (conditions.h takes it all).
WARN_UNUSED enum err entity_tag_condition(struct slice if_match, struct slice if_none_match,
                                          enum condition *condition, struct stamp *expected);

// Takes an Idempotency-Key: a UUID in any of its forms, or 32 hexadecimal digits, not all zero, in
// quotes or not; otherwise ERR_INVALID.
WARN_UNUSED enum err operation_id_parse(struct slice text, struct operation_id *out);

#endif
