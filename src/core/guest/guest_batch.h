// Selects the operations to send over a guest connection, one batch at a time.
//
// The sender keeps no cursor. The side that drives the transfer adds each batch's covered dots to
// the set that the receiver has, and asks for the next batch until one is the last. The last batch
// has everything that the sender stores and the receiver still lacks at that moment (rule R11).
#ifndef BRUSIO_CORE_GUEST_GUEST_BATCH_H
#define BRUSIO_CORE_GUEST_GUEST_BATCH_H

#include "core/guest/guest_access.h"

#define GUEST_BATCH_BYTES (256u << 10)
#define GUEST_PULL_OPERATIONS 2048u
// A member verifies the signatures of an upload on its event loop, so uploads are small. Operations
// with the same dot stay together, which can make a batch longer than GUEST_PUSH_OPERATIONS.
#define GUEST_PUSH_OPERATIONS 128u
#define GUEST_PUSH_OPERATIONS_MAX 256u

// Dots of operations, and dots of bare headers that arrived without their operation (strays).
struct guest_progress {
    struct knowledge known;
    struct knowledge strays;
};

void guest_progress_release(struct guest_progress *progress);
// Returns false if a set would exceed its limits.
WARN_UNUSED bool guest_progress_add(struct guest_progress *to, const struct guest_progress *from);

struct guest_batch {
    struct buf operations;
    struct guest_progress covered;
    bool is_last;
};

// Collects the next operations that `receiver` may get from this node and lacks according to
// `have`. The batch must be released even after an error of the store.
WARN_UNUSED enum err guest_batch_collect(const struct guest_local *local,
                                         const struct guest_access *receiver,
                                         const struct guest_progress *have, uint32_t operations_max,
                                         struct guest_batch *out);
void guest_batch_release(struct guest_batch *batch);

#endif
