// Commands that set and report the expiry times of hash fields, and HGETDEL.
#include "core/command/collection_call.h"
#include "core/command/field_arguments.h"
#include "core/tree/hash.h"

// The replies for one field.
enum { NO_FIELD = -2, NO_TTL = -1, UNCHANGED = 0, CHANGED = 1, DELETED = 2 };

struct field_call {
    struct call *call;
    struct collection hash;
    struct field_arguments arguments;
    bool has_changed;
    enum event event; // describes the change
    // A reported time is the number of these units since `base_ms`, rounded up.
    uint64_t unit_ms;
    uint64_t base_ms;
};

static bool open_hash(struct call *call, struct field_call *out)
{
    *out = (struct field_call){.call = call, .event = EVENT_HDEL};
    return call_open_collection(call, 1, VALUE_HASH, &out->hash);
}

static void close_hash(struct field_call *fields)
{
    close_and_notify(&fields->hash, fields->has_changed, fields->event);
}

// --- actions on one field that exists

typedef int64_t field_action(struct field_call *fields, struct slice field);

static int64_t note_change(struct field_call *fields, enum event event)
{
    fields->has_changed = true;
    fields->event = event;
    return event == EVENT_HDEL ? DELETED : CHANGED;
}

static int64_t delete_field(struct field_call *fields, struct slice field)
{
    hash_remove(&fields->hash, field);
    return note_change(fields, EVENT_HDEL);
}

static int64_t persist_field(struct field_call *fields, struct slice field)
{
    return hash_persist(&fields->hash, field) ? note_change(fields, EVENT_HPERSIST) : NO_TTL;
}

// A field without a TTL counts as expiring later than any time.
static bool ttl_condition_holds(struct field_call *fields, struct slice field)
{
    enum ttl_condition condition = fields->arguments.ttl_condition;
    if (condition == TTL_ALWAYS)
        return true;
    uint64_t current_ms = hash_expiry(&fields->hash, field);
    if (current_ms == 0)
        return condition == TTL_NX || condition == TTL_LT;
    return condition == TTL_XX || (condition == TTL_GT && fields->arguments.at_ms > current_ms) ||
           (condition == TTL_LT && fields->arguments.at_ms < current_ms);
}

static int64_t expire_field(struct field_call *fields, struct slice field)
{
    if (!ttl_condition_holds(fields, field))
        return UNCHANGED;
    if (hash_is_past(&fields->hash, fields->arguments.at_ms))
        return delete_field(fields, field);
    hash_set_expiry(&fields->hash, field, fields->arguments.at_ms);
    return note_change(fields, EVENT_HEXPIRE);
}

static int64_t change_ttl(struct field_call *fields, struct slice field)
{
    if (fields->arguments.change == TTL_SET)
        return expire_field(fields, field);
    return fields->arguments.change == TTL_PERSIST ? persist_field(fields, field) : UNCHANGED;
}

static int64_t report_field(struct field_call *fields, struct slice field)
{
    uint64_t at_ms = hash_expiry(&fields->hash, field);
    // During an import, a field can outlive its expiry time.
    uint64_t span_ms = at_ms > fields->base_ms ? at_ms - fields->base_ms : 0;
    return at_ms == 0 ? NO_TTL : (int64_t)((span_ms + fields->unit_ms - 1) / fields->unit_ms);
}

// --- commands that reply with a number for each field

static void reply_with_results(struct field_call *fields, field_action *action)
{
    struct call *call = fields->call;
    struct tree_cursor at;
    writer_array(call->out, fields->arguments.count);
    for (size_t i = fields->arguments.first; i < fields->arguments.end; i++) {
        struct slice field = call_argument(call, i);
        writer_integer(call->out,
                       hash_find(&fields->hash, field, &at) ? action(fields, field) : NO_FIELD);
    }
}

static void expire_in_form(struct call *call, enum time_form form)
{
    struct field_call fields;
    if (open_hash(call, &fields) && field_arguments_parse_expire(call, form, &fields.arguments))
        reply_with_results(&fields, expire_field);
    close_hash(&fields);
}

static void hexpire(struct call *call)
{
    expire_in_form(call, TIME_EX);
}

static void hpexpire(struct call *call)
{
    expire_in_form(call, TIME_PX);
}

static void hexpireat(struct call *call)
{
    expire_in_form(call, TIME_EXAT);
}

static void hpexpireat(struct call *call)
{
    expire_in_form(call, TIME_PXAT);
}

static void hpersist(struct call *call)
{
    struct field_call fields;
    if (open_hash(call, &fields) && field_arguments_parse_list(call, &fields.arguments))
        reply_with_results(&fields, persist_field);
    close_hash(&fields);
}

static void report_expiries(struct call *call, uint64_t unit_ms, uint64_t base_ms)
{
    struct field_call fields;
    if (open_hash(call, &fields) && field_arguments_parse_list(call, &fields.arguments)) {
        fields.unit_ms = unit_ms;
        fields.base_ms = base_ms;
        reply_with_results(&fields, report_field);
    }
    close_hash(&fields);
}

static void httl(struct call *call)
{
    report_expiries(call, 1000, call->txn->setting.now_ms);
}

static void hpttl(struct call *call)
{
    report_expiries(call, 1, call->txn->setting.now_ms);
}

static void hexpiretime(struct call *call)
{
    report_expiries(call, 1000, 0);
}

static void hpexpiretime(struct call *call)
{
    report_expiries(call, 1, 0);
}

// --- commands that reply with the values

static void reply_with_values(struct field_call *fields, field_action *action)
{
    struct call *call = fields->call;
    struct tree_cursor at;
    writer_array(call->out, fields->arguments.count);
    for (size_t i = fields->arguments.first; i < fields->arguments.end; i++) {
        if (hash_find(&fields->hash, call_argument(call, i), &at)) {
            writer_bytes(call->out, tree_value(&at));
            action(fields, call_argument(call, i));
        } else {
            writer_null(call->out);
        }
    }
}

static void hgetdel(struct call *call)
{
    struct field_call fields;
    if (open_hash(call, &fields) && field_arguments_parse_list(call, &fields.arguments))
        reply_with_values(&fields, delete_field);
    close_hash(&fields);
}

static void hgetex(struct call *call)
{
    struct field_call fields;
    if (open_hash(call, &fields) && field_arguments_parse_access(call, false, &fields.arguments))
        reply_with_values(&fields, change_ttl);
    close_hash(&fields);
}

// --- HSETEX

static bool field_condition_holds(struct call *call, struct collection *hash,
                                  const struct field_arguments *arguments)
{
    enum field_condition condition = arguments->field_condition;
    struct tree_cursor at;
    for (size_t i = arguments->first; i < arguments->end && condition != FIELDS_ANY; i += 2)
        if (hash_find(hash, call_argument(call, i), &at) != (condition == FIELDS_PRESENT))
            return false;
    return true;
}

static void delete_pairs(struct call *call, const struct field_arguments *arguments)
{
    struct collection hash;
    if (!call_open_collection(call, 1, VALUE_HASH, &hash))
        return;
    for (size_t i = arguments->first; i < arguments->end; i += 2)
        hash_remove(&hash, call_argument(call, i));
    close_and_notify(&hash, true, EVENT_HDEL);
}

// As in Redis, a time in the past sets the fields and then deletes them, with both events.
static void set_pairs_and_close(struct call *call, struct collection *hash,
                                const struct field_arguments *arguments)
{
    bool sets_ttl = arguments->change == TTL_SET && !hash_is_past(hash, arguments->at_ms);
    for (size_t i = arguments->first; i < arguments->end; i += 2) {
        hash_put(hash, call_argument(call, i), call_argument(call, i + 1),
                 arguments->change != TTL_DEFAULT);
        if (sets_ttl)
            hash_set_expiry(hash, call_argument(call, i), arguments->at_ms);
    }
    close_and_notify(hash, true, EVENT_HSET);
    if (sets_ttl)
        key_notify(call->txn, &hash->key, EVENT_HEXPIRE);
    else if (arguments->change == TTL_SET)
        delete_pairs(call, arguments);
}

static void hsetex(struct call *call)
{
    struct field_arguments arguments = {0};
    struct collection hash;
    if (!field_arguments_parse_access(call, true, &arguments) ||
        !call_open_collection(call, 1, VALUE_HASH, &hash))
        return;
    bool applies = field_condition_holds(call, &hash, &arguments);
    if (applies)
        set_pairs_and_close(call, &hash, &arguments);
    else
        collection_close(&hash);
    writer_integer(call->out, applies);
}

#define FIELD_LIST "FIELDS numfields field [field ...]"

// clang-format off
const struct command hash_expiry_commands[] = {
    {"hexpire", hexpire, -6, WRITES, {1, 1, 1},
     .syntax = "key seconds [NX|XX|GT|LT] " FIELD_LIST,
     .summary = "Set the TTL of fields in seconds"},
    {"hexpireat", hexpireat, -6, WRITES, {1, 1, 1},
     .syntax = "key time [NX|XX|GT|LT] " FIELD_LIST,
     .summary = "Set the expiry of fields as a Unix time in seconds"},
    {"hexpiretime", hexpiretime, -5, READS, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Return the expiry of fields as Unix times in seconds"},
    {"hgetdel", hgetdel, -5, WRITES, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Return the values of fields and delete them"},
    {"hgetex", hgetex, -5, WRITES, {1, 1, 1},
     .syntax = "key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST] " FIELD_LIST,
     .summary = "Return the values of fields and change their TTL"},
    {"hpersist", hpersist, -5, WRITES, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Remove the TTL of fields"},
    {"hpexpire", hpexpire, -6, WRITES, {1, 1, 1},
     .syntax = "key milliseconds [NX|XX|GT|LT] " FIELD_LIST,
     .summary = "Set the TTL of fields in milliseconds"},
    {"hpexpireat", hpexpireat, -6, WRITES, {1, 1, 1},
     .syntax = "key time [NX|XX|GT|LT] " FIELD_LIST,
     .summary = "Set the expiry of fields as a Unix time in milliseconds"},
    {"hpexpiretime", hpexpiretime, -5, READS, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Return the expiry of fields as Unix times in milliseconds"},
    {"hpttl", hpttl, -5, READS, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Return the TTL of fields in milliseconds"},
    {"hsetex", hsetex, -6, WRITES | GROWS, {1, 1, 1},
     .syntax = "key [FNX|FXX] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL] "
               "FIELDS numfields field value [field value ...]",
     .summary = "Set fields of a hash and their TTL"},
    {"httl", httl, -5, READS, {1, 1, 1},
     .syntax = "key " FIELD_LIST,
     .summary = "Return the TTL of fields in seconds"},
    {0},
};
// clang-format on
