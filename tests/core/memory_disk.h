// A store in memory for tests of cores, whose batches become durable, and visible, when the test
// says so; and that can be copied, as a disk is copied.
//
// Promise: a batch is visible whole or not at all, in the order in which they were queued. It fails
// only where the test asks for it.
#ifndef BRUSIO_TESTS_CORE_MEMORY_DISK_H
#define BRUSIO_TESTS_CORE_MEMORY_DISK_H

#include "base/buf.h"
#include "port/store.h"

struct disk_pair {
    bool is_corrupt; // it fails its checksum until it is written again
    enum store_table table;
    uint32_t batch; // of a queued write; a removal has no value
    bool remove;
    size_t key_length;
    size_t value_length;
    uint8_t *bytes; // owned: key, then value
};

struct memory_disk {
    size_t visits;           // of scans
    struct disk_pair *pairs; // ascending by (table, key)
    size_t pair_count, pair_capacity;
    struct disk_pair *queue;
    size_t queue_count, queue_capacity;
    uint32_t batch;                  // the open one
    uint64_t bytes, queue_bytes;     // of keys and values, and of those that are queued
    uint64_t gets;                   // how often it was read
    const struct disk_pair *damaged; // cannot be read; NULL: all can
    bool is_full;                    // the reader reports that there is no room for new data
    bool lacks_headroom;             // the reader reports a headroom of zero
    bool visiting;
    uint8_t *lent; // what the last get gave: gone with the next look, as the port may have it
};

void memory_disk_init(struct memory_disk *disk);
void memory_disk_release(struct memory_disk *disk);

// Borrows `disk`. Only get and scan are there.
struct store memory_disk_reader(struct memory_disk *disk);

// Adds to the open batch, whose number is given by memory_disk_commit.
void memory_disk_queue(struct memory_disk *disk, enum store_table table, bool remove,
                       struct slice key, struct slice value);
uint32_t memory_disk_commit(struct memory_disk *disk);

// Makes batches up to `batch` durable.
void memory_disk_sync(struct memory_disk *disk, uint32_t batch);
// Makes the oldest `most` queued writes durable; SIZE_MAX for all.
void memory_disk_apply(struct memory_disk *disk, size_t most);
// Drops what is queued, as when the process dies.
void memory_disk_lose(struct memory_disk *disk);

// Makes `to` the durable part of `from`.
void memory_disk_copy(struct memory_disk *to, const struct memory_disk *from);
bool memory_disk_equal(const struct memory_disk *a, const struct memory_disk *b);
size_t memory_disk_count(const struct memory_disk *disk, enum store_table table);
// NULL when it is not there; borrowed until the disk changes.
struct disk_pair *memory_disk_find(const struct memory_disk *disk, enum store_table table,
                                   struct slice key);
// Durable at once, past the queue: to damage what is there.
void memory_disk_put(struct memory_disk *disk, enum store_table table, struct slice key,
                     struct slice value);
void memory_disk_remove(struct memory_disk *disk, enum store_table table, struct slice key);

static inline struct slice disk_pair_key(const struct disk_pair *pair)
{
    return slice_of(pair->bytes, pair->key_length);
}

static inline struct slice disk_pair_value(const struct disk_pair *pair)
{
    return slice_of(pair->bytes + pair->key_length, pair->value_length);
}

#endif
