// Converts text to UTF-8, with iconv.
//
// Invariants
//  1. A byte-order mark determines the character set, and is removed. Without one, the text has the
//     character set that the caller names. Nothing is guessed from the content.
//  2. A byte that is invalid in that character set is an error. It is never replaced or skipped.
//
// Any input is safe to pass. Line endings and whitespace are not changed.
#ifndef BRUSIO_BASE_TRANSCODE_H
#define BRUSIO_BASE_TRANSCODE_H

#include "base/buf.h"

#include <iconv.h>

#define TRANSCODE_UTF8 "UTF-8"
#define TRANSCODE_MARK_BYTES_MAX 4
// The most bytes of UTF-8 that one byte becomes in the character sets that are in use.
#define TRANSCODE_GROWTH_MAX 3
// What an import tells a user whose file is not in the expected character set.
#define TRANSCODE_ADVICE "name the character set of the file, as in --charset windows-1252"

// Removes a byte-order mark from the start of `text`, and returns the name of its character set.
// Returns `unmarked` if there is none.
const char *transcode_take_mark(struct slice *text, const char *unmarked);

// The state of a conversion that proceeds in pieces.
struct transcoder {
    iconv_t converter;
    const char *charset; // borrowed
    uint64_t lines;      // the number of line ends that have been converted
};

// Returns ERR_INVALID if iconv does not know `charset`. Otherwise call transcoder_close.
WARN_UNUSED enum err transcoder_open(struct transcoder *transcoder, const char *charset,
                                     struct errmsg *problem);
void transcoder_close(struct transcoder *transcoder);

// Appends `*piece` to `out` as UTF-8. Leaves an incomplete character in `*piece`, unless `is_last`
// makes that an error. Returns ERR_INVALID, with the line number in `problem`, at an invalid byte.
WARN_UNUSED enum err transcoder_convert(struct transcoder *transcoder, struct slice *piece,
                                        bool is_last, struct buf *out, struct errmsg *problem);

// Converts a whole text, which is in `charset` unless it has a byte-order mark. `out` points into
// `bytes`, or into the empty buffer `room` if the text had to be converted. Returns ERR_INVALID
// like the functions above, and ERR_TOO_LARGE if `room` is too small.
WARN_UNUSED enum err transcode_text(struct slice bytes, const char *charset, struct buf *room,
                                    struct slice *out, struct errmsg *problem);

#endif
