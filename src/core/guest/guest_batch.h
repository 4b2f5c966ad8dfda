// Selects the operations to send over a guest connection, one batch at a time.
//
// The sender keeps no cursor. The client side of the connection tracks the set of operation IDs
// (dots) that the receiver has. It adds the IDs that each batch covers to that set, and asks for
// further batches until one is marked as the last. The last batch has everything that the sender
// stores and the receiver still lacks at that moment (rule R11).
#ifndef BRUSIO_CORE_GUEST_GUEST_BATCH_H
#define BRUSIO_CORE_GUEST_GUEST_BATCH_H

#include "core/guest/guest_access.h"

#define GUEST_BATCH_BYTES (256u << 10)
#define GUEST_PULL_OPERATIONS 2048u
// The number of operations in one upload from a guest. It is small because a member verifies their
// signatures on its event loop. Operations with the same ID (dot) are never split across batches,
// so a batch can exceed GUEST_PUSH_OPERATIONS.
#define GUEST_PUSH_OPERATIONS 128u
#define GUEST_PUSH_OPERATIONS_MAX 256u

// The operation IDs (dots) that a receiver has. `known` lists applied operations. `strays` lists
// superseded operations of which only the header has arrived.
struct guest_progress {
    struct knowledge known;
    struct knowledge strays;
};

void guest_progress_release(struct guest_progress *progress);
// Merges the operation IDs of `from` into `to`. Returns false if a set would exceed its size limit.
WARN_UNUSED bool guest_progress_add(struct guest_progress *to, const struct guest_progress *from);

struct guest_batch {
    struct buf operations;
    struct guest_progress covered;
    uint64_t id; // a hash of the operations' IDs and forms, from 1 to INT64_MAX
    bool is_last;
};

// A guest uploads to a member in two rounds, so that a refusal of another person's operation does
// not count against its own upload. All other transfers have one round.
enum guest_batch_scope { GUEST_BATCH_ALL, GUEST_BATCH_OWN, GUEST_BATCH_RELAYED };

struct guest_batch_request {
    const struct guest_progress *have; // the operations that the receiver already has
    enum guest_batch_scope scope;
    uint32_t operations_max;
    // Only a single operation or transaction exceeds this size, or GUEST_BATCH_BYTES. It then has a
    // batch of its own, which is the same at every attempt.
    size_t bytes_max;
};

// Collects the next batch of operations that `receiver` may get from this node. The caller must
// release `out` even if this function fails.
WARN_UNUSED enum err guest_batch_collect(struct guest_local *local,
                                         const struct guest_access *receiver,
                                         const struct guest_batch_request *request,
                                         struct guest_batch *out);
// Collects the first queued writes that a member lacks, and at most as many as it accepts for one
// key (rule R49). The batch is never the last, and covers nothing. The caller must release `out`.
WARN_UNUSED enum err guest_batch_collect_queued(struct space *space,
                                                const struct guest_batch_request *request,
                                                struct guest_batch *out);
// Collects the queued writes from `position` on that a member lacks, for its backlog, and moves
// `position` past them. They never exceed `request->bytes_max`, so the batch can be empty. The
// caller must release `out`.
WARN_UNUSED enum err guest_batch_collect_backlog(struct space *space, uint64_t *position,
                                                 const struct guest_batch_request *request,
                                                 struct guest_batch *out);
void guest_batch_release(struct guest_batch *batch);

#endif
