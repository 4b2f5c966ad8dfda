// The writes that a primary makes on its own: it deletes expired keys (rule 40) and runs background
// tasks (model/store_key.h). Both are found through the expiry index (expiry.h).
//
// Housekeeping yields to clients: it runs in bounded steps, and only while the shard's tail is
// small. A background task also waits while a replica is down, so it never shrinks an in-sync set.
#ifndef BRUSIO_CORE_STRONG_HOUSEKEEPING_H
#define BRUSIO_CORE_STRONG_HOUSEKEEPING_H

#include "core/strong/strong.h"

struct housekeeping *housekeeping_new(void);
void housekeeping_free(struct housekeeping *housekeeping);

void housekeeping_on_map(struct strong *strong);
void housekeeping_tick(struct strong *strong, struct effects *effects);
// Asks for a tick when the next step is due.
void housekeeping_schedule(const struct strong *strong, struct effects *effects);

// Adds the requests to give the slots of a keyspace separate primaries, where that is safe (rule
// 43).
void housekeeping_wants(const struct strong *strong, struct wants *out);

#endif
