// Which of a cluster's endpoints answers now.
//
// Promise: one endpoint is asked after the other, each while those before it may still answer: the
// second after `patience_ms`, the others a little later, and each at once when all before it have
// failed. The first answer counts, whatever it says. Nothing is changed by asking.
#ifndef BRUSIO_CLI_CLIENT_PROBE_H
#define BRUSIO_CLI_CLIENT_PROBE_H

#include "cli/client/client.h"

// Begins with endpoint `first`. ERR_NETWORK when none can be reached, ERR_TIMEOUT when none has
// answered after `timeout_ms`, ERR_RETRY when interrupted, ERR_INVALID when one is no address.
WARN_UNUSED enum err probe_endpoints(const struct target *target, size_t first,
                                     uint64_t patience_ms, long timeout_ms, size_t *found,
                                     struct errmsg *detail);

#endif
