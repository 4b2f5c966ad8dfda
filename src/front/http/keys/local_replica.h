// Access to this node's replica of an optimistic keyspace, for handlers that read it directly and
// may wait for it to change. A function that returns false or NULL has responded with an error.
#ifndef BRUSIO_FRONT_HTTP_KEYS_LOCAL_REPLICA_H
#define BRUSIO_FRONT_HTTP_KEYS_LOCAL_REPLICA_H

#include "core/space/write_status.h"
#include "front/http/server/target.h"

// Returns the replica with this space ID, or NULL without a response if it is gone. It is borrowed
// until control returns to the event loop.
struct space *local_replica_find(const struct exchange *exchange, uint64_t id);
struct space *local_replica_require(struct exchange *exchange, uint64_t id);

// Returns whether damage may have removed a key with this prefix (rule R17). It does not respond.
bool local_replica_lacks_keys(struct space *space, struct slice prefix);
bool local_replica_require_intact(struct exchange *exchange, struct space *space,
                                  struct slice prefix);

// Converts the parameter `wait` to a deadline, which has passed if the parameter is absent.
bool local_replica_take_wait(struct exchange *exchange, uint64_t *deadline_us);

// Appends the JSON members that describe a write of a first-wins keyspace, without braces.
void local_replica_append_write(struct buf *out, struct write_id write,
                                const struct write_status *status, bool with_value);

#endif
