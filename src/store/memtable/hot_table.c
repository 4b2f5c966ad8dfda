#include "store/memtable/hot_table.h"

#include "base/prefetch.h"
#include "adapter/os/huge_pages.h"
#include "base/check.h"
#include "base/hash.h"

enum { ALIGNMENT = 8, BLOCK_BYTES_LEAST = 16 << 10, GROWTH_SHARE = 4 };

// What is fetched of a key and of a value: the rest comes by itself, as memory that is read in
// order does.
enum { KEY_USUAL = 32, VALUE_USUAL = 256 };

_Static_assert(STORE_KEY_BYTES_MAX <= UINT16_MAX, "a key's length fits its field");
_Static_assert(STORE_VALUE_BYTES_MAX <= UINT32_MAX, "a value's length fits its field");

struct hot_block {
    struct hot_block *next;
    size_t length; // of all of it
    uint64_t bytes[];
};

struct hot_share {
    struct hot_share *next;
    struct shared *owner; // of the entry's value; NULL if that is in a block
};

void hot_table_init(struct hot_table *hot, uint64_t seed)
{
    *hot = (struct hot_table){.seed = seed};
}

void hot_table_clear(struct hot_table *hot)
{
    for (struct hot_share *share = hot->shares; share != NULL; share = share->next)
        shared_release(share->owner);
    while (hot->blocks != NULL) {
        struct hot_block *next = hot->blocks->next;
        huge_pages_free(hot->blocks, hot->blocks->length);
        hot->blocks = next;
    }
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++)
        hot_hash_release(&hot->names[i]);
    hot_table_init(hot, hot->seed);
}

// Blocks are as large as all that is there before them.
static size_t next_block(const struct hot_table *hot)
{
    if (hot->bytes >= HUGE_PAGE_BYTES)
        return HUGE_PAGE_BYTES;
    return hot->bytes > BLOCK_BYTES_LEAST ? hot->bytes : BLOCK_BYTES_LEAST;
}

// Memory until the table is cleared. Blocks are filled from their end.
static void *take(void *context, size_t length)
{
    struct hot_table *hot = context;
    length = (length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (length > hot->block_left) {
        size_t usual = next_block(hot);
        size_t least = sizeof(struct hot_block) + length;
        size_t room = (least > usual ? least : usual) / ALIGNMENT * ALIGNMENT;
        struct hot_block *block = huge_pages_new(room);
        *block = (struct hot_block){.next = hot->blocks, .length = room};
        hot->blocks = block;
        hot->block_left = room - sizeof *block;
    }
    hot->block_left -= length;
    hot->bytes += length;
    return hot->blocks->bytes + hot->block_left / sizeof hot->blocks->bytes[0];
}

// A forgotten entry has, where its key was, the one that was forgotten before.
struct spare {
    struct hot_entry *next;
};

static struct spare *spare_of(struct hot_entry *entry)
{
    return (struct spare *)(void *)(entry + 1);
}

static struct hot_entry *entry_new(struct hot_table *hot, struct slice key)
{
    struct hot_entry *entry = hot->spare;
    if (entry != NULL && entry->key_room >= key.length) {
        hot->spare = spare_of(entry)->next;
    } else {
        size_t room = key.length > sizeof(struct spare) ? key.length : sizeof(struct spare);
        entry = take(hot, sizeof *entry + room);
        *entry = (struct hot_entry){.key_room = (uint16_t)room};
    }
    entry->key_length = (uint16_t)key.length;
    memcpy(entry + 1, key.bytes, key.length);
    return entry;
}

static void release_value(struct hot_table *hot, struct hot_entry *entry)
{
    if (entry->share == NULL || entry->share->owner == NULL)
        return;
    shared_release(entry->share->owner);
    entry->share->owner = NULL;
    hot->bytes -= entry->value_length;
    entry->value = NULL;
    entry->value_length = 0;
}

static void share_value(struct hot_table *hot, struct hot_entry *entry, const struct store_op *op)
{
    if (entry->share == NULL) {
        entry->share = take(hot, sizeof *entry->share);
        entry->share->next = hot->shares;
        hot->shares = entry->share;
    }
    entry->share->owner = shared_retain(op->owner);
    entry->value = (uint8_t *)(uintptr_t)op->value.bytes;
    entry->value_length = (uint32_t)op->value.length;
    entry->value_room = 0; // the next value must not overwrite these bytes
    hot->bytes += op->value.length;
}

static void copy_value(struct hot_table *hot, struct hot_entry *entry, struct slice value)
{
    if (value.length > entry->value_room) {
        // A value that has grown, such as a page of a collection, will probably grow again.
        entry->value_room = (uint32_t)value.length + entry->value_room / GROWTH_SHARE;
        entry->value = take(hot, entry->value_room);
    }
    if (value.length > 0)
        memcpy(entry->value, value.bytes, value.length);
    entry->value_length = (uint32_t)value.length;
}

uint64_t hot_table_hash(const struct hot_table *hot, struct slice key)
{
    return hash64(key, hot->seed);
}

bool hot_table_fetch(const struct hot_table *hot, enum store_table table, uint64_t hash, int step)
{
    if (step == 0) {
        hot_hash_prefetch(&hot->names[table], hash);
        return false;
    }
    const struct hot_entry *entry = hot_hash_guess(&hot->names[table], hash);
    if (entry == NULL)
        return false;
    if (step == 1) {
        prefetch_line(entry);
        prefetch_line((const uint8_t *)(entry + 1) + KEY_USUAL);
        return true;
    }
    size_t length = entry->value_length < VALUE_USUAL ? entry->value_length : VALUE_USUAL;
    prefetch(entry->value, length);
    return true;
}

struct hot_descent hot_table_descent(const struct hot_table *hot, enum store_table table)
{
    return table == STORE_MARKS ? (struct hot_descent){0} : hot_index_descent(&hot->indexes[table]);
}

// The key index is only ever scanned. Its entries are small, so a hash index would add much to
// their size and to the cost of writing them.
static bool is_hashed(enum store_table table)
{
    return table != STORE_KEY_INDEX;
}

static void recycle(struct hot_table *hot, struct hot_entry *entry)
{
    spare_of(entry)->next = hot->spare;
    hot->spare = entry;
}

// Both return the key's entry, and set `*is_new` if they have added it.
static struct hot_entry *add_hashed(struct hot_table *hot, const struct store_op *op, uint64_t hash,
                                    bool *is_new)
{
    struct hot_entry *entry = hot_hash_find(&hot->names[op->table], hash, op->key);
    *is_new = entry == NULL;
    if (entry != NULL)
        return entry;
    entry = entry_new(hot, op->key);
    entry->loose = op->table == STORE_MARKS;
    if (entry->loose)
        hot->loose++;
    else
        (void)hot_index_insert(&hot->indexes[op->table], entry, take, hot);
    hot->bytes += hot_hash_add(&hot->names[op->table], hash, entry);
    return entry;
}

static struct hot_entry *add_unhashed(struct hot_table *hot, const struct store_op *op,
                                      bool *is_new)
{
    struct hot_entry *candidate = entry_new(hot, op->key);
    candidate->loose = false;
    struct hot_entry *entry = hot_index_insert(&hot->indexes[op->table], candidate, take, hot);
    *is_new = entry == candidate;
    if (!*is_new)
        recycle(hot, candidate);
    return entry;
}

void hot_table_apply(struct hot_table *hot, const struct store_op *op, uint64_t hash)
{
    bool is_new;
    struct hot_entry *entry =
        is_hashed(op->table) ? add_hashed(hot, op, hash, &is_new) : add_unhashed(hot, op, &is_new);
    if (!is_new) {
        struct store_load former = store_load_of(entry->key_length, entry->value_length);
        store_load_part(&hot->load, &former);
    }
    struct store_load load = store_load_of(op->key.length, op->value.length);
    store_load_join(&hot->load, &load);
    release_value(hot, entry);
    if (op->owner != NULL && op->value.length >= HOT_SHARED_BYTES_MIN)
        share_value(hot, entry, op);
    else
        copy_value(hot, entry, op->value);
    entry->removed = op->removes;
}

void hot_table_add(struct hot_table *hot, const struct store_batch *batch)
{
    struct store_op op;
    for (size_t position = 0; store_batch_next(batch, &position, &op);)
        hot_table_apply(hot, &op, hot_table_hash(hot, op.key));
}

void hot_table_forget(struct hot_table *hot, enum store_table table, struct slice key,
                      uint64_t hash)
{
    CHECK(is_hashed(table));
    struct hot_entry *entry = hot_hash_find(&hot->names[table], hash, key);
    if (entry == NULL)
        return;
    struct store_load load = store_load_of(entry->key_length, entry->value_length);
    store_load_part(&hot->load, &load);
    release_value(hot, entry);
    hot_hash_remove(&hot->names[table], hash, entry);
    if (entry->loose)
        hot->loose--;
    else
        hot_index_remove(&hot->indexes[table], key);
    if (!entry->is_separator)
        recycle(hot, entry);
}

void hot_table_order(struct hot_table *hot)
{
    for (size_t position = 0; hot->loose > 0;) {
        struct hot_entry *mark = hot_hash_next(&hot->names[STORE_MARKS], &position);
        CHECK(mark != NULL);
        if (!mark->loose)
            continue;
        (void)hot_index_insert(&hot->indexes[STORE_MARKS], mark, take, hot);
        mark->loose = false;
        hot->loose--;
    }
}

struct hot_cursor hot_table_seek(const struct hot_table *hot, enum store_table table,
                                 struct slice key)
{
    CHECK(table != STORE_MARKS || hot->loose == 0);
    return hot_index_seek(&hot->indexes[table], key);
}

const struct hot_entry *hot_table_find(const struct hot_table *hot, enum store_table table,
                                       struct slice key)
{
    if (is_hashed(table))
        return hot_hash_find(&hot->names[table], hot_table_hash(hot, key), key);
    struct hot_cursor cursor = hot_index_seek(&hot->indexes[table], key);
    const struct hot_entry *entry = hot_cursor_entry(&cursor);
    return entry != NULL && slice_equal(hot_entry_key(entry), key) ? entry : NULL;
}
