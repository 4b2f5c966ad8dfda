// Answers a coordinator's request for this store's prefixes of one keyspace (rule 28).
//
// The answer comes from the digests in memory, which have the newest version of each slot. Only
// slots whose digests were lost or stored without versions, and that no write has touched since,
// need a scan of their records.
#ifndef BRUSIO_CORE_STRONG_STORAGE_PREFIX_ANSWER_H
#define BRUSIO_CORE_STRONG_STORAGE_PREFIX_ANSWER_H

#include "core/strong/storage/storage.h"

// `is_intact` says that the store has all that it has synced. A request that arrives during a scan
// is ignored, because the coordinator repeats it.
void prefix_answer_begin(struct storage *storage, struct effects *effects, uint64_t peer,
                         const struct message_prefix_want *want, bool is_intact);

// Continues a scan that did not fit into one step.
void prefix_answer_tick(struct storage *storage, struct effects *effects);

#endif
