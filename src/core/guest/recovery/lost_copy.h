// Lists a device's copies of the keys that damage has removed from a cluster's only member (rule
// R51). The result has the format of a list of lost decisions, and is merged like one.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_LOST_COPY_H
#define BRUSIO_CORE_GUEST_RECOVERY_LOST_COPY_H

#include "core/space/space.h"

// `keys` is the member's list of lost keys (key_list.h), and may be any bytes. Replaces `out` with
// the pieces of the list, or empties it after an error.
WARN_UNUSED enum err lost_copy_list(struct space *space, struct slice keys, struct buf *out);
// Like lost_copy_list, but lists every key of the replica.
WARN_UNUSED enum err lost_copy_list_all(struct space *space, struct buf *out);

#endif
