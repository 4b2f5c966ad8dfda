// What the files of the per-key replication protocol share (legacy.h).
#ifndef BRUSIO_CORE_STRONG_LEGACY_LEGACY_PARTS_H
#define BRUSIO_CORE_STRONG_LEGACY_LEGACY_PARTS_H

#include "core/strong/legacy/legacy.h"
#include "core/strong/repeats.h"
#include "core/strong/strong_parts.h"

// At one primary at once; past it requests are answered ERR_BUSY.
#define FLIGHTS_ORDERED_MAX 4096
#define FLIGHTS_BYTES_MAX (256u << 20) // past it a primary orders nothing new
#define PENDINGS_MAX 16384
#define PENDINGS_BYTES_MAX (512u << 20)

// A record of so many bytes is sent again only to who says that it has not got it.
#define RECORD_LARGE_BYTES 1024u

// Answers a pending and forgets it.
void strong_answer(struct strong *strong, struct effects *effects, struct pending *pending,
                   const struct reply *reply);
void strong_answer_error(struct strong *strong, struct effects *effects, struct pending *pending,
                         enum err error);
// Schedules a retry of the requests that wait for reserved keys.
void strong_look_at_waiting(struct strong *strong, struct effects *effects);
// Releases the transaction's key reservation, if it has one.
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

// --- overdue.c

// Reports the members that keep a flight from committing for too long.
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

struct authorities *authorities_new(void);
void authorities_free(struct authorities *authorities);
void authorities_on_map(struct strong *strong);
void authority_on_open(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_sync_open *open);
void authority_on_more(struct strong *strong, struct effects *effects, node_id from,
                       const struct message_sync_more *more);
void authority_on_fetch(struct strong *strong, struct effects *effects, node_id from,
                        const struct message_sync_fetch *fetch);

// --- due.c

// Ends what has expired in the slots whose primary this node is.
void due_tick(struct strong *strong, struct effects *effects);

// --- repeats_exchange.c

// The operation of this write, if it is noted as done.
bool repeats_find(const struct store *store, uint32_t keyspace, uint16_t slot,
                  const struct request *request, struct done_operation *out);
// What is noted of a slot, for a joiner, which learns it.
void repeats_tell(const struct store *store, uint32_t keyspace, uint16_t slot, struct buf *out);
void repeats_learn(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice notes);

// --- feed.c

// The version that a new record of the key will replace, if somebody follows: that of `flight`,
// which is committed, or without one (NULL) the store's.
struct stamp follow_former(const struct strong *strong, uint32_t keyspace, struct slice key,
                           const struct flight *flight);
void follow_on_commit(struct strong *strong, const struct flight *flight);

// --- listing.c

void listing_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request);

#endif
