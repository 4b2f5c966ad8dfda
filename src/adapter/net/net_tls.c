#include "adapter/net/net_tls.h"

#include "base/check.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>

// The input buffer must hold the bytes of one socket read, plus an incomplete TLS record from the
// previous read.
enum { INPUT_BYTES_MAX = 1 << 20, PENDING_BYTES_MAX = 1 << 16 };

static const char priorities[] =
    "NONE:+VERS-TLS1.3:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:+AEAD:+ECDHE-PSK:+DHE-PSK:"
    "+GROUP-X25519:+GROUP-SECP256R1:+SIGN-ALL";

struct net_tls {
    gnutls_session_t session; // must be first: a test uses it to force a KeyUpdate
    gnutls_psk_client_credentials_t initiator;
    gnutls_psk_server_credentials_t acceptor;
    uint8_t secret[NET_PROOF_BYTES];
    struct buf input;
    size_t consumed;    // bytes of `input` that GnuTLS has consumed
    struct buf *out;    // where GnuTLS writes; if NULL, it writes to `pending`
    struct buf pending; // records that GnuTLS produced during a read, sent with the next write
};

// --- GnuTLS callbacks

static ssize_t pull(gnutls_transport_ptr_t pointer, void *into, size_t room)
{
    struct net_tls *tls = pointer;
    size_t left = tls->input.length - tls->consumed;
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
    return tls->input.length > tls->consumed;
}

static ssize_t push(gnutls_transport_ptr_t pointer, const giovec_t *pieces, int count)
{
    struct net_tls *tls = pointer;
    struct buf *out = tls->out != NULL ? tls->out : &tls->pending;
    ssize_t length = 0;
    for (int i = 0; i < count; i++) {
        buf_append(out, pieces[i].iov_base, pieces[i].iov_len);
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
    buf_init(&tls->pending, PENDING_BYTES_MAX);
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
    buf_release(&tls->pending);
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
    int result;
    do
        result = gnutls_handshake(tls->session);
    while (result < 0 && result != GNUTLS_E_AGAIN && gnutls_error_is_fatal(result) == 0);
    tls->out = NULL;
    if (result == GNUTLS_E_AGAIN)
        return ERR_RETRY;
    return result == 0 ? ERR_OK : ERR_DENIED;
}

enum err net_tls_decrypt(struct net_tls *tls, uint8_t *into, size_t room, size_t *length)
{
    ssize_t result;
    // Skip GnuTLS when there is no input. An empty call costs as much as decrypting a small record.
    if (tls->consumed == tls->input.length && gnutls_record_check_pending(tls->session) == 0)
        return ERR_RETRY;
    // GnuTLS also returns GNUTLS_E_AGAIN after a KeyUpdate, even if more records are buffered.
    do
        result = gnutls_record_recv(tls->session, into, room);
    while (result == GNUTLS_E_INTERRUPTED ||
           (result == GNUTLS_E_AGAIN && tls->consumed < tls->input.length));
    if (result == GNUTLS_E_AGAIN)
        return ERR_RETRY;
    if (result <= 0)
        return ERR_INVALID;
    *length = (size_t)result;
    return ERR_OK;
}

enum err net_tls_encrypt(struct net_tls *tls, struct slice plain, struct buf *out)
{
    tls->out = out;
    ssize_t sent = tls->pending.overflown ? GNUTLS_E_PUSH_ERROR : 0;
    buf_append_slice(out, buf_slice(&tls->pending));
    buf_clear(&tls->pending);
    while (plain.length > 0 && sent >= 0) {
        sent = gnutls_record_send(tls->session, plain.bytes, plain.length);
        if (sent > 0)
            plain = slice_of(plain.bytes + sent, plain.length - (size_t)sent);
    }
    tls->out = NULL;
    return sent >= 0 && !out->overflown ? ERR_OK : ERR_IO;
}
