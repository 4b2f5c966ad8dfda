// Divides the items of a collection into entries whose values are chunks (model/chunk.h).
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
    uint64_t item_count; // of the next chunk
    struct buf items;
    struct buf chunk;
};

// Borrows `context` until chunker_release. `series` is stored in each chunk's header.
void chunker_init(struct chunker *chunker, uint64_t series, chunker_visit *visit, void *context);
void chunker_release(struct chunker *chunker);

// Starts a collection, and discards the items of an unfinished one.
void chunker_begin(struct chunker *chunker);
// The next two functions return the visitor's error. An item has at most CHUNK_ITEM_BYTES_MAX
// bytes.
WARN_UNUSED enum err chunker_add(struct chunker *chunker, const struct chunk_item *item);
WARN_UNUSED enum err chunker_finish(struct chunker *chunker);

#endif
