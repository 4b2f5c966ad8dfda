#include "store/lmdb/store_fill.h"

// Moves on to the next table that has entries, if there is none left in this one.
static void skip_empty_tables(struct store_fill *fill)
{
    while (hot_cursor_entry(&fill->next) == NULL && ++fill->at < STORE_TABLE_COUNT)
        fill->next = hot_table_seek(fill->table, (enum store_table)fill->at, slice_of(NULL, 0));
}

void store_fill_init(struct store_fill *fill, const struct hot_table *table,
                     const struct store_batch *last)
{
    *fill = (struct store_fill){
        .table = table, .last = last, .at = -1, .pages_max = STORE_FILL_PAGES_MAX};
    skip_empty_tables(fill);
}

static int put_entries(struct store_fill *fill, struct store_change *change)
{
    int result = MDB_SUCCESS;
    const struct hot_entry *entry;
    while (result == MDB_SUCCESS && (entry = hot_cursor_entry(&fill->next)) != NULL &&
           !store_change_is_full(change)) {
        struct store_op op = {.table = (enum store_table)fill->at,
                              .removes = entry->removed,
                              .key = hot_entry_key(entry),
                              .value = hot_entry_value(entry)};
        bool ended;
        result = store_change_step(change, &op, &fill->stage, &ended);
        if (!ended)
            continue;
        fill->stage = (struct store_stage){0};
        hot_cursor_next(&fill->next);
        skip_empty_tables(fill);
    }
    return result;
}

// Only the last transaction waits until its root is on the disk: losing the root of one before
// leaves the state before that one.
static int commit(struct store_change *change, struct store_budget *budget, bool last)
{
    MDB_env *lmdb = change->env->lmdb;
    int result = mdb_env_set_flags(lmdb, MDB_NOMETASYNC, !last);
    if (result != MDB_SUCCESS) {
        store_change_abort(change);
        return result;
    }
    result = store_change_commit(change, budget);
    int restored = mdb_env_set_flags(lmdb, MDB_NOMETASYNC, 0);
    return result != MDB_SUCCESS ? result : restored;
}

static size_t pages_max_of(const struct store_fill *fill, const struct store_budget *budget)
{
    uint64_t share = store_budget_left(budget) / budget->page_bytes / STORE_FILL_FREE_SHARE;
    if (share >= fill->pages_max)
        return fill->pages_max;
    return share > STORE_FILL_PAGES_LEAST ? (size_t)share : STORE_FILL_PAGES_LEAST;
}

int store_fill_step(struct store_fill *fill, struct store_change *change,
                    const struct store_env *env, struct store_budget *budget)
{
    struct store_fill before = *fill;
    int result = store_change_begin(change, env, pages_max_of(fill, budget));
    if (result != MDB_SUCCESS)
        return result;
    result = put_entries(fill, change);
    bool last = hot_cursor_entry(&fill->next) == NULL;
    if (result == MDB_SUCCESS && last)
        result = store_change_batch(change, fill->last);
    if (result == MDB_SUCCESS)
        result = commit(change, budget, last);
    else
        store_change_abort(change);
    if (result == MDB_SUCCESS)
        fill->ended = last;
    else
        *fill = before;
    return result;
}
