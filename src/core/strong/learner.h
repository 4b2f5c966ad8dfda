// A learner's side of catch-up. The learner follows the shard's batches from the start of its join,
// and reconciles the older records with the primary, one range of store keys at a time:
//
//   wait until the store shows all earlier writes -> list the range -> decode the difference ->
//   fetch the records that only the primary has -> ask about the names that only the learner has
//
// Invariants
//  1. An answer is applied only if the learner is at exactly the batch that the answer names, and
//     never to a name in the tail (rule 22).
//  2. A slot is reported as complete only after everything that catch-up wrote is durable (rule
//     24).
//
// Every step can be repeated, so a lost message costs only time. A new join epoch or another
// primary process restarts the slots from the first range (rule 23).
#ifndef BRUSIO_CORE_STRONG_LEARNER_H
#define BRUSIO_CORE_STRONG_LEARNER_H

#include "core/strong/strong.h"

struct learner *learner_new(void);
void learner_free(struct learner *learner);

void learner_on_map(struct strong *strong, struct effects *effects);
void learner_tick(struct strong *strong, struct effects *effects);
void learner_on_durable(struct strong *strong, struct effects *effects);
void learner_on_symbols(struct strong *strong, struct effects *effects, node_id from,
                        const struct message_range_symbols *symbols);
void learner_on_records(struct strong *strong, struct effects *effects, node_id from,
                        const struct message_range_records *records);

#endif
