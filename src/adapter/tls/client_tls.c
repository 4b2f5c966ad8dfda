#include "adapter/tls/client_tls.h"

#include "adapter/tls/certificate.h"
#include "base/check.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <stdbool.h>
#include <stdlib.h>

static const char priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2";

enum { WARNINGS_MAX = 16 };

struct client_tls {
    gnutls_session_t session;
    gnutls_certificate_credentials_t credentials;
    bool is_open;
    bool owes; // the library has taken bytes that the socket has not
};

static void end(void *pipe)
{
    struct client_tls *tls = pipe;
    if (tls == NULL)
        return;
    if (tls->is_open)
        (void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
    if (tls->session != NULL)
        gnutls_deinit(tls->session);
    if (tls->credentials != NULL)
        gnutls_certificate_free_credentials(tls->credentials);
    free(tls);
}

static void *begin(int socket)
{
    struct client_tls *tls = memory_zeroed(1, sizeof *tls);
    gnutls_certificate_retrieve_function2 *choose =
        (gnutls_certificate_retrieve_function2 *)(uintptr_t)certificate_chooser();
    if (gnutls_certificate_allocate_credentials(&tls->credentials) != 0 ||
        gnutls_init(&tls->session,
                    GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS) != 0 ||
        gnutls_priority_set_direct(tls->session, priorities, NULL) != 0 ||
        gnutls_credentials_set(tls->session, GNUTLS_CRD_CERTIFICATE, tls->credentials) != 0) {
        end(tls);
        return NULL;
    }
    gnutls_certificate_set_retrieve_function2(tls->credentials, choose);
    gnutls_transport_set_int(tls->session, socket);
    gnutls_handshake_set_timeout(tls->session, GNUTLS_INDEFINITE_TIMEOUT);
    return tls;
}

// Gives -1, and says by errno what the library's error means for the connection.
static ssize_t fail(ssize_t result)
{
    errno = result == GNUTLS_E_AGAIN ? EAGAIN : ECONNABORTED;
    return -1;
}

// A warning of the client's, after which it goes on: some are heard, for each takes time.
static bool goes_on(ssize_t result, unsigned *heard)
{
    return result < 0 && result != GNUTLS_E_AGAIN && result != GNUTLS_E_REHANDSHAKE &&
           !gnutls_error_is_fatal((int)result) && ++*heard < WARNINGS_MAX;
}

static ssize_t receive(void *pipe, void *into, size_t room)
{
    struct client_tls *tls = pipe;
    unsigned heard = 0;
    ssize_t result = 0;
    while (!tls->is_open && (result == 0 || goes_on(result, &heard))) {
        result = gnutls_handshake(tls->session);
        tls->is_open = result == 0;
    }
    if (!tls->is_open)
        return fail(result);
    do
        result = gnutls_record_recv(tls->session, into, room);
    while (goes_on(result, &heard));
    // Many clients close the connection without a word.
    if (result == GNUTLS_E_PREMATURE_TERMINATION)
        return 0;
    return result >= 0 ? result : fail(result);
}

// What was taken and not sent is sent first, and counted then: the caller gives it again.
static ssize_t send_sealed(void *pipe, const void *bytes, size_t length)
{
    struct client_tls *tls = pipe;
    ssize_t gone = tls->owes ? gnutls_record_send(tls->session, NULL, 0)
                             : gnutls_record_send(tls->session, bytes, length);
    tls->owes = gone == GNUTLS_E_AGAIN;
    return gone >= 0 ? gone : fail(gone);
}

const struct pipe_ops client_tls_ops = {
    .begin = begin, .receive = receive, .send = send_sealed, .end = end};
