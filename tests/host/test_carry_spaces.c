// What a rebuild keeps of optimistic keyspaces when the table of operations is damaged (rule 79).
#include "core/causal/knowledge.h"
#include "core/space/space_store.h"
#include "host/carry_spaces.h"
#include "sim/ports/pairs.h"
#include "testing.h"

enum { ORIGIN = 7 };

// The source has only the table of keyspaces. Its table of operations is empty and damaged.
static bool scan_source(void *self, enum store_table table, struct slice first, struct slice end,
                        salvage_visit *visit, void *context)
{
    const struct pairs *records = self;
    if (table != STORE_SPACES)
        return table != STORE_OPERATIONS;
    size_t end_at = end.length > 0 ? pairs_from(records, end) : records->count;
    for (size_t at = pairs_from(records, first); at < end_at && visit != NULL; at++)
        visit(context, records->items[at]->key, &records->items[at]->value);
    return true;
}

static void put_target(void *self, enum store_table table, struct slice key, struct slice value)
{
    assert_int_equal(table, STORE_SPACES);
    pairs_put(self, key, value);
}

// Adds a keyspace whose only operation has been collected.
static void add_collected_space(struct pairs *records, uint64_t space)
{
    static const enum record_kind sets[] = {RECORD_KNOWN, RECORD_STABLE, RECORD_HORIZON};
    struct knowledge collected;
    struct space_key key;
    struct buf value;
    buf_init(&value, SIZE_MAX);
    knowledge_init(&collected);
    assert_int_equal(knowledge_add(&collected, (struct dot){ORIGIN, 1}), ERR_OK);
    intervals_encode(&value, &collected.origins[0]);
    for (size_t i = 0; i < sizeof sets / sizeof *sets; i++) {
        space_key_record(&key, space, sets[i], ORIGIN, 0);
        pairs_put(records, space_key_slice(&key), buf_slice(&value));
    }
    buf_clear(&value);
    space_state_encode(&value, &(struct space_state){.clock = 1, .damaged = true});
    space_key_record(&key, space, RECORD_STATE, 0, 0);
    pairs_put(records, space_key_slice(&key), buf_slice(&value));
    knowledge_release(&collected);
    buf_release(&value);
}

TEST(test_carry_spaces__a_keyspace_without_operations_keeps_its_horizon)
{
    struct pairs damaged;
    struct pairs built;
    pairs_init(&damaged);
    pairs_init(&built);
    add_collected_space(&damaged, 1);
    add_collected_space(&damaged, 2);
    const struct rebuild_source source = {
        .self = &damaged, .is_current = true, .scan = scan_source};
    assert_false(
        carry_spaces(&source, &(struct rebuild_target){.self = &built, .put = put_target}));
    assert_int_equal(built.count, damaged.count);
    for (size_t i = 0; i < built.count; i++) {
        assert_true(slice_equal(built.items[i]->key, damaged.items[i]->key));
        assert_true(slice_equal(built.items[i]->value, damaged.items[i]->value));
    }
    pairs_release(&damaged);
    pairs_release(&built);
}
