#include "cli/client/redis_snapshot.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/client/redis_shards.h"
#include "cli/client/redis_url.h"
#include "model/slot.h"

#include <curl/curl.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>

enum {
    CONNECT_TIMEOUT_S = 10,
    SILENCE_TIMEOUT_S = 60, // a server that is preparing a snapshot sends a newline every second
    RECEIVE_BYTES = 64 << 10,
    LINE_BYTES_MAX = 4096,
    ADDRESS_BYTES_MAX = 300,
    NODES_BYTES_MAX = 16 << 20,
    END_MARK_BYTES = 40,
};

// A connection to one server.
struct download {
    const struct redis_url *url;
    char address[ADDRESS_BYTES_MAX]; // HOST:PORT
    CURL *curl;                      // provides the TCP or TLS connection, and no protocol
    struct errmsg *detail;
    bool has_replied;
    struct buf received; // bytes that have not been used yet
    struct buf line;     // the last reply, NUL-terminated
    struct buf nodes;    // the reply to CLUSTER NODES, if the server belongs to a Redis Cluster
    bool may_be_shard;   // the server refused that command
};

// --- the connection

static enum err fail(const struct download *download, enum err error, const char *reason)
{
    return errmsg_set(download->detail, error,
                      "cannot get a snapshot from the Redis server %.106s: %.340s",
                      download->address, reason);
}

// With TLS 1.3, a server rejects a client only after the client has finished its handshake.
static enum err fail_transfer(const struct download *download, const char *reason)
{
    bool may_want_certificate =
        download->url->has_tls && download->url->certificate_file == NULL && !download->has_replied;
    return fail(download, ERR_NETWORK,
                may_want_certificate
                    ? "the server closed the connection; if it requires a client certificate, add "
                      "?ssl_certfile=FILE&ssl_keyfile=FILE to the URL"
                    : reason);
}

static enum err connect_to_server(struct download *download)
{
    const struct redis_url *url = download->url;
    const char *authorities =
        url->authorities_file != NULL ? url->authorities_file : getenv("CURL_CA_BUNDLE");
    char target[LINE_BYTES_MAX];
    snprintf(target, sizeof target, "%s://%s", url->has_tls ? "https" : "http", download->address);
    download->curl = curl_easy_init();
    CHECK(download->curl != NULL);
    curl_easy_setopt(download->curl, CURLOPT_URL, target);
    curl_easy_setopt(download->curl, CURLOPT_PROXY, "");
    curl_easy_setopt(download->curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(download->curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(download->curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    curl_easy_setopt(download->curl, CURLOPT_SSLCERT, url->certificate_file);
    curl_easy_setopt(download->curl, CURLOPT_SSLKEY, url->key_file);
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
        return fail_transfer(download, curl_easy_strerror(code));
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
    download->has_replied |= length > 0;
    if (code == CURLE_OK && length == 0)
        return fail_transfer(download, "the server closed the connection");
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
    const char *user = download->url->user;
    const char *password = download->url->password;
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
    enum err error = call(download, words, has_user ? 3 : 2);
    // Do not show the server's error, because it may quote the command's arguments, which include
    // the password.
    if (error == ERR_OK && download->line.bytes[0] != '+')
        return fail(download, ERR_INVALID, "the server rejected the user name or password");
    return error;
}

static bool line_begins(const struct download *download, const char *start)
{
    return slice_begins(buf_slice(&download->line), slice_of_text(start));
}

// Sets `nodes` or `may_be_shard`, unless the server says that it is not part of a Redis Cluster.
static enum err ask_for_nodes(struct download *download)
{
    int64_t length = 0;
    enum err error = call(download, (const char *const[]){"CLUSTER", "NODES"}, 2);
    if (error != ERR_OK)
        return error;
    const char *line = (const char *)download->line.bytes;
    if (line[0] != '$') {
        download->may_be_shard = strstr(line, "cluster support disabled") == NULL;
        return ERR_OK;
    }
    if (!integer_read(slice_of_text(line + 1), &length) || length < 0 || length > NODES_BYTES_MAX)
        return fail(download, ERR_NETWORK, "the reply to CLUSTER NODES is malformed");
    while (error == ERR_OK && download->received.length < (size_t)length)
        error = receive(download);
    if (error == ERR_OK) {
        buf_append(&download->nodes, download->received.bytes, (size_t)length);
        buf_consume(&download->received, (size_t)length);
    }
    return error;
}

// A key that moves between two shards might be in neither of their snapshots.
static enum err refuse_resharding(const struct download *download)
{
    struct slice nodes = buf_slice(&download->nodes);
    for (struct redis_shard shard; redis_shards_next(&nodes, &shard);)
        if (shard.is_moving)
            return fail(download, ERR_INVALID,
                        "it is moving hash slots; import again when resharding has finished");
    return ERR_OK;
}

// The caller ends the download with end_download, also after an error.
static enum err begin_download(struct download *download)
{
    buf_init(&download->received, SIZE_MAX);
    buf_init(&download->line, LINE_BYTES_MAX);
    buf_init(&download->nodes, NODES_BYTES_MAX);
    enum err error = connect_to_server(download);
    if (error == ERR_OK)
        error = authenticate(download);
    if (error == ERR_OK)
        error = ask_for_nodes(download);
    return error == ERR_OK ? refuse_resharding(download) : error;
}

static void end_download(struct download *download)
{
    curl_easy_cleanup(download->curl);
    buf_release(&download->received);
    buf_release(&download->line);
    buf_release(&download->nodes);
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
    // The ACL user of a replica usually may run PSYNC but not SYNC.
    if (error == ERR_OK && (line_begins(download, "-NOPERM") || line_begins(download, "-ERR")))
        error = call(download, (const char *const[]){"PSYNC", "?", "-1"}, 3);
    if (error == ERR_OK && line_begins(download, "+FULLRESYNC"))
        error = read_line(download);
    if (error != ERR_OK || line_begins(download, "$"))
        return error;
    if (line_begins(download, "-NOAUTH"))
        return fail(download, ERR_INVALID,
                    "the server needs a password; set REDISCLI_AUTH, or put it in the URL");
    snprintf(reason, sizeof reason,
             "it replied \"%.200s\"; if the server allows neither SYNC nor PSYNC, import one of "
             "its RDB files instead",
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

// Copies the snapshot to `file` up to `mark`. Redis 7.0.0 to 7.0.4 send newlines after the mark.
static enum err copy_until(struct download *download, FILE *file, struct slice mark)
{
    struct buf *received = &download->received;
    for (;;) {
        const uint8_t *end =
            received->length < mark.length
                ? NULL
                : memmem(received->bytes, received->length, mark.bytes, mark.length);
        if (end != NULL)
            return save(download, file, (size_t)(end - received->bytes));
        size_t length = received->length > mark.length ? received->length - mark.length : 0;
        enum err error = save(download, file, length);
        if (error == ERR_OK)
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

static enum err take_snapshot(struct download *download, FILE *file, struct progress *progress)
{
    enum err error = request_snapshot(download);
    return error == ERR_OK ? copy_snapshot(download, file, progress) : error;
}

// --- Redis Cluster

// A certificate usually names the host, so TLS prefers an announced host name.
static void set_shard_address(struct download *download, const struct redis_shard *shard)
{
    bool uses_name = download->url->has_tls && shard->hostname.length > 0;
    struct slice host = uses_name ? shard->hostname : shard->address;
    bool is_ipv6 = host.length > 0 && memchr(host.bytes, ':', host.length) != NULL;
    snprintf(download->address, sizeof download->address, is_ipv6 ? "[%.*s]:%.*s" : "%.*s:%.*s",
             (int)host.length, (const char *)host.bytes, (int)shard->port.length,
             (const char *)shard->port.bytes);
    for (char *at = download->address; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
}

static enum err take_other_shard(const struct download *first, const struct redis_shard *shard,
                                 FILE *file, struct progress *progress)
{
    struct errmsg reason = {""};
    struct download download = {.url = first->url, .detail = &reason};
    set_shard_address(&download, shard);
    enum err error = begin_download(&download);
    if (error == ERR_OK)
        error = take_snapshot(&download, file, progress);
    end_download(&download);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(first->detail, error,
                      "%.340s\nThat server is another primary of the Redis Cluster. To import one "
                      "shard only, pipe 'redis-cli --rdb -' into 'brusio import -'.",
                      reason.text);
}

// The first server goes first, because it may close a connection that stays idle.
static enum err take_shards(struct download *first, FILE *file, struct progress *progress,
                            struct redis_snapshot *out)
{
    struct redis_shard shard;
    enum err error = ERR_OK;
    uint64_t slot_count = 0;
    for (struct slice nodes = buf_slice(&first->nodes);
         error == ERR_OK && redis_shards_next(&nodes, &shard);) {
        slot_count += shard.slot_count;
        out->count++;
        if (shard.is_self)
            error = take_snapshot(first, file, progress);
    }
    for (struct slice nodes = buf_slice(&first->nodes);
         error == ERR_OK && redis_shards_next(&nodes, &shard);)
        if (!shard.is_self)
            error = take_other_shard(first, &shard, file, progress);
    out->missing_slots = slot_count < SLOTS ? (unsigned)(SLOTS - slot_count) : 0;
    if (out->count == 0)
        return fail(first, ERR_INVALID, "no node of its Redis Cluster serves a hash slot");
    return error;
}

static enum err download_all(const struct redis_url *url, FILE *file, struct progress *progress,
                             struct redis_snapshot *out, struct errmsg *detail)
{
    struct download download = {.url = url, .detail = detail};
    snprintf(download.address, sizeof download.address, "%s:%s", url->host,
             url->port != NULL ? url->port : "6379");
    enum err error = begin_download(&download);
    bool is_cluster = download.nodes.length > 0;
    *out = (struct redis_snapshot){.count = is_cluster ? 0 : 1,
                                   .database = url->database,
                                   .may_be_shard = download.may_be_shard};
    if (error == ERR_OK)
        error = is_cluster ? take_shards(&download, file, progress, out)
                           : take_snapshot(&download, file, progress);
    end_download(&download);
    return error;
}

enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                 struct redis_snapshot *out, struct errmsg *detail)
{
    struct redis_url parsed;
    enum err error = redis_url_parse(url, &parsed, detail);
    if (error == ERR_OK)
        error = download_all(&parsed, file, progress, out, detail);
    if (error == ERR_OK && fseeko(file, 0, SEEK_SET) != 0)
        error = errmsg_set(detail, ERR_IO, "cannot read the temporary file: %s", strerror(errno));
    redis_url_release(&parsed);
    return error;
}
