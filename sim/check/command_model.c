#include "sim/check/command_model.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// These values must match the literal numbers in the Redis commands of the table model_operations.
enum { LIST_LENGTH_MAX = 20, STREAM_LENGTH_MAX = 12, LARGE_STRING_BYTES = 6000 };

struct model_call {
    struct command_model *model;
    const struct model_step *step;
    struct model_value *key;
    struct model_value *other;
    struct buf *replies;
};

void model_key_name(enum model_family family, unsigned key, char out[MODEL_KEY_BYTES])
{
    static const char *const names[FAMILY_COUNT] = {"counter", "large", "hash", "list",
                                                    "queue",   "set",   "zset", "stream"};
    snprintf(out, MODEL_KEY_BYTES, "%s%s-%u", key < MODEL_TAGGED_KEYS ? "{key-0}" : "",
             names[family], key);
}

static void reply_text(const struct model_call *call, const char *text)
{
    buf_append_format(call->replies, "%s ", text);
}

static void reply_number(const struct model_call *call, int64_t number)
{
    buf_append_format(call->replies, "%" PRId64 " ", number);
}

static void reply_optional(const struct model_call *call, bool exists, int64_t number)
{
    if (exists)
        reply_number(call, number);
    else
        reply_text(call, "nil");
}

// --- strings

static int64_t add_to_counter(struct model_value *counter, int64_t amount)
{
    counter->count = 1;
    counter->items[0] += amount;
    return counter->items[0];
}

static void incrby(const struct model_call *call)
{
    reply_number(call, add_to_counter(call->key, call->step->value));
}

static void transfer(const struct model_call *call)
{
    (void)add_to_counter(call->key, -(int64_t)call->step->value);
    reply_number(call, add_to_counter(call->other, call->step->value));
}

static void mset(const struct model_call *call)
{
    *call->key = *call->other = (struct model_value){.count = 1, .items = {call->step->value}};
    reply_text(call, "OK");
}

static void get(const struct model_call *call)
{
    reply_optional(call, call->key->count > 0, call->key->items[0]);
}

static void mget(const struct model_call *call)
{
    get(call);
    reply_optional(call, call->other->count > 0, call->other->items[0]);
}

static void string_length(const struct model_call *call)
{
    reply_number(call, call->key->count > 0 ? LARGE_STRING_BYTES : 0);
}

static void setrange(const struct model_call *call)
{
    call->key->count = 1;
    string_length(call);
}

// --- hashes, sets and sorted sets

// Sets a field, or removes it if `item` is 0. Returns whether the field existed.
static bool set_field(struct model_value *value, unsigned field, int64_t item)
{
    bool existed = value->items[field] != 0;
    value->items[field] = item;
    value->count = value->count - existed + (item != 0);
    return existed;
}

static void add_fields(const struct model_call *call)
{
    unsigned added = 0;
    for (unsigned i = 0; i < MODEL_STEP_FIELDS; i++)
        added += !set_field(call->key, call->step->fields[i], call->step->value);
    reply_number(call, added);
}

static void remove_fields(const struct model_call *call)
{
    unsigned removed = 0;
    for (unsigned i = 0; i < MODEL_STEP_FIELDS; i++)
        removed += set_field(call->key, call->step->fields[i], 0);
    reply_number(call, removed);
}

static void increment_field(const struct model_call *call)
{
    unsigned field = call->step->fields[0];
    (void)set_field(call->key, field, call->key->items[field] + call->step->value);
    reply_number(call, call->key->items[field]);
}

static void hmget(const struct model_call *call)
{
    for (unsigned field = 0; field < MODEL_FIELDS; field++)
        reply_optional(call, call->key->items[field] != 0, call->key->items[field]);
    reply_number(call, call->key->count);
}

static void smove(const struct model_call *call)
{
    bool existed = set_field(call->key, call->step->fields[0], 0);
    if (existed)
        (void)set_field(call->other, call->step->fields[0], 1);
    reply_number(call, existed);
}

static void sunionstore(const struct model_call *call)
{
    for (unsigned field = 0; field < MODEL_FIELDS; field++)
        if (call->other->items[field] != 0)
            (void)set_field(call->key, field, 1);
    reply_number(call, call->key->count);
}

static void sorted_members(const struct model_call *call)
{
    for (unsigned field = 0; field < MODEL_FIELDS; field++)
        if (call->key->items[field] != 0)
            reply_number(call, MODEL_FIELD_FIRST + field);
}

static void pop_lowest(const struct model_call *call, struct model_value *set)
{
    unsigned lowest = 0;
    for (unsigned field = 1; field < MODEL_FIELDS; field++)
        if (set->items[field] != 0 &&
            (set->items[lowest] == 0 || set->items[field] < set->items[lowest]))
            lowest = field;
    reply_number(call, MODEL_FIELD_FIRST + lowest);
    reply_number(call, set->items[lowest]);
    (void)set_field(set, lowest, 0);
}

static void zpopmin(const struct model_call *call)
{
    if (call->key->count > 0)
        pop_lowest(call, call->key);
}

static void zrange(const struct model_call *call)
{
    struct model_value copy = *call->key;
    while (copy.count > 0)
        pop_lowest(call, &copy);
}

// --- lists and streams

static void push(struct model_value *list, int64_t item)
{
    CHECK(list->count < MODEL_ITEMS_MAX);
    list->items[list->count++] = item;
}

static int64_t pop(struct model_value *list)
{
    int64_t item = list->items[0];
    memmove(list->items, list->items + 1, --list->count * sizeof item);
    return item;
}

static void trim_list(const struct model_call *call, struct model_value *list)
{
    while (list->count > LIST_LENGTH_MAX)
        (void)pop(list);
    reply_text(call, "OK");
}

static void rpush_one(const struct model_call *call)
{
    push(call->key, call->step->value);
    reply_number(call, call->key->count);
    trim_list(call, call->key);
}

static void rpush_several(const struct model_call *call)
{
    for (unsigned i = 0; i < MODEL_STEP_FIELDS; i++)
        push(call->key, MODEL_FIELD_FIRST + call->step->fields[i]);
    rpush_one(call);
}

static void lpop(const struct model_call *call)
{
    bool exists = call->key->count > 0;
    reply_optional(call, exists, exists ? pop(call->key) : 0);
}

static void blpop(const struct model_call *call)
{
    char name[MODEL_KEY_BYTES];
    model_key_name(call->step->family, call->step->key, name);
    reply_text(call, name);
    lpop(call);
}

static void lmove(const struct model_call *call)
{
    if (call->key->count > 0)
        push(call->other, call->key->items[0]);
    lpop(call);
    trim_list(call, call->other);
}

static void lrange(const struct model_call *call)
{
    for (unsigned i = 0; i < call->key->count; i++)
        reply_number(call, call->key->items[i]);
}

static void xadd(const struct model_call *call)
{
    push(call->key, call->step->value);
    if (call->key->count > STREAM_LENGTH_MAX)
        (void)pop(call->key);
    buf_append_format(call->replies, "0-%u ", ++call->key->last_id);
}

static void xrange(const struct model_call *call)
{
    const struct model_value *stream = call->key;
    for (unsigned i = 0; i < stream->count; i++)
        buf_append_format(call->replies, "0-%u field %" PRId64 " ",
                          stream->last_id - stream->count + 1 + i, stream->items[i]);
}

// --- keys of any type

static void rename_key(const struct model_call *call)
{
    reply_text(call, call->key->count > 0 ? "OK" : "ERR");
    if (call->key->count > 0)
        *call->other = *call->key;
    *call->key = (struct model_value){0};
}

static void copy_key(const struct model_call *call)
{
    reply_number(call, call->key->count > 0);
    if (call->key->count > 0)
        *call->other = *call->key;
}

static void del(const struct model_call *call)
{
    reply_number(call, (call->key->count > 0) + (call->other->count > 0));
    *call->key = *call->other = (struct model_value){0};
}

static void flushdb(const struct model_call *call)
{
    *call->model = (struct command_model){0};
    reply_text(call, "OK");
}

static const char transfer_script[] = "redis.call('decrby', KEYS[1], ARGV[1]) "
                                      "return redis.call('incrby', KEYS[2], ARGV[1])";

// Runs FLUSHDB but preserves the journal key, from which the checker learns the order of all
// writes.
static const char flush_script[] = "local journal = redis.call('get', KEYS[1]) or '' "
                                   "redis.call('flushdb') "
                                   "return redis.call('set', KEYS[1], journal)";

const struct model_operation model_operations[] = {
    {"get KEY", FAMILY_COUNTER, MODEL_READS, get, NULL},
    {"mget KEY OTHER", FAMILY_COUNTER, MODEL_READS, mget, NULL},
    {"mset KEY VALUE OTHER VALUE", FAMILY_COUNTER, MODEL_WRITES, mset, NULL},
    {"incrby KEY VALUE", FAMILY_COUNTER, MODEL_WRITES, incrby, NULL},
    {"eval SCRIPT 2 KEY OTHER VALUE", FAMILY_COUNTER, MODEL_WRITES, transfer, transfer_script},
    {"strlen KEY", FAMILY_LARGE_STRING, MODEL_READS, string_length, NULL},
    {"setrange KEY 5999 x", FAMILY_LARGE_STRING, MODEL_WRITES, setrange, NULL},
    {"hmget KEY FIELDS ; hlen KEY", FAMILY_HASH, MODEL_READS, hmget, NULL},
    {"hset KEY F0 VALUE F1 VALUE F2 VALUE", FAMILY_HASH, MODEL_WRITES, add_fields, NULL},
    {"hincrby KEY F0 VALUE", FAMILY_HASH, MODEL_WRITES, increment_field, NULL},
    {"hdel KEY F0 F1 F2", FAMILY_HASH, MODEL_WRITES, remove_fields, NULL},
    {"lrange KEY 0 -1", FAMILY_LIST, MODEL_READS, lrange, NULL},
    {"rpush KEY F0 F1 F2 VALUE ; ltrim KEY -20 -1", FAMILY_LIST, MODEL_WRITES, rpush_several, NULL},
    {"lmove KEY OTHER left right ; ltrim OTHER -20 -1", FAMILY_LIST, MODEL_WRITES, lmove, NULL},
    {"lpop KEY", FAMILY_LIST, MODEL_WRITES, lpop, NULL},
    {"lrange KEY 0 -1", FAMILY_QUEUE, MODEL_READS, lrange, NULL},
    {"rpush KEY VALUE ; ltrim KEY -20 -1", FAMILY_QUEUE, MODEL_WRITES, rpush_one, NULL},
    {"blpopappend KEY 0", FAMILY_QUEUE, MODEL_BLOCKS, blpop, NULL},
    {"sort_ro KEY", FAMILY_SET, MODEL_READS, sorted_members, NULL},
    {"sadd KEY F0 F1 F2", FAMILY_SET, MODEL_WRITES, add_fields, NULL},
    {"smove KEY OTHER F0", FAMILY_SET, MODEL_WRITES, smove, NULL},
    {"sunionstore KEY KEY OTHER", FAMILY_SET, MODEL_WRITES, sunionstore, NULL},
    {"zrange KEY 0 -1 withscores", FAMILY_SORTED_SET, MODEL_READS, zrange, NULL},
    {"zadd KEY VALUE F0 VALUE F1 VALUE F2", FAMILY_SORTED_SET, MODEL_WRITES, add_fields, NULL},
    {"zincrby KEY VALUE F0", FAMILY_SORTED_SET, MODEL_WRITES, increment_field, NULL},
    {"zpopmin KEY", FAMILY_SORTED_SET, MODEL_WRITES, zpopmin, NULL},
    {"xrange KEY - +", FAMILY_STREAM, MODEL_READS, xrange, NULL},
    {"xadd KEY maxlen 12 0-* field VALUE", FAMILY_STREAM, MODEL_WRITES, xadd, NULL},
    {"rename KEY OTHER", FAMILY_ANY, MODEL_WRITES, rename_key, NULL},
    {"copy KEY OTHER replace", FAMILY_ANY, MODEL_WRITES, copy_key, NULL},
    {"del KEY OTHER", FAMILY_ANY, MODEL_WRITES, del, NULL},
    {"eval SCRIPT 1 JOURNAL", FAMILY_ANY, MODEL_FLUSHES, flushdb, flush_script}};

const unsigned model_operation_count = sizeof model_operations / sizeof *model_operations;

const struct model_operation *model_operation_find(enum model_family family,
                                                   enum model_access access)
{
    unsigned i = 0;
    while (model_operations[i].family != family || model_operations[i].access != access) {
        i++;
        CHECK(i < model_operation_count);
    }
    return &model_operations[i];
}

void command_model_apply(struct command_model *model, const struct model_step *step,
                         struct buf *replies)
{
    struct model_value *values = model->values[step->family];
    step->operation->apply(&(struct model_call){.model = model,
                                                .step = step,
                                                .key = &values[step->key],
                                                .other = &values[step->other],
                                                .replies = replies});
}
