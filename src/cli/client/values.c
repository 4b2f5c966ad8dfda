#include "cli/client/values.h"

#include "base/percent.h"

// Stop adding keys once the URL path is this long. Proxies commonly limit a request line to 8 KiB.
enum { PATH_BYTES_FULL = 4096 };

// Builds the request path for as many of `keys` as fit, and returns how many it included.
static size_t append_path(struct buf *path, const char *keyspace, struct cursor keys)
{
    size_t count = 0;
    buf_append_slice(path, slice_of_text("/v1/values/"));
    percent_append(path, slice_of_text(keyspace));
    do {
        buf_append_slice(path, slice_of_text(count == 0 ? "?collections=small&key=" : "&key="));
        percent_append(path, cursor_counted(&keys));
    } while (++count < VALUES_KEYS_MAX && cursor_left(&keys) > 0 && path->length < PATH_BYTES_FULL);
    buf_append_u8(path, 0);
    return count;
}

enum err values_read(struct client *client, const char *keyspace, struct cursor *keys,
                     struct buf *entries, struct errmsg *detail)
{
    struct buf path;
    struct answer answer;
    buf_init(&path, SIZE_MAX);
    answer_init(&answer);
    size_t requested = append_path(&path, keyspace, *keys);
    struct request request = {.method = METHOD_GET, .path = (const char *)path.bytes};
    enum err error = client_ask(client, &request, &answer, detail);
    struct cursor body = cursor_of(buf_slice(&answer.body));
    size_t answered = cursor_u8(&body);
    if (error == ERR_OK && (answered == 0 || answered > requested))
        error = errmsg_set(detail, ERR_CORRUPT, "the server sent malformed values");
    if (error == ERR_OK) {
        buf_consume(&answer.body, 1);
        *entries = answer.body; // move the buffer, to avoid copying large values
        buf_init(&answer.body, 0);
        for (size_t i = 0; i < answered; i++)
            cursor_counted(keys);
    }
    answer_release(&answer);
    buf_release(&path);
    return error;
}

enum err values_read_page(struct client *client, const char *keyspace, struct slice key,
                          struct buf *cursor, struct buf *entries, struct errmsg *detail)
{
    struct buf path;
    struct buf body;
    struct answer answer;
    buf_init(&path, SIZE_MAX);
    buf_append_slice(&path, slice_of_text("/v1/values/"));
    percent_append(&path, slice_of_text(keyspace));
    buf_append_u8(&path, 0);
    buf_init(&body, SIZE_MAX);
    buf_append_counted(&body, key);
    buf_append_slice(&body, buf_slice(cursor));
    answer_init(&answer);
    struct request request = {.method = METHOD_POST,
                              .path = (const char *)path.bytes,
                              .body = buf_slice(&body),
                              .content_type = "application/octet-stream"};
    enum err error = client_ask(client, &request, &answer, detail);
    if (error == ERR_OK) {
        struct cursor in = cursor_of(buf_slice(&answer.body));
        buf_clear(cursor);
        buf_append_slice(cursor, cursor_counted(&in));
        buf_append_slice(entries, cursor_bytes(&in, cursor_left(&in)));
        if (in.failed)
            error = errmsg_set(detail, ERR_CORRUPT, "the server sent malformed values");
    }
    answer_release(&answer);
    buf_release(&body);
    buf_release(&path);
    // The request changes nothing, so it can be repeated if its reply was lost.
    return error == ERR_UNKNOWN ? ERR_RETRY : error;
}
