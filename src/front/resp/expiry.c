// Commands that set and report expiry times. When a key expires, its primary deletes it.
#include "front/resp/expiry.h"

#include "base/integer.h"
#include "core/gossip/gossip.h"
#include "front/resp/handlers.h"
#include "host/host.h"

#include <stdio.h>

enum { SECOND_MS = 1000 };

// --- parsing time arguments

enum unit { UNIT_MS = 1, UNIT_S = SECOND_MS };

// Converts argument `i` from `unit` to milliseconds. Replies with an error and returns false if the
// argument is not an integer, or if the resulting expiry time would overflow.
static bool read_time(struct client *client, const char *command, size_t i, enum unit unit,
                      bool is_absolute, int64_t *out)
{
    const struct clock *clock = &client->resp->clock;
    int64_t from_ms = is_absolute ? 0 : (int64_t)clock->ops->wall_ms(clock->self);
    int64_t number = 0;
    if (!integer_read(client_argument(client, i), &number)) {
        client_fail(client, ERR_NOT_INTEGER);
        return false;
    }
    if (!__builtin_mul_overflow(number, (int64_t)unit, out) && *out <= INT64_MAX - from_ms)
        return true;
    writer_error(&client->out, "ERR invalid expire time in '%s' command", command);
    return false;
}

// Clamps an expiry time or TTL in milliseconds to the range 1 to REQUEST_EXPIRY_MS_MAX. A zero or
// negative time becomes 1, because a request uses 0 for "no expiry". As a Unix time, 1 ms makes the
// key expire immediately.
static uint64_t bounded(int64_t time_ms)
{
    if (time_ms <= 0)
        return 1;
    return (uint64_t)time_ms < REQUEST_EXPIRY_MS_MAX ? (uint64_t)time_ms : REQUEST_EXPIRY_MS_MAX;
}

void expiry_set(struct request *request, bool is_absolute, int64_t time_ms)
{
    if (is_absolute || time_ms <= 0)
        request->expiry_ms = bounded(time_ms);
    else
        request->ttl_ms = bounded(time_ms);
}

// Sets the request's expiry from argument `i`, which must be a positive integer. Otherwise replies
// with an error and returns false.
static bool take_time(struct client *client, const char *command, size_t i, enum unit unit,
                      bool is_absolute, struct request *request)
{
    int64_t time_ms = 0;
    if (!read_time(client, command, i, unit, is_absolute, &time_ms))
        return false;
    if (time_ms <= 0) {
        writer_error(&client->out, "ERR invalid expire time in '%s' command", command);
        return false;
    }
    expiry_set(request, is_absolute, time_ms);
    return true;
}

enum expiry_option expiry_option_take(struct client *client, const char *command, size_t *i,
                                      struct request *request)
{
    static const struct {
        const char *name;
        enum unit unit;
        bool is_absolute;
    } options[] = {{"ex", UNIT_S, false},
                   {"px", UNIT_MS, false},
                   {"exat", UNIT_S, true},
                   {"pxat", UNIT_MS, true}};
    for (size_t at = 0; at < sizeof options / sizeof options[0]; at++) {
        if (!client_argument_is(client, *i, options[at].name))
            continue;
        if (*i + 1 >= client_argument_count(client) || request_has_expiry(request)) {
            writer_error(&client->out, "ERR syntax error");
            return EXPIRY_OPTION_REFUSED;
        }
        *i += 2;
        return take_time(client, command, *i - 1, options[at].unit, options[at].is_absolute,
                         request)
                   ? EXPIRY_OPTION_TAKEN
                   : EXPIRY_OPTION_REFUSED;
    }
    return EXPIRY_OPTION_NONE;
}

// --- SETEX and GETEX

static void respond_setex(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK)
        writer_status(&client->out, "OK");
    else
        client_fail(client, reply->error);
}

static void set_for(struct client *client, const char *command, enum unit unit)
{
    struct request request = {.kind = REQUEST_PUT};
    if (take_time(client, command, 2, unit, false, &request) &&
        client_value(client, 3, &request.value) && client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_setex);
}

void handle_setex(struct client *client)
{
    set_for(client, "setex", UNIT_S);
}

void handle_psetex(struct client *client)
{
    set_for(client, "psetex", UNIT_MS);
}

// A request template that changes the expiry of an existing key and keeps its value.
static const struct request stays = {
    .kind = REQUEST_PUT, .edit = EDIT_STAY, .condition = CONDITION_PRESENT};

void handle_getex(struct client *client)
{
    struct request request = {.kind = REQUEST_PUT};
    size_t i = 2;
    if (client_argument_count(client) == 2) {
        handle_get(client);
        return;
    }
    enum expiry_option taken = expiry_option_take(client, "getex", &i, &request);
    if (taken == EXPIRY_OPTION_REFUSED)
        return;
    if (taken == EXPIRY_OPTION_NONE)
        i += client_argument_is(client, i, "persist");
    if (i == 2 || i < client_argument_count(client)) {
        writer_error(&client->out, "ERR syntax error");
        return;
    }
    request.edit = stays.edit;
    request.condition = stays.condition;
    request.tells_former = true;
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_former);
}

// --- EXPIRE, its variants, and PERSIST

void respond_changed(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    if (reply->error == ERR_OK || reply->error == ERR_MISMATCH)
        writer_integer(&client->out, reply->error == ERR_OK);
    else
        client_fail(client, reply->error);
}

// Parses the options NX, XX, GT and LT into EXPIRY_LIMIT_* flags. Replies with an error and returns
// false if an option is unknown or conflicts with another.
static bool take_limits(struct client *client, uint8_t *out)
{
    static const struct {
        const char *name;
        unsigned limit;
    } options[] = {{"nx", EXPIRY_LIMIT_NONE},
                   {"xx", EXPIRY_LIMIT_SOME},
                   {"gt", EXPIRY_LIMIT_LATER},
                   {"lt", EXPIRY_LIMIT_EARLIER}};
    unsigned limits = 0;
    for (size_t i = 3; i < client_argument_count(client); i++) {
        size_t at = 0;
        while (at < 4 && !client_argument_is(client, i, options[at].name))
            at++;
        if (at == 4) {
            struct slice text = client_argument(client, i);
            int length = (int)(text.length < 128 ? text.length : 128);
            writer_error(&client->out, "ERR Unsupported option %.*s", length,
                         (const char *)text.bytes);
            return false;
        }
        limits |= options[at].limit;
    }
    *out = (uint8_t)limits;
    bool both_ways = (limits & EXPIRY_LIMIT_LATER) != 0 && (limits & EXPIRY_LIMIT_EARLIER) != 0;
    if ((limits & EXPIRY_LIMIT_NONE) != 0 && limits != EXPIRY_LIMIT_NONE)
        writer_error(&client->out,
                     "ERR NX and XX, GT or LT options at the same time are not compatible");
    else if (both_ways)
        writer_error(&client->out, "ERR GT and LT options at the same time are not compatible");
    return !both_ways && (limits == EXPIRY_LIMIT_NONE || (limits & EXPIRY_LIMIT_NONE) == 0);
}

static void expire(struct client *client, const char *command, enum unit unit, bool is_absolute)
{
    struct request request = stays;
    int64_t time_ms = 0;
    if (!take_limits(client, &request.expiry_limits) ||
        !read_time(client, command, 2, unit, is_absolute, &time_ms))
        return;
    expiry_set(&request, is_absolute, time_ms);
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_changed);
}

void handle_expire(struct client *client)
{
    expire(client, "expire", UNIT_S, false);
}

void handle_pexpire(struct client *client)
{
    expire(client, "pexpire", UNIT_MS, false);
}

void handle_expireat(struct client *client)
{
    expire(client, "expireat", UNIT_S, true);
}

void handle_pexpireat(struct client *client)
{
    expire(client, "pexpireat", UNIT_MS, true);
}

void handle_persist(struct client *client)
{
    struct request request = stays;
    request.expiry_limits = EXPIRY_LIMIT_SOME;
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond_changed);
}

// --- TTL, PTTL, EXPIRETIME and PEXPIRETIME

// Returns the current Unix time in milliseconds. This is the local clock, unless a majority of the
// cluster's clocks contradicts it (core/gossip/clocks.h).
static uint64_t utc_ms(const struct client *client)
{
    const struct clock *clock = &client->resp->clock;
    const struct gossip *gossip = host_gossip(client->resp->host);
    return gossip != NULL ? clocks_now_ms(&gossip->clocks, resp_now_us(client->resp))
                          : clock->ops->wall_ms(clock->self);
}

static void write_time(struct client *client, const struct reply *reply, enum unit unit,
                       uint64_t from_ms)
{
    uint64_t left_ms = reply->expiry_ms > from_ms ? reply->expiry_ms - from_ms : 0;
    if (reply->error == ERR_NOT_FOUND)
        writer_integer(&client->out, -2);
    else if (reply->error != ERR_OK)
        client_fail(client, reply->error);
    else if (reply->expiry_ms == 0)
        writer_integer(&client->out, -1);
    else
        writer_integer(&client->out, (int64_t)((left_ms + (unsigned)unit / 2) / (unsigned)unit));
}

static void respond_ttl(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    write_time(client, reply, UNIT_S, utc_ms(client));
}

static void respond_pttl(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    write_time(client, reply, UNIT_MS, utc_ms(client));
}

static void respond_expiretime(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    write_time(client, reply, UNIT_S, 0);
}

static void respond_pexpiretime(struct client *client, unsigned place, const struct reply *reply)
{
    (void)place;
    write_time(client, reply, UNIT_MS, 0);
}

void handle_ttl(struct client *client)
{
    client_read(client, respond_ttl);
}

void handle_pttl(struct client *client)
{
    client_read(client, respond_pttl);
}

void handle_expiretime(struct client *client)
{
    client_read(client, respond_expiretime);
}

void handle_pexpiretime(struct client *client)
{
    client_read(client, respond_pexpiretime);
}
