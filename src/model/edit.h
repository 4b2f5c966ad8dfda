// Read-modify-write operations, called edits in the source. The primary computes the new value from
// the key's current value and the request's operand. It assigns the write's version in the same
// atomic step.
#ifndef BRUSIO_MODEL_EDIT_H
#define BRUSIO_MODEL_EDIT_H

#include "base/buf.h"
#include "base/integer.h"

enum edit {
    EDIT_NONE,        // a plain put: the request's operand replaces the value
    EDIT_ADD,         // adds the operand to the value as integers; a missing key counts as 0
    EDIT_APPEND,      // appends the operand to the value
    EDIT_OVERWRITE,   // writes the operand at an offset; zero bytes fill any gap before it
    EDIT_STAY,        // keeps the value and changes only the expiry time
    EDIT_ADD_DECIMAL, // like EDIT_ADD, but for decimal numbers (decimal.h)
    EDIT_COUNT
};

// Applies `edit` with the operand `other` to the current value `former`, and writes the new value
// to `out`. `out` must be empty and limited to VALUE_BYTES_MAX. `at` is the offset for
// EDIT_OVERWRITE.
//
// An addition returns ERR_NOT_INTEGER if an input is not a valid number or the sum overflows: 64
// bits for EDIT_ADD, or the limit in decimal.h for EDIT_ADD_DECIMAL. Other edits return
// ERR_TOO_LARGE if the new value does not fit into `out`.
WARN_UNUSED enum err edit_make(enum edit edit, uint32_t at, struct slice former, struct slice other,
                               struct buf *out);

// Returns the reply text for a read-modify-write operation that produced `value`. An addition
// replies with the sum. Other operations reply with the length of `value`, in decimal. The result
// points into `value` or `text`.
struct slice edit_told(enum edit edit, struct slice value, char text[INTEGER_TEXT_BYTES_MAX]);

#endif
