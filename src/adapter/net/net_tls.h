// The bytes of one connection between nodes, sealed by TLS 1.3.
//
// Promise: bytes in, bytes out, no I/O. Both ends have proven that they know the cluster key
// (net_handshake.h); what seals is made from that key, from both nonces, and from fresh keys of
// each end, so that who learns the cluster key later reads nothing of what went before.
//
// Invariants
//  1. What net_tls_room gave and net_tls_came counted is opened in order, and nothing twice.
//  2. `came` holds one read at most when net_tls_open has said ERR_RETRY.
#ifndef BRUSIO_ADAPTER_NET_NET_TLS_H
#define BRUSIO_ADAPTER_NET_NET_TLS_H

#include "adapter/net/net_handshake.h"

// The most that one record holds.
#define NET_TLS_RECORD_BYTES (16u << 10)

struct net_tls;

// To be ended by net_tls_free. ERR_IO when the library fails.
WARN_UNUSED enum err net_tls_new(const struct net_handshake *handshake, struct net_tls **out);
void net_tls_free(struct net_tls *tls); // NULL is fine

// Where `length` more bytes of the other end may be written; net_tls_came tells how many were.
uint8_t *net_tls_room(struct net_tls *tls, size_t length);
void net_tls_came(struct net_tls *tls, size_t length);

// Goes on with the handshake, as far as what came allows; appends what is to be sent to `out`.
// ERR_RETRY: more has to come.
WARN_UNUSED enum err net_tls_shake(struct net_tls *tls, struct buf *out);

// Opens up to `room` bytes, one record at most. ERR_RETRY: there is none that is whole;
// ERR_INVALID: it was not sealed by the other end.
WARN_UNUSED enum err net_tls_open(struct net_tls *tls, uint8_t *into, size_t room, size_t *length);

// Appends the bytes to `out`, sealed.
WARN_UNUSED enum err net_tls_seal(struct net_tls *tls, struct slice plain, struct buf *out);

#endif
