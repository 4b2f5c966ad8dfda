// A sliding window over a stream or a slice, for parsers of files that may not fit in memory.
//
// The window holds at most the bytes that the caller asked for plus two 64 KiB chunks, and
// reading takes linear time. A failure looks like the end of the input and sets `error`, so callers
// must check `error` when the input ends.
//
// UTF-8 is not validated here, because only the parser knows which line to report.
#ifndef BRUSIO_BASE_INPUT_H
#define BRUSIO_BASE_INPUT_H

#include "base/transcode.h"

#include <stdio.h>

struct input {
    FILE *stream;        // borrowed; NULL once the stream has ended, or if the input is a slice
    FILE *copy;          // optional file that gets a copy of every byte read; borrowed
    struct slice window; // the unconsumed bytes; borrows from `buffer` or the caller's slice
    struct buf buffer;
    bool is_transcoded;
    struct transcoder transcoder;
    struct buf undecoded; // the start of a character that continues in the next chunk
    uint64_t bytes_read;  // bytes read from the stream, before decoding
    enum err error;       // ERR_IO, or ERR_INVALID for text that cannot be converted
    struct errmsg problem;
};

// The `stream` or `bytes` that are passed to these functions must stay valid until input_release.
void input_init(struct input *input, FILE *stream);
void input_init_slice(struct input *input, struct slice bytes);
void input_release(struct input *input);

// Treats the rest of the input as text: converts it to UTF-8 from the character set of its
// byte-order mark, or else from `charset`, which is borrowed.
void input_decode_text(struct input *input, const char *charset);

// Returns at least `length` unconsumed bytes, or fewer if the input ends first. The result borrows
// from the input until the next call of input_peek or input_decode_text.
struct slice input_peek(struct input *input, size_t length);

// Consumes `length` bytes, which input_peek must have returned.
void input_skip(struct input *input, size_t length);

#endif
