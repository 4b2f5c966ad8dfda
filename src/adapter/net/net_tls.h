// TLS 1.3 for one connection between nodes. It works on buffers and performs no I/O.
//
// Both ends have already proven that they know the cluster key (net_handshake.h). Session keys are
// derived from that key, both nonces and an ephemeral key exchange. This gives forward secrecy: a
// cluster key that is stolen later does not decrypt recorded traffic.
//
// GnuTLS performs the handshake and all key updates. Records of application data are encrypted and
// decrypted with its ciphers, but outside its session (net_tls_record.h).
//
// Invariants
//  1. Received bytes are decrypted in order, and only once.
//  2. After net_tls_decrypt returns ERR_RETRY, at most one read's worth of input is buffered.
#ifndef BRUSIO_ADAPTER_NET_NET_TLS_H
#define BRUSIO_ADAPTER_NET_NET_TLS_H

#include "adapter/net/net_handshake.h"
#include "adapter/net/net_tls_record.h"

// The most that a caller of net_tls_reserve may ask for.
#define NET_TLS_READ_BYTES_MAX (224u << 10)

struct net_tls;

// Creates the TLS session for a connection that has completed `handshake`. The caller frees `*out`
// with net_tls_free. Returns ERR_IO if GnuTLS fails.
WARN_UNUSED enum err net_tls_new(const struct net_handshake *handshake, struct net_tls **out);
void net_tls_free(struct net_tls *tls); // accepts NULL

// net_tls_reserve returns a buffer into which the caller reads up to `length` bytes from the
// socket. The caller then passes the number of bytes read to net_tls_received.
uint8_t *net_tls_reserve(struct net_tls *tls, size_t length);
void net_tls_received(struct net_tls *tls, size_t length);

// Advances the TLS handshake and appends outgoing bytes to `out`. Returns ERR_RETRY if it needs
// more input.
WARN_UNUSED enum err net_tls_handshake(struct net_tls *tls, struct buf *out);

// Decrypts one record of application data. `into` must have room for NET_TLS_OPENED_BYTES. Returns
// ERR_RETRY if no complete record is buffered, and ERR_INVALID if the record fails authentication.
WARN_UNUSED enum err net_tls_decrypt(struct net_tls *tls, uint8_t *into, size_t *length);

// Encrypts `plain` and appends the TLS records to `out`.
WARN_UNUSED enum err net_tls_encrypt(struct net_tls *tls, struct rope_view plain, struct buf *out);

#endif
