#include "adapter/net/net_tls.h"

#include "base/check.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>

// The input buffer must hold the bytes of one socket read, plus an incomplete TLS record from the
// previous read.
enum { INPUT_BYTES_MAX = 1 << 20 };

// The key is replaced after this many records, as GnuTLS would do (RFC 8446, section 5.5).
enum { RECORDS_PER_KEY = 1 << 24 };

static const char priorities[] =
    "NONE:+VERS-TLS1.3:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:+AEAD:+ECDHE-PSK:+DHE-PSK:"
    "+GROUP-X25519:+GROUP-SECP256R1:+SIGN-ALL";

struct net_tls {
    gnutls_session_t session; // must be first: a test uses it as a peer without net_tls_record
    gnutls_psk_client_credentials_t initiator;
    gnutls_psk_server_credentials_t acceptor;
    uint8_t secret[NET_PROOF_BYTES];
    struct buf input;
    size_t consumed; // bytes of `input` that have been processed
    size_t offered;  // GnuTLS may read `input` up to this offset
    struct buf *out; // where GnuTLS writes; NULL while it may not
    struct net_tls_cipher reading;
    struct net_tls_cipher writing;
    bool owes_key_update; // the peer has asked for one
};

// --- GnuTLS callbacks

static ssize_t pull(gnutls_transport_ptr_t pointer, void *into, size_t room)
{
    struct net_tls *tls = pointer;
    size_t left = tls->offered - tls->consumed;
    size_t length = left < room ? left : room;
    if (length == 0) {
        gnutls_transport_set_errno(tls->session, EAGAIN);
        return -1;
    }
    memcpy(into, tls->input.bytes + tls->consumed, length);
    tls->consumed += length;
    return (ssize_t)length;
}

static int pull_waits(gnutls_transport_ptr_t pointer, unsigned ms)
{
    const struct net_tls *tls = pointer;
    (void)ms;
    return tls->offered > tls->consumed;
}

static ssize_t push(gnutls_transport_ptr_t pointer, const giovec_t *pieces, int count)
{
    struct net_tls *tls = pointer;
    ssize_t length = 0;
    if (tls->out == NULL) {
        gnutls_transport_set_errno(tls->session, EPIPE);
        return -1;
    }
    for (int i = 0; i < count; i++) {
        buf_append(tls->out, pieces[i].iov_base, pieces[i].iov_len);
        length += (ssize_t)pieces[i].iov_len;
    }
    return length;
}

static int provide_secret(gnutls_session_t session, const char *name, gnutls_datum_t *out)
{
    const struct net_tls *tls = gnutls_session_get_ptr(session);
    (void)name;
    out->data = gnutls_malloc(sizeof tls->secret); // GnuTLS frees this copy
    if (out->data == NULL)
        return -1;
    memcpy(out->data, tls->secret, sizeof tls->secret);
    out->size = sizeof tls->secret;
    return 0;
}

// --- setup and teardown

static int set_credentials(struct net_tls *tls, enum net_role role)
{
    const gnutls_datum_t secret = {.data = tls->secret, .size = sizeof tls->secret};
    int failed;
    if (role == NET_INITIATOR) {
        failed = gnutls_psk_allocate_client_credentials(&tls->initiator);
        if (failed == 0)
            failed = gnutls_psk_set_client_credentials(tls->initiator, "node", &secret,
                                                       GNUTLS_PSK_KEY_RAW);
        return failed == 0 ? gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, tls->initiator)
                           : failed;
    }
    failed = gnutls_psk_allocate_server_credentials(&tls->acceptor);
    if (failed != 0)
        return failed;
    gnutls_psk_set_server_credentials_function(tls->acceptor, provide_secret);
    return gnutls_credentials_set(tls->session, GNUTLS_CRD_PSK, tls->acceptor);
}

enum err net_tls_new(const struct net_handshake *handshake, struct net_tls **out)
{
    unsigned side = handshake->role == NET_INITIATOR ? GNUTLS_CLIENT : GNUTLS_SERVER;
    struct net_tls *tls = memory_zeroed(1, sizeof *tls);
    buf_init(&tls->input, INPUT_BYTES_MAX);
    enum err error = net_handshake_secret(handshake, tls->secret);
    if (error == ERR_OK && (gnutls_init(&tls->session, side | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL |
                                                           GNUTLS_NO_TICKETS) != 0 ||
                            gnutls_priority_set_direct(tls->session, priorities, NULL) != 0 ||
                            set_credentials(tls, handshake->role) != 0))
        error = ERR_IO;
    if (error != ERR_OK) {
        net_tls_free(tls);
        return error;
    }
    gnutls_session_set_ptr(tls->session, tls);
    gnutls_transport_set_ptr(tls->session, tls);
    gnutls_transport_set_pull_function(tls->session, pull);
    gnutls_transport_set_pull_timeout_function(tls->session, pull_waits);
    gnutls_transport_set_vec_push_function(tls->session, push);
    gnutls_handshake_set_timeout(tls->session, GNUTLS_INDEFINITE_TIMEOUT);
    *out = tls;
    return ERR_OK;
}

void net_tls_free(struct net_tls *tls)
{
    if (tls == NULL)
        return;
    if (tls->session != NULL)
        gnutls_deinit(tls->session);
    if (tls->initiator != NULL)
        gnutls_psk_free_client_credentials(tls->initiator);
    if (tls->acceptor != NULL)
        gnutls_psk_free_server_credentials(tls->acceptor);
    buf_release(&tls->input);
    net_tls_cipher_release(&tls->reading);
    net_tls_cipher_release(&tls->writing);
    gnutls_memset(tls->secret, 0, sizeof tls->secret);
    free(tls);
}

// --- encryption and decryption

uint8_t *net_tls_reserve(struct net_tls *tls, size_t length)
{
    buf_consume(&tls->input, tls->consumed);
    tls->consumed = 0;
    size_t before = tls->input.length;
    uint8_t *room = buf_extend(&tls->input, length);
    CHECK(room != NULL);
    tls->input.length = before; // net_tls_received adds the bytes that were actually read
    return room;
}

void net_tls_received(struct net_tls *tls, size_t length)
{
    CHECK(length <= tls->input.capacity - tls->input.length);
    tls->input.length += length;
}

enum err net_tls_handshake(struct net_tls *tls, struct buf *out)
{
    tls->out = out;
    tls->offered = tls->input.length;
    int result;
    do
        result = gnutls_handshake(tls->session);
    while (result < 0 && result != GNUTLS_E_AGAIN && gnutls_error_is_fatal(result) == 0);
    tls->out = NULL;
    if (result == GNUTLS_E_AGAIN)
        return ERR_RETRY;
    if (result != 0)
        return ERR_DENIED;
    enum err error = net_tls_cipher_load(&tls->reading, tls->session, NET_TLS_READING);
    return error == ERR_OK ? net_tls_cipher_load(&tls->writing, tls->session, NET_TLS_WRITING)
                           : error;
}

// Lets GnuTLS process a record that is not application data, which it decrypts again. It accepts a
// KeyUpdate, and anything else ends the connection.
static enum err pass_to_session(struct net_tls *tls, const struct net_tls_record *record)
{
    static const uint8_t update_requested[] = {GNUTLS_HANDSHAKE_KEY_UPDATE, 0, 0, 1, 1};
    uint8_t none;
    tls->offered = tls->consumed + record->sealed_bytes;
    tls->owes_key_update |=
        slice_equal(record->plain, slice_of(update_requested, sizeof update_requested));
    if (net_tls_set_sequence(tls->session, NET_TLS_READING, tls->reading.sequence - 1) != ERR_OK ||
        gnutls_record_recv(tls->session, &none, sizeof none) != GNUTLS_E_AGAIN ||
        tls->consumed != tls->offered ||
        net_tls_cipher_load(&tls->reading, tls->session, NET_TLS_READING) != ERR_OK)
        return ERR_INVALID;
    return ERR_OK;
}

enum err net_tls_decrypt(struct net_tls *tls, uint8_t *into, size_t *length)
{
    enum err error = ERR_OK;
    while (error == ERR_OK && tls->consumed < tls->input.length) {
        struct slice input =
            slice_of(tls->input.bytes + tls->consumed, tls->input.length - tls->consumed);
        struct net_tls_record record;
        error = net_tls_record_open(&tls->reading, input, into, &record);
        if (error == ERR_OK && record.is_data) {
            tls->consumed += record.sealed_bytes;
            *length = record.plain.length;
            return ERR_OK;
        }
        if (error == ERR_OK)
            error = pass_to_session(tls, &record);
    }
    return error == ERR_OK ? ERR_RETRY : error;
}

static enum err update_key(struct net_tls *tls, struct buf *out)
{
    if (net_tls_set_sequence(tls->session, NET_TLS_WRITING, tls->writing.sequence) != ERR_OK)
        return ERR_IO;
    tls->owes_key_update = false;
    tls->out = out;
    int result = gnutls_session_key_update(tls->session, 0);
    tls->out = NULL;
    return result == 0 ? net_tls_cipher_load(&tls->writing, tls->session, NET_TLS_WRITING) : ERR_IO;
}

enum err net_tls_encrypt(struct net_tls *tls, struct rope_view plain, struct buf *out)
{
    bool needs_key = tls->owes_key_update || tls->writing.sequence >= RECORDS_PER_KEY;
    enum err error = needs_key ? update_key(tls, out) : ERR_OK;
    while (error == ERR_OK && plain.length > 0)
        error = net_tls_record_seal(&tls->writing, &plain, out);
    return error;
}
