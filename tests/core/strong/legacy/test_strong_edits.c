// Writes that look at the value that is there: on the newest version, and done once.

#include "broken_rule.h"
#include "strong_bench.h"
#include "testing.h"

#define KEY BENCH_TAG "k"

enum { P = 1, B = 2 };

#define ALL (node_bit(P) | node_bit(B))

// Two nodes in sync that hold `value`; P is the primary.
static struct strong_bench *two_with(const char *value)
{
    struct strong_bench *bench = bench_new(2);
    struct replica_set set = bench_set(ALL, 0, 0, P);
    bench_map(bench, ALL, &set);
    bench_run(bench);
    bench_put(bench, P, KEY, value);
    bench_run(bench);
    return bench;
}

static struct request edit(enum edit kind, const char *value)
{
    return (struct request){.kind = REQUEST_PUT,
                            .key = slice_of_text(KEY),
                            .edit = kind,
                            .value = slice_of_text(value)};
}

static uint64_t ask(struct strong_bench *bench, struct request request)
{
    return bench_request(bench, P, &request);
}

// Answered so, with this error and these bytes.
static void expect(const struct strong_bench *bench, uint64_t handle, enum err error,
                   const char *value)
{
    assert_int_equal(bench_error(bench, handle), error);
    struct slice found = buf_slice(&bench_answer(bench, handle)->value);
    assert_true(slice_equal(found, slice_of_text(value)));
}

TEST(test_strong_edits__each_is_made_on_the_one_before)
{
    struct strong_bench *bench = two_with("5");
    uint64_t first = ask(bench, edit(EDIT_ADD, "1"));
    // These wait for the first, and go out as one record.
    uint64_t second = ask(bench, edit(EDIT_ADD, "10"));
    uint64_t third = ask(bench, edit(EDIT_APPEND, "0"));
    uint64_t fourth = ask(bench, edit(EDIT_ADD, "-1"));
    assert_int_equal(bench_error(bench, first), ERR_COUNT);
    bench_run(bench);
    expect(bench, first, ERR_OK, "6");
    expect(bench, second, ERR_OK, "16");
    expect(bench, third, ERR_OK, "3");
    expect(bench, fourth, ERR_OK, "159");
    assert_true(bench_gave(bench, bench_read(bench, B, KEY), "159"));
    bench_free(bench);
}

TEST(test_strong_edits__what_is_no_integer_stays)
{
    struct strong_bench *bench = two_with("five");
    uint64_t add = ask(bench, edit(EDIT_ADD, "1"));
    expect(bench, add, ERR_NOT_INTEGER, "");
    assert_true(bench_gave(bench, bench_read(bench, P, KEY), "five"));
    bench_free(bench);
}

TEST(test_strong_edits__the_former_value_is_told)
{
    struct strong_bench *bench = two_with("old");
    struct request put = edit(EDIT_NONE, "new");
    struct request take = {.kind = REQUEST_DELETE, .key = put.key, .tells_former = true};
    put.tells_former = true;
    uint64_t first = ask(bench, put);
    uint64_t second = ask(bench, take);
    uint64_t third = ask(bench, take);
    put.condition = CONDITION_ABSENT;
    uint64_t fourth = ask(bench, put);
    uint64_t fifth = ask(bench, put);
    bench_run(bench);
    expect(bench, first, ERR_OK, "old");
    expect(bench, second, ERR_OK, "new");
    expect(bench, third, ERR_NOT_FOUND, "");
    expect(bench, fourth, ERR_OK, "");
    expect(bench, fifth, ERR_MISMATCH, "new");
    bench_free(bench);
}

TEST(test_strong_edits__values_are_compared)
{
    struct strong_bench *bench = two_with("mine");
    struct request take = {.kind = REQUEST_DELETE,
                           .key = slice_of_text(KEY),
                           .condition = CONDITION_VALUE,
                           .comparand = slice_of_text("yours")};
    uint64_t first = ask(bench, take);
    take.comparand = slice_of_text("mine");
    uint64_t second = ask(bench, take);
    bench_run(bench);
    uint64_t third = ask(bench, take);
    assert_int_equal(bench_error(bench, first), ERR_MISMATCH);
    assert_int_equal(bench_error(bench, second), ERR_OK);
    assert_int_equal(bench_error(bench, third), ERR_MISMATCH);
    bench_free(bench);
}

// A gateway that got no answer asks again. Whether it counts twice.
static bool counts_twice(void)
{
    struct strong_bench *bench = two_with("5");
    struct request add = edit(EDIT_ADD, "1");
    add.operation = (struct operation_id){.high = 1, .low = 2};
    ask(bench, add);
    bench_run(bench);
    add.first_epoch = 1;
    ask(bench, add);
    bench_run(bench);
    bool twice = bench_gave(bench, bench_read(bench, P, KEY), "7");
    assert_true(twice || bench_gave(bench, bench_read(bench, P, KEY), "6"));
    bench_free(bench);
    return twice;
}

TEST_WITH(test_strong_edits__tried_again_they_count_once, NULL, broken_rule_mend)
{
    assert_false(counts_twice());
    if (!broken_rule_goes_wrong(RULE_DONE_ONCE, counts_twice))
        skip();
}

TEST(test_strong_edits__tried_again_they_are_answered_from_the_record)
{
    struct strong_bench *bench = two_with("5");
    struct request add = edit(EDIT_ADD, "1");
    struct request swap = edit(EDIT_NONE, "new");
    add.operation = (struct operation_id){.high = 1, .low = 2};
    swap.operation = (struct operation_id){.high = 3, .low = 4};
    swap.tells_former = true;
    ask(bench, add);
    bench_run(bench);
    add.first_epoch = swap.first_epoch = 1;
    expect(bench, ask(bench, add), ERR_OK, "6");
    swap.first_epoch = 0;
    expect(bench, ask(bench, swap), ERR_COUNT, "");
    bench_run(bench);
    swap.first_epoch = 1;
    // What was there is gone; and whether the sum was made, nobody knows any more.
    expect(bench, ask(bench, swap), ERR_UNKNOWN, "");
    expect(bench, ask(bench, add), ERR_UNKNOWN, "");
    assert_true(bench_gave(bench, bench_read(bench, P, KEY), "new"));
    bench_free(bench);
}
