#include "adapter/guest_port/guest_stream.h"

#include <gnutls/gnutls.h>

enum {
    LENGTH_BYTES = 4,
    RECORD_BYTES = 16 << 10,
    IDLE_BYTES_MAX = 64 << 10, // an empty buffer is freed if it is larger than this
    BUFFER_BYTES_MAX = GUEST_MESSAGE_BYTES_MAX + 2 * RECORD_BYTES
};

static const char priorities[] =
    "NONE:+VERS-TLS1.3:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:+AEAD:+GROUP-X25519:"
    "+SIGN-EDDSA-ED25519:+CTYPE-X509";

static int verify_peer(gnutls_session_t session)
{
    struct guest_stream *stream = gnutls_session_get_ptr(session);
    unsigned count = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);
    if (chain == NULL && !stream->is_client)
        return 0;
    stream->is_foreign =
        chain == NULL || count != 2 ||
        guest_certificate_verify(stream->authority, slice_of(chain[0].data, chain[0].size),
                                 slice_of(chain[1].data, chain[1].size), &stream->peer) != ERR_OK;
    return stream->is_foreign ? GNUTLS_E_CERTIFICATE_ERROR : 0;
}

enum err guest_stream_init(struct guest_stream *stream, int socket, bool is_client,
                           struct gnutls_certificate_credentials_st *credentials,
                           const struct signing_key *authority)
{
    unsigned side = is_client ? GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT : GNUTLS_SERVER;
    *stream = (struct guest_stream){.authority = authority, .is_client = is_client};
    buf_init(&stream->input, BUFFER_BYTES_MAX);
    buf_init(&stream->output, BUFFER_BYTES_MAX);
    if (gnutls_init(&stream->session,
                    side | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS) != 0 ||
        gnutls_priority_set_direct(stream->session, priorities, NULL) != 0 ||
        gnutls_credentials_set(stream->session, GNUTLS_CRD_CERTIFICATE, credentials) != 0)
        return ERR_IO;
    if (!is_client)
        gnutls_certificate_server_set_request(stream->session, GNUTLS_CERT_REQUEST);
    gnutls_session_set_ptr(stream->session, stream);
    gnutls_session_set_verify_function(stream->session, verify_peer);
    gnutls_transport_set_int(stream->session, socket);
    gnutls_handshake_set_timeout(stream->session, GNUTLS_INDEFINITE_TIMEOUT);
    return ERR_OK;
}

void guest_stream_release(struct guest_stream *stream)
{
    if (stream->session != NULL)
        gnutls_deinit(stream->session);
    buf_release(&stream->input);
    buf_release(&stream->output);
}

static bool must_wait(ssize_t result)
{
    return result == GNUTLS_E_AGAIN || result == GNUTLS_E_INTERRUPTED;
}

enum err guest_stream_handshake(struct guest_stream *stream)
{
    int result = gnutls_handshake(stream->session);
    if (result == 0)
        return ERR_OK;
    if (must_wait(result))
        return ERR_RETRY;
    (void)gnutls_alert_send_appropriate(stream->session, result);
    return stream->is_foreign ? ERR_FOREIGN : ERR_DENIED;
}

bool guest_stream_handshake_writes(const struct guest_stream *stream)
{
    return gnutls_record_get_direction(stream->session) == 1;
}

static void consume(struct buf *buffer, size_t *used)
{
    buf_consume(buffer, *used);
    *used = 0;
    if (buffer->length > 0 || buffer->capacity <= IDLE_BYTES_MAX)
        return;
    buf_release(buffer);
    buf_init(buffer, BUFFER_BYTES_MAX);
}

enum err guest_stream_read(struct guest_stream *stream)
{
    uint8_t record[RECORD_BYTES];
    if (stream->delivered > 0)
        consume(&stream->input, &stream->delivered);
    ssize_t length = gnutls_record_recv(stream->session, record, sizeof record);
    if (length <= 0)
        return must_wait(length) ? ERR_RETRY : ERR_NETWORK;
    buf_append(&stream->input, record, (size_t)length);
    return stream->input.overflown ? ERR_TOO_LARGE : ERR_OK;
}

enum err guest_stream_next(struct guest_stream *stream, struct slice *out)
{
    size_t left = stream->input.length - stream->delivered;
    if (left < LENGTH_BYTES)
        return ERR_RETRY;
    struct cursor in = cursor_of(slice_of(stream->input.bytes + stream->delivered, left));
    uint32_t length = cursor_u32_be(&in);
    bool is_anonymous = stream->peer.role == GUEST_ROLE_ANONYMOUS;
    if (length > (is_anonymous ? GUEST_ANONYMOUS_BYTES_MAX : GUEST_MESSAGE_BYTES_MAX))
        return ERR_TOO_LARGE;
    if (cursor_left(&in) < length)
        return ERR_RETRY;
    *out = cursor_bytes(&in, length);
    stream->delivered += LENGTH_BYTES + length;
    return ERR_OK;
}

void guest_stream_queue(struct guest_stream *stream, struct slice message)
{
    buf_append_u32_be(&stream->output, (uint32_t)message.length);
    buf_append_slice(&stream->output, message);
}

enum err guest_stream_flush(struct guest_stream *stream)
{
    struct buf *output = &stream->output;
    if (output->overflown)
        return ERR_TOO_LARGE;
    while (stream->sent < output->length) {
        // After GNUTLS_E_AGAIN, a call without data sends the record that is already encrypted.
        ssize_t length = stream->send_is_pending
                             ? gnutls_record_send(stream->session, NULL, 0)
                             : gnutls_record_send(stream->session, output->bytes + stream->sent,
                                                  output->length - stream->sent);
        stream->send_is_pending = must_wait(length);
        if (length < 0)
            return stream->send_is_pending ? ERR_RETRY : ERR_NETWORK;
        stream->sent += (size_t)length;
    }
    consume(output, &stream->sent);
    return ERR_OK;
}
