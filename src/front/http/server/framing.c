#include "front/http/server/framing.h"

#include <strings.h>

struct found {
    unsigned lengths;
    unsigned codings;
    bool conditions;
};

static bool is_named(struct slice name, const char *as, size_t length)
{
    return name.length == length && strncasecmp((const char *)name.bytes, as, length) == 0;
}

// Records one header if it is Content-Length, Transfer-Encoding, If-Match or If-None-Match. These
// names differ in length, so each header needs at most one string comparison.
static bool look_at(void *context, struct slice name, struct slice value)
{
    static const char length[] = "Content-Length", coding[] = "Transfer-Encoding";
    static const char match[] = "If-Match", none_match[] = "If-None-Match";
    struct found *found = context;
    (void)value;
    found->lengths += is_named(name, length, sizeof length - 1);
    found->codings += is_named(name, coding, sizeof coding - 1);
    found->conditions |= is_named(name, match, sizeof match - 1) ||
                         is_named(name, none_match, sizeof none_match - 1);
    return true;
}

static bool is_chunked(struct slice coding)
{
    static const char chunked[] = "chunked";
    return coding.length == sizeof chunked - 1 &&
           strncasecmp((const char *)coding.bytes, chunked, coding.length) == 0;
}

bool framing_check(struct exchange *exchange)
{
    struct found found = {0};
    exchange_headers(exchange, "", look_at, &found);
    exchange->has_conditions = found.conditions;
    exchange->has_length = found.lengths > 0;
    if (found.codings > 1 ||
        (found.codings == 1 && !is_chunked(exchange_header(exchange, "Transfer-Encoding"))))
        exchange_fail(exchange, 501, "not_implemented",
                      "the only supported Transfer-Encoding is chunked");
    else if (found.lengths > 1 || (found.lengths == 1 && found.codings == 1))
        exchange_fail(exchange, 400, "invalid",
                      "the body length is specified more than once: send one Content-Length, or "
                      "Transfer-Encoding: chunked without one");
    else
        return true;
    exchange->answer.close = true;
    return false;
}
