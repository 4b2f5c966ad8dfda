// Encodes replies in RESP2 or RESP3, depending on the client's protocol version.
#ifndef BRUSIO_CORE_COMMAND_WRITER_H
#define BRUSIO_CORE_COMMAND_WRITER_H

#include "base/buf.h"

enum resp_version { RESP2 = 2, RESP3 = 3 };

struct writer {
    struct buf bytes;
    enum resp_version version;
    bool has_error; // an error was written, and possibly discarded, since the owner cleared this
};

// Starts an empty RESP2 reply. The caller releases `bytes`.
void writer_init(struct writer *writer);
// Like writer_init, for a temporary reply that has the size limit of `outer`.
void writer_init_nested(struct writer *writer, const struct writer *outer);

void writer_status(struct writer *writer, const char *text);
// The text must start with the error prefix, as in "ERR syntax error". Line breaks become spaces.
void writer_error(struct writer *writer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Writes one reply that another writer has encoded.
void writer_reply(struct writer *writer, struct slice reply);
void writer_integer(struct writer *writer, int64_t value);
// Writes an integer as a bulk string.
void writer_integer_text(struct writer *writer, int64_t value);
void writer_bytes(struct writer *writer, struct slice bytes);
// Writes a string whose `length` bytes the caller fills in before it next uses the writer. Returns
// them, or NULL if the writer has overflown.
uint8_t *writer_blank_bytes(struct writer *writer, size_t length);
void writer_text(struct writer *writer, const char *text);
// Writes human-readable text: a verbatim string in RESP3, and a bulk string in RESP2.
void writer_report(struct writer *writer, struct slice text);
// Writes a floating-point number that is already formatted, such as "1.5" or "inf". RESP2 encodes
// it as a bulk string.
void writer_double(struct writer *writer, struct slice text);
void writer_null(struct writer *writer);
// Writes a null in place of an array. RESP2 has a separate encoding for this.
void writer_null_array(struct writer *writer);
// Start an array of `count` elements, or a map of `count` pairs. RESP2 encodes a map as an array.
void writer_array(struct writer *writer, size_t count);
void writer_map(struct writer *writer, size_t count);
// Starts a set, which RESP2 encodes as an array.
void writer_set(struct writer *writer, size_t count);
// Starts an out-of-band push message, which RESP2 encodes as an array.
void writer_push(struct writer *writer, size_t count);

// To write an aggregate whose length is not known in advance, take a mark, write the elements, and
// insert the header at the mark. Nested aggregates must be finished from the inside out.
static inline size_t writer_mark(const struct writer *writer)
{
    return writer->bytes.length;
}

void writer_array_at(struct writer *writer, size_t mark, size_t count);
void writer_map_at(struct writer *writer, size_t mark, size_t count);
// Discards everything that was written after the mark. It also clears the overflow flag, so the
// writer must not have overflowed before the mark.
void writer_rewind(struct writer *writer, size_t mark);

#endif
