// A stored script's key consists of SYSTEM_SCRIPT, its pool (EVAL or SCRIPT LOAD) and its SHA-1
// digest. The key without a digest holds the number of scripts in the pool and their total size.
#include "core/command/script_store.h"

struct usage {
    uint64_t scripts;
    uint64_t bytes;
};

static const struct usage limits[POOL_COUNT] = {
    [POOL_LOADED] = {POOL_LOADED_SCRIPTS_MAX, POOL_LOADED_BYTES_MAX},
    [POOL_EVALUATED] = {POOL_EVALUATED_SCRIPTS_MAX, POOL_EVALUATED_BYTES_MAX}};

static struct store_key name_of(const struct txn *txn, unsigned pool, struct slice digest)
{
    uint8_t bytes[2 + SHA1_HEX_BYTES] = {SYSTEM_SCRIPT, (uint8_t)pool};
    uint8_t *end = bytes + 2;
    struct store_key name;
    slice_copy_to(&end, digest);
    store_key_of(&name, txn->setting.keyspace, RECORD_SYSTEM, SCRIPT_STORE_SLOT,
                 slice_of(bytes, (size_t)(end - bytes)));
    return name;
}

bool script_store_get(struct txn *txn, const struct sha1_hex *digest, struct slice *body)
{
    struct record record;
    for (unsigned pool = 0; pool < POOL_COUNT; pool++) {
        struct store_key name = name_of(txn, pool, sha1_hex_slice(digest));
        if (txn_get(txn, store_key_slice(&name), &record)) {
            *body = record.value;
            return true;
        }
    }
    return false;
}

static bool add_name(void *names, struct slice name, const struct record *record)
{
    (void)record;
    buf_append_counted(names, name);
    return true;
}

static bool take_name(void *first, struct slice name, const struct record *record)
{
    (void)record;
    store_key_copy(first, name);
    return false;
}

// Evicts the stored script with the lowest SHA-1 digest that is at least `digest`. Returns false if
// there is none.
static bool evict_from(struct txn *txn, unsigned pool, struct slice digest, struct usage *usage)
{
    struct store_key start = name_of(txn, pool, digest);
    struct store_key end = name_of(txn, pool + 1, slice_of(NULL, 0));
    struct store_key victim = {.length = 0};
    struct record record;
    txn_scan(txn, store_key_slice(&start), store_key_slice(&end), take_name, &victim);
    if (victim.length == 0 || !txn_stat(txn, store_key_slice(&victim), &record))
        return false;
    usage->scripts--;
    usage->bytes -= record.value.length;
    txn_remove(txn, store_key_slice(&victim), slice_of(NULL, 0));
    return true;
}

static struct usage read_usage(struct txn *txn, const struct store_key *name)
{
    struct record record;
    struct usage usage = {0};
    if (txn_get(txn, store_key_slice(name), &record)) {
        struct cursor in = cursor_of(record.value);
        usage.scripts = cursor_varint(&in);
        usage.bytes = cursor_varint(&in);
    }
    return usage;
}

static void write_usage(struct txn *txn, const struct store_key *name, struct usage usage)
{
    struct buf value;
    buf_init(&value, 2 * sizeof usage);
    buf_append_varint(&value, usage.scripts);
    buf_append_varint(&value, usage.bytes);
    txn_put(txn, store_key_slice(name), &(struct record){.value = buf_slice(&value)});
    buf_release(&value);
}

void script_store_put(struct txn *txn, enum script_pool pool, const struct sha1_hex *digest,
                      struct slice body)
{
    struct store_key name = name_of(txn, pool, sha1_hex_slice(digest));
    struct store_key usage_name = name_of(txn, pool, slice_of(NULL, 0));
    struct record record;
    if (txn_stat(txn, store_key_slice(&name), &record))
        return;
    struct usage usage = read_usage(txn, &usage_name);
    usage.scripts++;
    usage.bytes += body.length;
    // Evict scripts until the pool is within its limits. SHA-1 digests are evenly distributed, so
    // evicting the script whose digest follows the new one amounts to random eviction.
    while (usage.scripts > limits[pool].scripts || usage.bytes > limits[pool].bytes)
        if (!evict_from(txn, pool, sha1_hex_slice(digest), &usage) &&
            !evict_from(txn, pool, slice_of_text("0"), &usage))
            break;
    txn_put(txn, store_key_slice(&name), &(struct record){.value = body});
    write_usage(txn, &usage_name, usage);
}

void script_store_clear(struct txn *txn)
{
    struct store_key start = name_of(txn, 0, slice_of(NULL, 0));
    struct store_key end = name_of(txn, POOL_COUNT, slice_of(NULL, 0));
    struct buf names;
    buf_init(&names, TXN_WRITTEN_BYTES_MAX);
    txn_scan(txn, store_key_slice(&start), store_key_slice(&end), add_name, &names);
    for (struct cursor in = cursor_of(buf_slice(&names)); cursor_left(&in) > 0;)
        txn_remove(txn, cursor_counted(&in), slice_of(NULL, 0));
    buf_release(&names);
}
