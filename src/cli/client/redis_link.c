#include "cli/client/redis_link.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/client/transfer.h"
#include "cli/util/interrupt.h"
#include "redis_format/resp.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>

enum {
    CONNECT_TIMEOUT_S = 10,
    // A server sends a newline every second while it prepares a snapshot, and later a PING every
    // ten.
    SILENCE_TIMEOUT_MS = 60 * 1000,
    POLL_MS = 100,
    RECEIVE_BYTES = 64 << 10,
    LINE_BYTES_MAX = 4096,
    INFO_BYTES_MAX = 16 << 20,
    END_MARK_BYTES = 40,
};

static uint8_t printable(uint8_t byte)
{
    return byte < ' ' || byte > '~' ? '?' : byte;
}

// --- the connection

enum err redis_link_fail(const struct redis_link *link, enum err error, const char *reason)
{
    return errmsg_set(link->detail, error, "cannot %s the Redis server %.106s: %.340s",
                      link->exports ? "export to" : "import from", link->address, reason);
}

// With TLS 1.3, a server rejects a client only after the client has finished its handshake.
static enum err fail_transfer(const struct redis_link *link, const char *reason)
{
    bool may_want_certificate =
        link->url->has_tls && link->url->certificate_file == NULL && !link->has_replied;
    return redis_link_fail(
        link, ERR_NETWORK,
        may_want_certificate
            ? "the server closed the connection; if it requires a client certificate, add "
              "?ssl_certfile=FILE&ssl_keyfile=FILE to the URL"
            : reason);
}

static enum err connect_to_server(struct redis_link *link)
{
    const struct redis_url *url = link->url;
    const char *authorities =
        url->authorities_file != NULL ? url->authorities_file : getenv("CURL_CA_BUNDLE");
    char target[LINE_BYTES_MAX];
    snprintf(target, sizeof target, "%s://%s", url->has_tls ? "https" : "http", link->address);
    link->curl = curl_easy_init();
    CHECK(link->curl != NULL);
    curl_easy_setopt(link->curl, CURLOPT_URL, target);
    curl_easy_setopt(link->curl, CURLOPT_PROXY, "");
    curl_easy_setopt(link->curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(link->curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(link->curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    curl_easy_setopt(link->curl, CURLOPT_SSLCERT, url->certificate_file);
    curl_easy_setopt(link->curl, CURLOPT_SSLKEY, url->key_file);
    transfer_trust_only(link->curl, authorities);
    CURLcode code = curl_easy_perform(link->curl);
    return code == CURLE_OK ? ERR_OK : redis_link_fail(link, ERR_NETWORK, curl_easy_strerror(code));
}

static int unacknowledged_bytes(int socket)
{
    int bytes = 0;
    (void)ioctl(socket, TIOCOUTQ, &bytes);
    return bytes;
}

// Handles the result of a send or receive, and waits for the socket if that would have blocked.
static enum err await_socket(struct redis_link *link, CURLcode code, short events)
{
    struct pollfd polled = {.events = events};
    if (code == CURLE_OK)
        return ERR_OK;
    if (code != CURLE_AGAIN ||
        curl_easy_getinfo(link->curl, CURLINFO_ACTIVESOCKET, &polled.fd) != CURLE_OK)
        return fail_transfer(link, curl_easy_strerror(code));
    int unacknowledged = unacknowledged_bytes(polled.fd);
    link->silent_ms += poll(&polled, 1, POLL_MS) == 0 ? POLL_MS : 0;
    // A server cannot reply while a long command is still arriving. An import sends only
    // acknowledgements, which the kernel of a frozen server accepts too.
    if (link->exports && unacknowledged_bytes(polled.fd) < unacknowledged)
        link->silent_ms = 0;
    if (interrupt_seen())
        return errmsg_set(link->detail, ERR_TIMEOUT, "interrupted");
    if (link->silent_ms >= SILENCE_TIMEOUT_MS)
        return redis_link_fail(link, ERR_TIMEOUT, "the server sent nothing for a minute");
    return ERR_OK;
}

enum err redis_link_receive(struct redis_link *link)
{
    size_t length = 0;
    uint8_t *space = buf_extend(&link->received, RECEIVE_BYTES);
    CURLcode code = curl_easy_recv(link->curl, space, RECEIVE_BYTES, &length);
    link->received.length -= RECEIVE_BYTES - length;
    link->has_replied |= length > 0;
    if (length > 0)
        link->silent_ms = 0;
    if (code == CURLE_OK && length == 0)
        return fail_transfer(link, "the server closed the connection");
    return await_socket(link, code, POLLIN);
}

// --- commands

static void drop_lent(struct redis_link *link)
{
    buf_consume(&link->received, link->lent);
    link->lent = 0;
}

enum err redis_link_read_line(struct redis_link *link)
{
    struct buf *line = &link->line;
    drop_lent(link);
    buf_clear(line);
    while (!line->overflown) {
        if (link->received.length == 0) {
            enum err error = redis_link_receive(link);
            if (error != ERR_OK)
                return error;
            continue;
        }
        uint8_t byte = link->received.bytes[0];
        buf_consume(&link->received, 1);
        if (byte == '\n' && line->length > 0)
            break;
        if (byte != '\r' && byte != '\n')
            buf_append_u8(line, printable(byte));
    }
    buf_append_u8(line, 0);
    if (line->overflown || strchr("+-$", line->bytes[0]) == NULL)
        return redis_link_fail(link, ERR_NETWORK, "the reply is not in the Redis protocol");
    return ERR_OK;
}

enum err redis_link_write(struct redis_link *link, struct slice commands)
{
    enum err error = ERR_OK;
    while (error == ERR_OK && commands.length > 0) {
        size_t sent = 0;
        CURLcode code = curl_easy_send(link->curl, commands.bytes, commands.length, &sent);
        commands = slice_of(commands.bytes + sent, commands.length - sent);
        error = await_socket(link, code, POLLOUT);
    }
    return error;
}

enum err redis_link_send(struct redis_link *link, const char *const *words, size_t count)
{
    struct buf command;
    buf_init(&command, SIZE_MAX);
    resp_append_command(&command, words, count);
    enum err error = redis_link_write(link, buf_slice(&command));
    buf_release(&command);
    return error;
}

static enum err check_value(struct redis_link *link, struct slice reply)
{
    if (reply.bytes[0] != RESP_ERROR)
        return ERR_OK;
    buf_clear(&link->line);
    for (size_t i = 0; reply.bytes[i] != '\r' && i + 1 < LINE_BYTES_MAX; i++)
        buf_append_u8(&link->line, printable(reply.bytes[i]));
    buf_append_u8(&link->line, 0);
    (void)redis_link_fail_refused(link, NULL);
    return ERR_FORBIDDEN;
}

enum err redis_link_read_value(struct redis_link *link, struct slice *reply)
{
    for (;;) {
        struct slice in = buf_slice(&link->received);
        if (link->lent > 0)
            in = slice_of(in.bytes + link->lent, in.length - link->lent);
        enum resp_state state = resp_read_value(&in, reply);
        if (state == RESP_MALFORMED)
            return redis_link_fail(link, ERR_NETWORK, "the reply is not in the Redis protocol");
        if (state == RESP_COMPLETE) {
            link->lent += reply->length;
            return check_value(link, *reply);
        }
        if (link->lent > 0)
            drop_lent(link);
        enum err error = redis_link_receive(link);
        if (error != ERR_OK)
            return error;
    }
}

enum err redis_link_ask(struct redis_link *link, const char *const *words, size_t count,
                        struct slice *reply)
{
    enum err error = redis_link_send(link, words, count);
    return error == ERR_OK ? redis_link_read_value(link, reply) : error;
}

// A server with only one database may not know SELECT at all.
enum err redis_link_select(struct redis_link *link, uint64_t database)
{
    char number[INTEGER_TEXT_BYTES_MAX + 1];
    struct slice reply;
    if (database == link->database)
        return ERR_OK;
    snprintf(number, sizeof number, "%" PRIu64, database);
    enum err error = redis_link_ask(link, (const char *const[]){"SELECT", number}, 2, &reply);
    if (error == ERR_OK)
        link->database = database;
    return error;
}

enum err redis_link_ask_info(struct redis_link *link)
{
    struct slice reply = {0};
    enum err error = redis_link_ask(link, (const char *const[]){"INFO", "all"}, 2, &reply);
    buf_clear(&link->info);
    if (error == ERR_OK)
        buf_append_slice(&link->info, resp_next(&reply).text);
    return error;
}

enum err redis_link_call(struct redis_link *link, const char *const *words, size_t count)
{
    enum err error = redis_link_send(link, words, count);
    return error == ERR_OK ? redis_link_read_line(link) : error;
}

static enum err authenticate(struct redis_link *link)
{
    const char *user = link->url->user;
    const char *password = link->url->password;
    if (password == NULL)
        password = getenv("REDISCLI_AUTH");
    if (password == NULL) { // redis-cli reads redis://WORD@HOST as a password
        password = user;
        user = NULL;
    }
    bool has_user = user != NULL && user[0] != '\0';
    if (password == NULL || password[0] == '\0')
        return ERR_OK;
    const char *const words[] = {"AUTH", has_user ? user : password, password};
    enum err error = redis_link_call(link, words, has_user ? 3 : 2);
    if (error == ERR_OK && redis_link_replied(link, "-ERR AUTH <password> called without"))
        return redis_link_fail(link, ERR_INVALID,
                               "the server has no password; unset REDISCLI_AUTH, or remove the "
                               "password from the URL");
    // Do not show the server's error, because it may quote the command's arguments, which include
    // the password.
    if (error == ERR_OK && link->line.bytes[0] != '+')
        return redis_link_fail(link, ERR_INVALID, "the server rejected the user name or password");
    return error;
}

bool redis_link_replied(const struct redis_link *link, const char *start)
{
    return slice_begins(buf_slice(&link->line), slice_of_text(start));
}

enum err redis_link_fail_refused(const struct redis_link *link, const char *advice)
{
    char reason[ERRMSG_BYTES_MAX];
    if (redis_link_replied(link, "-NOAUTH"))
        return redis_link_fail(
            link, ERR_INVALID,
            "the server needs a password; set REDISCLI_AUTH, or put it in the URL");
    snprintf(reason, sizeof reason, "it replied \"%.200s\"%s%.200s",
             (const char *)link->line.bytes + 1, advice != NULL ? "; " : "",
             advice != NULL ? advice : "");
    return redis_link_fail(link, ERR_INVALID, reason);
}

void redis_link_set_address(struct redis_link *link, struct slice host, struct slice port)
{
    bool is_ipv6 = host.length > 0 && memchr(host.bytes, ':', host.length) != NULL;
    snprintf(link->address, sizeof link->address, is_ipv6 ? "[%.*s]:%.*s" : "%.*s:%.*s",
             (int)host.length, (const char *)host.bytes, (int)port.length,
             (const char *)port.bytes);
    for (char *at = link->address; *at != '\0'; at++)
        *at = (char)printable((uint8_t)*at);
}

enum err redis_link_open(struct redis_link *link)
{
    const struct redis_url *url = link->url;
    if (link->address[0] == '\0')
        snprintf(link->address, sizeof link->address, "%s:%s", url->host,
                 url->port != NULL ? url->port : "6379");
    buf_init(&link->received, SIZE_MAX);
    buf_init(&link->line, LINE_BYTES_MAX);
    buf_init(&link->info, INFO_BYTES_MAX);
    enum err error = connect_to_server(link);
    return error == ERR_OK ? authenticate(link) : error;
}

void redis_link_close(struct redis_link *link)
{
    curl_easy_cleanup(link->curl);
    buf_release(&link->received);
    buf_release(&link->line);
    buf_release(&link->info);
    struct redis_link closed = {.url = link->url, .detail = link->detail, .exports = link->exports};
    memcpy(closed.address, link->address, sizeof closed.address);
    *link = closed;
}

// --- the snapshot

enum err redis_link_save(const struct redis_link *link, FILE *file, struct slice bytes)
{
    if (bytes.length == 0 || fwrite(bytes.bytes, 1, bytes.length, file) == bytes.length)
        return ERR_OK;
    return errmsg_set(link->detail, ERR_IO,
                      "cannot write the snapshot to a temporary file in $TMPDIR: %s",
                      strerror(errno));
}

static enum err save(struct redis_link *link, FILE *file, size_t length)
{
    enum err error = redis_link_save(link, file, slice_of(link->received.bytes, length));
    buf_consume(&link->received, length);
    return error;
}

static enum err copy_counted(struct redis_link *link, FILE *file, uint64_t left,
                             struct progress *progress)
{
    for (;;) {
        size_t length = link->received.length < left ? link->received.length : left;
        enum err error = save(link, file, length);
        left -= length;
        progress_step(progress, left);
        if (error == ERR_OK && left > 0)
            error = redis_link_receive(link);
        if (error != ERR_OK || left == 0)
            return error;
    }
}

// Copies the snapshot to `file` up to `mark`. Redis 7.0.0 to 7.0.4 send newlines after the mark.
static enum err copy_until(struct redis_link *link, FILE *file, struct slice mark)
{
    struct buf *received = &link->received;
    for (;;) {
        const uint8_t *end =
            received->length < mark.length
                ? NULL
                : memmem(received->bytes, received->length, mark.bytes, mark.length);
        if (end != NULL) {
            enum err error = save(link, file, (size_t)(end - received->bytes));
            buf_consume(received, mark.length);
            return error;
        }
        size_t length = received->length > mark.length ? received->length - mark.length : 0;
        enum err error = save(link, file, length);
        if (error == ERR_OK)
            error = redis_link_receive(link);
        if (error != ERR_OK)
            return error;
    }
}

// The reply to SYNC starts with "$LENGTH", or with "$EOF:MARK" if the length is not known yet.
enum err redis_link_copy_snapshot(struct redis_link *link, FILE *file, struct progress *progress)
{
    struct slice prefix = slice_of_text("EOF:");
    struct slice text = slice_of_text((const char *)link->line.bytes + 1);
    int64_t length = 0;
    if (slice_begins(text, prefix) && text.length == prefix.length + END_MARK_BYTES)
        return copy_until(link, file, slice_of(text.bytes + prefix.length, END_MARK_BYTES));
    if (integer_read(text, &length) && length > 0)
        return copy_counted(link, file, (uint64_t)length, progress);
    return redis_link_fail(link, ERR_NETWORK, "the reply to SYNC is malformed");
}
