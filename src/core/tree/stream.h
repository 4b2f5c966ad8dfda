// A stream: a log of entries with ascending ids. stream_group.h adds its consumer groups.
//
//   tree                    key                       value
//   STREAM_ENTRIES          id                        fields and values, each length-prefixed
//   STREAM_GROUPS           name                      number, last id, entries read + 1
//   STREAM_CONSUMERS        group, name               number, time last seen, time last active
//   STREAM_PENDING          group, id                 consumer, delivery time and count, its name
//   STREAM_CONSUMER_PENDING group, consumer, id       nothing
//
// The metadata holds the last id, the greatest deleted id, the number of entries ever added, and
// the next number for a group or consumer. Keys refer to groups and consumers by these numbers.
// Numbers have 8 big-endian bytes in keys, and are varints elsewhere. An id is two numbers.
//
// Invariants
//  1. No entry has an id above `last_id`.
//  2. STREAM_PENDING and STREAM_CONSUMER_PENDING list the same deliveries. A pending entry remains
//     pending when it is deleted from STREAM_ENTRIES.
//  3. The number of a group or a consumer is never reused.
#ifndef BRUSIO_CORE_TREE_STREAM_H
#define BRUSIO_CORE_TREE_STREAM_H

#include "core/tree/collection.h"

enum stream_tree {
    STREAM_ENTRIES,
    STREAM_GROUPS,
    STREAM_CONSUMERS,
    STREAM_PENDING,
    STREAM_CONSUMER_PENDING
};

struct stream_id {
    uint64_t ms;
    uint64_t sequence;
};

#define STREAM_ID_MIN ((struct stream_id){0, 0})
#define STREAM_ID_MAX ((struct stream_id){UINT64_MAX, UINT64_MAX})

int stream_id_compare(struct stream_id a, struct stream_id b);
// Change `id` to the next or the previous stream ID. They return false, and change nothing, if that
// would overflow.
bool stream_id_increment(struct stream_id *id);
bool stream_id_decrement(struct stream_id *id);

// A key in one of a stream's trees. It consists of up to four 64-bit numbers.
struct stream_key {
    uint8_t bytes[4 * sizeof(uint64_t)];
    size_t length;
};

void stream_key_append(struct stream_key *key, uint64_t number);
// Appends `id` to `key`, and returns all of the key's bytes as a slice that points into `key`.
struct slice stream_key_append_id(struct stream_key *key, struct stream_id id);

// The address of a stream must not change while it is open. Close it by closing `collection`.
struct stream {
    struct collection collection;
    // The stream's metadata. Call stream_save after changing any of these fields.
    struct stream_id last_id;
    struct stream_id max_deleted_id;
    uint64_t entries_added;
    uint64_t next_number;
};

// Opens the stream at `key`, or an empty stream if the key is absent. Returns false if the key
// holds another type.
WARN_UNUSED bool stream_open(struct txn *txn, struct slice key, struct stream *out);
// Stores the metadata. This also creates the stream if it does not exist.
void stream_save(struct stream *stream);

static inline struct tree *stream_tree(struct stream *stream, enum stream_tree tree)
{
    return &stream->collection.trees[tree];
}

static inline uint64_t stream_length(struct stream *stream)
{
    return tree_count(stream_tree(stream, STREAM_ENTRIES));
}

// Returns the stream ID at the end of the key of the cursor's entry.
struct stream_id stream_id_at(const struct tree_cursor *at);
// Return the IDs of the first and the last entry, or 0-0 if the stream is empty.
struct stream_id stream_first_id(struct stream *stream);
struct stream_id stream_top_id(struct stream *stream);

bool stream_find(struct stream *stream, struct stream_id id, struct tree_cursor *out);
// stream_count_below returns the number of entries whose IDs are less than `id`.
// stream_count_through also counts an entry whose ID equals `id`.
uint64_t stream_count_below(struct stream *stream, struct stream_id id);
uint64_t stream_count_through(struct stream *stream, struct stream_id id);

// Adds an entry whose id is above `last_id`. `words` alternates between fields and values.
void stream_append(struct stream *stream, struct stream_id id, const struct slice *words,
                   size_t count);
// Returns whether the entry existed.
bool stream_delete(struct stream *stream, struct stream_id id);

// Call this after decoding stored stream data from `in`. Fails the transaction with ERR_CORRUPT if
// decoding failed or left bytes unread.
void stream_check_decoded(struct stream *stream, const struct cursor *in);

#endif
