// Turns the tentative writes of a first-wins keyspace into the operations that decide them
// (rule R30). A *round* visits every key that has tentative writes, in one or more batches.
//
// This module applies nothing. The caller applies each batch before it asks for the next, or else
// releases the state and starts with a zeroed one.
#ifndef BRUSIO_CORE_SPACE_DECISION_BATCH_H
#define BRUSIO_CORE_SPACE_DECISION_BATCH_H

#include "core/space/decision_builder.h"

struct decision_batches {
    struct decision_origins origins;
    bool is_in_round;
    bool has_full_window; // the round has decided so many writes that a device may have queued more
    uint16_t slot;        // the round continues after this key
    uint16_t key_bytes;
    uint8_t key[KEY_BYTES_MAX];
    struct knowledge known;    // at the start of the round
    struct knowledge waiting;  // the tentative writes that the round could not decide
    struct knowledge examined; // for outcomes to forget
};

void decision_batches_release(struct decision_batches *batches);

// Appends the encoded operations of the next batch, which may be empty. At the end of a round, it
// clears `is_in_round`, and adds the operations that need no further decision to `settled`.
WARN_UNUSED enum err decision_batch_make(struct decision_batches *batches, struct space *space,
                                         struct knowledge *settled, struct buf *out);

// Appends a batch that replaces the final values that had expired by `until_ms` with expiry
// markers. `keys` are distinct, and each has a length prefix. Those that fail or do not fit are
// skipped. The batch also removes the outcomes that are past their retention period.
WARN_UNUSED enum err decision_batch_expire(struct decision_batches *batches, struct space *space,
                                           struct slice keys, uint64_t until_ms, struct buf *out);

#endif
