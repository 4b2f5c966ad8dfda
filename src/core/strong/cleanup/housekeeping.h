// The writes that a primary makes on its own: it deletes expired keys (rule 40) and runs background
// tasks (model/store_key.h). Both are found through the expiry index (expiry.h).
//
// Housekeeping runs in short steps, and only while few writes are uncommitted and no replica's
// store is congested. If it falls behind, the writes that enlarge the keyspace pay for more steps
// (struct garbage_debt). A background task also waits while a replica is down, so that it never
// causes the replica to be removed from the in-sync set, unless it deletes the expired fields of a
// hash or returns a pending pop.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_HOUSEKEEPING_H
#define BRUSIO_CORE_STRONG_CLEANUP_HOUSEKEEPING_H

#include "core/strong/cleanup/cleanup.h"

struct housekeeping *housekeeping_new(void);
void housekeeping_free(struct housekeeping *housekeeping);

void housekeeping_on_map(struct cleanup *cleanup, uint64_t now_us);
void housekeeping_tick(struct cleanup *cleanup, struct effects *effects);
// Makes the next step due at once if it has waited for the fetch that has just ended.
void housekeeping_on_fetched(struct cleanup *cleanup, struct effects *effects);
// Sets the timer for the next scan for expired keys and background tasks.
void housekeeping_schedule(const struct cleanup *cleanup, struct effects *effects);

// Returns whether `name` is a task that needs every key, and must wait for a stalled repair, or
// a lost record of which a member may still have a copy (rule 75).
bool housekeeping_awaits_repair(const struct storage *storage, struct slice name);

// Runs one step of the background task `name` now, if the shard can take a write. Returns false
// if the task is blocked, for example by a lost record, and a prompt retry would not help.
bool housekeeping_run_task(struct cleanup *cleanup, struct shard *shard, struct slice name);

#endif
