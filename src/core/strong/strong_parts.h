// What the files of core/strong share and nobody else needs.
#ifndef BRUSIO_CORE_STRONG_STRONG_PARTS_H
#define BRUSIO_CORE_STRONG_STRONG_PARTS_H

#include "core/strong/record_store.h"
#include "core/strong/strong.h"
#include "model/done_operation.h"

// Records in one message: a part that is full, and one of the largest.
#define MESSAGE_RECORDS_BYTES_MAX (14u << 20)

// A shard whose oldest batch has made no progress for this long asks the other side again.
#define SHARD_PROBE_US (60 * 1000)

// Notes beside the records: the number of their keyspace follows.
#define NOTE_LISTED "prefix:"   // in which slots the node is listed
#define NOTE_SWEPT "swept:"     // the greatest certificate that went
#define NOTE_UNSWEPT "unswept:" // the slot holds tombstones that wait for a sweep
#define NOTE_COUNTS "counts:"   // the number of keys in each slot
#define NOTE_INDEXED "indexed:" // how far the key index has been built
#define NOTE_DONE "done:"       // operations that may be repeated

// The replicas of a slot in the newest map; NULL when the keyspace is not there.
const struct replica_set *strong_slot(const struct strong *strong, uint32_t keyspace,
                                      uint16_t slot);
// The store id of a member; PEER_SEED when there is none.
uint64_t strong_store(const struct strong *strong, node_id id);
uint64_t strong_epoch(const struct strong *strong);
bool strong_is_primary(const struct strong *strong, const struct replica_set *set);

// The live replicas of the slots that this node is the primary of.
node_set strong_peers(const struct strong *strong);

// The learners of all slots.
node_set strong_learners(const struct strong *strong);
// This process, as the gateway of its own clients.
struct gateway strong_gateway(const struct strong *strong);
// Returns the shard that a message names, or NULL if there is none or this node is not live.
struct shard *strong_message_shard(struct strong *strong, uint64_t keyspace, uint64_t slot);
// Returns the version of the keyspace's last flush, or zero.
struct stamp strong_flushed(const struct strong *strong, uint32_t keyspace);
// Returns a watermark that every later delete of the key exceeds (rule 47).
uint64_t strong_watermark(const struct strong *strong, uint32_t keyspace, struct slice key);
// Returns whether this primary has nearly used up the versions of the epoch.
bool strong_needs_new_epoch(const struct strong *strong);
void strong_add_receipt(struct strong *strong, struct shard *shard, const struct receipt_data *data,
                        uint64_t batch);
// Returns an empty buffer for building a message. It is valid until the next call.
struct buf *strong_scratch(struct strong *strong);

// The latest of three times.
static inline uint64_t latest_us(uint64_t one, uint64_t other, uint64_t third)
{
    uint64_t later = one > other ? one : other;
    return later > third ? later : third;
}

// What a read of this record is answered.
static inline struct reply strong_reply_of(const struct record *record)
{
    bool shows = !record->dead && record->type == 0;
    return (struct reply){.error = record->dead ? ERR_NOT_FOUND
                                   : shows      ? ERR_OK
                                                : ERR_TYPE,
                          .stamp = record->stamp,
                          .value = shows ? record->value : slice_of(NULL, 0),
                          .expiry_ms = record->expiry_ms};
}

// Whether what expires then has expired by this node's clock. 0: never.
static inline bool strong_is_due(const struct strong *strong, uint64_t expiry_ms)
{
    return expiry_ms != 0 && expiry_ms <= strong->utc_ms;
}

// If `request` watches a key that `reply` reports as absent, sets the reply's stamp to a watermark
// that every later delete of the key exceeds (rule 47).
void strong_add_watermark(const struct strong *strong, const struct request *request,
                          struct reply *reply);

// --- stuck.c

// Returns whether an acknowledgment that has been owed since `since_us` is overdue (rule 12).
bool stuck_is_overdue(const struct strong *strong, uint64_t since_us, uint64_t now_us);
void stuck_report(struct strong *strong, node_set nodes, uint64_t now_us);
// Reports the members that do not answer this primary's takeover.
void stuck_look(struct strong *strong, const struct effects *effects, uint64_t now_us);

// --- leftovers.c

// Removes some of a slot's records: all kinds if `removes_all`, and otherwise only the tombstones
// of older releases. Subtracts the records that it visits from `budget`. Returns true when the slot
// is finished; otherwise the next call for the same slot continues.
bool leftovers_remove(struct strong *strong, struct effects *effects, uint32_t keyspace,
                      uint16_t slot, bool removes_all, unsigned *budget);

// --- sweep.c

void sweep_add(struct strong *strong, uint32_t keyspace, unsigned slot);
// Schedules a sweep for a tombstone that has to outlast a join, and notes that in the store.
void sweep_add_tombstone(struct strong *strong, struct effects *effects, uint32_t keyspace,
                         uint16_t slot);
// Schedules the sweeps that were noted before a restart.
WARN_UNUSED enum err sweep_load(struct strong *strong);
void sweep_tick(struct strong *strong, struct effects *effects);

// --- clear.c

// To be called once all else that the newest map changes was written.
void clear_on_map(struct strong *strong, struct effects *effects);
void clear_tick(struct strong *strong, struct effects *effects);

// --- prefix.c

// The newest map names this process `self`: notes the slots that it is listed for.
void prefix_on_map(struct strong *strong, struct effects *effects, node_id self);
// Certificates of up to this stamp were swept from a slot.
void prefix_on_swept(const struct strong *strong, struct effects *effects, uint32_t keyspace,
                     uint16_t slot, struct stamp greatest);
// The counter of the greatest stamp that the store has noted of a slot; 0: none.
uint64_t prefix_swept(const struct store *store, uint32_t keyspace, uint16_t slot);
// Continues an answer of strong_tell_prefix that did not fit into one step.
void prefix_tick(struct strong *strong, struct effects *effects);
// Everything was swept from a slot.
void prefix_forget(struct effects *effects, uint32_t keyspace, uint16_t slot);

// A keyspace that this node has been listed for, and that was deleted since; false: there is none.
// As the store shows it.
bool prefix_find_deleted(const struct strong *strong, uint32_t *keyspace);
// Nothing is left of it.
void prefix_forget_keyspace(struct effects *effects, uint32_t keyspace);

// --- follow.c

// Appends the change feed entry of a write, if it has one, for follow_publish.
void follow_append(struct buf *commits, const struct txn_write *write);
void follow_publish(struct strong *strong, struct slice commits);
void follow_on_map(struct strong *strong);

#endif
