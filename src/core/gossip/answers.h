// Handlers for client requests on the local replica of an optimistic (eventually consistent)
// keyspace.
#ifndef BRUSIO_CORE_GOSSIP_ANSWERS_H
#define BRUSIO_CORE_GOSSIP_ANSWERS_H

#include "core/gossip/replica.h"

void answers_read(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request);
void answers_list(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request);
void answers_write(struct gossip *gossip, struct effects *effects, struct replica *replica,
                   uint64_t handle, const struct request *request);
void answers_scan(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  uint64_t handle, const struct request *request);

// Appends a key's live versions as a scan returns them. Fails as space_read does.
WARN_UNUSED enum err answers_append_versions(struct space *space, struct slice key,
                                             struct buf *out);

// Writes or lists node-local client settings (REQUEST_KEEP, REQUEST_KEPT), which are never
// replicated. A listing stops after a few MiB and returns a cursor at which to continue. The
// cursor's slot is always 0.
void answers_own(struct gossip *gossip, struct effects *effects, uint64_t handle,
                 const struct request *request);

// The setting in which a guest keeps a new display name until a member has stored it. The value is
// the name followed by a NUL, because an empty value would remove the setting.
#define SETTING_PENDING_NAME "pending-name"

// Reads a node-local setting, and returns false if it is not set. `*value` is never empty. It
// points into the store, and stays valid as long as a result of overlay_get does.
bool answers_find_setting(const struct gossip *gossip, struct slice key, struct slice *value);
void answers_remove_setting(struct gossip *gossip, struct effects *effects, struct slice key);

#endif
