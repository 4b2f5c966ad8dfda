// Finds the first-wins decisions that a device had before a restore or a rollback, and that its
// cluster has lost (rule R45). It reads both replicas once, and writes nothing.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_DECISIONS_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_DECISIONS_H

#include "core/guest/recovery/guest_former.h"
#include "core/guest/recovery/lost_list.h"

typedef void lost_decision_visit(void *context, const struct lost_decision *decision);

// `store` was set aside, and has the replica `former`. `current` has been downloaded since. If that
// keyspace is paused, this sets `former->upload.list`, unless the list is too large. `visit` may be
// NULL.
WARN_UNUSED enum err guest_decisions_find_lost(const struct store *store,
                                               struct guest_former *former, struct replica *current,
                                               lost_decision_visit *visit, void *context);

#endif
