// Lets a Redis with `appendonly yes` load the node's snapshot, if the user goes back to it.
//
// Such a Redis ignores its snapshot, and would return to the keys that it had before the node's
// first start. An append-only file may consist of just a snapshot, so the node's takes its place.
// Each step replaces a file atomically, and Redis can load the result of any step.
#ifndef BRUSIO_CLI_CONTAINER_WAY_BACK_H
#define BRUSIO_CLI_CONTAINER_WAY_BACK_H

#include "cli/container/redis_service.h"

// `id` must differ from that of the previous snapshot. The parts that Redis has named stay in the
// directory of a multi-part file, but the manifest omits them.
WARN_UNUSED enum err way_back_replace_log(const struct redis_files *files, uint64_t id,
                                          struct errmsg *detail);

// Replaces `to` with a hard link to `from`, or with a copy if the file system has no such links.
WARN_UNUSED enum err way_back_link(const char *from, const char *to, struct errmsg *detail);

#endif
