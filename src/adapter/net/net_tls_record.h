// TLS 1.3 record protection (RFC 8446, section 5.2) with the keys of a GnuTLS session, which GnuTLS
// exports for this purpose. gnutls_record_send and gnutls_record_recv copy each byte four times and
// allocate for each record. These functions encrypt from the message and decrypt into the message.
//
// Invariants
//  1. A sequence number, and thus a nonce, is used once with each key.
//  2. The session's own sequence numbers are out of date. net_tls_set_sequence must precede each
//     record that the session processes, and net_tls_cipher_load must follow it.
#ifndef BRUSIO_ADAPTER_NET_NET_TLS_RECORD_H
#define BRUSIO_ADAPTER_NET_NET_TLS_RECORD_H

#include "base/rope.h"

// The maximum plaintext size of a TLS record, without and with its content type.
#define NET_TLS_RECORD_BYTES (16u << 10)
#define NET_TLS_OPENED_BYTES (NET_TLS_RECORD_BYTES + 1)
#define NET_TLS_NONCE_BYTES 12

// The structs behind gnutls_session_t and gnutls_aead_cipher_hd_t.
struct gnutls_session_int;
struct api_aead_cipher_hd_st;

enum net_tls_direction { NET_TLS_WRITING, NET_TLS_READING };

// The key of one direction. All zeros before the first net_tls_cipher_load.
struct net_tls_cipher {
    struct api_aead_cipher_hd_st *handle;
    uint8_t iv[NET_TLS_NONCE_BYTES];
    uint64_t sequence; // of the next record
};

struct net_tls_record {
    size_t sealed_bytes; // the record's size in the input
    bool is_data;        // false for a handshake message or an alert
    struct slice plain;
};

// Takes the session's current key and sequence number. Both functions return ERR_IO if GnuTLS
// fails.
WARN_UNUSED enum err net_tls_cipher_load(struct net_tls_cipher *cipher,
                                         struct gnutls_session_int *session,
                                         enum net_tls_direction direction);
WARN_UNUSED enum err net_tls_set_sequence(struct gnutls_session_int *session,
                                          enum net_tls_direction direction, uint64_t sequence);
void net_tls_cipher_release(struct net_tls_cipher *cipher);

// Removes the bytes of one record from the front of `plain`, and appends the record to `out`.
// Returns ERR_IO if `out` is full or GnuTLS fails.
WARN_UNUSED enum err net_tls_record_seal(struct net_tls_cipher *cipher, struct rope_view *plain,
                                         struct buf *out);

// Decrypts the record at the front of `input` into `into`, which has room for NET_TLS_OPENED_BYTES.
// Returns ERR_RETRY if the record is incomplete, and ERR_INVALID if it is malformed or fails
// authentication.
WARN_UNUSED enum err net_tls_record_open(struct net_tls_cipher *cipher, struct slice input,
                                         uint8_t *into, struct net_tls_record *out);

#endif
