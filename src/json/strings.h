// Writes and reads the text of JSON strings (RFC 8259), for code that builds no tree of values.
#ifndef BRUSIO_JSON_STRINGS_H
#define BRUSIO_JSON_STRINGS_H

#include "base/buf.h"

// Returns the offset of the first control character, `"` or `\` from `start` on, or the length of
// `text` if there is none.
size_t json_find_escape(struct slice text, size_t start);

// Appends `text`, which must be UTF-8 and may contain NUL, as a quoted string.
void json_append_string(struct buf *out, struct slice text);

// Appends `"<name>":"<text>"`, or `"<name>_base64":"<base64>"` if `text` is not UTF-8.
void json_append_bytes(struct buf *out, const char *name, struct slice text);

void json_append_integer(struct buf *out, int64_t value);

// Appends a literal piece of JSON.
#define json_append_raw(out, literal) buf_append((out), "" literal, sizeof(literal) - 1)

// Decodes the text between the quotes of a string, and appends it. Returns false if an escape is
// unknown or is an unpaired surrogate.
WARN_UNUSED bool json_append_unescaped(struct buf *out, struct slice text);

#endif
