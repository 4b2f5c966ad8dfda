#include "front/http/server/compression.h"

#include "front/http/server/router.h"

#include <stdio.h>
#include <zlib.h>

enum {
    BODY_BYTES_MIN = 512,
    BODY_BYTES_MAX = 4 << 20, // compression runs on the event loop
    HEADER_BYTES_MAX = 256,
    LEVEL = 3,
    MEMORY_LEVEL = 8,
    GZIP_WINDOW_BITS = MAX_WBITS + 16,
};

bool compression_is_accepted(const struct exchange *exchange)
{
    struct slice header = exchange_header(exchange, "Accept-Encoding");
    char text[HEADER_BYTES_MAX];
    if (header.length == 0)
        return false;
    snprintf(text, sizeof text, "%.*s", (int)header.length, (const char *)header.bytes);
    char *item = strcasestr(text, "gzip");
    if (item == NULL)
        return false;
    item[strcspn(item, ",")] = '\0';
    const char *weight = strchr(item, '=');
    return weight == NULL || strpbrk(weight, "123456789") != NULL;
}

// Replaces `body` with its compressed form, unless that would be longer.
static bool compress_body(struct buf *body)
{
    struct buf packed;
    z_stream stream = {.next_in = body->bytes, .avail_in = (uInt)body->length};
    if (deflateInit2(&stream, LEVEL, Z_DEFLATED, GZIP_WINDOW_BITS, MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        return false;
    buf_init(&packed, body->length);
    stream.next_out = buf_extend(&packed, body->length);
    stream.avail_out = (uInt)packed.length;
    bool fits = deflate(&stream, Z_FINISH) == Z_STREAM_END;
    if (fits) {
        buf_clear(body);
        buf_append(body, packed.bytes, stream.total_out);
    }
    deflateEnd(&stream);
    buf_release(&packed);
    return fits;
}

void compression_apply(struct exchange *exchange)
{
    struct answer *answer = &exchange->answer;
    if (exchange->route == NULL || !exchange->route->compressed || !stamp_is_zero(answer->tag) ||
        answer->body.length < BODY_BYTES_MIN || answer->body.length > BODY_BYTES_MAX)
        return;
    answer->vary = "Accept-Encoding";
    if (compression_is_accepted(exchange) && compress_body(&answer->body))
        answer->coding = "gzip";
}
