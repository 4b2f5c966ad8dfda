// What the files of core/strong share and nobody else needs.
#ifndef BRUSIO_CORE_STRONG_STRONG_PARTS_H
#define BRUSIO_CORE_STRONG_STRONG_PARTS_H

#include "core/strong/record_store.h"
#include "core/strong/strong.h"
#include "model/done_operation.h"

// A record of so many bytes is sent again only to who says that it has not got it.
#define RECORD_LARGE_BYTES 1024u

// Records in one message: a part that is full, and one of the largest.
#define MESSAGE_RECORDS_BYTES_MAX (14u << 20)

// Notes beside the records: the number of their keyspace follows.
#define NOTE_LISTED "prefix:"   // in which slots the node is listed
#define NOTE_SWEPT "swept:"     // the greatest certificate that went
#define NOTE_UNSWEPT "unswept:" // the slot holds tombstones that wait for a sweep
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

// Answers a pending and forgets it.
void strong_answer(struct strong *strong, struct effects *effects, struct pending *pending,
                   const struct reply *reply);
void strong_answer_error(struct strong *strong, struct effects *effects, struct pending *pending,
                         enum err error);
// Whoever waits for the turn is looked at soon.
void strong_look_at_waiting(struct strong *strong, struct effects *effects);
// It is this group's turn no more, if it was.
void strong_end_turn(struct strong *strong, struct effects *effects, uint64_t handle);

// When the newest record of a key expires that was written here: that of its flight, or of the
// store. 0: never, or there is none.
uint64_t strong_expiry(const struct strong *strong, uint32_t keyspace, uint16_t slot,
                       struct slice key, const struct flight *flight);
// Gives the flight a record, and queues its write. `former_ms`: strong_expiry before.
void strong_write(struct strong *strong, struct effects *effects, struct flight *flight,
                  uint64_t former_ms, const struct record *record);

// --- write.c

// Orders a put or delete at this primary, or queues it behind the key's flight, or parks it.
void primary_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request);
// Orders the end of a key that has no flight, if it has expired. ERR_RETRY: this node is not to
// order it; ERR_BUSY: not yet.
WARN_UNUSED enum err primary_end_due(struct strong *strong, struct effects *effects,
                                     uint32_t keyspace, uint16_t slot, struct slice key);
// Makes this node collect ACKs for a flight in the current epoch, from nothing. Others may have its
// record already.
void primary_adopt(struct strong *strong, struct effects *effects, struct flight *flight);
void primary_on_ack(struct strong *strong, struct effects *effects, node_id from,
                    const struct message_ack *ack);
void primary_on_check(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_check *check);

// --- invalidate.c

// Live replicas and joiners that have not acknowledged the flight in this epoch.
node_set primary_owing(const struct strong *strong, const struct flight *flight);
// Sends the record to them, for the first time or because they want it.
void primary_send_inv(struct strong *strong, struct effects *effects, struct flight *flight,
                      node_set to);
// Tells those of a flight who have not acknowledged it in this epoch, unless it is still on its way
// to them. A large record goes only to who says that it has not got it.
void primary_send_again(struct strong *strong, struct effects *effects, struct flight *flight);
void primary_on_inv_want(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_want *want);

// --- stuck.c

// Looks for members that keep a takeover from ending, or a flight from committing, for too long
// though their leases are renewed; this one's own disk included.
void stuck_look(struct strong *strong, const struct effects *effects, uint64_t now_us);
void stuck_look_at_flight(struct strong *strong, const struct effects *effects,
                          const struct flight *flight, uint64_t now_us);

void backup_on_inv(struct strong *strong, struct effects *effects, node_id from,
                   const struct message_inv *inv);
void backup_on_inv_group(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_group *inv);
void backup_on_inv_again(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_again *again);
void backup_on_val(struct strong *strong, struct effects *effects, node_id from,
                   const struct message_val *val);
void backup_send_check(struct strong *strong, struct effects *effects, struct flight *flight);

// Ends a flight without a verdict: its writers' outcome is unknown, whoever waits is to ask again.
void abandon_flight(struct strong *strong, struct effects *effects, struct flight *flight);
void abandon_writers(struct strong *strong, struct effects *effects, struct flight *flight);
// The flight's queued write is durable: acknowledges, commits or ends it.
void persisted_flight(struct strong *strong, struct effects *effects, struct flight *flight);

// --- group.c

// Does several reads and writes in one step, or queues or parks them, as primary_request does one.
void group_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                   uint64_t handle, const struct request *request);
// Keyspaces whose slots are together still, and need not be any more.
void group_wants(const struct strong *strong, struct wants *out);

// --- takeover.c

// A record that a peer has in flight, as it tells it.
struct told_record {
    struct slice name; // in the store
    uint32_t keyspace;
    uint16_t slot;
    struct slice key;
    struct stamp stamp;
    bool whole;           // otherwise it is large, and not told
    struct record record; // if whole
};
// Reads the next of a TAKEOVER's records; false when it is malformed.
bool takeover_read_told(struct cursor *in, struct told_record *told);

void takeover_begin(struct strong *strong, struct effects *effects);
void takeover_tick(struct strong *strong, struct effects *effects);
void takeover_on_want(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_takeover_want *want);
void takeover_on_records(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_takeover *takeover);

// --- settle.c

// What a replica still has in flight of this node's slots.
void settle_on_records(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_takeover *takeover);

// --- joiner.c and authority.c

struct joiner *joiner_new(void);
void joiner_free(struct joiner *joiner);
void joiner_on_map(struct strong *strong, struct effects *effects);
void joiner_tick(struct strong *strong, struct effects *effects);
void joiner_on_durable(struct strong *strong, struct effects *effects, uint64_t token);
void joiner_on_symbols(struct strong *strong, struct effects *effects,
                       const struct message_sync_symbols *symbols);
void joiner_on_records(struct strong *strong, struct effects *effects,
                       const struct message_sync_records *records);
void joiner_wants(const struct strong *strong, struct wants *out);

struct authorities *authorities_new(void);
void authorities_free(struct authorities *authorities);
void authorities_on_map(struct strong *strong);
void authority_on_open(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_sync_open *open);
void authority_on_more(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_sync_more *more);
void authority_on_fetch(struct strong *strong, struct effects *effects, node_id from,
                        const struct message_sync_fetch *fetch);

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

// --- due.c

// Ends what has expired in the slots whose primary this node is.
void due_tick(struct strong *strong, struct effects *effects);

// --- prefix.c

// The newest map names this process `self`: notes the slots that it is listed for.
void prefix_on_map(struct strong *strong, struct effects *effects, node_id self);
// Certificates of up to this stamp were swept from a slot.
void prefix_on_swept(const struct strong *strong, struct effects *effects, uint32_t keyspace,
                     uint16_t slot, struct stamp greatest);
// The counter of the greatest stamp that the store has noted of a slot; 0: none.
uint64_t prefix_swept(const struct store *store, uint32_t keyspace, uint16_t slot);
// Everything was swept from a slot.
void prefix_forget(struct effects *effects, uint32_t keyspace, uint16_t slot);

// A keyspace that this node has been listed for, and that was deleted since; false: there is none.
// As the store shows it.
bool prefix_find_deleted(const struct strong *strong, uint32_t *keyspace);
// Nothing is left of it.
void prefix_forget_keyspace(struct effects *effects, uint32_t keyspace);

// --- repeats.c

// A certificate goes: notes the operations that its key saw last, if their clients may repeat them.
void repeats_on_retired(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice key,
                        const struct record *record);
// The operation of this write, if it is noted as done.
bool repeats_find(const struct store *store, uint32_t keyspace, uint16_t slot,
                  const struct request *request, struct done_operation *out);
// What is noted of a slot, for a joiner, which learns it.
void repeats_tell(const struct store *store, uint32_t keyspace, uint16_t slot, struct buf *out);
void repeats_learn(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice notes);

// --- follow.c

// The version that a new record of the key will replace, if somebody follows: that of `flight`,
// which is committed, or without one (NULL) the store's.
struct stamp follow_former(const struct strong *strong, uint32_t keyspace, struct slice key,
                           const struct flight *flight);
void follow_on_commit(struct strong *strong, const struct flight *flight);
void follow_on_map(struct strong *strong);

// --- listing.c

void listing_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request);

#endif
