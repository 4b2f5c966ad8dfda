// The primary's side of catch-up, in which a replica (the learner, see learner.h) copies the older
// records that it lacks. The primary compares one range of keys at a time with each learner.
//
// Every answer describes the primary's state as of its newest replication batch. The answer is sent
// after that batch and carries its number (rule 22).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SOURCE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SOURCE_H

#include "core/strong/catch_up/catch_up.h"

void sync_source_release(struct catch_up *catch_up);

// Ends the catch-up sessions that the new cluster map has invalidated, for example because this
// node is no longer the primary or the slots no longer share a replica set.
void sync_source_on_map(struct catch_up *catch_up);

void sync_source_on_open(struct catch_up *catch_up, struct effects *effects, node_id from,
                         const struct message_range_open *open);
void sync_source_on_more(struct catch_up *catch_up, struct effects *effects, node_id from,
                         const struct message_range_more *more);
void sync_source_on_fetch(struct catch_up *catch_up, struct effects *effects, node_id from,
                          const struct message_range_fetch *fetch);

#endif
