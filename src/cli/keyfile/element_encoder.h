// Checks the elements (element.h) of a collection and converts them to chunks, for `brusio import`.
//
// The encoder keeps one chunk and the names of a stream's groups and consumers in memory. It does
// not look for repeated members; the server refuses them.
#ifndef BRUSIO_CLI_KEYFILE_ELEMENT_ENCODER_H
#define BRUSIO_CLI_KEYFILE_ELEMENT_ENCODER_H

#include "cli/keyfile/chunker.h"
#include "cli/keyfile/element.h"

#include <jansson.h>

struct element_id {
    uint64_t ms;
    uint64_t sequence;
};

struct element_stream {
    struct element_id top_id; // the ID of the last entry so far
    uint64_t length;
    struct element_id last_id;
    struct element_id max_deleted_id;
    uint64_t entries_added;
    uint64_t next_number;
};

struct element_encoder {
    bool is_open;           // a collection has begun and is not finished
    struct chunker chunker; // the caller may set `chunker.entry.expiry_ms` at any time
    struct errmsg *problem; // borrowed
    enum err error;         // the first error, which later errors do not replace
    struct buf key;         // the key of the current collection
    struct buf item_key;
    struct buf item_value;
    struct element_stream stream;
    json_t *numbers; // owned; the number of each group and consumer, by its name
};

// Initializes the encoder. `series`, `visit` and `context` are passed to chunker_init. Error
// messages go to `problem`, which must outlive the encoder.
void element_encoder_init(struct element_encoder *encoder, uint64_t series, chunker_visit *visit,
                          void *context, struct errmsg *problem);
void element_encoder_release(struct element_encoder *encoder);

// Starts a collection without an expiry time. Copies `key`, which has at most LONG_KEY_BYTES_MAX
// bytes.
void element_encoder_begin(struct element_encoder *encoder, struct slice key, enum value_type type);

// These two functions add an element, which must suit the collection's type, and end the
// collection. They return ERR_INVALID or ERR_TOO_LARGE with a message in `problem`, or the error of
// the `visit` callback.
WARN_UNUSED enum err element_encoder_add(struct element_encoder *encoder,
                                         const struct element *element);
WARN_UNUSED enum err element_encoder_finish(struct element_encoder *encoder);

#endif
