// The catch-up of a learner, a replica that lacks older data. The learner receives all new
// replication batches from the moment it joins. It compares its older records with the primary's by
// set reconciliation, one range of store keys at a time:
//  1. It waits until its own queued writes are durable, and lists its records in the range.
//  2. It decodes the difference between its records and the primary's.
//  3. It fetches the records that only the primary has.
//  4. It asks the primary about the keys of the records that only the learner has.
//
// Invariants
//  1. An answer from the primary is applied only if the learner's last batch is exactly the one
//     that the answer names. It never overwrites an uncommitted record (rule 22).
//  2. A slot is reported as complete only after all fetched records are durable (rule 24).
//
// Every step can be repeated, so a lost message costs only time. If the learner rejoins or the
// primary's process changes, the catch-up starts over from the first range (rule 23).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_LEARNER_H
#define BRUSIO_CORE_STRONG_CATCH_UP_LEARNER_H

#include "core/strong/catch_up/catch_up.h"

struct learner *learner_new(void);
void learner_free(struct learner *learner);

void learner_on_map(struct catch_up *catch_up, struct effects *effects);
void learner_tick(struct catch_up *catch_up, struct effects *effects);
void learner_on_durable(struct catch_up *catch_up, struct effects *effects);
void learner_on_symbols(struct catch_up *catch_up, struct effects *effects, node_id from,
                        const struct message_range_symbols *symbols);
void learner_on_records(struct catch_up *catch_up, struct effects *effects, node_id from,
                        const struct message_range_records *records);

#endif
