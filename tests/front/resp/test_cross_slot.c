#include "front/resp/stats/cross_slot.h"
#include "testing.h"

#define HOUR_US (UINT64_C(3600) * 1000 * 1000)

static const struct command mset = {.name = "mset"};
static struct cross_slot_counts counts;

static uint64_t reported_at(uint64_t hour)
{
    struct buf report;
    buf_init(&report, SIZE_MAX);
    cross_slot_report(&counts, hour * HOUR_US, &report);
    struct cursor in = cursor_of(buf_slice(&report));
    assert_int_equal(cursor_varint(&in), 1);
    assert_int_equal(cursor_varint(&in), 7);
    assert_true(slice_equal(cursor_counted(&in), slice_of_text("mset")));
    uint64_t calls = cursor_varint(&in);
    buf_release(&report);
    return calls;
}

TEST(test_cross_slot__a_call_counts_for_a_day)
{
    cross_slot_count(&counts, 7, &mset, 0);
    cross_slot_count(&counts, 7, &mset, 10 * HOUR_US);
    cross_slot_count(&counts, 7, &mset, 10 * HOUR_US);
    assert_int_equal(reported_at(24), 3);
    assert_int_equal(reported_at(25), 2);
    cross_slot_count(&counts, 7, &mset, 25 * HOUR_US);
    assert_int_equal(reported_at(25), 3);
    assert_int_equal(reported_at(35), 1);
    assert_int_equal(reported_at(50), 0);
    cross_slot_count(&counts, 7, &mset, 1000 * HOUR_US);
    assert_int_equal(reported_at(1000), 1);
}
