// The side of a catch-up or a repair from which another node copies (transfer.h).
//
// Every answer describes this node's state as of its newest replication batch, and carries that
// batch's number. A primary sends the answer after the batch (rule 22).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SOURCE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_SYNC_SOURCE_H

#include "core/strong/catch_up/catch_up.h"

void sync_source_on_message(struct catch_up *catch_up, struct effects *effects, node_id from,
                            const struct message *message);

// Performs one step for each request that could not be answered at once.
void sync_source_continue(struct catch_up *catch_up, struct effects *effects);

#endif
