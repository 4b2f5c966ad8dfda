// Runs a script that changes a collection or a paged string, damages its records and loads
// arbitrary chunks. No operation may crash. Unless a record was damaged, all must stay intact.
#include "base/check.h"
#include "base/score.h"
#include "core/executor/executor.h"
#include "core/tree/chunk_reader.h"
#include "core/tree/sorted_set.h"
#include "core/tree/staging.h"
#include "core/txn/key_part.h"
#include "input.h"
#include "memory_source.h"
#include "sim/tree/verify.h"

enum { STEPS_MAX = 200, TEXT_BYTES_MAX = 300, VISITS_MAX = 1000 };

static const struct slice key = {(const uint8_t *)"key", 3};

static struct slice make_text(uint8_t *bytes, unsigned number)
{
    size_t length = number % 8 == 0 ? TEXT_BYTES_MAX : 1;
    memset(bytes, 'x', length);
    bytes[length - 1] = (uint8_t)number;
    return slice_of(bytes, length);
}

static void add(struct collection *collection, unsigned number)
{
    uint8_t bytes[TEXT_BYTES_MAX];
    struct slice text = make_text(bytes, number);
    struct tree *tree = &collection->trees[0];
    uint64_t score;
    if (collection->type == VALUE_LIST)
        tree_insert(tree, number % (tree_count(tree) + 1), text);
    else if (collection->type != VALUE_SORTED_SET)
        (void)tree_put(tree, text, text);
    else if (!sorted_set_find(collection, text, &score))
        sorted_set_add(collection, text, SCORE_ONE + number % 3);
}

static void remove_some(struct collection *collection, unsigned first, unsigned count)
{
    uint8_t bytes[TEXT_BYTES_MAX];
    struct tree *tree = &collection->trees[0];
    if (collection->type == VALUE_SORTED_SET)
        sorted_set_remove_range(collection, first, count);
    else if (tree->order != TREE_HASHED)
        tree_remove_range(tree, first, count);
    else
        for (unsigned i = 0; i < count; i++)
            (void)tree_remove(tree, make_text(bytes, first + i));
}

static void read_all(struct collection *collection)
{
    struct tree_cursor at;
    struct chunk_reader reader = {.position = 0};
    struct txn *txn = collection->pager.txn;
    bool has_more = tree_last(&collection->trees[0], &at);
    for (unsigned i = 0; has_more && i < VISITS_MAX; i++, has_more = tree_previous(&at))
        CHECK(tree_key(&at).length <= tree_key_length(&at) &&
              tree_value(&at).length <= tree_value_length(&at));
    (void)tree_random(&collection->trees[0], &at);
    if (collection->key.exists)
        (void)chunk_reader_next(&reader, txn, collection->type, collection->key.value,
                                &txn->output);
}

static void use(struct txn *txn, enum value_type type, unsigned action, struct cursor *input)
{
    struct collection collection;
    unsigned first = cursor_u8(input);
    unsigned count = input_below(input, 32);
    if (!collection_open(txn, key, type, &collection))
        return;
    for (unsigned i = 0; action == 0 && i < count; i++)
        add(&collection, (first + 7 * i) % 256);
    if (action == 1)
        remove_some(&collection, first, count);
    if (action == 2)
        read_all(&collection);
    (void)collection_close(&collection);
}

static void use_string(struct txn *txn, unsigned action, struct cursor *input)
{
    struct key string;
    uint64_t offset = (uint64_t)cursor_u8(input) * (txn->page_entries_max != 0 ? 1 : 250);
    struct slice bytes = input_run(input, UINT8_MAX);
    if (action == 0) {
        (void)key_open(txn, key, &string);
        return;
    }
    (void)key_open_lazily(txn, key, &string);
    if (action == 1) {
        (void)key_remove(txn, &string);
        return;
    }
    key_write_part(txn, &string, offset, bytes);
    struct slice read = key_read_part(txn, &string, offset, bytes.length);
    CHECK(txn->error != ERR_OK || slice_equal(read, bytes));
}

// Selects any record. Returns false if there are none.
static bool choose(struct memory_source *source, struct cursor *input, struct store_key *out)
{
    struct ordered_node *node = ordered_seek(&source->records, slice_of(NULL, 0));
    for (unsigned i = cursor_u8(input); node != NULL && i > 0 && ordered_next(node) != NULL; i--)
        node = ordered_next(node);
    if (node != NULL)
        store_key_copy(out, node->key);
    return node != NULL;
}

static void damage(struct txn *txn, struct slice name, struct cursor *input)
{
    struct record record;
    CHECK(txn_get(txn, name, &record));
    buf_append_slice(&txn->output, record.value);
    size_t offset = cursor_u16_be(input) % (record.value.length + 1);
    struct slice bytes = input_run(input, record.value.length - offset);
    if (bytes.length > 0)
        memcpy(txn->output.bytes + offset, bytes.bytes, bytes.length);
    record.value = buf_slice(&txn->output);
    txn_put(txn, name, &record);
}

static void move_away_and_back(struct txn *txn, bool copies)
{
    struct key from;
    struct key to;
    bool is_home = key_open(txn, key, &from);
    if (key_open(txn, slice_of_text("other"), &to) && !is_home)
        collection_rename(txn, &to, &from);
    else if (is_home && copies)
        collection_copy(txn, &from, &to);
    else if (is_home)
        collection_rename(txn, &from, &to);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor input = cursor_of(slice_of(bytes, length));
    struct memory_source source;
    struct executor executor = executor_open();
    struct store_key name;
    enum value_type type = (VALUE_LIST + input_below(&input, VALUE_TYPE_COUNT)) % VALUE_TYPE_COUNT;
    bool is_damaged = false;
    memory_source_init(&source, 1);
    source.txn.page_entries_max = input_below(&input, 2) * 3;
    for (unsigned step = 0; step < STEPS_MAX && input_more(&input); step++) {
        struct txn *txn = memory_source_begin(&source);
        unsigned action = input_below(&input, 8);
        if (type == VALUE_STRING && action < 6) {
            use_string(txn, action, &input);
        } else if (action < 3) {
            use(txn, type, action, &input);
        } else if (action < 5) {
            move_away_and_back(txn, action == 3);
        } else if (action == 5) {
            staging_add(txn, key, type, 0, input_run(&input, UINT8_MAX));
        } else if (action == 6 && choose(&source, &input, &name)) {
            damage(txn, store_key_slice(&name), &input);
            is_damaged = true;
        } else if (choose(&source, &input, &name) &&
                   store_key_kind(store_key_slice(&name)) == RECORD_SYSTEM) {
            executor.run_task(executor.context, txn, store_key_slice(&name));
        }
        CHECK(txn_commit(txn) != ERR_CORRUPT || is_damaged);
    }
    CHECK(is_damaged || verify_collections(memory_source_begin(&source)) == NULL);
    memory_source_release(&source);
    executor_close(&executor);
    return 0;
}
