// Sets with baselines, also of different chains, must behave like the same sets without them.
#include "core/causal/baseline_codec.h"

#include "base/random.h"
#include "core/causal/change_cursor.h"
#include "testing.h"

enum { SETS = 4, SEEDS = 30, STEPS = 400, ORIGINS = 40, SEQUENCES = 8, BYTES_MAX = 1 << 20 };

struct twin {
    struct knowledge based;
    struct knowledge plain;
};

static struct dot draw_dot(struct rng *rng)
{
    uint64_t origin = 1 + rng_below(rng, ORIGINS);
    return (struct dot){origin, 1 + rng_below(rng, SEQUENCES)};
}

static void change(struct rng *rng, struct twin *a, const struct twin *b)
{
    struct dot dot = draw_dot(rng);
    struct knowledge one = {0};
    switch (rng_below(rng, 10)) {
    case 0:
        assert_int_equal(knowledge_merge(&a->based, &b->based), ERR_OK);
        assert_int_equal(knowledge_merge(&a->plain, &b->plain), ERR_OK);
        break;
    case 1:
        assert_int_equal(knowledge_add(&one, dot), ERR_OK);
        knowledge_subtract(&a->based, &one);
        knowledge_missing(&a->plain, &one, &a->plain);
        break;
    case 2:
        knowledge_rebase(&a->based, b->based.baseline);
        break;
    case 3:
    case 4:
        (void)baseline_extend(&a->based);
        assert_int_equal(a->based.count, 0);
        break;
    default:
        assert_int_equal(knowledge_add(&a->based, dot), ERR_OK);
        assert_int_equal(knowledge_add(&a->plain, dot), ERR_OK);
    }
    knowledge_release(&one);
}

static void assert_same(const struct knowledge *based, const struct knowledge *plain)
{
    knowledge_invariants(based);
    assert_true(knowledge_equal(based, plain));
    assert_int_equal(knowledge_hash(based, 1).low, knowledge_hash(plain, 1).low);
    assert_int_equal(knowledge_dots(based), knowledge_dots(plain));
    assert_int_equal(knowledge_origins(based), plain->count);
}

static void assert_readable(const struct twin *set, struct baseline *reader)
{
    struct buf bytes;
    struct knowledge read = {0};
    buf_init(&bytes, BYTES_MAX);
    baseline_locator_encode(&bytes, reader);
    struct cursor in = cursor_of(buf_slice(&bytes));
    struct baseline *shared = baseline_locator_decode(&in, set->based.baseline);
    assert_int_equal(cursor_finish(&in), ERR_OK);
    buf_clear(&bytes);
    baseline_encode_set(&bytes, &set->based, shared);
    in = cursor_of(buf_slice(&bytes));
    assert_true(baseline_decode_set(&in, reader, &read));
    assert_int_equal(cursor_finish(&in), ERR_OK);
    assert_same(&read, &set->plain);
    knowledge_release(&read);
    buf_release(&bytes);
}

static void compare(const struct twin *a, const struct twin *b)
{
    struct twin missing = {.based = {0}};
    assert_same(&a->based, &a->plain);
    assert_int_equal(knowledge_contains(&a->based, &b->based),
                     knowledge_contains(&a->plain, &b->plain));
    assert_int_equal(knowledge_equal(&a->based, &b->based), knowledge_equal(&a->plain, &b->plain));
    knowledge_missing(&a->based, &b->based, &missing.based);
    knowledge_missing(&a->plain, &b->plain, &missing.plain);
    assert_null(missing.based.baseline);
    assert_same(&missing.based, &missing.plain);
    assert_readable(a, b->based.baseline);
    knowledge_release(&missing.based);
    knowledge_release(&missing.plain);
}

TEST(test_baseline__does_not_change_the_result_of_any_operation)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct twin sets[SETS] = {{.based = {0}}};
        struct rng rng;
        rng_init(&rng, seed);
        for (unsigned i = 0; i < STEPS; i++) {
            struct twin *other = &sets[(i + 1 + rng_below(&rng, SETS - 1)) % SETS];
            change(&rng, &sets[i % SETS], other);
            compare(&sets[i % SETS], other);
        }
        for (unsigned i = 0; i < SETS; i++) {
            knowledge_release(&sets[i].based);
            knowledge_release(&sets[i].plain);
        }
    }
}

static void add_baselines(struct knowledge *set, uint64_t first_origin, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        assert_int_equal(knowledge_add(set, (struct dot){first_origin + i, 1}), ERR_OK);
        assert_true(baseline_extend(set));
    }
}

TEST(test_baseline__of_a_cursor_resolves_only_in_its_own_chain)
{
    struct change_cursor cursor = {0};
    struct change_cursor parsed;
    struct knowledge other = {0};
    struct buf text;
    buf_init(&text, BYTES_MAX);
    add_baselines(&cursor.seen, 1, 100);
    add_baselines(&other, 2, 100);
    change_cursor_format(&cursor, &text);
    assert_in_range(text.length, 1, 64);
    assert_int_equal(change_cursor_parse(buf_slice(&text), &parsed), ERR_OK);
    assert_false(change_cursor_resolve(&parsed, other.baseline));
    assert_false(change_cursor_resolve(&parsed, baseline_ancestor(cursor.seen.baseline, 98)));
    assert_true(change_cursor_resolve(&parsed, baseline_ancestor(cursor.seen.baseline, 99)));
    assert_true(knowledge_equal(&parsed.seen, &cursor.seen));
    change_cursor_release(&cursor);
    change_cursor_release(&parsed);
    knowledge_release(&other);
    buf_release(&text);
}

TEST(test_baseline__is_not_added_to_a_full_chain)
{
    struct knowledge set = {0};
    add_baselines(&set, 1, 1);
    set.baseline->encoded_bytes = BASELINE_CHAIN_BYTES_MAX - 1;
    assert_int_equal(knowledge_add(&set, (struct dot){2, 1}), ERR_OK);
    assert_false(baseline_extend(&set));
    assert_int_equal(knowledge_dots(&set), 2);
    knowledge_release(&set);
}
