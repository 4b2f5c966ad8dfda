#include "core/command/expiry_time.h"

#include "core/command/command.h"

enum time_form expiry_time_form(const struct call *call, size_t i)
{
    static const char *const names[] = {
        [TIME_EX] = "ex", [TIME_PX] = "px", [TIME_EXAT] = "exat", [TIME_PXAT] = "pxat"};
    for (enum time_form form = TIME_EX; form <= TIME_PXAT; form++)
        if (call_is(call, i, names[form]))
            return form;
    return TIME_NONE;
}

bool expiry_time_refuse(struct call *call)
{
    writer_error(call->out, "ERR invalid expire time in '%s' command", call->command->name);
    return false;
}

bool expiry_time_parse(struct call *call, size_t i, enum time_form form, int64_t *at_ms)
{
    int64_t unit_ms = form == TIME_EX || form == TIME_EXAT ? 1000 : 1;
    const struct txn_setting *setting = &call->txn->setting;
    if (!call_integer(call, i, at_ms))
        return false;
    uint64_t start_ms = setting->now_ms + (*at_ms > 0 ? setting->doubt_ms : 0);
    int64_t base_ms = form == TIME_EX || form == TIME_PX ? (int64_t)start_ms : 0;
    if (__builtin_mul_overflow(*at_ms, unit_ms, at_ms) ||
        __builtin_add_overflow(*at_ms, base_ms, at_ms))
        return expiry_time_refuse(call);
    return true;
}

bool expiry_time_parse_positive(struct call *call, size_t i, enum time_form form,
                                uint64_t *expiry_ms)
{
    int64_t number = 0;
    if (!call_integer(call, i, &number))
        return false;
    if (number <= 0)
        return expiry_time_refuse(call);
    if (!expiry_time_parse(call, i, form, &number))
        return false;
    *expiry_ms = expiry_time_clamp(number);
    return true;
}

void expiry_time_set(struct txn *txn, struct key *key, int64_t at_ms)
{
    if (at_ms <= 0 || key_time_has_passed(txn, (uint64_t)at_ms)) {
        (void)key_remove(txn, key);
        key_notify(txn, key, EVENT_DEL);
    } else {
        key_set_expiry(txn, key, expiry_time_clamp(at_ms));
        key_notify(txn, key, EVENT_EXPIRE);
    }
}

bool expiry_time_remove(struct txn *txn, struct key *key)
{
    if (key->expiry_ms == 0)
        return false;
    key_set_expiry(txn, key, 0);
    key_notify(txn, key, EVENT_PERSIST);
    return true;
}
