#include "front/http/server/login.h"

#include "base/text.h"
#include "front/http/server/personal.h"

enum { GENERATED_TOKEN_BYTES_MIN = sizeof ACCESS_TOKEN_START - 1 + 40 };

static bool looks_generated(struct slice token)
{
    return text_begins(token, ACCESS_TOKEN_START) && token.length >= GENERATED_TOKEN_BYTES_MIN;
}

static uint64_t login_wait_us(const struct exchange *exchange)
{
    union ip_address client = exchange_address(exchange);
    return login_limiter_wait_us(&exchange->front->login_limiter, &client.any,
                                 front_now_us(exchange->front));
}

enum err login_check(const struct exchange *exchange, struct slice token, struct access *out)
{
    struct front *front = exchange->front;
    enum err error = personal_find_token(front, token, out);
    bool is_named = error == ERR_OK && !access_is_root(out);
    if (is_named || token.length == 0 || looks_generated(token))
        return error;
    uint64_t now_us = front_now_us(front);
    if (login_limiter_may_throttle(&front->login_limiter, now_us) && login_wait_us(exchange) > 0) {
        *out = (struct access){0};
        return ERR_BUSY;
    }
    if (error == ERR_DENIED) {
        union ip_address client = exchange_address(exchange);
        login_limiter_add_distinct(&front->login_limiter, &client.any, token, now_us);
    }
    return error;
}

void login_fail_throttled(struct exchange *exchange)
{
    exchange_fail(exchange, 429, "slow_down",
                  "too many wrong tokens from this address; retry in a few seconds, or use a token "
                  "from `brusio tokens create`");
    exchange->answer.retry_after_s = (unsigned)(login_wait_us(exchange) / 1000000 + 1);
}
