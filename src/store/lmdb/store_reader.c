#include "store/lmdb/store_reader.h"

#include "adapter/os/page_guard.h"
#include "store/lmdb/store_pair.h"
#include "base/check.h"

enum { PAGE_BYTES_MIN = 4096 };

// The state of a get or a scan, which is passed through page_guard_run.
struct reading {
    struct store_reader *reader;
    enum store_table table;
    struct slice key;
    struct slice end; // exclusive end of a scan; empty for the end of the table
    struct store_place *place;
    enum { SCAN_START, SCAN_BEFORE_RANGE, SCAN_IN_RANGE, SCAN_AFTER_RANGE } stage;
    struct slice found;
    enum err error; // ERR_CORRUPT stands for a damaged pair
};

int store_reader_open(struct store_reader *reader, struct store_env *env)
{
    *reader = (struct store_reader){.env = env};
    buf_init(&reader->value, STORE_VALUE_BYTES_MAX);
    int result = mdb_txn_begin(env->lmdb, NULL, MDB_RDONLY, &reader->txn);
    if (result == MDB_SUCCESS)
        mdb_txn_reset(reader->txn);
    return result;
}

void store_reader_close(struct store_reader *reader)
{
    if (reader->txn != NULL)
        mdb_txn_abort(reader->txn);
    reader->txn = NULL;
    buf_release(&reader->value);
}

void store_reader_reset(struct store_reader *reader)
{
    if (reader->live)
        mdb_txn_reset(reader->txn);
    reader->live = false;
    memset(reader->has_tree, 0, sizeof reader->has_tree);
}

// --- code that reads mapped pages, and must run inside page_guard_run to catch I/O errors

static struct store_tree *tree_of(struct store_reader *reader, int table)
{
    if (!reader->has_tree[table])
        store_env_open_tree(reader->env, reader->txn, table, &reader->trees[table]);
    reader->has_tree[table] = true;
    store_pager_attach(reader->pager, &reader->trees[table]);
    return &reader->trees[table];
}

static void expect_pairs(const struct reading *reading)
{
    struct store_pager *pager = reading->reader->pager;
    if (pager == NULL)
        return;
    pager->entries = reading->reader->pairs_ahead;
    pager->end = reading->end;
    pager->only_first_chunks = false;
}

// The chunks of a scan's next values follow those of this one.
static void expect_chunks(const struct store_reader *reader, uint32_t chunks_left)
{
    struct store_pager *pager = reader->pager;
    if (pager == NULL)
        return;
    pager->only_first_chunks = reader->limit != NULL;
    pager->entries =
        pager->only_first_chunks ? reader->pairs_ahead : chunks_left + reader->pairs_ahead;
    pager->end = slice_of(NULL, 0);
}

static struct slice current_value(struct store_tree *tree)
{
    return store_tree_value(tree, store_tree_leaf(tree)->index);
}

static void touch_pages(struct slice mapped)
{
    const volatile uint8_t *bytes = mapped.bytes;
    for (size_t at = 0; at < mapped.length; at += PAGE_BYTES_MIN)
        (void)bytes[at];
    if (mapped.length > 0)
        (void)bytes[mapped.length - 1];
}

// Returns an empty slice if the chunk is missing.
static struct slice find_chunk(struct store_reader *reader, enum store_table table,
                               const struct store_pair *pair, uint32_t number)
{
    struct store_tree *chunks = tree_of(reader, STORE_ENV_PIECES);
    struct store_chunk_key key = store_chunk_key_of(table, pair->name, number);
    struct store_place place;
    expect_chunks(reader, store_chunks_count(pair->head.length) - number);
    store_pair_seek(chunks, STORE_ENV_PIECES, slice_of(key.bytes, key.length), &place);
    return place.is_found ? current_value(chunks) : slice_of(NULL, 0);
}

static void touch_value(struct store_reader *reader, enum store_table table,
                        const struct store_pair *pair, size_t wanted_bytes)
{
    bool is_chunked = pair->state == PAIR_HEAD;
    uint32_t count = is_chunked ? store_chunks_count(pair->head.length) : 1;
    for (uint32_t number = 0; number < count && wanted_bytes > 0; number++) {
        struct slice part = is_chunked ? find_chunk(reader, table, pair, number)
                                       : current_value(tree_of(reader, (int)table));
        if (part.length > wanted_bytes)
            part.length = wanted_bytes;
        touch_pages(part);
        wanted_bytes -= part.length;
    }
}

// The chunks after `wanted_bytes` are not read, and the checksum then cannot be verified.
static bool copy_chunks(struct store_reader *reader, enum store_table table,
                        const struct store_pair *pair, size_t wanted_bytes)
{
    struct buf *value = &reader->value;
    for (uint32_t number = 0; number < store_chunks_count(pair->head.length); number++) {
        size_t missing = pair->head.length - value->length;
        if (value->length >= wanted_bytes)
            return buf_extend(value, missing) != NULL;
        struct slice chunk = find_chunk(reader, table, pair, number);
        if (chunk.length == 0 || chunk.length > missing)
            return false;
        buf_append_slice(value, chunk);
    }
    struct store_head found = store_head_of(table, pair->name, buf_slice(value));
    return found.length == pair->head.length && found.sum == pair->head.sum;
}

// A store of format 2 has large values that are not split into chunks.
static bool copy_unchunked(struct store_reader *reader, enum store_table table, struct slice key,
                           size_t wanted_bytes)
{
    struct slice sealed = current_value(tree_of(reader, (int)table));
    struct slice value;
    size_t length = sealed.length - STORE_SUM_BYTES;
    uint8_t *bytes = buf_extend(&reader->value, length);
    if (bytes == NULL)
        return false;
    memcpy(bytes, sealed.bytes, wanted_bytes < length ? wanted_bytes : length);
    return wanted_bytes < length || store_sum_open(table, key, sealed, &value) == ERR_OK;
}

static size_t wanted_bytes_of(const struct store_reader *reader, const struct store_pair *pair)
{
    return reader->limit != NULL ? reader->limit(pair->name) : SIZE_MAX;
}

static enum err touch_pair(const struct reading *reading, const struct store_pair *pair)
{
    bool is_large = pair->state == PAIR_HEAD || pair->state == PAIR_UNCHECKED;
    if (is_large)
        touch_value(reading->reader, reading->table, pair, wanted_bytes_of(reading->reader, pair));
    return is_large || pair->state == PAIR_WHOLE ? ERR_OK : ERR_CORRUPT;
}

// Sets `reader->value`. Unless the pair is damaged, the cursor must be at it.
static enum err copy_value(const struct reading *reading, const struct store_pair *pair)
{
    struct store_reader *reader = reading->reader;
    if (reader->only_prefetches)
        return touch_pair(reading, pair);
    buf_clear(&reader->value);
    if (pair->state == PAIR_WHOLE) {
        buf_append(&reader->value, pair->sealed.bytes, pair->sealed.length - STORE_SUM_BYTES);
        return ERR_OK;
    }
    if (pair->state == PAIR_HEAD || pair->state == PAIR_UNCHECKED) {
        size_t wanted_bytes = wanted_bytes_of(reader, pair);
        if (pair->state == PAIR_HEAD
                ? copy_chunks(reader, reading->table, pair, wanted_bytes)
                : copy_unchunked(reader, reading->table, pair->name, wanted_bytes))
            return ERR_OK;
        buf_clear(&reader->value);
    }
    buf_append_slice(&reader->value, store_pair_remains(pair));
    return ERR_CORRUPT;
}

static bool is_covered(const struct reading *reading, struct slice name)
{
    const struct store_reader *reader = reading->reader;
    return reader->covers != NULL && reader->covers(reader->context, reading->table, name);
}

// Returns true if a pair next to the wanted keys may be one of them.
static bool is_suspect(const struct reading *reading, const struct store_pair *pair)
{
    return pair->state == PAIR_DAMAGED && !is_covered(reading, pair->name) &&
           store_pair_is_unidentified(pair, (int)reading->table);
}

// Returns false, with the error set, if LMDB cannot begin a transaction.
static bool begin_reading(struct reading *reading)
{
    struct store_reader *reader = reading->reader;
    reading->error = reader->live ? ERR_OK : store_env_error(mdb_txn_renew(reader->txn));
    store_require(reading->error != ERR_CORRUPT);
    reader->live = reading->error == ERR_OK;
    return reader->live;
}

static bool seek(struct reading *reading)
{
    int table = (int)reading->table;
    if (!begin_reading(reading))
        return false;
    store_pair_seek(tree_of(reading->reader, table), table, reading->key, reading->place);
    return true;
}

static void reader_read_key(void *context)
{
    struct reading *reading = context;
    const struct store_place *place = reading->place;
    expect_pairs(reading);
    if (!seek(reading))
        return;
    if (place->is_found)
        reading->error = copy_value(reading, &place->pair);
    else if (is_suspect(reading, &place->before) || is_suspect(reading, &place->pair))
        reading->error = ERR_CORRUPT;
    else
        reading->error = ERR_NOT_FOUND;
}

// Returns the next pair that the scan reports, or NULL at its end.
static const struct store_pair *advance(struct reading *reading)
{
    struct store_place *place = reading->place;
    int table = (int)reading->table;
    if (reading->stage == SCAN_START && is_suspect(reading, &place->before)) {
        reading->stage = SCAN_BEFORE_RANGE;
        return &place->before;
    }
    if (reading->stage == SCAN_IN_RANGE)
        store_pair_step(tree_of(reading->reader, table), table, 1, &place->pair);
    if (reading->stage == SCAN_AFTER_RANGE || place->pair.state == PAIR_NONE)
        return NULL;
    bool is_in_range =
        reading->end.length == 0 || slice_compare(place->pair.name, reading->end) < 0;
    reading->stage = is_in_range ? SCAN_IN_RANGE : SCAN_AFTER_RANGE;
    return is_in_range || is_suspect(reading, &place->pair) ? &place->pair : NULL;
}

static void read_next(void *context)
{
    struct reading *reading = context;
    uint8_t *key = reading->reader->key;
    expect_pairs(reading);
    if (reading->stage == SCAN_START && !seek(reading))
        return;
    const struct store_pair *pair = advance(reading);
    reading->error = pair != NULL ? copy_value(reading, pair) : ERR_NOT_FOUND;
    if (pair != NULL)
        reading->found = slice_copy_to(&key, pair->name);
}

struct key_group {
    struct reading reading;
    const struct slice *keys;
    size_t count;
};

static void read_group(void *context)
{
    struct key_group *group = context;
    struct store_reader *reader = group->reading.reader;
    struct store_tree tree;
    if (!begin_reading(&group->reading))
        return;
    store_env_open_tree(reader->env, reader->txn, (int)group->reading.table, &tree);
    store_pager_read_keys(reader->pager, &tree, group->keys, group->count);
}

// --- callers of page_guard_run, which must not read mapped pages themselves

// Returns the error for a read that has left page_guard_run, with its cursor halfway.
static enum err abandon(struct store_reader *reader)
{
    if (reader->pager != NULL && reader->pager->has_refused) {
        reader->pager->has_refused = false;
        memset(reader->has_tree, 0, sizeof reader->has_tree);
        return ERR_BUSY;
    }
    store_env_note_damage(reader->env);
    store_reader_reset(reader);
    return ERR_CORRUPT;
}

void store_reader_read_ahead(struct store_reader *reader, enum store_table table,
                             const struct slice *keys, size_t count)
{
    struct key_group group = {{.reader = reader, .table = table}, keys, count};
    if (!page_guard_run(read_group, &group))
        (void)abandon(reader);
}

enum err store_reader_get(struct store_reader *reader, enum store_table table, struct slice key,
                          struct slice *out)
{
    struct store_place place;
    struct reading reading = {.reader = reader, .table = table, .key = key, .place = &place};
    enum err error = page_guard_run(reader_read_key, &reading) ? reading.error : abandon(reader);
    *out = error == ERR_OK ? buf_slice(&reader->value) : slice_of(NULL, 0);
    return error;
}

enum err store_reader_scan(struct store_reader *reader, enum store_table table, struct slice first,
                           struct slice end, store_visit *visit, void *context)
{
    struct store_place place;
    struct reading reading = {
        .reader = reader, .table = table, .key = first, .end = end, .place = &place};
    // The snapshot of an idle store can be days old, so a scan does not rely on earlier checks.
    reader->has_tree[table] = false;
    for (bool continues = true; continues;) {
        if (!page_guard_run(read_next, &reading))
            return abandon(reader);
        if (reading.error == ERR_CORRUPT && is_covered(&reading, reading.found))
            continue;
        if (reading.error == ERR_OK)
            continues = visit(context, reading.found, buf_slice(&reader->value));
        else if (reading.error == ERR_CORRUPT && reader->visit_damaged != NULL)
            continues = reader->visit_damaged(context, reading.found);
        else
            return reading.error == ERR_NOT_FOUND ? ERR_OK : reading.error;
    }
    return ERR_OK;
}
