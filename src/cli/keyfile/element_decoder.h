// Converts the chunks of a collection to elements (element.h), for `brusio export`.
//
// A stream's elements come in this order: entries, groups, consumers, pending entries, state. The
// decoder is safe on any bytes, and keeps only the names of a stream's groups in memory.
#ifndef BRUSIO_CLI_KEYFILE_ELEMENT_DECODER_H
#define BRUSIO_CLI_KEYFILE_ELEMENT_DECODER_H

#include "cli/keyfile/element.h"
#include "model/snapshot_entry.h"

#include <jansson.h>

enum { ELEMENT_TEXT_BYTES_MAX = 48 };

struct element_decoder {
    enum value_type type;
    struct chunk_header header; // the current chunk's header
    struct cursor in;           // the chunk's unread items; `failed` is set if they are malformed
    bool has_entries;           // the stream has an entry
    json_t *groups;             // owned; the name of each of the stream's groups, by its number
    struct buf metadata;        // the stream's metadata, which becomes its last element
    char texts[ELEMENT_PARTS_MAX][ELEMENT_TEXT_BYTES_MAX];
};

void element_decoder_init(struct element_decoder *decoder);
void element_decoder_release(struct element_decoder *decoder);

// Starts to decode a chunk, which it borrows. The chunks of a collection must be passed in order.
void element_decoder_open(struct element_decoder *decoder, const struct snapshot_entry *entry);

// Decodes the collection's next element into `out`, which is valid until the next call. Returns
// false at the end of the chunk, or if the chunk is malformed.
bool element_decoder_next(struct element_decoder *decoder, struct element *out);

#endif
