// HyperLogLog commands. A counter is a string (redis_format/hyperloglog.h).
//
// Redis stores the result of PFCOUNT in the string. Here PFCOUNT only reads, so any replica can
// serve it.
#include "redis_format/hyperloglog.h"
#include "core/command/command.h"

// Adds the counter in argument `i`, if the key exists, to `counter`.
static bool merge_key(struct call *call, size_t i, struct key *key, struct hyperloglog *counter)
{
    if (!call_open(call, i, VALUE_STRING, key))
        return false;
    if (key->exists && !hyperloglog_is_valid(key->value))
        writer_error(call->out, "WRONGTYPE Key is not a valid HyperLogLog string value.");
    else if (key->exists && !hyperloglog_merge(counter, key->value))
        writer_error(call->out, "INVALIDOBJ Corrupted HLL object detected");
    else
        return true;
    return false;
}

static bool merge_keys(struct call *call, size_t first, struct hyperloglog *counter)
{
    struct key key;
    for (size_t i = first; i < call_count(call); i++)
        if (!merge_key(call, i, &key, counter))
            return false;
    return true;
}

static void store(struct call *call, struct key *key, const struct hyperloglog *counter)
{
    uint8_t memory[HYPERLOGLOG_BYTES_MAX];
    key_put(call->txn, key, VALUE_STRING, hyperloglog_encode(counter, memory), key->expiry_ms);
    key_notify(call->txn, key, EVENT_PFADD);
}

static void pfadd(struct call *call)
{
    struct hyperloglog counter = {0};
    struct key key;
    if (!merge_key(call, 1, &key, &counter))
        return;
    bool has_changed = !key.exists;
    for (size_t i = 2; i < call_count(call); i++)
        has_changed |= hyperloglog_add(&counter, call_argument(call, i));
    if (has_changed)
        store(call, &key, &counter);
    writer_integer(call->out, has_changed);
}

static void pfcount(struct call *call)
{
    struct hyperloglog counter = {0};
    if (merge_keys(call, 1, &counter))
        writer_integer(call->out, (int64_t)hyperloglog_estimate(&counter));
}

static void pfmerge(struct call *call)
{
    struct hyperloglog counter = {0};
    struct key destination;
    if (!merge_key(call, 1, &destination, &counter) || !merge_keys(call, 2, &counter))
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
