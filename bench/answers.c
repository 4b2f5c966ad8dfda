#include "answers.h"

#include <stdlib.h>

enum { STATUS_AT = 9, STATUS_BYTES = 3, STATUS_REFUSED = 300 };

static size_t content_length(struct slice head)
{
    static const char name[] = "\r\nContent-Length: ";
    const char *found = memmem(head.bytes, head.length, name, sizeof name - 1);
    return found == NULL ? 0 : (size_t)strtoull(found + sizeof name - 1, NULL, 10);
}

enum err answer_read_http(struct slice bytes, struct answer *out)
{
    const uint8_t *end = memmem(bytes.bytes, bytes.length, "\r\n\r\n", 4);
    if (end == NULL)
        return ERR_RETRY;
    struct slice head = slice_of(bytes.bytes, (size_t)(end - bytes.bytes) + 4);
    if (head.length < STATUS_AT + STATUS_BYTES || memcmp(head.bytes, "HTTP/1.1 ", STATUS_AT) != 0)
        return ERR_INVALID;
    size_t body_bytes = content_length(head);
    if (bytes.length - head.length < body_bytes)
        return ERR_RETRY;
    out->bytes = head.length + body_bytes;
    out->refuses = strtoul((const char *)head.bytes + STATUS_AT, NULL, 10) >= STATUS_REFUSED;
    out->body = slice_of(head.bytes + head.length, body_bytes);
    return ERR_OK;
}

// Reads a simple value, or the header of an array.
static enum err read_resp_item(struct slice bytes, struct answer *out)
{
    const uint8_t *end = memmem(bytes.bytes, bytes.length, "\r\n", 2);
    if (end == NULL)
        return ERR_RETRY;
    size_t line_bytes = (size_t)(end - bytes.bytes);
    out->bytes = line_bytes + 2;
    out->refuses = bytes.bytes[0] == '-';
    out->body = slice_of(bytes.bytes + 1, line_bytes - 1);
    if (strchr("+-:$*", bytes.bytes[0]) == NULL)
        return ERR_INVALID;
    if (bytes.bytes[0] != '$' || bytes.bytes[1] == '-')
        return ERR_OK;
    size_t length = strtoull((const char *)bytes.bytes + 1, NULL, 10);
    out->body = slice_of(bytes.bytes + out->bytes, length);
    out->bytes += length + 2;
    return out->bytes <= bytes.length ? ERR_OK : ERR_RETRY;
}

enum err answer_read_resp(struct slice bytes, struct answer *out)
{
    struct answer whole = {0};
    for (size_t items = 1; items > 0; items--) {
        struct slice rest = slice_of(bytes.bytes + whole.bytes, bytes.length - whole.bytes);
        enum err error = read_resp_item(rest, out);
        if (error != ERR_OK)
            return error;
        if (rest.bytes[0] == '*' && rest.bytes[1] != '-')
            items += strtoull((const char *)rest.bytes + 1, NULL, 10);
        whole.bytes += out->bytes;
        whole.refuses |= out->refuses;
    }
    whole.body = out->body;
    *out = whole;
    return ERR_OK;
}
