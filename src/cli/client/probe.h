// Finds an endpoint that responds, by sending staggered requests to /livez.
//
// The second endpoint is tried after `patience_ms` and each further one shortly afterwards, while
// the earlier requests stay open. If all earlier requests have failed, the next one starts
// immediately. The first reply wins, whatever its status.
#ifndef BRUSIO_CLI_CLIENT_PROBE_H
#define BRUSIO_CLI_CLIENT_PROBE_H

#include "cli/client/client.h"

// Starts with endpoint `first`, and sets `found` to the index of the first endpoint that replies.
// Returns ERR_NETWORK if no endpoint replies within `timeout_ms`, ERR_RETRY after an interrupt, or
// ERR_INVALID for a malformed address. `multi` is a borrowed libcurl pool without running
// transfers, whose connections the probe shares, or NULL.
WARN_UNUSED enum err probe_endpoints(void *multi, const struct target *target, size_t first,
                                     uint64_t patience_ms, long timeout_ms, size_t *found,
                                     struct errmsg *detail);

// Returns advice to append to an error about a connection that `endpoint` has closed without a
// reply, or "". An HTTPS port closes a connection that does not begin with a TLS handshake.
const char *probe_https_advice(const char *endpoint);

#endif
