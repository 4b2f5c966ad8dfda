// What a member accepts from a device for a keyspace, in addition to the checks of the origin, the
// context and the quota that apply to all guests (rule R45).
#ifndef BRUSIO_CORE_GUEST_GUEST_UPLOAD_H
#define BRUSIO_CORE_GUEST_GUEST_UPLOAD_H

#include "core/space/space.h"

// Returns whether the operation is one that a client's request on a device can create. A refused
// operation may be allowed later, when the writes that it depends on have arrived.
bool guest_upload_is_allowed(struct space *space, const struct operation *operation,
                             enum operation_form form);

// Removes an operation's references to writes that `space` lacks, because a restore has lost them.
void guest_upload_unlink(struct space *space, struct operation *operation);

// Returns whether the primary can decide a write that waits for this one. The key must be loaded.
bool guest_upload_is_present(struct space *space, struct slice key, struct stamp version);

#endif
