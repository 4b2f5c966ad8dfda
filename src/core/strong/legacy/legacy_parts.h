// Declarations that the files of the legacy (per-key) replication protocol share. See legacy.h.
#ifndef BRUSIO_CORE_STRONG_LEGACY_LEGACY_PARTS_H
#define BRUSIO_CORE_STRONG_LEGACY_LEGACY_PARTS_H

#include "core/strong/legacy/legacy.h"
#include "core/strong/repeats.h"
#include "core/strong/strong_parts.h"

// The maximum number of in-flight writes on one primary. Further writes get ERR_BUSY.
#define FLIGHTS_ORDERED_MAX 4096
// A primary accepts no new writes while its in-flight writes take this much memory.
#define FLIGHTS_BYTES_MAX (256u << 20)
#define PENDINGS_MAX 16384
#define PENDINGS_BYTES_MAX (512u << 20)

// A record of at least this size is resent only to replicas that report that they lack it.
#define RECORD_LARGE_BYTES 1024u

// Sends the reply to a waiting request, and frees the request.
void strong_answer(struct strong *strong, struct effects *effects, struct pending *pending,
                   const struct reply *reply);
void strong_answer_error(struct strong *strong, struct effects *effects, struct pending *pending,
                         enum err error);
// Schedules a retry of the requests that wait for reserved keys.
void strong_look_at_waiting(struct strong *strong, struct effects *effects);
// Releases the transaction's key reservation, if it has one.
void strong_end_turn(struct strong *strong, struct effects *effects, uint64_t handle);

// Returns the expiry time of the key's newest local record: the one in the in-flight write
// `flight`, or the stored one if `flight` is NULL. Returns 0 if there is no record or no TTL.
uint64_t strong_expiry(const struct strong *strong, uint32_t keyspace, uint16_t slot,
                       struct slice key, const struct flight *flight);
// Sets the record of an in-flight write, queues it for the store, and updates the expiry index.
// `former_ms` is the key's previous expiry time, as returned by strong_expiry.
void strong_write(struct strong *strong, struct effects *effects, struct flight *flight,
                  uint64_t former_ms, const struct record *record);

// --- write.c

// Executes a put or delete on the primary. The request is queued if the key has an in-flight write,
// or if the primary cannot accept writes yet.
void primary_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request);
// Deletes a key if it has expired. The key must have no in-flight write. Returns ERR_RETRY if this
// node may not act as the key's primary, and ERR_BUSY if it cannot start the delete yet.
WARN_UNUSED enum err primary_end_due(struct strong *strong, struct effects *effects,
                                     uint32_t keyspace, uint16_t slot, struct slice key);
// Makes this primary responsible for committing an in-flight write. It collects all acknowledgments
// again in the current epoch, although some replicas may already have the record.
void primary_adopt(struct strong *strong, struct effects *effects, struct flight *flight);
void primary_on_ack(struct strong *strong, struct effects *effects, node_id from,
                    const struct message_ack *ack);
void primary_on_check(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_check *check);

// --- invalidate.c

// Returns the live replicas, including those that are catching up, that have not acknowledged the
// in-flight write in this epoch.
node_set primary_owing(const struct strong *strong, const struct flight *flight);
// Sends the record of an in-flight write to the replicas in `to`, either for the first time or at
// their request.
void primary_send_inv(struct strong *strong, struct effects *effects, struct flight *flight,
                      node_set to);
// Resends an in-flight write to the replicas that have not acknowledged it in this epoch, unless it
// is still in transit to them. A large record is sent only to replicas that report that they lack
// it.
void primary_send_again(struct strong *strong, struct effects *effects, struct flight *flight);
void primary_on_inv_want(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_inv_want *want);

// --- overdue.c

// Reports the members that have failed to acknowledge an in-flight write for too long.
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

// Drops an in-flight write without knowing whether it commits. Its writers receive an
// "outcome unknown" error, and the requests that wait for it receive an error that allows a retry.
void abandon_flight(struct strong *strong, struct effects *effects, struct flight *flight);
void abandon_writers(struct strong *strong, struct effects *effects, struct flight *flight);
// Called when an in-flight write has become durable on this node. Acknowledges, commits or frees
// the write, depending on its state.
void persisted_flight(struct strong *strong, struct effects *effects, struct flight *flight);

// --- group.c

// Executes a transaction of several reads and writes atomically on the primary, or queues it if it
// cannot start yet.
void group_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                   uint64_t handle, const struct request *request);

// --- takeover.c

// An uncommitted record, as a replica reports it to its primary in a TAKEOVER message.
struct told_record {
    struct slice name; // the record's store key
    uint32_t keyspace;
    uint16_t slot;
    struct slice key;
    struct stamp stamp;
    bool whole;           // false if the record is too large to be included in the message
    struct record record; // valid only if `whole` is true
};
// Decodes the next record of a TAKEOVER message. Returns false if the record is malformed.
bool takeover_read_told(struct cursor *in, struct told_record *told);

void takeover_begin(struct strong *strong, struct effects *effects);
void takeover_tick(struct strong *strong, struct effects *effects);
void takeover_on_want(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_takeover_want *want);
void takeover_on_records(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_takeover *takeover);

// --- settle.c

// Handles a replica's list of uncommitted writes while this primary prepares to stop. Tells the
// replica which of them are committed.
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

// Deletes the expired keys of the slots for which this node is the primary.
void due_tick(struct strong *strong, struct effects *effects);

// --- repeats_exchange.c

// Looks up the request's idempotency key among those saved from deleted keys. Returns true and sets
// `out` if the write has already been applied.
bool repeats_find(const struct store *store, uint32_t keyspace, uint16_t slot,
                  const struct request *request, struct done_operation *out);
// Transfer a slot's saved idempotency keys to a replica that is catching up. repeats_tell encodes
// them on the primary, and repeats_learn stores them on the replica.
void repeats_tell(const struct store *store, uint32_t keyspace, uint16_t slot, struct buf *out);
void repeats_learn(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice notes);

// --- feed.c

// Returns the version that the key's next write will replace, for the change feed. That is the
// version of the committed write `flight`, or the stored version if `flight` is NULL. Returns zero
// if the key is absent or the change feed is not recording.
struct stamp follow_former(const struct strong *strong, uint32_t keyspace, struct slice key,
                           const struct flight *flight);
void follow_on_commit(struct strong *strong, const struct flight *flight);

// --- listing.c

void listing_request(struct strong *strong, struct effects *effects, uint64_t since_us,
                     uint64_t handle, const struct request *request);

#endif
