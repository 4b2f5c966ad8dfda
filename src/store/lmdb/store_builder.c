#include "store/lmdb/store_builder.h"

#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "store/lmdb/store_change.h"
#include "store/lmdb/store_lmdb.h"
#include "store/lmdb/store_reader.h"

#include <stdlib.h>

// Small transactions keep each list of freed pages within one page (store_flush.h), and regular
// syncs keep the last one short.
enum { TRANSACTION_PAGES_MAX = 200, TRANSACTIONS_PER_SYNC = 256 };

struct store_builder {
    struct store_directory directory;
    struct store_env env;
    struct store_reader reader;
    struct store_change change;
    struct store_budget budget;
    struct store_load load;
    uint64_t transactions;
    struct store_op op; // the argument of the functions that run in page_guard_run
    enum err error;
};

struct store_builder *store_builder_new(const char *directory, uint64_t size_bytes_max)
{
    struct store_builder *builder = memory_zeroed(1, sizeof *builder);
    builder->directory = (struct store_directory){.fd = -1, .lock_fd = -1};
    builder->budget = store_budget_endless();
    if (directory == NULL)
        return builder;
    page_guard_install();
    enum err error = store_directory_open(directory, &builder->directory, NULL);
    if (error == ERR_OK)
        error = store_env_open(&builder->directory, true,
                               size_bytes_max != 0 ? size_bytes_max : STORE_LMDB_SIZE_BYTES_DEFAULT,
                               &builder->env, NULL);
    if (error == ERR_OK)
        error = store_env_error(store_reader_open(&builder->reader, &builder->env));
    if (error == ERR_OK)
        error = store_env_error(mdb_env_set_flags(builder->env.lmdb, MDB_NOSYNC, 1));
    builder->error = error;
    return builder;
}

static bool is_writing(const struct store_builder *builder)
{
    return builder->env.lmdb != NULL && builder->error == ERR_OK;
}

static void run_guarded(struct store_builder *builder, void (*work)(void *context))
{
    if (is_writing(builder) && !page_guard_run(work, builder))
        builder->error = ERR_IO;
}

static void builder_commit(void *context)
{
    struct store_builder *builder = context;
    if (builder->change.txn == NULL)
        return;
    int result = store_change_commit(&builder->change, &builder->budget);
    if (result == MDB_SUCCESS && ++builder->transactions % TRANSACTIONS_PER_SYNC == 0)
        result = mdb_env_sync(builder->env.lmdb, 1);
    builder->error = store_env_error(result);
}

// Returns whether a transaction with room for another change is open.
static bool begin(struct store_builder *builder)
{
    if (builder->error == ERR_OK && store_change_is_full(&builder->change))
        builder_commit(builder);
    if (builder->error == ERR_OK && builder->change.txn == NULL)
        builder->error = store_env_error(
            store_change_begin(&builder->change, &builder->env, TRANSACTION_PAGES_MAX));
    return builder->error == ERR_OK;
}

static void write_pair(void *context)
{
    struct store_builder *builder = context;
    struct store_stage stage = {0};
    for (bool has_ended = false; !has_ended && begin(builder);)
        builder->error =
            store_env_error(store_change_step(&builder->change, &builder->op, &stage, &has_ended));
}

static void write_damaged(void *context)
{
    struct store_builder *builder = context;
    const struct store_op *op = &builder->op;
    if (begin(builder))
        builder->error = store_env_error(
            store_change_put_damaged(&builder->change, op->table, op->key, op->value));
    builder->change.pages++;
}

static void set_op(struct store_builder *builder, enum store_table table, struct slice key,
                   struct slice value)
{
    const struct store_load load = store_load_of(key.length, value.length);
    store_load_join(&builder->load, &load);
    builder->op = (struct store_op){.table = table, .key = key, .value = value};
}

static void port_put(void *self, enum store_table table, struct slice key, struct slice value)
{
    struct store_builder *builder = self;
    set_op(builder, table, key, value);
    run_guarded(builder, write_pair);
}

static void port_put_damaged(void *self, enum store_table table, struct slice key)
{
    struct store_builder *builder = self;
    set_op(builder, table, key, slice_of(NULL, 0));
    run_guarded(builder, write_damaged);
}

// The reader sees only committed pairs.
static void commit_if_present(void *context)
{
    struct store_builder *builder = context;
    MDB_val key = store_env_value(builder->op.key);
    MDB_val value;
    if (builder->change.txn != NULL &&
        mdb_get(builder->change.txn, builder->env.tables[builder->op.table], &key, &value) !=
            MDB_NOTFOUND)
        builder_commit(builder);
}

static void port_append(void *self, enum store_table table, struct slice key, struct slice suffix)
{
    struct store_builder *builder = self;
    struct slice former;
    set_op(builder, table, key, suffix);
    run_guarded(builder, commit_if_present);
    if (!is_writing(builder))
        return;
    enum err error = store_reader_get(&builder->reader, table, key, &former);
    store_reader_reset(&builder->reader);
    if (error == ERR_OK) {
        buf_append_slice(&builder->reader.value, suffix);
        builder->op.value = buf_slice(&builder->reader.value);
    } else if (error != ERR_NOT_FOUND) {
        builder->error = error;
    }
    run_guarded(builder, write_pair);
}

uint64_t store_builder_bytes(const struct store_builder *builder)
{
    return store_budget_need(&builder->budget, &builder->load);
}

enum err store_builder_finish(struct store_builder *builder)
{
    run_guarded(builder, builder_commit);
    if (is_writing(builder))
        builder->error = store_env_error(mdb_env_sync(builder->env.lmdb, 1));
    if (is_writing(builder))
        builder->error = store_directory_write_format(&builder->directory, NULL);
    enum err error = builder->error;
    store_change_abort(&builder->change);
    store_reader_close(&builder->reader);
    store_env_close(&builder->env);
    store_directory_close(&builder->directory);
    free(builder);
    return error;
}

struct rebuild_target store_builder_port(struct store_builder *builder)
{
    return (struct rebuild_target){builder, port_put, port_append, port_put_damaged};
}
