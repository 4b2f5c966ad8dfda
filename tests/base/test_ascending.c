#include "base/ascending.h"
#include "base/random.h"
#include "testing.h"

enum { ITEMS_MAX = 40, NUMBERS = 60, ROUNDS = 300 };

struct item {
    char before;
    uint64_t number;
};

// The reference implementation is a linear search.
static uint32_t walk(const struct item *items, uint32_t count, uint32_t start, uint64_t wanted)
{
    while (start < count && items[start].number < wanted)
        start++;
    return start;
}

TEST(test_ascending__finds_what_a_walk_finds)
{
    struct rng rng;
    rng_init(&rng, 7);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct item items[ITEMS_MAX] = {0};
        uint32_t count = (uint32_t)rng_below(&rng, ITEMS_MAX + 1);
        for (uint32_t i = 0; i < count; i++)
            items[i].number = (i > 0 ? items[i - 1].number : 0) + rng_below(&rng, 3);
        for (uint32_t start = 0; start <= count; start++)
            for (uint64_t wanted = 0; wanted < NUMBERS; wanted++)
                assert_int_equal(
                    ascending_seek(ASCENDING(struct item, number), items, count, start, wanted),
                    walk(items, count, start, wanted));
    }
}

TEST(test_ascending__finds_nothing_in_no_list)
{
    assert_int_equal(ascending_seek(ASCENDING(struct item, number), NULL, 0, 0, 1), 0);
}
