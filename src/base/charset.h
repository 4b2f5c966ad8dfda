// Converts text files to UTF-8: removes a byte-order mark and decodes UTF-16.
//
// Any input is safe to pass. Text that is neither UTF-8 nor UTF-16 is rejected with a
// message. Importers, which can warn, may fall back on charset_guess.
//
// UTF-16 is detected by its byte-order mark, or by exactly one zero among the first two bytes. The
// test for a zero byte works for any text that starts with an ASCII character, such as JSON, a
// token or a URL. Line endings and whitespace are not changed.
#ifndef BRUSIO_BASE_CHARSET_H
#define BRUSIO_BASE_CHARSET_H

#include "base/buf.h"

enum charset { CHARSET_UTF8, CHARSET_UTF16_LE, CHARSET_UTF16_BE };

#define CHARSET_MARK_BYTES_MAX 3
#define CHARSET_REPLACEMENT 0xfffdu

// Detects the encoding from the first bytes of a file. Sets `mark_bytes` to the length of the
// byte-order mark, or to 0 if there is none.
enum charset charset_detect(struct slice start, size_t *mark_bytes);

// Appends the complete characters of UTF-16 `text` to `out` as UTF-8, and sets `used` to the number
// of bytes converted. Returns false if it stopped at an unpaired surrogate.
bool charset_convert_utf16(struct slice text, enum charset charset, struct buf *out, size_t *used);

// Sets `out` to the text as UTF-8 without a byte-order mark. `out` points into `bytes`, or into the
// buffer `room` if the text had to be converted. `room` must be empty. Returns ERR_INVALID if the
// text is neither UTF-8 nor UTF-16, and ERR_TOO_LARGE if `room` is too small.
WARN_UNUSED enum err charset_read(struct slice bytes, struct buf *room, struct slice *out,
                                  struct errmsg *problem);

enum charset_guess {
    GUESS_ASCII,
    GUESS_UTF8,
    GUESS_DAMAGED_UTF8, // a few bytes are invalid
    GUESS_WINDOWS_1252, // which Excel writes in Western Europe and the Americas
    GUESS_UNKNOWN
};

// Windows-1252 is ruled out by whole words of non-ASCII bytes, as in Cyrillic or Japanese text. It
// cannot be told from other Latin code pages.
enum charset_guess charset_guess(struct slice text);

// These append `text` as UTF-8, with U+FFFD for each invalid byte.
void charset_convert_windows_1252(struct slice text, struct buf *out);
void charset_repair_utf8(struct slice text, struct buf *out);

// Returns `text` without leading and trailing whitespace.
struct slice charset_trim(struct slice text);

#endif
