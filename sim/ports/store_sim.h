// The store port in virtual time: a disk that outlives the processes that open it.
//
// Promise
//  1. Batches are applied and reported in order, some time after they were given, several at once
//     when they were given during one sync (group commit).
//  2. get and scan show every reported batch. What they show of later ones is drawn from the seed,
//     once for each store: nothing, everything that was committed, or a part that grows. Never the
//     open batch.
//  3. Bytes that get and scan gave are freed as soon as the port allows it, so that a sanitizer
//     sees whoever keeps them.
//  4. After a crash the store holds the reported batches and as many of the unreported ones, from
//     the oldest on, as the caller says.
//  5. If a read has a limit, the bytes beyond it are garbage.
//  6. The same calls with the same seed give the same reports at the same times.
//
// Invariants
//  1. Visible batches are a prefix of the committed ones, which holds every reported one that did
//     not fail.
//  2. A batch that is to fail, and those after it, are never visible.
//
// A store is of durability `commit`, where what was reported survives everything, until it is made
// steady: then it is of durability `interval`, where what was reported survives the process, and a
// loss of power once a sync each second has taken it.
#ifndef BRUSIO_SIM_PORTS_STORE_SIM_H
#define BRUSIO_SIM_PORTS_STORE_SIM_H

#include "port/store.h"
#include "sim/ports/delay.h"
#include "sim/ports/pairs.h"
#include "sim/ports/timeline.h"

#define STORE_SIM_BATCH_WRITES_MAX (1u << 20)
#define STORE_SIM_UNREPORTED_MAX (1u << 16) // batches (checked)
#define STORE_SIM_FLOOR_BYTES (1u << 20)
#define STORE_SIM_CORRUPT_VALUE slice_of_text("this pair fails its checksum")

enum store_sim_sight {
    STORE_SIM_SEES_REPORTED,
    STORE_SIM_SEES_COMMITTED,
    STORE_SIM_SEES_SOME,
    STORE_SIM_SIGHT_COUNT
};

struct store_sim;

// Borrows the timeline. Gives an empty store to be ended by store_sim_free. `sync` is how long a
// sync takes.
struct store_sim *store_sim_new(struct timeline *timeline, uint64_t seed, const struct delay *sync);
void store_sim_free(struct store_sim *store);

// Opens the store, which must be closed (checked); batches count from 1 again. `done` is called
// from the timeline only.
struct store store_sim_open(struct store_sim *store, store_done *done, void *context);
bool store_sim_is_open(const struct store_sim *store);

// Until the store is closed, `is_cached` reports a miss with a probability of one in `miss_one_in`,
// and so does a read that avoids the disk, unless its key was read or fetched lately. If the cache
// `is_harsh`, such a key misses as often as any other, as under severe memory pressure.
// A fetch takes `delay`, and is reported to `fetched` from the timeline.
void store_sim_simulate_misses(struct store_sim *store, unsigned miss_one_in, bool is_harsh,
                               const struct delay *delay, store_fetched *fetched);
// From now on, every record is cached.
void store_sim_end_misses(struct store_sim *store);

// Returns how often a lookup or a scan has reached a stored record, including cache misses.
uint64_t store_sim_reads(const struct store_sim *store);

// Returns how many syncs the store has begun. One sync can cover several batches.
uint64_t store_sim_syncs(const struct store_sim *store);

// How many batches were committed since it was opened, and how many of them are not reported yet.
uint64_t store_sim_committed(const struct store_sim *store);
uint64_t store_sim_unreported(const struct store_sim *store);

// Whether an open store has reported all that was written to it.
bool store_sim_is_even(const struct store_sim *store);

// Ends the process and closes the store. Of the unreported batches the first `survivors` stay (all,
// when there are fewer; none from a failed batch on); the others and the open one are lost. Reports
// nothing more.
void store_sim_crash(struct store_sim *store, uint64_t survivors);

// Makes a batch without writes cost no sync, as in LMDB.
void store_sim_skip_empty_syncs(struct store_sim *store);

// Makes a store that was never opened (checked) one of durability `interval`.
void store_sim_make_steady(struct store_sim *store);

// From now on, the real storage engine runs beside the store (engine_sim.h). Its WAL then decides
// which batches survive a power loss, unless all are to survive. Call it before the first opening.
void store_sim_add_engine(struct store_sim *store);

// As store_sim_crash, for a machine that loses power: none of the unreported batches stays, and of
// the reported ones that no sync has taken yet the first `survivors`. A steady store is suspect
// from then on, until it is trusted, as it may have lost some.
void store_sim_lose_power(struct store_sim *store, uint64_t survivors);
// How many batches such a loss could take.
uint64_t store_sim_unsynced(const struct store_sim *store);
bool store_sim_is_suspect(const struct store_sim *store);
void store_sim_distrust(struct store_sim *store);
void store_sim_trust(struct store_sim *store);

// What a copy of the store's files holds that is made at this moment: a table each, to be released
// by the caller.
void store_sim_copy(const struct store_sim *store, struct pairs out[STORE_TABLE_COUNT]);

// Returns the contents of a table that survive a crash. The result is valid until the next batch.
const struct pairs *store_sim_durable(const struct store_sim *store, enum store_table table);
// These two do the same for what survives a power loss, and for what get and scan show.
const struct pairs *store_sim_synced(const struct store_sim *store, enum store_table table);
const struct pairs *store_sim_visible(const struct store_sim *store, enum store_table table);

// Puts such a copy in the place of a closed store's files (checked).
void store_sim_put_back(struct store_sim *store, const struct pairs copy[STORE_TABLE_COUNT]);

// For syncs that begin from now on.
void store_sim_set_sync(struct store_sim *store, const struct delay *sync);

// Overrides what the seed chose. The store must have no unreported batch (checked).
void store_sim_set_sight(struct store_sim *store, enum store_sim_sight sight);

// Batch number `batch`, which must not be committed yet (checked), and all after it will fail with
// `error` (ERR_FULL, ERR_IO or ERR_CORRUPT) until the store is opened again.
void store_sim_fail_batch(struct store_sim *store, uint64_t batch, enum err error);

// get and scan answer `error` until this is set to ERR_OK. Gives what was set before.
enum err store_sim_fail_reads(struct store_sim *store, enum err error);

// The page of record number `index` (modulo how many there are; without any, of such an operation)
// is damaged from now on: get and scan answer ERR_CORRUPT where they meet its key, also in later
// processes. False when there is neither.
bool store_sim_damage_page(struct store_sim *store, uint64_t index);
// For who only watches: while it is hidden all is read as it was.
void store_sim_hide_damage(struct store_sim *store, bool hides);
void store_sim_mend_page(struct store_sim *store);
bool store_sim_has_damage(const struct store_sim *store);

// What `room` answers from now on: STORE_ROOM_PLENTY at first. It refuses nothing by itself.
void store_sim_set_room(struct store_sim *store, enum store_room room);

// Makes the disk fill through writes, also in later processes. `room` says STORE_ROOM_LOW while the
// keys and values have grown by more than `spare_bytes` since this call, and `headroom` reaches 0
// after another `reserve_bytes`. A batch that exceeds those by STORE_SIM_FLOOR_BYTES fails with
// ERR_FULL.
void store_sim_limit_space(struct store_sim *store, uint64_t spare_bytes, uint64_t reserve_bytes);
void store_sim_lift_limit(struct store_sim *store);

// How many pairs of a table are durable.
size_t store_sim_pairs(const struct store_sim *store, enum store_table table);

// Silently replaces a durable value, or removes the pair if `value` is NULL, as a lost page write
// does. The store must not be steady.
void store_sim_alter(struct store_sim *store, enum store_table table, struct slice key,
                     const struct slice *value);

// Makes a pair, if it exists, fail its checksum until it is written again.
void store_sim_corrupt(struct store_sim *store, enum store_table table, struct slice key);

// Returns the keys, of any table, that these two functions have ever changed.
const struct pairs *store_sim_altered(const struct store_sim *store);

// Returns whether store_sim_corrupt has damaged this pair.
bool store_sim_is_corrupt(const struct pair *pair);

#endif
