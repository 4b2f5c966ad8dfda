#include "store/engine/hot_store_parts.h"

// So many operations have their memory fetched at once. With a table that no cache of the processor
// holds, each alone would wait for it several times.
enum { AT_ONCE = 16 };

struct addition {
    struct store_op op;
    uint64_t hash;
    struct hot_shelf *shelf;
    bool seen;                  // its shelf has the key
    struct hot_descent descent; // to where it belongs, if not
};

static void fetch_places(struct addition *additions, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct addition *next = &additions[i];
        next->descent = next->seen ? (struct hot_descent){0}
                                   : hot_table_descent(&next->shelf->table, next->op.table);
    }
    for (bool more = true; more;) {
        more = false;
        for (size_t i = 0; i < count; i++)
            more |= hot_index_descend(&additions[i].descent, additions[i].op.key);
    }
}

// The next operations of the open batch; 0: none is left.
static size_t next_additions(struct hot_store *store, size_t *position, struct addition *out)
{
    size_t count = 0;
    for (; count < AT_ONCE; count++) {
        struct addition *next = &out[count];
        if (!store_batch_next(&store->open_batch, position, &next->op))
            break;
        next->shelf = hot_shelves_find(&store->shelves, next->op.table, next->op.key);
        next->hash = hot_table_hash(&next->shelf->table, next->op.key);
        read_cache_fetch(&store->cache, next->hash, 0);
    }
    for (int step = 0; step < HOT_FETCH_STEPS; step++)
        for (size_t i = 0; i < count; i++)
            out[i].seen = hot_table_fetch(&out[i].shelf->table, out[i].op.table, out[i].hash, step);
    fetch_places(out, count);
    return count;
}

// Whether neither the frozen table nor the base says anything of a key.
static bool is_new(const struct hot_store *store, enum store_table table, struct slice key)
{
    const struct store *base = &store->config.base;
    struct slice found;
    return (!store->has_frozen || hot_table_find(&store->frozen, table, key) == NULL) &&
           base->ops->get(base->self, table, key, &found) == ERR_NOT_FOUND;
}

// A mark stands for a moment: one that the base never heard of leaves nothing.
static void add(struct hot_store *store, const struct addition *addition)
{
    const struct store_op *op = &addition->op;
    if (store->sequence <= addition->shelf->stored)
        return; // it is read back from the log, and the base has it
    if (op->removes && op->table == STORE_MARKS && is_new(store, op->table, op->key))
        hot_shelves_forget(&store->shelves, addition->shelf, op->table, op->key, addition->hash);
    else
        hot_shelves_apply(&store->shelves, addition->shelf, op, addition->hash);
    read_cache_forget(&store->cache, addition->hash);
}

void hot_store_add(struct hot_store *store)
{
    struct addition additions[AT_ONCE];
    size_t position = 0;
    size_t count;
    while ((count = next_additions(store, &position, additions)) > 0)
        for (size_t i = 0; i < count; i++)
            add(store, &additions[i]);
}
