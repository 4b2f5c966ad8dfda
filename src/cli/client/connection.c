#include "cli/client/connection.h"

#include "base/check.h"
#include "cli/client/client.h"
#include "cli/client/transfer.h"
#include "cli/util/interrupt.h"

#include <curl/curl.h>
#include <poll.h>
#include <stdio.h>

enum { CONNECT_TIMEOUT_MS = 3000, CONNECTION_STEP_MS = 250 };

static enum err explain(CURLcode code, struct errmsg *detail)
{
    if (interrupt_seen())
        return errmsg_set(detail, ERR_RETRY, "interrupted");
    if (code == CURLE_URL_MALFORMAT)
        return errmsg_set(detail, ERR_INVALID, "invalid address");
    return errmsg_set(detail, code == CURLE_OPERATION_TIMEDOUT ? ERR_TIMEOUT : ERR_NETWORK, "%s",
                      curl_easy_strerror(code));
}

enum err connection_open(struct connection *connection, const char *address, long timeout_ms,
                         struct errmsg *detail)
{
    char url[ENDPOINT_BYTES_MAX + 8];
    CURL *curl = curl_easy_init();
    CHECK(curl != NULL);
    *connection = (struct connection){.curl = curl, .timeout_ms = timeout_ms};
    if (snprintf(url, sizeof url, "http://%s", address) >= (int)sizeof url)
        return errmsg_set(detail, ERR_INVALID, "invalid address");
    curl_easy_setopt(curl, CURLOPT_URL, url);
    transfer_allow_only_http(curl);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS,
                     timeout_ms < CONNECT_TIMEOUT_MS ? timeout_ms : CONNECT_TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, interrupt_stops);
    CURLcode code = curl_easy_perform(curl);
    return code == CURLE_OK ? ERR_OK : explain(code, detail);
}

void connection_close(struct connection *connection)
{
    if (connection->curl != NULL)
        curl_easy_cleanup(connection->curl);
    connection->curl = NULL;
}

// Waits until the socket is ready for `events`. Returns CURLE_OPERATION_TIMEDOUT at `end_ms`, or
// after an interrupt.
static CURLcode await(const struct connection *connection, short events, uint64_t end_ms)
{
    curl_socket_t descriptor = CURL_SOCKET_BAD;
    curl_easy_getinfo(connection->curl, CURLINFO_ACTIVESOCKET, &descriptor);
    struct pollfd socket = {.fd = descriptor, .events = events};
    while (!interrupt_seen() && interrupt_now_ms() < end_ms)
        if (poll(&socket, 1, CONNECTION_STEP_MS) > 0)
            return CURLE_OK;
    return CURLE_OPERATION_TIMEDOUT;
}

enum err connection_send(struct connection *connection, struct slice bytes, struct errmsg *detail)
{
    uint64_t end_ms = interrupt_now_ms() + (uint64_t)connection->timeout_ms;
    CURLcode code = CURLE_OK;
    while (bytes.length > 0 && code == CURLE_OK) {
        size_t sent = 0;
        code = curl_easy_send(connection->curl, bytes.bytes, bytes.length, &sent);
        bytes = slice_of(bytes.bytes + sent, bytes.length - sent);
        if (code == CURLE_AGAIN)
            code = await(connection, POLLOUT, end_ms);
    }
    return code == CURLE_OK ? ERR_OK : explain(code, detail);
}

enum err connection_receive(struct connection *connection, uint8_t *out, size_t length,
                            struct errmsg *detail)
{
    uint64_t end_ms = interrupt_now_ms() + (uint64_t)connection->timeout_ms;
    CURLcode code = CURLE_OK;
    while (length > 0 && code == CURLE_OK) {
        size_t received = 0;
        code = curl_easy_recv(connection->curl, out, length, &received);
        if (code == CURLE_OK && received == 0)
            return errmsg_set(detail, ERR_NETWORK, "the connection was closed");
        out += received;
        length -= received;
        if (code == CURLE_AGAIN)
            code = await(connection, POLLIN, end_ms);
    }
    return code == CURLE_OK ? ERR_OK : explain(code, detail);
}
