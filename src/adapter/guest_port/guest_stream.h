// Length-prefixed messages over TLS 1.3 on one non-blocking socket of the guest port.
//
// A server must present a certificate of the cluster's certificate authority. A client presents
// one, or none at all. A client verifies the server before it sends its own certificate.
//
// This module neither polls nor closes the socket, and has no timeouts.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_STREAM_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_STREAM_H

#include "adapter/guest_port/guest_certificate.h"

// The size limit of a message from a client that has no certificate.
#define GUEST_ANONYMOUS_BYTES_MAX 1024u

struct gnutls_session_int;

struct guest_stream {
    struct gnutls_session_int *session;
    const struct signing_key *authority; // borrowed
    struct guest_identity peer;          // valid after the handshake
    bool is_client;
    // The peer's certificate was not issued by the expected certificate authority.
    bool is_foreign;
    bool send_is_pending; // GnuTLS holds a record that the socket has not accepted yet
    struct buf input;
    size_t delivered; // bytes of `input` that guest_stream_next has returned
    struct buf output;
    size_t sent; // bytes of `output` that the socket has accepted
};

// Starts a TLS session on `socket`. The stream borrows `credentials` and the certificate
// authority's key. It must not be moved in memory, and must be released even if this function
// fails.
WARN_UNUSED enum err guest_stream_init(struct guest_stream *stream, int socket, bool is_client,
                                       struct gnutls_certificate_credentials_st *credentials,
                                       const struct signing_key *authority);
// Frees the stream's resources. It is safe to call on a zeroed struct.
void guest_stream_release(struct guest_stream *stream);

// The functions below return ERR_RETRY if they must wait for the socket. After any other error
// the stream is unusable.

// Advances the TLS handshake. Returns ERR_FOREIGN if the peer's certificate is from another
// certificate authority, and ERR_DENIED for other failures.
WARN_UNUSED enum err guest_stream_handshake(struct guest_stream *stream);
// Returns whether the handshake waits to write, rather than to read.
bool guest_stream_handshake_writes(const struct guest_stream *stream);

// Reads one TLS record.
WARN_UNUSED enum err guest_stream_read(struct guest_stream *stream);
// Returns the next complete message, which is borrowed until the next guest_stream_read.
WARN_UNUSED enum err guest_stream_next(struct guest_stream *stream, struct slice *out);

// Queues a message for sending. If the output buffer exceeds its limit, the next guest_stream_flush
// fails.
void guest_stream_queue(struct guest_stream *stream, struct slice message);
WARN_UNUSED enum err guest_stream_flush(struct guest_stream *stream);

#endif
