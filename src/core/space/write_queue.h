// The tentative writes that a device has acknowledged, but has not added to its replica (rule R49).
//
// The store has one record for each write, with all its parts. Memory has their headers, in the
// order of the queue and by key, at about 250 bytes per part. A change costs O(log n).
//
// queue_intake.h adds writes, queue_admission.h removes them, and queue_forecast.h reads them.
#ifndef BRUSIO_CORE_SPACE_WRITE_QUEUE_H
#define BRUSIO_CORE_SPACE_WRITE_QUEUE_H

#include "base/list.h"
#include "base/ordered.h"
#include "core/causal/knowledge.h"
#include "core/causal/operation.h"

struct effects;
struct space;

// What the next write of a key is compared with.
struct queued_state {
    struct stamp version; // zero if the key has no value, not even an expired one
    uint64_t expiry_ms;
};

// What the forecast expects of a write. A transaction has the greatest prospect of its parts.
enum prospect { PROSPECT_GOOD, PROSPECT_REJECTED, PROSPECT_UNDECIDABLE };

struct queued_key {
    struct ordered_node node;
    struct slice name;
    struct list parts; // oldest first; never empty
    // queue_forecast.c maintains the next five fields.
    struct list link;                 // in `stale_keys`, `watched_keys` or neither
    struct queued_state state;        // in the replica
    enum prospect parent;             // of the first part
    enum prospect previous;           // of the first part
    const struct queued_part *latest; // the last part that takes effect, or NULL
    uint8_t sort_key[];               // the slot and the name
};

struct queued_part {
    struct list link;
    struct queued_key *key;
    struct queued_write *write;
    struct dot dot;
    struct stamp base;
    struct stamp parent;
    struct stamp previous;
    uint64_t expiry_ms;
    uint32_t value_bytes;
    bool is_delete;
    bool is_condition;
    bool takes_effect; // according to the forecast
    enum prospect parent_prospect;
};

struct queued_write {
    struct ordered_node node;
    uint8_t sort_key[8];
    uint64_t position; // of its last part; the parts of a queue are numbered from 1
    struct stamp version;
    bool is_decided;  // it was uploaded before the device returned to an older copy of its disk
    bool is_sent;     // this process has sent it to a member ahead of its turn
    struct list link; // in `independent`, or in no list
    enum prospect prospect;
    uint32_t count;
    struct queued_part parts[];
};

struct write_queue {
    struct ordered writes;
    struct ordered keys;
    struct list independent; // the writes that share no key with an earlier one
    struct knowledge dots;
    uint64_t last_position;
    // The state of the forecast.
    struct list stale_keys;   // their state must be loaded
    struct list watched_keys; // their state may change with any key of the replica
    uint64_t evaluated;       // the position up to which the forecast is current
    uint64_t ever_evaluated;  // the highest value of `evaluated`
    uint64_t generation;      // changes with the forecast of any write, and at a restart
    uint64_t revision;        // of the replica
    uint64_t utc_ms;
    uint64_t next_expiry_ms; // at which the forecast may change
};

// The whole parts of one write. Their keys and values point into `record`.
struct queued_operations {
    struct buf record;
    struct operation *parts;
    uint32_t count;
};

void write_queue_init(struct write_queue *queue);
void write_queue_release(struct write_queue *queue);

// Reads the stored queue while the replica opens, after its state record.
WARN_UNUSED enum err write_queue_load(struct space *space);

// The parts must have their dots. Changes nothing if it fails.
WARN_UNUSED enum err write_queue_append(struct space *space, struct effects *effects,
                                        const struct operation *parts, uint32_t count);
// Replaces the write's parts with copies that have other dots.
WARN_UNUSED enum err write_queue_rename(struct space *space, struct effects *effects,
                                        struct queued_write *write, const struct operation *parts);
void write_queue_remove(struct space *space, struct effects *effects, struct queued_write *write);

// Must be called when the replica changes the key's versions.
void write_queue_invalidate(struct write_queue *queue, struct slice key);

// These return NULL if there is no such item. Keys are in the order of a listing.
struct queued_write *write_queue_after(const struct write_queue *queue, uint64_t position);
struct queued_key *write_queue_find_key(const struct write_queue *queue, struct slice name);
struct queued_key *write_queue_key_after(const struct write_queue *queue, uint16_t slot,
                                         struct slice name);
// This one searches the key's parts, starting with the newest.
const struct queued_part *write_queue_find_part(const struct write_queue *queue, struct slice key,
                                                struct stamp version);

static inline struct queued_write *queued_write_next(const struct queued_write *write)
{
    return (struct queued_write *)ordered_next(&write->node);
}

// Returns the part at this place in the key's list, or NULL for the list's head.
static inline struct queued_part *queued_part_at(const struct queued_key *key, struct list *at)
{
    return at != &key->parts ? LIST_ITEM(at, struct queued_part, link) : NULL;
}

// `out` borrows from the store until its next read.
WARN_UNUSED enum err write_queue_read_part(struct space *space, const struct queued_part *part,
                                           struct operation *out);
// The caller releases `out`, also after an error.
WARN_UNUSED enum err write_queue_read(struct space *space, const struct queued_write *write,
                                      struct queued_operations *out);
void queued_operations_release(struct queued_operations *operations);

#endif
