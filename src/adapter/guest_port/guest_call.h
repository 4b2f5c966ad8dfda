// Sends one blocking request to a cluster member's guest port (the TLS listener for peers that do
// not have the cluster key). It is for programs that have no event loop.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_CALL_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_CALL_H

#include "adapter/guest_port/guest_certificate.h"

// Connects to `address` without a certificate, sends `request` and appends the reply to `reply`.
//
// The request is sent only after the server has presented a member's certificate from the
// certificate authority `authority`. Returns ERR_DENIED if the server is a guest, and ERR_NETWORK
// if the connection or the handshake fails, or if no reply arrives in time.
WARN_UNUSED enum err guest_call(const struct signing_key *authority, const char *address,
                                struct slice request, struct buf *reply, struct errmsg *detail);

#endif
