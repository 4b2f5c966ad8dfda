// Compares a sorted list with an array of flags.

#include "base/random.h"
#include "base/sorted_list.h"
#include "testing.h"

enum { NUMBERS = 3000 };

static int numbers[NUMBERS];
static bool is_listed[NUMBERS];

static int compare(const void *left, const void *right)
{
    return *(const int *)left - *(const int *)right;
}

static void expect_neighbors(const struct sorted_list *list, int probe)
{
    struct sorted_cursor forward = sorted_list_seek(list, &probe, compare);
    struct sorted_cursor backward = forward;
    size_t count = 0;
    assert_ptr_equal(sorted_list_find(list, &probe, compare),
                     is_listed[probe] ? &numbers[probe] : NULL);
    for (int i = probe; i < NUMBERS; count += is_listed[i++])
        if (is_listed[i])
            assert_ptr_equal(sorted_cursor_next(&forward), &numbers[i]);
    for (int i = probe - 1; i >= 0; count += is_listed[i--])
        if (is_listed[i])
            assert_ptr_equal(sorted_cursor_previous(&backward), &numbers[i]);
    assert_null(sorted_cursor_next(&forward));
    assert_null(sorted_cursor_previous(&backward));
    assert_ptr_equal(sorted_list_last(list), sorted_cursor_previous(&forward));
    assert_int_equal(list->count, count);
}

static void set_listed(struct sorted_list *list, int number, bool wanted)
{
    numbers[number] = number;
    if (wanted && !is_listed[number])
        sorted_list_add(list, &numbers[number], compare);
    if (!wanted && is_listed[number])
        sorted_list_remove(list, &numbers[number], compare);
    is_listed[number] = wanted;
}

TEST(test_sorted_list__grows_and_shrinks_in_order)
{
    struct sorted_list list = {0};
    struct rng rng;
    rng_init(&rng, 1);
    expect_neighbors(&list, 0);
    for (int step = 0; step < 8 * NUMBERS; step++) {
        bool is_growing = step / (2 * NUMBERS) % 2 == 0;
        set_listed(&list, (int)rng_below(&rng, NUMBERS), is_growing != rng_one_in(&rng, 20));
        if (step % 100 == 0)
            expect_neighbors(&list, (int)rng_below(&rng, NUMBERS));
    }
    for (int number = 0; number < NUMBERS; number++)
        set_listed(&list, number, false);
    expect_neighbors(&list, NUMBERS - 1);
    assert_null(list.blocks);
}
