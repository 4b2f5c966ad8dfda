// Server-side TLS for client connections, using the certificate in certificate.h.
//
// HTTPS and the Redis ports share one policy: TLS 1.2 or 1.3 only (RFC 8996). certificate_load must
// have succeeded before the first connection is accepted.
#ifndef BRUSIO_ADAPTER_TLS_CLIENT_TLS_H
#define BRUSIO_ADAPTER_TLS_CLIENT_TLS_H

#include "port/pipe.h"

// Non-blocking TLS for the Redis ports. The first calls to `receive` perform the handshake.
extern const struct pipe_ops client_tls_ops;

// The HTTP library (libmicrohttpd) creates its own GnuTLS sessions. It needs the priority string
// and the certificate callback, which is a gnutls_certificate_retrieve_function3.
extern const char client_tls_priorities[];
void *client_tls_certificate_callback(void);

#endif
