#include "cli/client/redis_snapshot.h"

#include "base/check.h"
#include "base/integer.h"

#include <curl/curl.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>

enum {
    CONNECT_TIMEOUT_S = 10,
    SILENCE_TIMEOUT_S = 60, // a server that is preparing a snapshot sends a newline every second
    RECEIVE_BYTES = 64 << 10,
    LINE_BYTES_MAX = 4096,
    END_MARK_BYTES = 40,
};

struct download {
    CURL *curl; // provides the TCP or TLS connection, and no protocol
    struct errmsg *detail;
    // The next five fields are the parts of the Redis URL. They are owned, and NULL if absent.
    char *host;
    char *port;
    char *user;
    char *password;
    char *path;
    struct buf received; // bytes that have not been used yet
    struct buf line;     // the last reply, NUL-terminated
};

static bool uses_tls(const char *url)
{
    return slice_begins(slice_of_text(url), slice_of_text("rediss://"));
}

bool redis_snapshot_is_url(const char *text)
{
    return uses_tls(text) || slice_begins(slice_of_text(text), slice_of_text("redis://"));
}

// --- the connection

static char *url_part(CURLU *url, CURLUPart part, unsigned flags)
{
    char *text = NULL;
    return curl_url_get(url, part, &text, flags) == CURLUE_OK ? text : NULL;
}

static enum err parse_url(struct download *download, const char *text, int64_t *database)
{
    CURLU *url = curl_url();
    CHECK(url != NULL);
    bool is_valid = curl_url_set(url, CURLUPART_URL, text, CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK;
    char *query = url_part(url, CURLUPART_QUERY, 0);
    download->host = url_part(url, CURLUPART_HOST, 0);
    download->port = url_part(url, CURLUPART_PORT, 0);
    download->user = url_part(url, CURLUPART_USER, CURLU_URLDECODE);
    download->password = url_part(url, CURLUPART_PASSWORD, CURLU_URLDECODE);
    download->path = url_part(url, CURLUPART_PATH, 0);
    is_valid = is_valid && query == NULL && download->host != NULL;
    curl_free(query);
    curl_url_cleanup(url);
    *database = -1;
    if (is_valid && download->path != NULL && strlen(download->path) > 1)
        is_valid = integer_read(slice_of_text(download->path + 1), database) && *database >= 0;
    return is_valid ? ERR_OK
                    : errmsg_set(download->detail, ERR_INVALID,
                                 "the URL must have the form redis://[[USER]:PASSWORD@]HOST[:PORT]"
                                 "[/DATABASE], with special characters percent-encoded");
}

static enum err fail(const struct download *download, enum err error, const char *reason)
{
    return errmsg_set(download->detail, error,
                      "cannot get a snapshot from the Redis server %.100s:%.5s: %.340s",
                      download->host, download->port != NULL ? download->port : "6379", reason);
}

static enum err connect_to_server(struct download *download, bool has_tls)
{
    const char *authorities = getenv("CURL_CA_BUNDLE");
    char url[LINE_BYTES_MAX];
    snprintf(url, sizeof url, "%s://%s:%s", has_tls ? "https" : "http", download->host,
             download->port != NULL ? download->port : "6379");
    download->curl = curl_easy_init();
    CHECK(download->curl != NULL);
    curl_easy_setopt(download->curl, CURLOPT_URL, url);
    curl_easy_setopt(download->curl, CURLOPT_PROXY, "");
    curl_easy_setopt(download->curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(download->curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(download->curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    if (authorities != NULL)
        curl_easy_setopt(download->curl, CURLOPT_CAINFO, authorities);
    CURLcode code = curl_easy_perform(download->curl);
    return code == CURLE_OK ? ERR_OK : fail(download, ERR_NETWORK, curl_easy_strerror(code));
}

// Handles the result of a send or receive, and waits for the socket if that would have blocked.
static enum err await_socket(struct download *download, CURLcode code, short events)
{
    struct pollfd polled = {.events = events};
    if (code == CURLE_OK)
        return ERR_OK;
    if (code != CURLE_AGAIN ||
        curl_easy_getinfo(download->curl, CURLINFO_ACTIVESOCKET, &polled.fd) != CURLE_OK)
        return fail(download, ERR_NETWORK, curl_easy_strerror(code));
    if (poll(&polled, 1, SILENCE_TIMEOUT_S * 1000) == 0)
        return fail(download, ERR_TIMEOUT, "the server sent nothing for a minute");
    return ERR_OK;
}

// Appends any bytes that arrive to `received`.
static enum err receive(struct download *download)
{
    size_t length = 0;
    uint8_t *space = buf_extend(&download->received, RECEIVE_BYTES);
    CURLcode code = curl_easy_recv(download->curl, space, RECEIVE_BYTES, &length);
    download->received.length -= RECEIVE_BYTES - length;
    if (code == CURLE_OK && length == 0)
        return fail(download, ERR_NETWORK, "the server closed the connection");
    return await_socket(download, code, POLLIN);
}

// --- commands

// Reads the next line that is not empty.
static enum err read_line(struct download *download)
{
    struct buf *line = &download->line;
    buf_clear(line);
    while (!line->overflown) {
        if (download->received.length == 0) {
            enum err error = receive(download);
            if (error != ERR_OK)
                return error;
            continue;
        }
        uint8_t byte = download->received.bytes[0];
        buf_consume(&download->received, 1);
        if (byte == '\n' && line->length > 0)
            break;
        if (byte != '\r' && byte != '\n')
            buf_append_u8(line, byte < ' ' || byte > '~' ? '?' : byte);
    }
    buf_append_u8(line, 0);
    if (line->overflown || strchr("+-$", line->bytes[0]) == NULL)
        return fail(download, ERR_NETWORK, "the reply is not in the Redis protocol");
    return ERR_OK;
}

// Sends a command and reads the first line of its reply.
static enum err call(struct download *download, const char *const *words, size_t count)
{
    struct buf command;
    enum err error = ERR_OK;
    buf_init(&command, SIZE_MAX);
    buf_append_format(&command, "*%zu\r\n", count);
    for (size_t i = 0; i < count; i++)
        buf_append_format(&command, "$%zu\r\n%s\r\n", strlen(words[i]), words[i]);
    while (error == ERR_OK && command.length > 0) {
        size_t sent = 0;
        CURLcode code = curl_easy_send(download->curl, command.bytes, command.length, &sent);
        buf_consume(&command, sent);
        error = await_socket(download, code, POLLOUT);
    }
    buf_release(&command);
    return error == ERR_OK ? read_line(download) : error;
}

static enum err authenticate(struct download *download)
{
    const char *password =
        download->password != NULL ? download->password : getenv("REDISCLI_AUTH");
    bool has_user = download->user != NULL && download->user[0] != '\0';
    if (password == NULL || password[0] == '\0')
        return ERR_OK;
    const char *const words[] = {"AUTH", has_user ? download->user : password, password};
    enum err error = call(download, words, has_user ? 3 : 2);
    // Do not show the server's error, because it may quote the command's arguments, which include
    // the password.
    if (error == ERR_OK && download->line.bytes[0] != '+')
        return fail(download, ERR_INVALID, "the server rejected the user name or password");
    return error;
}

// Requests a snapshot with SYNC, after three REPLCONF options that the server may refuse. With the
// first two, the server needs neither a file nor a replication buffer. Without the third, Valkey
// uses an older format, and fails if a hash field has a TTL.
static enum err request_snapshot(struct download *download)
{
    char reason[ERRMSG_BYTES_MAX];
    enum err error = call(download, (const char *const[]){"REPLCONF", "capa", "eof"}, 3);
    if (error == ERR_OK)
        error = call(download, (const char *const[]){"REPLCONF", "rdb-only", "1"}, 3);
    if (error == ERR_OK)
        error = call(download, (const char *const[]){"REPLCONF", "version", "9.0.0"}, 3);
    if (error == ERR_OK)
        error = call(download, (const char *const[]){"SYNC"}, 1);
    if (error != ERR_OK || download->line.bytes[0] == '$')
        return error;
    if (slice_begins(buf_slice(&download->line), slice_of_text("-NOAUTH")))
        return fail(download, ERR_INVALID,
                    "the server needs a password; set REDISCLI_AUTH, or put it in the URL");
    snprintf(reason, sizeof reason,
             "SYNC failed with \"%.200s\"; if the server does not allow SYNC, import one of its "
             "RDB files instead",
             (const char *)download->line.bytes + 1);
    return fail(download, ERR_INVALID, reason);
}

// --- the snapshot

static enum err save(struct download *download, FILE *file, size_t length)
{
    if (length > 0 &&
        (fwrite(download->received.bytes, 1, length, file) != length || fflush(file) != 0))
        return errmsg_set(download->detail, ERR_IO,
                          "cannot write the snapshot to a temporary file in $TMPDIR: %s",
                          strerror(errno));
    buf_consume(&download->received, length);
    return ERR_OK;
}

static enum err copy_counted(struct download *download, FILE *file, uint64_t left,
                             struct progress *progress)
{
    for (;;) {
        size_t length = download->received.length < left ? download->received.length : left;
        enum err error = save(download, file, length);
        left -= length;
        progress_step(progress, left);
        if (error == ERR_OK && left > 0)
            error = receive(download);
        if (error != ERR_OK || left == 0)
            return error;
    }
}

// Copies the snapshot to `file` until the received bytes end with `mark`. Checking only the end is
// enough, because the server sends nothing after the mark until the snapshot is acknowledged.
static enum err copy_until(struct download *download, FILE *file, struct slice mark)
{
    struct buf *received = &download->received;
    for (;;) {
        size_t length = received->length > mark.length ? received->length - mark.length : 0;
        enum err error = save(download, file, length);
        if (error != ERR_OK || slice_equal(buf_slice(received), mark))
            return error;
        error = receive(download);
        if (error != ERR_OK)
            return error;
    }
}

// The reply to SYNC starts with "$LENGTH", or with "$EOF:MARK" if the length is not known yet.
static enum err copy_snapshot(struct download *download, FILE *file, struct progress *progress)
{
    struct slice prefix = slice_of_text("EOF:");
    struct slice text = slice_of_text((const char *)download->line.bytes + 1);
    int64_t length = 0;
    if (slice_begins(text, prefix) && text.length == prefix.length + END_MARK_BYTES)
        return copy_until(download, file, slice_of(text.bytes + prefix.length, END_MARK_BYTES));
    if (integer_read(text, &length) && length > 0)
        return copy_counted(download, file, (uint64_t)length, progress);
    return fail(download, ERR_NETWORK, "the reply to SYNC is malformed");
}

enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                 int64_t *database, struct errmsg *detail)
{
    struct download download = {.detail = detail};
    buf_init(&download.received, SIZE_MAX);
    buf_init(&download.line, LINE_BYTES_MAX);
    enum err error = parse_url(&download, url, database);
    if (error == ERR_OK)
        error = connect_to_server(&download, uses_tls(url));
    if (error == ERR_OK)
        error = authenticate(&download);
    if (error == ERR_OK)
        error = request_snapshot(&download);
    if (error == ERR_OK)
        error = copy_snapshot(&download, file, progress);
    if (error == ERR_OK && fseeko(file, 0, SEEK_SET) != 0)
        error = errmsg_set(detail, ERR_IO, "cannot read the temporary file: %s", strerror(errno));
    curl_easy_cleanup(download.curl);
    curl_free(download.host);
    curl_free(download.port);
    curl_free(download.user);
    curl_free(download.password);
    curl_free(download.path);
    buf_release(&download.received);
    buf_release(&download.line);
    return error;
}
