// Applies random operations to collections and to plain arrays, and compares the two. The keys are
// also renamed, copied, deleted and flushed, while background tasks run one step at a time.
#include "core/tree/sorted_set.h"
#include "core/txn/flush.h"
#include "fixture.h"
#include "testing.h"

#include <stdio.h>

enum { KEYS = 3, IDS = 700, TEXT_BYTES_MAX = 400, SCORES = 6, OPERATIONS = 1500 };

// A key and a value, as numbers that index `texts`. A sorted set's value is a score.
struct item {
    unsigned key;
    unsigned value;
};

struct twin {
    enum value_type type;
    unsigned count;
    struct item items[IDS];
};

struct world {
    struct memory_source source;
    struct rng rng;
    struct twin twins[KEYS];
    char long_name[KEY_BYTES_MAX + 2];
    const char *names[KEYS];
    // Some texts have a long common prefix, so that keys and separators need blobs.
    uint8_t bytes[IDS][TEXT_BYTES_MAX];
    struct slice texts[IDS];
};

static unsigned below(struct world *world, unsigned bound)
{
    return (unsigned)rng_below(&world->rng, bound);
}

static void make_texts(struct world *world)
{
    static const unsigned paddings[] = {44, 48, 117, 121, 125, 252, 254, 390};
    unsigned share = 1 + below(world, 12);
    for (unsigned id = 1; id < IDS; id++) {
        unsigned padding = below(world, share) == 0 ? paddings[below(world, 8)] : 0;
        memset(world->bytes[id], 'p', padding);
        int digits = snprintf((char *)world->bytes[id] + padding, 8, "%u", id);
        world->texts[id] = slice_of(world->bytes[id], padding + (unsigned)digits);
    }
}

static unsigned find_item(const struct twin *twin, unsigned key)
{
    unsigned index = 0;
    while (index < twin->count && twin->items[index].key != key)
        index++;
    return index;
}

static void insert_item(struct twin *twin, unsigned index, struct item item)
{
    memmove(twin->items + index + 1, twin->items + index, (twin->count++ - index) * sizeof item);
    twin->items[index] = item;
}

static void remove_items(struct twin *twin, unsigned first, unsigned count)
{
    twin->count -= count;
    memmove(twin->items + first, twin->items + first + count,
            (twin->count - first) * sizeof *twin->items);
}

static unsigned place_of(struct world *world, const struct twin *twin, struct item item)
{
    unsigned index = 0;
    for (; index < twin->count && twin->type != VALUE_HASH; index++) {
        struct item other = twin->items[index];
        bool by_score = twin->type == VALUE_SORTED_SET && other.value != item.value;
        if (by_score ? other.value > item.value
                     : slice_compare(world->texts[other.key], world->texts[item.key]) >= 0)
            return index;
    }
    return twin->count;
}

static void expect_item(struct world *world, const struct twin *twin,
                        const struct tree_cursor *cursor, struct item item)
{
    if (twin->type == VALUE_SORTED_SET) {
        assert_true(slice_equal(sorted_set_member(cursor), world->texts[item.key]));
        assert_int_equal(sorted_set_score(cursor), item.value);
        return;
    }
    assert_true(slice_equal(tree_key(cursor), world->texts[item.key]));
    assert_true(slice_equal(tree_value(cursor), world->texts[item.value]));
    assert_int_equal(tree_key_length(cursor), world->texts[item.key].length);
    assert_int_equal(tree_value_length(cursor), world->texts[item.value].length);
}

static void add_to_list(struct world *world, struct twin *twin, struct tree *tree)
{
    struct tree_cursor cursor;
    struct item item = {.value = below(world, IDS)};
    unsigned choice = below(world, 4);
    unsigned rank = choice == 0 ? 0 : choice == 1 ? twin->count : below(world, twin->count + 1);
    if (choice == 3 || twin->count == IDS) {
        assert_int_equal(tree_at(tree, rank, &cursor), rank < twin->count);
        tree_replace_at(&cursor, world->texts[item.value]);
        if (rank < twin->count)
            twin->items[rank] = item;
        return;
    }
    tree_insert(tree, rank, world->texts[item.value]);
    insert_item(twin, rank, item);
}

static void add_by_key(struct world *world, struct twin *twin, struct collection *collection)
{
    bool has_scores = twin->type == VALUE_SORTED_SET;
    struct item item = {below(world, IDS), below(world, has_scores ? SCORES : IDS)};
    struct slice key = world->texts[item.key];
    unsigned index = find_item(twin, item.key);
    bool exists = index < twin->count;
    struct tree_cursor place;
    if (!has_scores) {
        assert_int_equal(tree_put(&collection->trees[0], key, world->texts[item.value]), !exists);
    } else {
        assert_int_equal(sorted_set_locate(collection, key, &place), exists);
        assert_true(!exists || sorted_set_score(&place) == twin->items[index].value);
        sorted_set_put(collection, &place, key, item.value);
    }
    remove_items(twin, index, exists);
    insert_item(twin, twin->type == VALUE_HASH ? index : place_of(world, twin, item), item);
}

static void remove_one(struct world *world, struct twin *twin, struct collection *collection)
{
    struct tree_cursor cursor;
    unsigned index = below(world, twin->count + 1);
    if (twin->type == VALUE_LIST) {
        assert_int_equal(tree_at(&collection->trees[0], index, &cursor), index < twin->count);
        tree_remove_at(&cursor);
    } else {
        unsigned id = index < twin->count ? twin->items[index].key : below(world, IDS);
        index = find_item(twin, id);
        assert_int_equal(twin->type == VALUE_SORTED_SET
                             ? sorted_set_remove(collection, world->texts[id])
                             : tree_remove(&collection->trees[0], world->texts[id]),
                         index < twin->count);
    }
    remove_items(twin, index, index < twin->count);
}

static void remove_range(struct world *world, struct twin *twin, struct collection *collection)
{
    unsigned first = below(world, 3) == 0 ? 0 : below(world, twin->count + 1);
    unsigned count = below(world, twin->count + 2);
    if (twin->type == VALUE_SORTED_SET)
        sorted_set_remove_range(collection, first, count);
    else
        tree_remove_range(&collection->trees[0], first, count);
    remove_items(twin, first, count < twin->count - first ? count : twin->count - first);
}

static void probe(struct world *world, struct twin *twin, struct collection *collection)
{
    struct tree *tree = &collection->trees[0];
    struct tree_cursor cursor;
    struct item item = {below(world, IDS), below(world, SCORES)};
    struct slice key = world->texts[item.key];
    unsigned place = place_of(world, twin, item);
    if (twin->type == VALUE_SORTED_SET)
        assert_int_equal(sorted_set_count_below(collection, item.value, key), place);
    if (twin->type == VALUE_STREAM) {
        assert_int_equal(tree_count_below(tree, key), place);
        assert_int_equal(tree_seek(tree, key, &cursor), place < twin->count);
        assert_true(place == twin->count || tree_rank(&cursor) == place);
    }
    assert_int_equal(tree_random(tree, &cursor), twin->count > 0);
    if (twin->type != VALUE_HASH && twin->count > 0)
        expect_item(world, twin, &cursor, twin->items[tree_rank(&cursor)]);
}

static void change(struct world *world, unsigned key)
{
    struct twin *twin = &world->twins[key];
    struct collection collection;
    struct tree *tree = fixture_open(&world->source, world->names[key], twin->type, &collection);
    unsigned choice = below(world, 20);
    for (unsigned n = 1 + below(world, below(world, 8) == 0 ? 60 : 3); n > 0; n--) {
        if (choice < 13 && twin->type == VALUE_LIST)
            add_to_list(world, twin, tree);
        else if (choice < 13)
            add_by_key(world, twin, &collection);
        else if (choice == 19 && n == 1 && twin->type != VALUE_HASH)
            remove_range(world, twin, &collection);
        else
            remove_one(world, twin, &collection);
        assert_int_equal(tree_count(tree), twin->count);
    }
    probe(world, twin, &collection);
    (void)collection_close(&collection);
}

static void compare(struct world *world, unsigned key)
{
    const struct twin *twin = &world->twins[key];
    struct collection collection;
    struct tree_cursor forward;
    struct tree_cursor backward;
    struct tree *tree = fixture_open(&world->source, world->names[key], twin->type, &collection);
    assert_int_equal(tree_count(tree), twin->count);
    assert_true(twin->type == VALUE_STREAM || collection.key.exists == (twin->count > 0));
    (void)tree_first(tree, &forward);
    (void)tree_last(tree, &backward);
    for (unsigned i = 0; i < twin->count; i++) {
        assert_true(forward.is_valid && backward.is_valid);
        if (twin->type == VALUE_HASH && !tree->is_small) {
            struct tree_cursor found;
            assert_true(tree_find(tree, world->texts[twin->items[i].key], &found));
            expect_item(world, twin, &found, twin->items[i]);
        } else {
            expect_item(world, twin, &forward, twin->items[i]);
            expect_item(world, twin, &backward, twin->items[twin->count - 1 - i]);
        }
        (void)tree_next(&forward);
        (void)tree_previous(&backward);
    }
    assert_false(forward.is_valid || backward.is_valid);
    (void)collection_close(&collection);
}

static void reset_twin(struct world *world, unsigned key)
{
    static const enum value_type types[] = {VALUE_LIST, VALUE_HASH, VALUE_SORTED_SET, VALUE_STREAM};
    world->twins[key].type = types[below(world, 4)];
    world->twins[key].count = 0;
}

static void change_key(struct world *world, unsigned key)
{
    struct txn *txn = &world->source.txn;
    struct key from;
    struct key to;
    unsigned other = (key + 1 + below(world, KEYS - 1)) % KEYS;
    unsigned choice = below(world, 12);
    if (!key_open(txn, slice_of_text(world->names[key]), &from))
        return;
    (void)key_open(txn, slice_of_text(world->names[other]), &to);
    if (choice < 8) {
        if (choice < 2)
            collection_copy(txn, &from, &to);
        else
            collection_rename(txn, &from, &to);
        world->twins[other] = world->twins[key];
    } else if (choice == 8) {
        assert_true(key_remove(txn, &from));
    } else if (choice == 9) {
        key_put(txn, &from, from.type, from.value, txn->setting.now_ms);
    } else if (choice == 10) {
        key_put(txn, &from, VALUE_STRING, slice_of_text("expired"), txn->setting.now_ms);
    } else {
        flush_keyspace(txn);
        for (unsigned i = 0; i < KEYS; i++)
            reset_twin(world, i);
    }
    if (choice >= 2)
        reset_twin(world, key);
}

static void run_operation(struct world *world)
{
    static const enum system_tag tasks[] = {SYSTEM_GARBAGE, SYSTEM_RELOCATION, SYSTEM_FLUSH};
    unsigned choice = below(world, 100);
    if (choice < 2)
        change_key(world, below(world, KEYS));
    else if (choice < 70)
        change(world, below(world, KEYS));
    if (choice >= 70 || below(world, 4) > 0)
        fixture_commit(&world->source);
    if (choice >= 70)
        (void)fixture_step(&world->source, tasks[below(world, 3)]);
}

static void run_seed(struct world *world, uint64_t seed)
{
    static const unsigned capacities[] = {3, 4, 0};
    struct memory_source *source = &world->source;
    struct key key;
    memory_source_init(source, seed);
    source->txn.page_entries_max = capacities[seed % 3];
    rng_init(&world->rng, seed);
    make_texts(world);
    for (unsigned i = 0; i < KEYS; i++)
        reset_twin(world, i);
    for (unsigned i = 1; i <= OPERATIONS; i++) {
        run_operation(world);
        if (i % 50 != 0)
            continue;
        fixture_commit(source);
        fixture_verify(source);
        for (unsigned k = 0; k < KEYS; k++)
            compare(world, k);
    }
    for (unsigned i = 0; i < KEYS; i++)
        if (key_open(&source->txn, slice_of_text(world->names[i]), &key))
            (void)key_remove(&source->txn, &key);
    fixture_commit(source);
    fixture_run_due(source);
    while (fixture_step(source, SYSTEM_RELOCATION))
        continue;
    for (enum store_kind kind = RECORD_KEY; kind < RECORD_KIND_COUNT; kind++)
        assert_int_equal(source->counts[kind], 0);
    memory_source_release(source);
}

TEST(test_tree_model__agrees_with_arrays)
{
    struct world *world = test_calloc(1, sizeof *world);
    memset(world->long_name, 'k', sizeof world->long_name - 1);
    world->names[0] = "first";
    world->names[1] = "second";
    world->names[2] = world->long_name;
    for (uint64_t seed = 0; seed < testing_seeds(9); seed++)
        run_seed(world, seed);
    test_free(world);
}
