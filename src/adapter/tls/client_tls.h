// TLS for clients that are no HTTP clients, with the certificate of certificate.h.
//
// Promise: 1.2 or 1.3, and a handshake without waiting: until it is done nothing can be read. Each
// connection keeps the certificate that it began with.
#ifndef BRUSIO_ADAPTER_TLS_CLIENT_TLS_H
#define BRUSIO_ADAPTER_TLS_CLIENT_TLS_H

#include "port/pipe.h"

// certificate_load has succeeded before the first connection begins.
extern const struct pipe_ops client_tls_ops;

#endif
