// The vocabulary of protocol scenarios: requests, messages and what a node shows.
//
// Tests call these functions instead of building requests or reading a node's fields, so that a
// scenario depends only on the protocol.
#ifndef BRUSIO_TESTS_CORE_STRONG_SCENARIO_H
#define BRUSIO_TESTS_CORE_STRONG_SCENARIO_H

#include "core/strong/listing/feed_page.h"
#include "shard_bench.h"

// Two keys in the same slot.
#define KEY BENCH_TAG "key"
#define OTHER BENCH_TAG "other"

#define WITHOUT(id) (ALL & ~node_bit(id))

// --- maps

// Returns a bench of four nodes whose keyspace has a primary for each slot. P, B and Q replicate
// the slot of BENCH_TAG. P is its primary, and has all other slots alone.
struct strong_bench *scenario_new_spread(void);
// Creates the next map with `set` for every slot, and delivers it to the live nodes.
void scenario_map(struct strong_bench *bench, node_set live, struct replica_set set);
// Creates and delivers the next map, with the given replicas for the slot of BENCH_TAG. P is the
// primary, and the learners begin a new catch-up.
void scenario_map_slot(struct strong_bench *bench, node_set live, node_set in_sync,
                       node_set learners);
// Creates and delivers the next map, in which P, B and Q replicate all slots. P is the primary of
// the slot of BENCH_TAG, and B of all others.
void scenario_map_two_primaries(struct strong_bench *bench);
// Creates and delivers the next map, in which a new keyspace has replaced BENCH_KEYSPACE.
void scenario_delete_keyspace(struct strong_bench *bench, node_set live);

// --- messages

// Checks the kind of the oldest message that waits for the pair, and delivers it.
void scenario_deliver(struct strong_bench *bench, node_id from, node_id to, enum message_kind kind);
// Returns whether no message waits for the pair.
bool scenario_is_silent(const struct strong_bench *bench, node_id from, node_id to);

// --- requests. Those that return a handle do not run the bench.

// Each runs the bench, checks that the write at P has succeeded, and returns its version.
struct stamp scenario_put(struct strong_bench *bench, const char *key, const char *value);
struct stamp scenario_delete(struct strong_bench *bench, const char *key);
// Writes the keys BENCH_TAG "0", BENCH_TAG "1" and so on at P, in one batch, and runs the bench.
// A `ttl_ms` of 0 means no TTL.
void scenario_put_many(struct strong_bench *bench, unsigned count, uint64_t ttl_ms);
// Runs the bench and returns the result of the request.
enum err scenario_result(struct strong_bench *bench, uint64_t handle);

uint64_t scenario_put_ttl(struct strong_bench *bench, node_id id, const char *key,
                          const char *value, uint64_t ttl_ms);
uint64_t scenario_put_if_absent(struct strong_bench *bench, node_id id, const char *key,
                                const char *value);
// Writes with an idempotency key. A `value` of NULL deletes.
uint64_t scenario_write_once(struct strong_bench *bench, node_id id, const char *key,
                             const char *value, uint64_t idempotency_key);
uint64_t scenario_flush(struct strong_bench *bench, node_id id);
uint64_t scenario_read_local(struct strong_bench *bench, node_id id, const char *key);
// Tries the read that needs no queue (strong_read_now). Returns its result, or ERR_COUNT if the
// node cannot answer at once.
enum err scenario_read_now(const struct strong_bench *bench, node_id id, const char *key,
                           enum consistency consistency);

// Reads an absent key. The answer has the watermark for scenario_put_if_unchanged.
uint64_t scenario_watch(struct strong_bench *bench, node_id id, const char *key);
// Sends a transaction that writes TWO unless `key` has existed since the read `watch`.
uint64_t scenario_put_if_unchanged(struct strong_bench *bench, node_id id, const char *key,
                                   uint64_t watch);

uint64_t scenario_list(struct strong_bench *bench, node_id id, const char *prefix, uint32_t limit,
                       struct list_cursor cursor);
// Returns the number of keys on a page of a listing, which must have succeeded.
unsigned scenario_page_length(const struct strong_bench *bench, uint64_t handle);
// Counts the keys of all slots, in a request that is routed by the slot of BENCH_TAG.
uint64_t scenario_count(struct strong_bench *bench, node_id id);
// Asks for the commits after `position`, in a request that is routed by the slot of BENCH_TAG.
uint64_t scenario_poll_feed(struct strong_bench *bench, node_id id, uint64_t position,
                            const char *prefix);

// --- what the rest of a node tells its strong keyspaces

// Sets the time of day on the given nodes.
void scenario_set_clocks(struct strong_bench *bench, node_set nodes, uint64_t utc_ms);
// Makes a node's store report that it is full, or that it has room again, and tells all members.
void scenario_set_full(struct strong_bench *bench, node_id id, bool is_full);
void scenario_set_headroom(struct strong_bench *bench, node_id id, bool has_headroom);
void scenario_fail_store(struct strong_bench *bench, node_id id);
// The node stops ordering writes, as it does before a planned stop.
void scenario_drain(struct strong_bench *bench, node_id id);
// The node begins to hand over its slots (strong_settle).
void scenario_settle(struct strong_bench *bench, node_id id);
bool scenario_has_settled(struct strong_bench *bench, node_id id);
// The node resumes after a long pause (strong_give_back).
void scenario_resume(struct strong_bench *bench, node_id id);
void scenario_limit_catch_up(struct strong_bench *bench, node_id id, uint64_t bytes_per_s);
// Limits the number of records in each range of a node's catch-up.
void scenario_limit_ranges(struct strong_bench *bench, node_id id, size_t records);
// Asks a node for the prefixes of the slots from `first_slot` on. The answer is sent to J.
void scenario_ask_prefixes(struct strong_bench *bench, node_id id, uint64_t keyspace,
                           uint64_t first_slot);
// J, the gateway of shard_numbered, tells a node that all of its requests have ended except the one
// numbered `open`. 0 means that none is open.
void scenario_report_open_request(struct strong_bench *bench, node_id id, uint64_t open);
// Starts the node's change feed.
void scenario_follow(struct strong_bench *bench, node_id id);

// Changes a record in a node's durable store, as a faulty disk would.
void scenario_alter_record(struct strong_bench *bench, node_id id, const char *key,
                           const struct record *record);
// Adds a record to a node's durable store and to its digest, past the protocol.
void scenario_store_record(struct strong_bench *bench, node_id id, const char *key,
                           const struct record *record);
// Marks a stored record as uncommitted, with a write intent of its own, as in the oldest stores.
void scenario_store_old_intent(struct strong_bench *bench, node_id id, const char *key);
// Gives a node's store `count` keys in the slot of BENCH_TAG, with rising versions of epoch 1.
// Returns the last version.
struct stamp scenario_store_many(struct strong_bench *bench, node_id id, unsigned count);

// --- what a node shows

// Reads the entry after `position` in the node's change feed. Returns false if there is none.
bool scenario_commit_after(const struct strong_bench *bench, node_id id, uint64_t position,
                           struct commit *out);
// Returns the members that the node reports as stuck.
node_set scenario_stuck(const struct strong_bench *bench, node_id id);
// Returns whether the node asks for a map that drops the replicas that are down.
bool scenario_wants_shrink(const struct strong_bench *bench, node_id id);
// Returns the number of entries in a table of the node's durable store.
size_t scenario_stored(const struct strong_bench *bench, node_id id, enum store_table table);

#endif
