// Reads values of the Redis protocol (RESP2 and RESP3) from memory, and encodes commands.
//
// The readers are safe on any bytes, and their results borrow from the input. They do not accept
// inline commands, attributes or streamed values.
#ifndef BRUSIO_REDIS_FORMAT_RESP_H
#define BRUSIO_REDIS_FORMAT_RESP_H

#include "base/buf.h"

// The Redis version that INFO and HELLO report. Clients use it to detect features.
#define RESP_REDIS_VERSION "7.4.0"

enum resp_type {
    RESP_NULL = '_', // also stands for the null string and the null array of RESP2
    RESP_STATUS = '+',
    RESP_ERROR = '-',
    RESP_INTEGER = ':',
    RESP_DOUBLE = ',',
    RESP_BIG_NUMBER = '(',
    RESP_BOOLEAN = '#',
    RESP_STRING = '$', // also stands for a verbatim string, without its format
    RESP_ARRAY = '*',  // also stands for a set, a push message, and the keys and values of a map
};

// A scalar, or the header of an array whose elements follow it.
struct resp_item {
    enum resp_type type;
    struct slice text; // of a scalar
    size_t count;      // of an array's elements
};

enum resp_state { RESP_COMPLETE, RESP_PARTIAL, RESP_MALFORMED };

// These remove an item, or a value with all of its elements, from the front of `in`. They change
// `in` only if they return RESP_COMPLETE.
enum resp_state resp_read_item(struct slice *in, struct resp_item *out);
enum resp_state resp_read_value(struct slice *in, struct slice *out);

// Like resp_read_item, for a complete value. Returns RESP_NULL if there is no item.
struct resp_item resp_next(struct slice *in);

void resp_append_array(struct buf *out, size_t count);
void resp_append_string(struct buf *out, struct slice text);
void resp_append_words(struct buf *out, const struct slice *words, size_t count);
void resp_append_command(struct buf *out, const char *const *words, size_t count);

#endif
