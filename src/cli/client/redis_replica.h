// Receives a snapshot and then the replication stream of a Redis or Valkey primary, as a replica.
//
// A thread copies the stream to a temporary file as fast as it arrives, because the primary drops a
// replica that lets its buffer grow. After a lost connection, the thread resumes at the next byte.
// After a failover, it continues through the former primary, or else with the promoted replica.
// Positions count the bytes of the stream since the snapshot.
#ifndef BRUSIO_CLI_CLIENT_REDIS_REPLICA_H
#define BRUSIO_CLI_CLIENT_REDIS_REPLICA_H

#include "cli/client/redis_snapshot.h"

struct redis_replica;

// Writes the snapshot to the empty `file`, rewinds it, and starts the thread. The caller closes
// `*out`, also after an error.
WARN_UNUSED enum err redis_replica_open(const char *url, FILE *file, struct progress *progress,
                                        struct redis_snapshot *snapshot, struct redis_replica **out,
                                        struct errmsg *detail);
// Accepts NULL.
void redis_replica_close(struct redis_replica *replica);

// Appends the next bytes of the stream, if any have arrived. Fails only when no more will. Returns
// ERR_MISMATCH if the primary has discarded a part of the stream, so that a new snapshot is needed.
WARN_UNUSED enum err redis_replica_read(struct redis_replica *replica, struct buf *out,
                                        struct errmsg *detail);

// Sets the position that the primary is told, and that its INFO and WAIT commands use.
void redis_replica_acknowledge(struct redis_replica *replica, uint64_t position);

uint64_t redis_replica_received(const struct redis_replica *replica);
bool redis_replica_is_connected(const struct redis_replica *replica);

// Asks the primary, over another connection, for the position at which its stream ends now.
// Returns ERR_FOREIGN if the server has become a replica, and its primary cannot tell.
WARN_UNUSED enum err redis_replica_find_end(struct redis_replica *replica, uint64_t *position,
                                            struct errmsg *detail);

#endif
