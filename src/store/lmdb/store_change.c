#include "store/lmdb/store_change.h"

#include "store/lmdb/store_pieces.h"

// What an operation frees beside the value's own pages. A put copies its leaf; a delete perhaps the
// neighbour too, with which its leaf is merged.
enum { PUT_PAGES = 1, REMOVE_PAGES = 2, PAGE_BYTES_LEAST = 4096 };

static MDB_val value_of(struct slice slice)
{
    return (MDB_val){.mv_size = slice.length, .mv_data = (void *)(uintptr_t)slice.bytes};
}

int store_change_begin(struct store_change *change, const struct store_env *env, size_t pages_max)
{
    *change = (struct store_change){.env = env, .pages_max = pages_max};
    return mdb_txn_begin(env->lmdb, NULL, 0, &change->txn);
}

static int open_cursor(struct store_change *change, int table, MDB_cursor **out)
{
    MDB_cursor **cursor = &change->cursors[table];
    int result = *cursor != NULL ? MDB_SUCCESS
                                 : mdb_cursor_open(change->txn, change->env->tables[table], cursor);
    *out = *cursor;
    return result;
}

// The pages of its own that a stored value may have.
static size_t pages_of(size_t stored_bytes)
{
    return stored_bytes > STORE_LARGE_VALUE_BYTES ? stored_bytes / PAGE_BYTES_LEAST + 1 : 0;
}

static int remove_pair(struct store_change *change, int table, struct slice key)
{
    MDB_cursor *cursor = NULL;
    MDB_val name = value_of(key);
    MDB_val former;
    int result = open_cursor(change, table, &cursor);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_get(cursor, &name, &former, MDB_SET);
    if (result == MDB_SUCCESS) {
        change->pages += REMOVE_PAGES + pages_of(former.mv_size);
        result = mdb_cursor_del(cursor, 0);
    }
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

// --- pieces

static int put_piece(struct store_change *change, const struct store_op *op, uint32_t number)
{
    MDB_cursor *cursor = NULL;
    struct store_piece_key key = store_piece_key_of(op->table, op->key, number);
    MDB_val name = {.mv_size = key.length, .mv_data = key.bytes};
    MDB_val piece = value_of(store_piece_of(op->value, number));
    int result = open_cursor(change, STORE_ENV_PIECES, &cursor);
    change->pages += 1 + PUT_PAGES;
    return result == MDB_SUCCESS ? mdb_cursor_put(cursor, &name, &piece, 0) : result;
}

static int drop_piece(struct store_change *change, const struct store_op *op, uint32_t number)
{
    struct store_piece_key key = store_piece_key_of(op->table, op->key, number);
    return remove_pair(change, STORE_ENV_PIECES, slice_of(key.bytes, key.length));
}

// --- the pair in its own table

// Whether a value lies beside the one that was written last, where LMDB has its copies of pages and
// none of its file: then its page was copied by this transaction, and is not freed again.
static bool is_in_copy(const struct store_change *change, const void *value)
{
    uintptr_t last = (uintptr_t)change->written;
    uintptr_t here = (uintptr_t)value;
    return last != 0 && (here > last ? here - last : last - here) < PAGE_BYTES_LEAST;
}

// How many pieces the former value of the key has, if there is one.
static int count_former(struct store_change *change, const struct store_op *op, uint32_t *out)
{
    MDB_cursor *cursor = NULL;
    MDB_val name = value_of(op->key);
    MDB_val former = {0};
    struct store_head head;
    *out = 0;
    int result = open_cursor(change, (int)op->table, &cursor);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_get(cursor, &name, &former, MDB_SET);
    if (result == MDB_SUCCESS) {
        change->pages += pages_of(former.mv_size);
        if (store_head_open(op->table, op->key, slice_of(former.mv_data, former.mv_size), &head))
            *out = store_pieces_count(head.length);
    }
    if (!is_in_copy(change, former.mv_data))
        change->pages += PUT_PAGES;
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

static int put_pair(struct store_change *change, const struct store_op *op)
{
    MDB_cursor *cursor = NULL;
    MDB_val name = value_of(op->key);
    bool cut = store_pieces_count(op->value.length) > 0;
    MDB_val sealed = {.mv_size = cut ? STORE_HEAD_BYTES : op->value.length + STORE_SUM_BYTES};
    int result = open_cursor(change, (int)op->table, &cursor);
    if (result == MDB_SUCCESS)
        result = mdb_cursor_put(cursor, &name, &sealed, MDB_RESERVE);
    if (result != MDB_SUCCESS)
        return result;
    if (change->written == NULL)
        change->pages += PUT_PAGES; // the former value was perhaps looked for by the one before
    change->written = sealed.mv_data;
    if (cut)
        store_head_seal(op->table, op->key, store_head_of(op->table, op->key, op->value),
                        sealed.mv_data);
    else
        store_sum_seal(op->table, op->key, op->value, sealed.mv_data);
    return MDB_SUCCESS;
}

// --- an operation

// Drops the pieces that the new value does not put anew, from the last one on, and then changes the
// pair.
static int step_drop(struct store_change *change, const struct store_op *op,
                     struct store_stage *stage)
{
    uint32_t kept = store_pieces_count(op->value.length);
    int result = MDB_SUCCESS;
    while (result == MDB_SUCCESS && stage->piece > kept && !store_change_is_full(change)) {
        result = drop_piece(change, op, stage->piece - 1);
        stage->piece--;
    }
    if (result != MDB_SUCCESS || stage->piece > kept)
        return result;
    *stage = (struct store_stage){.at = STAGE_PUT};
    return op->removes ? remove_pair(change, (int)op->table, op->key) : put_pair(change, op);
}

static int step_put(struct store_change *change, const struct store_op *op,
                    struct store_stage *stage, bool *out_ended)
{
    uint32_t count = store_pieces_count(op->value.length);
    int result = MDB_SUCCESS;
    while (result == MDB_SUCCESS && stage->piece < count && !store_change_is_full(change))
        result = put_piece(change, op, stage->piece++);
    *out_ended = result == MDB_SUCCESS && stage->piece == count;
    return result;
}

int store_change_step(struct store_change *change, const struct store_op *op,
                      struct store_stage *stage, bool *out_ended)
{
    int result = MDB_SUCCESS;
    *out_ended = false;
    if (stage->at == STAGE_BEGIN) {
        result = count_former(change, op, &stage->piece);
        stage->at = STAGE_DROP;
    }
    if (result == MDB_SUCCESS && stage->at == STAGE_DROP)
        result = step_drop(change, op, stage);
    if (result == MDB_SUCCESS && stage->at == STAGE_PUT)
        result = step_put(change, op, stage, out_ended);
    return result;
}

// Wholly in this transaction.
static int apply(struct store_change *change, const struct store_op *op)
{
    struct store_stage stage = {0};
    size_t pages_max = change->pages_max;
    bool ended;
    change->pages_max = SIZE_MAX;
    int result = store_change_step(change, op, &stage, &ended);
    change->pages_max = pages_max;
    return result;
}

int store_change_batch(struct store_change *change, const struct store_batch *batch)
{
    struct store_op op;
    int result = MDB_SUCCESS;
    for (size_t position = 0; result == MDB_SUCCESS && store_batch_next(batch, &position, &op);)
        result = apply(change, &op);
    return result;
}

int store_change_commit(struct store_change *change, struct store_budget *budget)
{
    struct store_budget left = *budget;
    int result = store_env_measure(change->env, change->txn, &left);
    if (result != MDB_SUCCESS) {
        store_change_abort(change);
        return result;
    }
    result = mdb_txn_commit(change->txn);
    change->txn = NULL;
    if (result == MDB_SUCCESS)
        *budget = left;
    return result;
}

void store_change_abort(struct store_change *change)
{
    if (change->txn != NULL)
        mdb_txn_abort(change->txn);
    change->txn = NULL;
}
