// The consumer groups of a stream, their consumers, and the entries that have been delivered but
// not acknowledged. stream.h describes how they are stored.
//
// The structs here are copies: a change takes effect when the struct is saved. A name is borrowed
// from the caller if it was passed in, and from the tree if it was read at a cursor.
#ifndef BRUSIO_CORE_TREE_STREAM_GROUP_H
#define BRUSIO_CORE_TREE_STREAM_GROUP_H

#include "core/tree/stream.h"

// Marks a group's read count or lag as unknown, which happens when entries have been deleted.
#define STREAM_COUNT_UNKNOWN (-1)

struct stream_group {
    struct stream *stream; // borrowed
    struct slice name;
    uint64_t number;
    struct stream_id last_id; // the last id that was delivered
    int64_t entries_read; // entries added to the stream up to `last_id`, or STREAM_COUNT_UNKNOWN
};

struct stream_consumer {
    struct slice name;
    uint64_t number;
    uint64_t seen_ms;   // when the consumer last tried to read or claim entries
    uint64_t active_ms; // when the consumer last read or claimed an entry; 0 if never
};

struct stream_delivery {
    struct stream_id id;
    uint64_t consumer; // the number of the consumer that received the entry
    struct slice consumer_name;
    uint64_t time_ms;
    uint64_t count;
};

// Consecutive entries of one of a stream's trees.
struct stream_span {
    struct tree *tree;
    uint64_t first; // index of the first entry in the tree's order, from 0
    uint64_t count;
};

// Positions the cursor at the span's first entry. Returns false if the span is empty.
bool stream_span_first(const struct stream_span *span, struct tree_cursor *out);
// Drops the first entry from the span and advances the cursor. Returns false at the end.
bool stream_span_next(struct stream_span *span, struct tree_cursor *at);

// --- groups

bool stream_group_find(struct stream *stream, struct slice name, struct stream_group *out);
struct stream_group stream_group_at(struct stream *stream, const struct tree_cursor *at);
// Returns a new consumer group with an unused number. The caller must set its remaining fields and
// call stream_group_save.
struct stream_group stream_group_new(struct stream *stream, struct slice name);
void stream_group_save(const struct stream_group *group);
// Removes a consumer group with its consumers and pending entries, in logarithmic time.
void stream_group_remove(const struct stream_group *group);

// Records that the entry `id` is being delivered to the group: updates `last_id` and
// `entries_read`.
void stream_group_advance(struct stream_group *group, struct stream_id id);
// Returns the number of entries that remain to be delivered, or STREAM_COUNT_UNKNOWN.
int64_t stream_group_lag(const struct stream_group *group);

// --- consumers

struct stream_span stream_consumers(const struct stream_group *group);
bool stream_consumer_find(const struct stream_group *group, struct slice name,
                          struct stream_consumer *out);
struct stream_consumer stream_consumer_at(const struct stream_group *group,
                                          const struct tree_cursor *at);
// Returns a new consumer with an unused number. The caller must call stream_consumer_save.
struct stream_consumer stream_consumer_new(const struct stream_group *group, struct slice name);
void stream_consumer_save(const struct stream_group *group, const struct stream_consumer *consumer);
// Removes a consumer and its pending entries. Returns how many entries were pending.
uint64_t stream_consumer_remove(const struct stream_group *group,
                                const struct stream_consumer *consumer);

// --- pending entries

// Returns the pending entries with first <= id <= last: those of one consumer, or of the whole
// group if `consumer` is NULL.
struct stream_span stream_pending(const struct stream_group *group,
                                  const struct stream_consumer *consumer, struct stream_id first,
                                  struct stream_id last);
bool stream_delivery_find(const struct stream_group *group, struct stream_id id,
                          struct stream_delivery *out);
// Returns the pending entry at a cursor into a result of stream_pending, whether that result is for
// one consumer or for the whole group.
struct stream_delivery stream_delivery_at(const struct stream_group *group,
                                          const struct tree_cursor *at);
// Records that an entry was delivered to `consumer` and awaits acknowledgment. If the entry was
// pending for another consumer, it is transferred.
void stream_deliver(const struct stream_group *group, const struct stream_consumer *consumer,
                    struct stream_id id, uint64_t time_ms, uint64_t count);
// Returns whether the entry was pending.
bool stream_acknowledge(const struct stream_group *group, struct stream_id id);

// What the deletion of an entry means for the groups.
enum deletion_mode {
    DELETION_DEFAULT, // the same as DELETION_KEEPREF
    DELETION_KEEPREF, // the entry stays pending
    DELETION_DELREF,  // the entry is acknowledged in all groups
    DELETION_ACKED    // the entry is deleted only if all groups have read and acknowledged it
};

enum entry_use { ENTRY_UNUSED, ENTRY_PENDING, ENTRY_UNREAD };

// Applies `mode` to all groups. The entry may be deleted if the result is ENTRY_UNUSED.
enum entry_use stream_prepare_deletion(struct stream *stream, struct stream_id id,
                                       enum deletion_mode mode);

#endif
