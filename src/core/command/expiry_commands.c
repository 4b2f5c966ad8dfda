// Commands that set and report the expiry time of a key of any type.
#include "core/command/command.h"
#include "core/command/expiry_time.h"
#include "core/txn/key_part.h"

enum { EXPIRY_QUOTED_BYTES_MAX = 128 };

struct conditions {
    bool nx;
    bool xx;
    bool gt;
    bool lt;
};

static bool parse_conditions(struct call *call, struct conditions *out)
{
    for (size_t i = 3; i < call_count(call); i++) {
        struct slice text = call_argument(call, i);
        bool *option = argument_is(text, "nx")   ? &out->nx
                       : argument_is(text, "xx") ? &out->xx
                       : argument_is(text, "gt") ? &out->gt
                       : argument_is(text, "lt") ? &out->lt
                                                 : NULL;
        if (option == NULL) {
            writer_error(call->out, "ERR Unsupported option %.*s",
                         (int)(text.length < EXPIRY_QUOTED_BYTES_MAX ? text.length
                                                                     : EXPIRY_QUOTED_BYTES_MAX),
                         (const char *)text.bytes);
            return false;
        }
        *option = true;
    }
    if (out->nx && (out->xx || out->gt || out->lt))
        return call_error(call, "NX and XX, GT or LT options at the same time are not compatible");
    if (out->gt && out->lt)
        return call_error(call, "GT and LT options at the same time are not compatible");
    return true;
}

// A key without a TTL counts as expiring later than any time.
static bool conditions_hold(const struct conditions *conditions, uint64_t current_ms, int64_t at_ms)
{
    if (current_ms == 0)
        return !conditions->xx && !conditions->gt;
    return !conditions->nx && (!conditions->gt || at_ms > (int64_t)current_ms) &&
           (!conditions->lt || at_ms < (int64_t)current_ms);
}

// A TTL that is renewed once is probably renewed often. Only the head of a paged string is then
// written each time. A first TTL is not worth replicating the string again.
static void page_before_renewal(struct txn *txn, struct key *key, int64_t at_ms)
{
    if (key->expiry_ms != 0 && at_ms > (int64_t)txn->setting.now_ms &&
        key_is_worth_paging(txn, key))
        key_copy_paged(txn, key, key);
}

static void expire_key_in_form(struct call *call, enum time_form form)
{
    struct conditions conditions = {0};
    struct key key;
    int64_t at_ms = 0;
    if (!parse_conditions(call, &conditions) || !expiry_time_parse(call, 2, form, &at_ms))
        return;
    bool applies = key_open_lazily(call->txn, call_argument(call, 1), &key) &&
                   conditions_hold(&conditions, key.expiry_ms, at_ms);
    if (applies) {
        page_before_renewal(call->txn, &key, at_ms);
        expiry_time_set(call->txn, &key, at_ms);
    }
    writer_integer(call->out, applies);
}

static void expire(struct call *call)
{
    expire_key_in_form(call, TIME_EX);
}

static void pexpire(struct call *call)
{
    expire_key_in_form(call, TIME_PX);
}

static void expireat(struct call *call)
{
    expire_key_in_form(call, TIME_EXAT);
}

static void pexpireat(struct call *call)
{
    expire_key_in_form(call, TIME_PXAT);
}

static void persist(struct call *call)
{
    struct key key;
    (void)key_open_lazily(call->txn, call_argument(call, 1), &key);
    writer_integer(call->out, expiry_time_remove(call->txn, &key));
}

static void report_expiry(struct call *call, uint64_t unit_ms, uint64_t base_ms)
{
    struct key key;
    if (!key_stat(call->txn, call_argument(call, 1), &key))
        writer_integer(call->out, -2);
    else if (key.expiry_ms == 0)
        writer_integer(call->out, -1);
    else if (key.expiry_ms < base_ms) // an import keeps the key
        writer_integer(call->out, 0);
    else
        writer_integer(call->out, (int64_t)((key.expiry_ms - base_ms + unit_ms / 2) / unit_ms));
}

static void ttl(struct call *call)
{
    report_expiry(call, 1000, call->txn->setting.now_ms);
}

static void pttl(struct call *call)
{
    report_expiry(call, 1, call->txn->setting.now_ms);
}

static void expiretime(struct call *call)
{
    report_expiry(call, 1000, 0);
}

static void pexpiretime(struct call *call)
{
    report_expiry(call, 1, 0);
}

const struct command expiry_commands[] = {
    {"expire",
     expire,
     -3,
     WRITES | PORTABLE,
     {1, 1, 1},
     .syntax = "key seconds [NX|XX|GT|LT]",
     .summary = "Set a key's TTL in seconds"},
    {"expireat",
     expireat,
     -3,
     WRITES | PORTABLE,
     {1, 1, 1},
     .syntax = "key time [NX|XX|GT|LT]",
     .summary = "Set a key's expiry as a Unix time in seconds"},
    {"expiretime",
     expiretime,
     2,
     READS | PORTABLE | INSPECTS,
     {1, 1, 1},
     .syntax = "key",
     .summary = "Return a key's expiry as a Unix time in seconds"},
    {"persist",
     persist,
     2,
     WRITES | PORTABLE,
     {1, 1, 1},
     .syntax = "key",
     .summary = "Remove a key's TTL"},
    {"pexpire",
     pexpire,
     -3,
     WRITES | PORTABLE,
     {1, 1, 1},
     .syntax = "key milliseconds [NX|XX|GT|LT]",
     .summary = "Set a key's TTL in milliseconds"},
    {"pexpireat",
     pexpireat,
     -3,
     WRITES | PORTABLE,
     {1, 1, 1},
     .syntax = "key time [NX|XX|GT|LT]",
     .summary = "Set a key's expiry as a Unix time in milliseconds"},
    {"pexpiretime",
     pexpiretime,
     2,
     READS | PORTABLE | INSPECTS,
     {1, 1, 1},
     .syntax = "key",
     .summary = "Return a key's expiry as a Unix time in milliseconds"},
    {"pttl",
     pttl,
     2,
     READS | PORTABLE | INSPECTS,
     {1, 1, 1},
     .syntax = "key",
     .summary = "Return a key's TTL in milliseconds"},
    {"ttl",
     ttl,
     2,
     READS | PORTABLE | INSPECTS,
     {1, 1, 1},
     .syntax = "key",
     .summary = "Return a key's TTL in seconds"},
    {0},
};
