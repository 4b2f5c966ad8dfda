// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot: blocking, a full disk and the cost of a command.
#include "command_test.h"
#include "model/slot.h"
#include "sim/tree/verify.h"

COMMAND_TEST(test_list_commands__pops_block_until_a_list_has_elements)
{
    EXPECT("blpop a b 1.5", "blocked 1500: nil");
    EXPECT("brpop a 0", "blocked 0: nil");
    EXPECT("brpop a 0.0e5", "blocked 0: nil");
    EXPECT("brpop a 5e-324", "blocked 1: nil");
    EXPECT("brpop a +0.00000000000000000001", "blocked 1: nil");
    EXPECT("blmpop 0.01 2 a b left count 2", "blocked 10: nil");
    EXPECT("blmove b c left right 2", "blocked 2000: nil");
    EXPECT("brpoplpush b c 2", "blocked 2000: nil");
    assert_int_equal(fixture.source.writes, 0);
    EXPECT("rpush b 1 2 3 4 5 6", ":6");
    EXPECT("blpop a b 1.5", "[b, 1]");
    EXPECT("blmpop 0.01 2 a b left count 2", "[b, [2, 3]]");
    EXPECT("blmove b c left right 2", "4");
    EXPECT("brpoplpush b c 2", "6");
    EXPECT("lrange c 0 -1", "[6, 4]");
}

COMMAND_TEST(test_list_commands__a_queue_can_drain_on_a_full_disk)
{
    EXPECT("rpush queue a b c", ":3");
    fixture.source.txn.setting.is_full = true;
    EXPECT("rpush queue d", "-OOM...");
    EXPECT("lmove queue active left right", "a");
    EXPECT("lrem active 1 a", ":1");
    EXPECT("brpop queue 0", "[queue, c]");
    EXPECT("ltrim queue 1 0", "+OK");
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
}

COMMAND_TEST(test_list_commands__ltrim_leaves_most_pages_to_the_garbage_collector)
{
    for (int i = 0; i < 12000; i++)
        run_line("rpush l %0100d", i);
    size_t pages = fixture.source.counts[RECORD_PAGE];
    size_t before = fixture.source.reads;
    EXPECT("ltrim l 6000 6001", "+OK");
    assert_in_range(fixture.source.reads - before, 1, pages / 3);
    EXPECT("llen l", ":2");
    assert_null(verify_collections(memory_source_begin(&fixture.source)));
    memory_source_run_due(&fixture.source, &fixture.executor);
    assert_true(fixture.source.counts[RECORD_PAGE] <= 2);
}

COMMAND_TEST(test_list_commands__a_move_between_slots_changes_nothing)
{
    EXPECT("rpush a 1", ":1");
    fixture.source.txn.setting.reach = TXN_ONE_SLOT;
    fixture.source.txn.setting.slot = slot_of_key(slice_of_text("a"));
    EXPECT("lmove a b left left", "-CROSSSLOT...");
    EXPECT("lmove a {a}b left left", "1");
}

COMMAND_TEST(test_list_commands__searches_cross_leaves_and_respect_their_limits)
{
    // Every element ends like the wanted one, which is at 0, 700, 1400 and so on.
    for (unsigned i = 0; i < 3000; i++)
        (void)run_line("rpush k %03u-job", i % 700);
    EXPECT("lpos k 000-job count 0", "[:0, :700, :1400, :2100, :2800]");
    EXPECT("lpos k 000-job rank -2 count 2", "[:2100, :1400]");
    EXPECT("lpos k 000-job rank 2 maxlen 700", "nil");
    EXPECT("lpos k 000-job rank 2 maxlen 701", ":700");
    EXPECT("lpos k 000-job rank -1 maxlen 199", "nil");
    EXPECT("lpos k 000-job rank -1 maxlen 200", ":2800");
    EXPECT("lpos k 0-job", "nil");
    EXPECT("linsert k before 699-job ''", ":3001");
    EXPECT("lpos k ''", ":699");
    EXPECT("lrem k -2 000-job", ":2");
    EXPECT("lrem k 1 000-job", ":1");
    EXPECT("lpos k 000-job count 0", "[:700, :1400]");
    EXPECT("lrem k 0 001-job", ":5");
    EXPECT("llen k", ":2993");
}
