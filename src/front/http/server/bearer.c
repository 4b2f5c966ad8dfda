#include "front/http/server/bearer.h"

#include <strings.h>

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

struct slice bearer_token(struct slice header)
{
    static const char scheme[] = "Bearer ";
    enum { SCHEME_BYTES = sizeof scheme - 1 };
    if (header.length < SCHEME_BYTES ||
        strncasecmp((const char *)header.bytes, scheme, SCHEME_BYTES) != 0)
        return slice_of(NULL, 0);
    struct slice given = slice_of(header.bytes + SCHEME_BYTES, header.length - SCHEME_BYTES);
    while (given.length > 0 && is_blank(given.bytes[0]))
        given = slice_of(given.bytes + 1, given.length - 1);
    while (given.length > 0 && is_blank(given.bytes[given.length - 1]))
        given.length--;
    return given;
}
