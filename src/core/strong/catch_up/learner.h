// The catch-up of a learner, a replica that lacks older data. The learner receives all new
// replication batches from the moment it joins, and takes one shard at a time (rule 64):
//  1. It fetches the records that the primary's journal lists.
//  2. It compares its digests with the primary's. The slots that match are complete.
//  3. In the other slots, it replaces its own uncommitted records, and compares them again.
//  4. It has the primary check the rest, and copies and compares them until they match.
//
// Invariants
//  1. A slot is complete only if its digest equals the primary's at the same batch.
//  2. A slot is reported as complete only after all fetched records are synced (rules 24 and 74).
//  3. A slot that has failed the primary's check deletes or downgrades records only after every
//     other way to repair it has been tried.
//
// If the learner rejoins or the primary's process changes, the catch-up starts over (rule 23).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_LEARNER_H
#define BRUSIO_CORE_STRONG_CATCH_UP_LEARNER_H

#include "core/strong/catch_up/catch_up.h"

// `catch_up` is borrowed until learner_free.
struct learner *learner_new(struct catch_up *catch_up);
void learner_free(struct learner *learner);

void learner_on_map(struct learner *learner, struct effects *effects);
void learner_on_message(struct learner *learner, struct effects *effects, node_id from,
                        const struct message *message);

// Must be called in each tick, and after each durable write.
void learner_continue(struct learner *learner, struct effects *effects);

#endif
