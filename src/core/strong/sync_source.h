// The primary's side of catch-up (learner.h). It keeps one range per learner.
//
// Every answer is sent behind the shard's newest batch and names that batch. It describes the
// primary's state as of that batch (rule 22).
#ifndef BRUSIO_CORE_STRONG_SYNC_SOURCE_H
#define BRUSIO_CORE_STRONG_SYNC_SOURCE_H

#include "core/strong/strong.h"

void sync_source_release(struct strong *strong);

// Ends the sessions of joins that this node no longer serves as one shard.
void sync_source_on_map(struct strong *strong);

void sync_source_on_open(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_range_open *open);
void sync_source_on_more(struct strong *strong, struct effects *effects, node_id from,
                         const struct message_range_more *more);
void sync_source_on_fetch(struct strong *strong, struct effects *effects, node_id from,
                          const struct message_range_fetch *fetch);

#endif
