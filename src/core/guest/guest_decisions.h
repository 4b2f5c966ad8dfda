// Finds the first-wins decisions that a device had before a restore or a rollback, and that its
// cluster has lost (rule R45). It reads both replicas once, and writes nothing.
#ifndef BRUSIO_CORE_GUEST_GUEST_DECISIONS_H
#define BRUSIO_CORE_GUEST_GUEST_DECISIONS_H

#include "core/space/outcome.h"

// Its slices are borrowed for the duration of the callback.
struct lost_decision {
    enum {
        LOST_PUT,      // the write was its key's final value
        LOST_DELETE,   // the write is final again, although it had been deleted
        LOST_REJECTION // the write was rejected, and not dismissed
    } kind;
    struct write_id write;
    struct slice value;
    uint64_t expiry_ms;
};

typedef void lost_decision_visit(void *context, const struct lost_decision *decision);

// `store` was set aside, and has the replica `former_id`. `current` has been downloaded since.
WARN_UNUSED enum err guest_decisions_find_lost(const struct store *store, uint64_t former_id,
                                               struct space *current, lost_decision_visit *visit,
                                               void *context);

#endif
