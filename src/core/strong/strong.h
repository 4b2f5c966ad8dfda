// Strong keyspaces on one node: primary-backup replication of ordered batches.
//
// The cluster map says which nodes hold a slot. The slot's primary runs each transaction on its
// newest records, and replicates the resulting records in numbered batches (replication/shard.h).
// Every in-sync replica that holds a lease serves reads. As in Hermes (Katsarakis et al., ASPLOS
// 2020), a read of an uncommitted record waits for the commit. As in PacificA (Lin et al., 2008),
// consensus decides only the configuration.
//
// Guarantees: every in-sync replica has every acknowledged write, transactions are strictly
// serializable, and a retried write is applied at most once.
//
// Invariants
//  1. A node reads, orders and acknowledges only while the newest map that it knows lists its
//     process as live. It reads and orders only while it holds a lease.
//  2. No reply leaves before every record that its transaction read or wrote is committed.
//  3. A primary orders nothing before its takeover in this epoch (replication/failover.h), and
//     nothing while an in-sync replica or a learner is down.
//  4. An expired record is removed by a delete that its primary orders.
//
// Each subfolder owns one struct, and uses only the folders before it: storage, replication,
// catch_up, repair, listing, execution and cleanup. This file's functions pass each event to those
// parts.
//
// This module does not route requests. One that this node cannot answer gets ERR_RETRY and had no
// effect.
#ifndef BRUSIO_CORE_STRONG_STRONG_H
#define BRUSIO_CORE_STRONG_STRONG_H

#include "base/memory_account.h"
#include "base/recent.h"
#include "core/map/agreement.h"
#include "core/map/wants.h"
#include "core/strong/storage/background.h"
#include "core/strong/storage/integrity.h"
#include "model/request.h"

// Defined in strong_state.h, which only the node and the tests include.
struct strong;

// `agreement` and `data` are borrowed until strong_release. Reads the in-flight marks.
WARN_UNUSED enum err strong_init(struct strong *strong, const struct agreement *agreement,
                                 const struct store *data, uint64_t seed);
void strong_release(struct strong *strong);

// The agreement has a newer map.
void strong_on_map(struct strong *strong, struct effects *effects);

// Tells a member what a store that lost its end has of the slots that it asks for, before any map
// names this process. What asks for slots that there are not is ignored.
void strong_tell_prefix(struct strong *strong, struct effects *effects, uint64_t peer,
                        const struct message_prefix_want *want, bool is_intact);

// Call this before the first map if the store may have been rolled back. The node then serves a
// shard's reads only after it has the result of a takeover (rule 32).
void strong_await_takeovers(struct strong *strong);

// Returns what the notes that strong_init has found say about the store (rules 20 and 83).
enum claim strong_claim(const struct strong *strong);

// These two implement `--durability quorum` (replication/early_ack.h).
void strong_on_logged(struct strong *strong, struct effects *effects, uint64_t token);
bool strong_pause_early_acks(struct strong *strong, struct effects *effects);

// Returns whether a message of another epoch belongs to a shard that has continued since (rule 66).
bool strong_admits_other_epoch(struct strong *strong, const struct message *message);

// A message of strong keyspaces, of the current or an admitted epoch, between the incarnations that
// the map names.
void strong_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message);

// Everything up to `token` in the data store is durable.
void strong_on_durable(struct strong *strong, struct effects *effects, uint64_t token);

// A read, put, delete or list (of one page from one slot on, by strong_list's rules) of a client.
// `handle` names it in the answer, which may come at once.
void strong_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request);

// Withdraws a request that has not run yet. Returns false if it has run or is unknown. A withdrawn
// request has had no effect and gets no answer.
bool strong_withdraw(struct strong *strong, uint64_t handle);

// Takes the data store's report of a fetch (port/store.h).
void strong_on_fetched(struct strong *strong, struct effects *effects, uint64_t tag);
// Returns since when requests have waited for their turn or for the disk, or 0 if none does.
uint64_t strong_delayed_since_us(const struct strong *strong);

// Must be called at the end of each turn of the event loop while strong_has_turn_work is true. The
// turn's writes become one batch per shard.
void strong_end_loop_turn(struct strong *strong, struct effects *effects);
bool strong_has_turn_work(const struct strong *strong);

// Must be called before each batch of the data store ends.
void strong_end_store_batch(struct strong *strong, struct effects *effects);

// A gateway's answer to the question which of its requests are still open (receipts.h).
void strong_on_open_requests(struct strong *strong, struct effects *effects, struct gateway gateway,
                             const struct message_requests_open *report);

// Returns the number of records that this node does not know to be committed.
size_t strong_in_flight(const struct strong *strong);
// Returns when this node last learned of a commit in the slot's shard, or 0.
uint64_t strong_committed_us(const struct strong *strong, uint32_t keyspace, uint16_t slot);
// Returns whether every write that this node has ordered as a primary is committed.
bool strong_has_finished_writes(const struct strong *strong);

// Calls direct_read_request.
bool strong_read_now(struct strong *strong, const struct request *request, struct reply *reply);

// This process was stopped for so long that others may have taken over: what has had no effect yet
// is answered ERR_RETRY, so that it has none over what was written meanwhile.
void strong_give_back(struct strong *strong, struct effects *effects);

// A member says whether its store has room.
void strong_on_room(struct strong *strong, node_id member, bool full);

// Returns the live members that are out of space, which may include this node.
node_set strong_full_members(const struct strong *strong);

// Returns whether the keyspace has reached its size limit, and cannot evict keys. Only a primary
// knows that a policy has found nothing to evict.
bool strong_is_over_limit(const struct strong *strong, uint32_t keyspace);

// Whether this node's own store has none.
bool strong_is_full(const struct strong *strong);

// Returns whether the current map has removed this live node from the in-sync set of a slot that is
// still assigned to it, as happens to a full node (rule 80).
bool strong_was_dropped(const struct strong *strong);

// What is written and not reported durable will never be: stops serving for good.
void strong_on_data_failed(struct strong *strong, struct effects *effects);

// The node is to leave its slots to others in good order: until the next map it orders nothing new.
void strong_settle(struct strong *strong, uint64_t now_us);
// To be called with each step: whether that was asked for, and nothing that was committed is in
// flight any more, or that took too long.
bool strong_has_settled(struct strong *strong, struct effects *effects);

void strong_tick(struct strong *strong, struct effects *effects);

// What this node misses in the newest map: appended to `out`.
void strong_wants(const struct strong *strong, struct wants *out);

// Whether it may answer reads of this slot now.
bool strong_serves(const struct strong *strong, uint32_t keyspace, uint16_t slot);

// Whether this node is in sync in all slots of a keyspace, by the newest map.
bool strong_has_all(const struct strong *strong, uint32_t keyspace);

// Returns whether the writes of several clients may share a request for this slot now (rule 100).
bool strong_takes_groups(const struct strong *strong, uint32_t keyspace, uint16_t slot);

// Returns whether the newest map makes this process the slot's primary. The slot must exist.
bool strong_is_primary(const struct strong *strong, uint32_t keyspace, uint16_t slot);
// Returns whether this node is up and is not about to stop.
bool strong_takes_writes(const struct strong *strong);
// Returns whether the node queues requests until it has resumed after a long turn (rule 56).
bool strong_is_resuming(const struct strong *strong);

// From now on `commits` are kept, for readers who follow.
void strong_follow(struct strong *strong);
// Returns the change feed (replication/commits.h). Borrowed.
const struct recent *strong_commits(const struct strong *strong);

// Returns the committed pub/sub messages (replication/inbox.h). Borrowed.
const struct inbox *strong_inbox(const struct strong *strong);
// Removes the items of that inbox. The caller releases the result.
struct buf strong_take_messages(struct strong *strong);
// Returns whether some members may not know yet that they must send this node their messages.
bool strong_may_miss_messages(const struct strong *strong);

// Returns the number of keys that have expired on this replica since the start.
uint64_t strong_expired_keys(const struct strong *strong);
// Return the number of keys that were evicted since the start: from this replica, and from one
// keyspace by this node as a primary.
uint64_t strong_evicted_keys(const struct strong *strong);
uint64_t strong_evictions(const struct strong *strong, uint32_t keyspace);
// Returns how many large writes this node has postponed as a primary (rule 98).
uint64_t strong_throttled_writes(const struct strong *strong);
// Finds the size of one copy of a whole keyspace. Returns false if this node does not know it yet.
bool strong_keyspace_size(const struct strong *strong, uint32_t keyspace, uint64_t *out);
// Returns whether the keyspace has a size limit and all stores have room. That explains an
// ERR_FULL.
bool strong_is_bound_by_limit(const struct strong *strong, uint32_t keyspace);

// Returns the borrowed cache of collections, for its counters.
const struct collection_cache *strong_cache(const struct strong *strong);
// Counts the keys of a keyspace that this node stores. Returns false while they are being counted.
bool strong_count_keys(const struct strong *strong, uint32_t keyspace, uint64_t *out);
// Returns the reader of the data store. Borrowed.
const struct store *strong_data(const struct strong *strong);

// Returns what the node knows about damage to its data store. Borrowed.
const struct integrity *strong_integrity(const struct strong *strong);

// Returns whether some reads of a keyspace must wait for a repair of this node's copy.
bool strong_is_repairing(const struct strong *strong, uint32_t keyspace);

// Reads the copy that this node has kept of a lost record (rule 75). Returns false if there is
// none. `out` borrows from the store.
bool strong_read_kept_copy(const struct strong *strong, struct slice name, struct record *out);

// Starts a scrub at full speed. Returns ERR_UNAVAILABLE if the node is not live.
WARN_UNUSED enum err strong_scrub(struct strong *strong, struct effects *effects);

// Requests a check of all slots of a keyspace against their digests, at full speed.
void strong_check(struct strong *strong, struct effects *effects, uint32_t keyspace);
bool strong_is_checking(const struct strong *strong, uint32_t keyspace);

// Returns the state through which background scans read ahead. Borrowed.
struct background *strong_background(struct strong *strong);

void strong_invariants(const struct strong *strong);

// Borrows `account` until strong_release.
void strong_set_account(struct strong *strong, struct memory_account *account);
// Updates the account's entries for waiting requests, reads and replication.
void strong_measure_memory(const struct strong *strong);

// The result is borrowed from `strong`.
const struct executor *strong_executor(const struct strong *strong);

#endif
