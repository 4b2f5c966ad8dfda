// Splits the items of a collection, such as a list or a hash, into chunks of limited size
// (model/chunk.h). Each chunk becomes the value of one entry to import.
#ifndef BRUSIO_CLI_KEYFILE_CHUNKER_H
#define BRUSIO_CLI_KEYFILE_CHUNKER_H

#include "model/snapshot_entry.h"

// Receives each chunk. `entry` is valid only during the call.
typedef enum err chunker_visit(void *context, const struct snapshot_entry *entry);

struct chunker {
    struct snapshot_entry entry; // the caller sets every field except the value
    chunker_visit *visit;
    void *context;
    uint64_t series;
    uint64_t position;
    uint64_t item_count; // the number of items collected for the next chunk
    struct buf items;
    struct buf chunk;
};

// Initializes a chunker that passes each chunk to `visit`. `context` must stay valid until
// chunker_release. `series` is an ID that is stored in each chunk's header.
void chunker_init(struct chunker *chunker, uint64_t series, chunker_visit *visit, void *context);
void chunker_release(struct chunker *chunker);

// Starts a collection, and discards the items of an unfinished one.
void chunker_begin(struct chunker *chunker);
// chunker_add adds an item of at most CHUNK_ITEM_BYTES_MAX bytes, and chunker_finish ends the
// collection. Both may pass a chunk to the `visit` callback, and return its error.
WARN_UNUSED enum err chunker_add(struct chunker *chunker, const struct chunk_item *item);
WARN_UNUSED enum err chunker_finish(struct chunker *chunker);

#endif
