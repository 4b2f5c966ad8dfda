#include "front/http/server/lifetime.h"

#include "base/utc_time.h"
#include "front/http/server/json_text.h"

// Parses a TTL in seconds. Returns 0 if it is malformed or above the maximum TTL.
static uint64_t read_ttl(struct slice text)
{
    uint64_t seconds = 0;
    for (size_t i = 0; i < text.length; i++) {
        if (text.bytes[i] < '0' || text.bytes[i] > '9')
            return 0;
        seconds = seconds * 10 + (uint64_t)(text.bytes[i] - '0');
        if (seconds > REQUEST_TTL_S_MAX)
            return 0;
    }
    return seconds;
}

static bool take_ttl(struct exchange *exchange, const struct request *request, uint64_t *ttl_ms)
{
    struct slice text = exchange_argument(exchange, "ttl");
    *ttl_ms = 0;
    if (text.bytes == NULL)
        return true;
    if (request->kind != REQUEST_PUT) {
        exchange_fail(exchange, 400, "invalid", "ttl is not allowed in a delete: omit it");
        return false;
    }
    *ttl_ms = read_ttl(text) * 1000;
    if (*ttl_ms == 0)
        exchange_fail(exchange, 400, "invalid",
                      "the ttl must be an integer from 1 to %u, in seconds; omit it for a key that "
                      "never expires",
                      REQUEST_TTL_S_MAX);
    return *ttl_ms != 0;
}

bool lifetime_take(struct exchange *exchange, const struct request *request, uint64_t *ttl_ms)
{
    if (exchange_argument(exchange, "expires").bytes == NULL)
        return take_ttl(exchange, request, ttl_ms);
    exchange_fail(exchange, 400, "invalid",
                  "the parameter expires is for optimistic keyspaces only: pass ttl instead");
    return false;
}

bool lifetime_take_expiry(struct exchange *exchange, const struct request *request,
                          uint64_t *expiry_ms)
{
    struct slice text = exchange_argument(exchange, "expires");
    uint64_t now_ms = host_utc_ms(exchange->front->host);
    uint64_t ttl_ms;
    if (!take_ttl(exchange, request, &ttl_ms))
        return false;
    *expiry_ms = ttl_ms != 0 ? now_ms + ttl_ms : 0;
    if (text.bytes == NULL ||
        (ttl_ms == 0 && request->kind == REQUEST_PUT && utc_time_parse(text, expiry_ms) == ERR_OK &&
         *expiry_ms != 0 && *expiry_ms <= now_ms + REQUEST_TTL_S_MAX * UINT64_C(1000)))
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "expires must be a time such as 2026-03-01T12:30:00.250Z, at most %u seconds "
                  "ahead, in a put without ttl",
                  REQUEST_TTL_S_MAX);
    return false;
}

void lifetime_append(struct buf *out, uint64_t expiry_ms)
{
    utc_time_append(out, expiry_ms > UTC_TIME_MS_MAX ? UTC_TIME_MS_MAX : expiry_ms);
}

void lifetime_append_member(struct buf *out, uint64_t expiry_ms)
{
    if (expiry_ms == 0)
        return;
    json_append_raw(out, ",\"expires\":\"");
    lifetime_append(out, expiry_ms);
    json_append_raw(out, "\"");
}
