#include "workload.h"

#include "base/base64.h"
#include "base/check.h"

#include <stdio.h>

enum { KEY_BYTES = 16, READS_PER_WRITE = 9 };

void workload_init(struct workload *workload, uint64_t seed, uint64_t keys, const char *token)
{
    CHECK(keys > 0 && keys <= WORKLOAD_KEYS_MAX);
    rng_init(&workload->rng, seed);
    workload->keys = keys;
    workload->filled = 0;
    int length = snprintf(
        workload->head, sizeof workload->head, " HTTP/1.1\r\nHost: localhost\r\n%s%s%s",
        token[0] != '\0' ? "Authorization: Bearer " : "", token, token[0] != '\0' ? "\r\n" : "");
    CHECK(length > 0 && (size_t)length < sizeof workload->head);
    workload->value_bytes = WORKLOAD_VALUE_BYTES;
    for (size_t i = 0; i < sizeof workload->value; i++)
        workload->value[i] = (char)('a' + rng_below(&workload->rng, 26));
}

// Cheaper than printf, which would cost as much as the rest of a request.
static struct slice key_of(uint64_t number, char text[KEY_BYTES])
{
    static const char prefix[] = "key-";
    enum { PREFIX = sizeof prefix - 1, DIGITS = 8 };
    memcpy(text, prefix, PREFIX);
    for (int i = DIGITS - 1; i >= 0; i--, number /= 10)
        text[PREFIX + i] = (char)('0' + number % 10);
    return slice_of(text, PREFIX + DIGITS);
}

static struct slice random_key(struct workload *workload, char text[KEY_BYTES])
{
    return key_of(rng_below(&workload->rng, workload->keys), text);
}

// One after the other, so that each is there.
static struct slice next_key(struct workload *workload, char text[KEY_BYTES])
{
    return key_of(workload->filled++ % workload->keys, text);
}

static void append_text(struct buf *out, const char *text)
{
    buf_append_slice(out, slice_of_text(text));
}

static void append_number(struct buf *out, uint64_t number)
{
    char digits[20];
    size_t at = sizeof digits;
    do
        digits[--at] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    buf_append(out, digits + at, sizeof digits - at);
}

// The end of a request's head.
static void append_length(struct buf *out, uint64_t length)
{
    append_text(out, "Content-Length: ");
    append_number(out, length);
    append_text(out, "\r\n\r\n");
}

static void append_put(const struct workload *workload, struct buf *out, struct slice key)
{
    append_text(out, "PUT /v1/kv/default/");
    buf_append_slice(out, key);
    append_text(out, workload->head);
    append_length(out, workload->value_bytes);
    buf_append(out, workload->value, workload->value_bytes);
}

void workload_fill(void *context, struct buf *out)
{
    struct workload *workload = context;
    char text[KEY_BYTES];
    append_put(workload, out, next_key(workload, text));
}

void workload_put(void *context, struct buf *out)
{
    struct workload *workload = context;
    char text[KEY_BYTES];
    append_put(workload, out, random_key(workload, text));
}

void workload_write(void *context, struct buf *out)
{
    static const char begin[] = "{\"key\":\"", middle[] = "\",\"value\":\"", end[] = "\"}";
    struct workload *workload = context;
    char text[KEY_BYTES];
    struct slice key = random_key(workload, text);
    size_t length =
        sizeof begin + sizeof middle + sizeof end - 3 + key.length + workload->value_bytes;
    append_text(out, "POST /write");
    append_text(out, workload->head);
    buf_append_format(out, "Content-Length: %zu\r\n\r\n", length);
    append_text(out, begin);
    buf_append_slice(out, key);
    append_text(out, middle);
    buf_append(out, workload->value, workload->value_bytes);
    append_text(out, end);
}

void workload_read_key(const struct workload *workload, struct buf *out, uint64_t number)
{
    char text[KEY_BYTES];
    append_text(out, "GET /read/");
    buf_append_slice(out, key_of(number, text));
    append_text(out, workload->head);
    append_text(out, "\r\n");
}

void workload_read(void *context, struct buf *out)
{
    struct workload *workload = context;
    workload_read_key(workload, out, rng_below(&workload->rng, workload->keys));
}

void workload_mixed(void *context, struct buf *out)
{
    struct workload *workload = context;
    if (rng_below(&workload->rng, READS_PER_WRITE + 1) == 0)
        workload_write(context, out);
    else
        workload_read(context, out);
}

void workload_request(const struct workload *workload, struct buf *out, const char *method,
                      const char *path, const char *body)
{
    buf_append_format(out, "%s %s%sContent-Length: %zu\r\n\r\n%s", method, path, workload->head,
                      strlen(body), body);
}

// --- Redis' protocol

static void append_bulk(struct buf *out, const void *bytes, size_t length)
{
    append_text(out, "$");
    append_number(out, length);
    append_text(out, "\r\n");
    buf_append(out, bytes, length);
    append_text(out, "\r\n");
}

static void append_set(const struct workload *workload, struct buf *out, struct slice key)
{
    append_text(out, "*3\r\n$3\r\nSET\r\n");
    append_bulk(out, key.bytes, key.length);
    append_bulk(out, workload->value, workload->value_bytes);
}

void workload_redis_fill(void *context, struct buf *out)
{
    struct workload *workload = context;
    char text[KEY_BYTES];
    append_set(workload, out, next_key(workload, text));
}

void workload_redis_get(void *context, struct buf *out)
{
    char text[KEY_BYTES];
    struct slice key = random_key(context, text);
    append_text(out, "*2\r\n$3\r\nGET\r\n");
    append_bulk(out, key.bytes, key.length);
}

void workload_redis_set(void *context, struct buf *out)
{
    char text[KEY_BYTES];
    append_set(context, out, random_key(context, text));
}

// --- etcd

static void append_etcd(const struct workload *workload, struct buf *out, const char *what,
                        struct slice key, size_t value_bytes)
{
    struct buf body;
    buf_init(&body, 2 * (KEY_BYTES + value_bytes) + 64);
    append_text(&body, "{\"key\":\"");
    base64_append(&body, key);
    if (value_bytes > 0) {
        append_text(&body, "\",\"value\":\"");
        base64_append(&body, slice_of(workload->value, value_bytes));
    }
    append_text(&body, "\"}");
    append_text(out, "POST /v3/kv/");
    append_text(out, what);
    append_text(out, workload->head);
    append_length(out, body.length);
    buf_append_slice(out, buf_slice(&body));
    buf_release(&body);
}

void workload_etcd_fill(void *context, struct buf *out)
{
    struct workload *workload = context;
    char text[KEY_BYTES];
    struct slice key = next_key(workload, text);
    append_etcd(workload, out, "put", key, workload->value_bytes);
}

void workload_etcd_get(void *context, struct buf *out)
{
    char text[KEY_BYTES];
    append_etcd(context, out, "range", random_key(context, text), 0);
}

void workload_etcd_put(void *context, struct buf *out)
{
    const struct workload *workload = context;
    char text[KEY_BYTES];
    append_etcd(workload, out, "put", random_key(context, text), workload->value_bytes);
}
