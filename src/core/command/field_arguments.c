#include "core/command/field_arguments.h"

#include "core/command/command.h"
#include "model/chunk.h"

enum { FIELD_QUOTED_BYTES_MAX = 128 };

static bool refuse_unknown(struct call *call, size_t i)
{
    struct slice text = call_argument(call, i);
    writer_error(call->out, "ERR unknown argument: %.*s",
                 (int)(text.length < FIELD_QUOTED_BYTES_MAX ? text.length : FIELD_QUOTED_BYTES_MAX),
                 (const char *)text.bytes);
    return false;
}

static bool parse_time(struct call *call, size_t i, enum time_form form,
                       struct field_arguments *out)
{
    int64_t number = 0;
    if (!call_integer(call, i, &number))
        return false;
    if (number < 0)
        return call_error(call, "invalid expire time, must be >= 0");
    if (!expiry_time_parse(call, i, form, &number))
        return false;
    out->change = TTL_SET;
    out->at_ms = (uint64_t)number;
    return out->at_ms <= FIELD_EXPIRY_MS_MAX || expiry_time_refuse(call);
}

// Parses the list whose keyword is argument `i`. Each field takes `width` arguments.
static bool parse_fields(struct call *call, size_t i, size_t width, const char *count_error,
                         struct field_arguments *out)
{
    int64_t count = 0;
    if (out->count > 0)
        return call_error(call, "FIELDS keyword specified multiple times");
    if (i + 1 == call_count(call))
        return call_arity_error(call);
    if (!call_integer_in(call, i + 1, 1, INT32_MAX, count_error, &count))
        return false;
    out->first = i + 2;
    out->count = (size_t)count;
    out->end = out->first + width * out->count;
    return out->end <= call_count(call) || call_error(call, "wrong number of arguments");
}

bool field_arguments_parse_list(struct call *call, struct field_arguments *out)
{
    int64_t count = 0;
    if (!call_is(call, 2, "fields"))
        return call_error(call,
                          "Mandatory argument FIELDS is missing or not at the right position");
    if (!call_integer_in(call, 3, 1, INT64_MAX, "Number of fields must be a positive integer",
                         &count))
        return false;
    *out = (struct field_arguments){.first = 4, .count = (size_t)count, .end = call_count(call)};
    return out->count == out->end - out->first ||
           call_error(call, "The `numfields` parameter must match the number of arguments");
}

// --- HEXPIRE

static enum ttl_condition ttl_condition_at(const struct call *call, size_t i)
{
    static const char *const names[] = {
        [TTL_NX] = "nx", [TTL_XX] = "xx", [TTL_GT] = "gt", [TTL_LT] = "lt"};
    for (enum ttl_condition condition = TTL_NX; condition <= TTL_LT; condition++)
        if (call_is(call, i, names[condition]))
            return condition;
    return TTL_ALWAYS;
}

bool field_arguments_parse_expire(struct call *call, enum time_form form,
                                  struct field_arguments *out)
{
    bool has_conflict = false;
    if (!parse_time(call, 2, form, out))
        return false;
    for (size_t i = 3; i < call_count(call); i++) {
        enum ttl_condition condition = ttl_condition_at(call, i);
        if (condition != TTL_ALWAYS) {
            has_conflict |= out->ttl_condition != TTL_ALWAYS && out->ttl_condition != condition;
            out->ttl_condition = condition;
            continue;
        }
        if (!call_is(call, i, "fields"))
            return refuse_unknown(call, i);
        if (out->count == 0 && i + 2 >= call_count(call))
            return call_error(call, "FIELDS requires at least numfields and one field argument");
        if (!parse_fields(call, i, 1, "Parameter `numFields` should be greater than 0", out))
            return false;
        i = out->end - 1;
    }
    if (out->count == 0)
        return call_error(call, "missing FIELDS argument");
    return !has_conflict || call_error(call, "Multiple condition flags specified");
}

// --- HGETEX and HSETEX

// Parses the option at `*i`, and leaves `*i` at its last argument.
static bool parse_field_option(struct call *call, size_t *i, bool has_values,
                               struct field_arguments *out)
{
    enum time_form form = expiry_time_form(call, *i);
    if (has_values && (call_is(call, *i, "fnx") || call_is(call, *i, "fxx"))) {
        if (out->field_condition != FIELDS_ANY)
            return call_error(call, "Only one of FXX or FNX arguments can be specified");
        out->field_condition = call_is(call, *i, "fnx") ? FIELDS_ABSENT : FIELDS_PRESENT;
        return true;
    }
    if (form == TIME_NONE && !call_is(call, *i, has_values ? "keepttl" : "persist"))
        return refuse_unknown(call, *i);
    if (out->change != TTL_DEFAULT) {
        writer_error(call->out,
                     "ERR Only one of EX, PX, EXAT, PXAT or %s arguments can be specified",
                     has_values ? "KEEPTTL" : "PERSIST");
        return false;
    }
    if (form == TIME_NONE) {
        out->change = has_values ? TTL_KEEP : TTL_PERSIST;
        return true;
    }
    if (++*i == call_count(call))
        return call_error(call, "missing expire time");
    return parse_time(call, *i, form, out);
}

bool field_arguments_parse_access(struct call *call, bool has_values, struct field_arguments *out)
{
    for (size_t i = 2; i < call_count(call); i++) {
        if (call_is(call, i, "fields")) {
            if (!parse_fields(call, i, has_values ? 2 : 1, "invalid number of fields", out))
                return false;
            i = out->end - 1;
        } else if (!parse_field_option(call, &i, has_values, out)) {
            return false;
        }
    }
    return out->count > 0 || call_error(call, "missing FIELDS argument");
}
