// HyperLogLog commands. A counter is a string (redis_format/hyperloglog.h).
//
// Redis stores the result of PFCOUNT in the string. Here PFCOUNT only reads, so any replica can
// serve it. Each node remembers its recent results instead.
#include "base/hash.h"
#include "core/command/context.h"
#include "redis_format/hyperloglog.h"

// Opens the key in argument `i`, which must be absent or have the header of a counter.
static bool open_counter(struct call *call, size_t i, struct key *key)
{
    if (!call_open(call, i, VALUE_STRING, key))
        return false;
    if (!key->exists || hyperloglog_is_valid(key->value))
        return true;
    writer_error(call->out, "WRONGTYPE Key is not a valid HyperLogLog string value.");
    return false;
}

static bool merge_key(struct call *call, const struct key *key, struct hyperloglog *counter)
{
    if (!key->exists || hyperloglog_merge(counter, key->value))
        return true;
    writer_error(call->out, "INVALIDOBJ Corrupted HLL object detected");
    return false;
}

static bool merge_keys(struct call *call, size_t first, struct hyperloglog *counter)
{
    struct key key;
    for (size_t i = first; i < call_count(call); i++)
        if (!open_counter(call, i, &key) || !merge_key(call, &key, counter))
            return false;
    return true;
}

static void store_encoded(struct call *call, struct key *key, struct slice encoded)
{
    key_put_edited(call->txn, key, encoded);
    key_notify(call->txn, key, EVENT_PFADD);
}

static void store(struct call *call, struct key *key, const struct hyperloglog *counter)
{
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    store_encoded(call, key, hyperloglog_encode(counter, memory));
}

static void add_to_dense(struct call *call, struct key *key)
{
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    struct slice encoded = key->value;
    bool has_changed = false;
    for (size_t i = 2; i < call_count(call); i++)
        has_changed |= hyperloglog_add_dense(&encoded, call_argument(call, i), memory);
    if (has_changed)
        store_encoded(call, key, encoded);
    writer_integer(call->out, has_changed);
}

static void add_to_sparse(struct call *call, struct key *key)
{
    struct hyperloglog counter = {0};
    if (!merge_key(call, key, &counter))
        return;
    bool has_changed = !key->exists;
    for (size_t i = 2; i < call_count(call); i++)
        has_changed |= hyperloglog_add(&counter, call_argument(call, i));
    if (has_changed)
        store(call, key, &counter);
    writer_integer(call->out, has_changed);
}

static void pfadd(struct call *call)
{
    struct key key;
    if (!open_counter(call, 1, &key))
        return;
    if (key.exists && hyperloglog_is_dense(key.value))
        add_to_dense(call, &key);
    else
        add_to_sparse(call, &key);
}

static void count_union(struct call *call)
{
    struct hyperloglog counter = {0};
    if (merge_keys(call, 1, &counter))
        writer_integer(call->out, (int64_t)hyperloglog_estimate(&counter));
}

// An estimate is remembered under a hash of the counter's bytes. Its version would not do, because
// all writes of a transaction have the same one.
static void count_one(struct call *call)
{
    struct key key;
    if (!open_counter(call, 1, &key))
        return;
    uint64_t hash = hash64(key.value, 0);
    struct known_estimate *known = &call->context->estimates[hash % KNOWN_ESTIMATES];
    if (known->hash != hash) {
        struct hyperloglog counter = {0};
        if (!merge_key(call, &key, &counter))
            return;
        *known = (struct known_estimate){hash, hyperloglog_estimate(&counter)};
    }
    writer_integer(call->out, (int64_t)known->estimate);
}

static void pfcount(struct call *call)
{
    if (call_count(call) == 2)
        count_one(call);
    else
        count_union(call);
}

static void pfmerge(struct call *call)
{
    struct hyperloglog counter = {0};
    struct key destination;
    if (!open_counter(call, 1, &destination) || !merge_key(call, &destination, &counter) ||
        !merge_keys(call, 2, &counter))
        return;
    store(call, &destination, &counter);
    call_ok(call);
}

const struct command hyperloglog_commands[] = {
    {"pfadd",
     pfadd,
     -2,
     WRITES | GROWS,
     {1, 1, 1},
     .syntax = "key [element ...]",
     .summary = "Add elements to a HyperLogLog"},
    {"pfcount",
     pfcount,
     -2,
     READS,
     {1, -1, 1},
     .syntax = "key [key ...]",
     .summary = "Estimate the number of distinct elements in the union of HyperLogLogs"},
    {"pfmerge",
     pfmerge,
     -2,
     WRITES | GROWS,
     {1, -1, 1},
     .syntax = "destination [source ...]",
     .summary = "Merge HyperLogLogs into one"},
    {0},
};
