#include "store/memtable/hot_shards.h"

#include "base/check.h"

#include <endian.h>

// A memtable shard is split at FAR_MORE times the target shard size, and merged below 1/FAR_LESS of
// it. The initial single shard is split at 1/FIRST_SHARE of the target size. FAR_MORE is well above
// 2, because under random writes a shard normally has twice the average size just before it is
// flushed.
enum { FAR_MORE = 4, FAR_LESS = 4, FIRST_SHARE = 4 };

// A table with one in this many of a split shard's entries gets a shard of its own.
enum { TABLE_SHARE = 16 };

void hot_shards_init(struct hot_shards *shards, uint64_t seed, uint64_t stored)
{
    *shards = (struct hot_shards){.count = 1};
    shards->shards[0].stored = stored;
    hot_table_init(&shards->shards[0].table, seed);
}

void hot_shards_release(struct hot_shards *shards)
{
    for (unsigned i = 0; i < shards->count; i++)
        hot_table_clear(&shards->shards[i].table);
}

// Returns true if the shard's key range starts after `key`.
static bool starts_after(const struct hot_shard *shard, enum store_table table, struct slice key)
{
    if (shard->first_table != table)
        return shard->first_table > table;
    // The first eight bytes usually decide, which saves a call of memcmp.
    uint64_t first_word = 0;
    uint64_t key_word = 0;
    if (shard->first_length >= sizeof first_word && key.length >= sizeof key_word) {
        memcpy(&first_word, shard->first_key, sizeof first_word);
        memcpy(&key_word, key.bytes, sizeof key_word);
    }
    if (first_word != key_word)
        return be64toh(first_word) > be64toh(key_word);
    return slice_compare(slice_of(shard->first_key, shard->first_length), key) > 0;
}

static unsigned index_of(const struct hot_shards *shards, enum store_table table, struct slice key)
{
    unsigned from = 0;
    unsigned end = shards->count;
    while (end - from > 1) {
        unsigned middle = (from + end) / 2;
        if (starts_after(&shards->shards[middle], table, key))
            end = middle;
        else
            from = middle;
    }
    return from;
}

struct hot_shard *hot_shards_find(struct hot_shards *shards, enum store_table table,
                                  struct slice key)
{
    return &shards->shards[index_of(shards, table, key)];
}

struct slice hot_shards_end(const struct hot_shards *shards, const struct hot_shard *shard,
                            enum store_table table)
{
    const struct hot_shard *next = shard + 1;
    if (next == shards->shards + shards->count || next->first_table != table)
        return slice_of(NULL, 0);
    return slice_of(next->first_key, next->first_length);
}

// Subtracts one shard's memtable from the totals `bytes` and `load`. count_in adds it back.
static void leave_out(struct hot_shards *shards, const struct hot_table *table)
{
    shards->bytes -= table->bytes;
    store_load_part(&shards->load, &table->load);
}

static void count_in(struct hot_shards *shards, const struct hot_table *table)
{
    shards->bytes += table->bytes;
    store_load_join(&shards->load, &table->load);
}

void hot_shards_apply(struct hot_shards *shards, struct hot_shard *shard, const struct store_op *op,
                      uint64_t hash)
{
    leave_out(shards, &shard->table);
    hot_table_apply(&shard->table, op, hash);
    count_in(shards, &shard->table);
}

void hot_shards_forget(struct hot_shards *shards, struct hot_shard *shard, enum store_table table,
                       struct slice key, uint64_t hash)
{
    leave_out(shards, &shard->table);
    hot_table_forget(&shard->table, table, key, hash);
    count_in(shards, &shard->table);
}

void hot_shards_order(struct hot_shards *shards, struct hot_shard *shard)
{
    leave_out(shards, &shard->table);
    hot_table_order(&shard->table);
    count_in(shards, &shard->table);
}

uint64_t hot_shards_stored(const struct hot_shards *shards)
{
    uint64_t stored = UINT64_MAX;
    for (unsigned i = 0; i < shards->count; i++)
        if (shards->shards[i].stored < stored)
            stored = shards->shards[i].stored;
    return stored;
}

unsigned hot_shards_left(const struct hot_shards *shards, uint64_t last)
{
    unsigned left = 0;
    for (unsigned i = 0; i < shards->count; i++)
        left += shards->shards[i].stored < last ? 1 : 0;
    return left;
}

// --- checkpoint

void hot_shards_append(const struct hot_shards *shards, struct buf *out)
{
    for (unsigned i = 0; i < shards->count; i++) {
        const struct hot_shard *shard = &shards->shards[i];
        buf_append_u64_be(out, shard->stored);
        buf_append_u8(out, (uint8_t)shard->first_table);
        buf_append_counted(out, slice_of(shard->first_key, shard->first_length));
    }
    if (out->overflown)
        buf_clear(out);
}

void hot_shards_resume(struct hot_shards *shards, struct slice bytes, uint64_t stored)
{
    uint64_t seed = shards->shards[0].table.seed;
    struct cursor in = cursor_of(bytes);
    unsigned count = 0;
    for (; cursor_left(&in) > 0 && count < HOT_SHARDS_MAX; count++) {
        struct hot_shard *shard = &shards->shards[count];
        shard->stored = cursor_u64_be(&in);
        shard->first_table = (enum store_table)cursor_u8(&in);
        struct slice key = cursor_counted(&in);
        if (in.failed || key.length > sizeof shard->first_key || shard->stored < stored ||
            (count == 0) != (key.length == 0)) {
            hot_shards_init(shards, seed, stored);
            return;
        }
        shard->first_length = (uint16_t)key.length;
        if (key.length > 0)
            memcpy(shard->first_key, key.bytes, key.length);
        hot_table_init(&shard->table, seed);
    }
    if (count == 0 || cursor_left(&in) > 0)
        hot_shards_init(shards, seed, stored);
    else
        shards->count = count;
}

// --- flushing

// Divides the empty shard at index `at`, so that a new shard starts at `key`.
static void divide(struct hot_shards *shards, unsigned at, enum store_table table, struct slice key)
{
    struct hot_shard *shard = &shards->shards[at + 1];
    CHECK(shards->count < HOT_SHARDS_MAX && shards->shards[at].table.bytes == 0);
    memmove(shard, shard - 1, (shards->count - at) * sizeof *shard);
    shards->count++;
    shards->next += shards->next > at;
    shard->first_table = table;
    shard->first_length = (uint16_t)key.length;
    memcpy(shard->first_key, key.bytes, key.length);
}

// Tables are flushed at different rates. Records in a restore and entries of the expiry index
// arrive in key order, so their shards soon overflow, while the key index gains by waiting. Divides
// the shard at index `at` before each table that has a good part of `taken`, and returns the index
// of the shard for the table `wanted`.
static unsigned separate_tables(struct hot_shards *shards, unsigned at,
                                const struct hot_table *taken, enum store_table wanted)
{
    static const uint8_t least_key[] = {0};
    unsigned wanted_at = at;
    size_t earlier = 0;
    for (enum store_table table = 0; table < STORE_TABLE_COUNT; table++) {
        size_t count = taken->indexes[table].count;
        if (earlier > 0 && count * TABLE_SHARE >= taken->load.ops && shards->count < HOT_SHARDS_MAX)
            divide(shards, at++, table, slice_of(least_key, sizeof least_key));
        wanted_at = table == wanted ? at : wanted_at;
        earlier += count;
    }
    return wanted_at;
}

// Splits the shard at index `at`, whose contents were just moved to `taken`, into at most `parts`
// shards. The split points are quantiles of the keys in `taken`. Only the store table (enum
// store_table) with the most keys is considered.
static void split(struct hot_shards *shards, unsigned at, size_t parts,
                  const struct hot_table *taken)
{
    enum store_table most = STORE_RECORDS;
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++)
        if (taken->indexes[i].count > taken->indexes[most].count)
            most = (enum store_table)i;
    at = separate_tables(shards, at, taken, most);
    size_t keys = taken->indexes[most].count;
    if (parts > HOT_SHARDS_MAX + 1 - shards->count)
        parts = HOT_SHARDS_MAX + 1 - shards->count;
    if (parts > keys)
        parts = keys;
    if (parts < 2)
        return;
    struct hot_cursor cursor = hot_table_seek(taken, most, slice_of(NULL, 0));
    size_t passed = 0;
    for (size_t i = 1; i < parts; i++) {
        for (; passed < i * keys / parts; passed++)
            hot_cursor_next(&cursor);
        divide(shards, at++, most, hot_entry_key(hot_cursor_entry(&cursor)));
    }
}

// Merges the empty shard at index `at` into its predecessor, or into its successor if it is the
// first. During WAL replay the neighbour may be flushed up to a higher sequence number (`stored`).
// The merged shard gets the lower of the two numbers, which holds for its whole range.
static void merge(struct hot_shards *shards, unsigned at)
{
    CHECK(shards->count > 1);
    struct hot_shard *shard = &shards->shards[at];
    struct hot_shard *neighbour = at == 0 ? shard + 1 : shard - 1;
    if (neighbour->stored > shard->stored)
        neighbour->stored = shard->stored;
    if (at == 0) {
        shard[1].first_table = STORE_RECORDS;
        shard[1].first_length = 0;
    }
    shards->count--;
    shards->next = (shards->next - (shards->next > at)) % shards->count;
    memmove(shard, shard + 1, (shards->count - at) * sizeof *shard);
}

bool hot_shards_should_split(const struct hot_shards *shards, size_t usual_bytes)
{
    // A few large values give no boundaries, and would be flushed after every write.
    return shards->count == 1 && shards->bytes >= usual_bytes / FIRST_SHARE &&
           shards->load.ops >= HOT_SHARDS_USUAL;
}

static void mark_empty_as_flushed(struct hot_shards *shards, uint64_t last)
{
    for (unsigned i = 0; i < shards->count; i++)
        if (shards->shards[i].table.bytes == 0 && shards->shards[i].stored < last)
            shards->shards[i].stored = last;
}

// Returns the index of the next non-empty shard in round-robin order, or of an empty shard if all
// are empty. Marks empty shards as flushed up to WAL sequence number `last`. If `rebalance` is set,
// each empty shard that is skipped is merged into a neighbour.
static unsigned choose(struct hot_shards *shards, uint64_t last, bool rebalance)
{
    unsigned at = shards->next;
    mark_empty_as_flushed(shards, last);
    for (unsigned left = shards->count; left > 1 && shards->shards[at].table.bytes == 0; left--) {
        if (rebalance)
            merge(shards, at);
        else
            at++;
        at %= shards->count;
    }
    return at;
}

static void take_at(struct hot_shards *shards, unsigned at, uint64_t last, size_t usual_bytes,
                    struct hot_table *out)
{
    CHECK(out->bytes == 0);
    bool rebalance = usual_bytes > 0;
    bool is_first = rebalance && hot_shards_should_split(shards, usual_bytes);
    struct hot_shard *shard = &shards->shards[at];
    leave_out(shards, &shard->table);
    hot_table_order(&shard->table);
    *out = shard->table;
    hot_table_init(&shard->table, out->seed);
    if (shard->stored < last)
        shard->stored = last;
    size_t parts = rebalance ? out->bytes / usual_bytes : 0;
    if (is_first && parts < HOT_SHARDS_USUAL)
        parts = HOT_SHARDS_USUAL;
    if (parts >= FAR_MORE)
        split(shards, at, parts, out);
    else if (out->bytes < usual_bytes / FAR_LESS && shards->count > 1)
        merge(shards, at);
}

void hot_shards_take(struct hot_shards *shards, uint64_t last, size_t usual_bytes,
                     struct hot_table *out)
{
    unsigned at = choose(shards, last, usual_bytes > 0);
    shards->next = (at + 1) % shards->count;
    take_at(shards, at, last, usual_bytes, out);
}

static unsigned find_largest(const struct hot_shards *shards)
{
    unsigned largest = 0;
    for (unsigned i = 1; i < shards->count; i++)
        if (shards->shards[i].table.bytes > shards->shards[largest].table.bytes)
            largest = i;
    return largest;
}

bool hot_shards_take_oversized(struct hot_shards *shards, uint64_t last, size_t usual_bytes,
                               struct hot_table *out)
{
    if (usual_bytes == 0 ||
        shards->shards[find_largest(shards)].table.bytes < FAR_MORE * usual_bytes)
        return false;
    // Ascending keys leave all but one of the shards of the last split empty.
    mark_empty_as_flushed(shards, last);
    for (unsigned i = shards->count; i-- > 0;)
        if (shards->shards[i].table.bytes == 0)
            merge(shards, i);
    take_at(shards, find_largest(shards), last, usual_bytes, out);
    return true;
}
