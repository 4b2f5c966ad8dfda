// Decides whether a single node in place of Redis admits Redis clients without a password.
//
// Invariants
//  1. Only the tag `redis` and the setting redis-no-password open a node.
//  2. The tag opens only a node that it has created open, and that has never run locked since. A
//     file in the volume records this, so no upgrade, change of tag or lost password opens a node.
#ifndef BRUSIO_CLI_CONTAINER_ADMISSION_H
#define BRUSIO_CLI_CONTAINER_ADMISSION_H

#include "base/settings.h"
#include "cli/container/redis_service.h"
#include "cli/container/volumes.h"

enum admission {
    ADMIT_AS_SET,  // the node's settings decide
    ADMIT_LOCAL,   // clients on loopback and on the Unix socket need no password
    ADMIT_PRIVATE, // nor do those with a private address
};

// Call it before a new node is created. `under_tag` says that the tag applies to this node.
WARN_UNUSED enum err admission_decide(const struct redis_service *service,
                                      const struct settings *settings,
                                      const struct volumes *volumes, bool under_tag,
                                      enum admission *out, struct errmsg *detail);

#endif
