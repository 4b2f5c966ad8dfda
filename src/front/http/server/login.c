#include "front/http/server/login.h"

#include "base/text.h"
#include "front/http/server/personal.h"

enum { GENERATED_TOKEN_BYTES_MIN = sizeof ACCESS_TOKEN_START - 1 + 40 };

static bool looks_generated(struct slice token)
{
    return text_begins(token, ACCESS_TOKEN_START) && token.length >= GENERATED_TOKEN_BYTES_MIN;
}

static uint64_t login_wait_us(const struct exchange *exchange, const struct login_limiter *limiter)
{
    uint64_t now_us = front_now_us(exchange->front);
    if (!login_limiter_may_throttle(limiter, now_us))
        return 0;
    union ip_address client = exchange_address(exchange);
    return login_limiter_wait_us(limiter, &client.any, now_us);
}

static enum err count_wrong_token(const struct exchange *exchange, struct slice token)
{
    struct front *front = exchange->front;
    union ip_address client = exchange_address(exchange);
    uint64_t now_us = front_now_us(front);
    if (login_limiter_add_distinct(&front->login_limiter, &client.any, token, now_us))
        return ERR_DENIED;
    if (login_wait_us(exchange, &front->repeat_limiter) > 0)
        return ERR_BUSY;
    login_limiter_add(&front->repeat_limiter, &client.any, now_us);
    return ERR_DENIED;
}

enum err login_check(const struct exchange *exchange, struct slice token, struct access *out)
{
    struct front *front = exchange->front;
    enum err error = personal_find_token(front, token, out);
    bool is_named = error == ERR_OK && !access_is_root(out);
    if (is_named || token.length == 0 || looks_generated(token))
        return error;
    if (login_wait_us(exchange, &front->login_limiter) > 0) {
        *out = (struct access){0};
        return ERR_BUSY;
    }
    return error == ERR_DENIED ? count_wrong_token(exchange, token) : error;
}

void login_fail_throttled(struct exchange *exchange)
{
    uint64_t wait_us = login_wait_us(exchange, &exchange->front->login_limiter);
    if (wait_us == 0)
        wait_us = login_wait_us(exchange, &exchange->front->repeat_limiter);
    exchange_fail(exchange, 429, "slow_down",
                  "too many wrong tokens from this address; check the token and retry in a few "
                  "seconds, or use one from `brusio tokens create`");
    exchange->answer.retry_after_s = (unsigned)(wait_us / 1000000 + 1);
}
