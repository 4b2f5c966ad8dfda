#include "core/command/redelivery.h"

#include "command_test.h"
#include "core/command/context.h"
#include "core/executor/executor.h"
#include "core/executor/pop_search.h"
#include "core/executor/pop_settlement.h"
#include "model/slot_list.h"
#include "model/value_type.h"

enum { TIMEOUT_MS = PENDING_POP_TIMEOUT_MS + 1000 };

static struct pop_ticket pop(uint64_t series, const char *line)
{
    fixture.pop_series = series;
    (void)run_line("%s", line);
    fixture.pop_series = 0;
    assert_int_equal(fixture.result.kind, RESULT_REPLY);
    assert_int_equal(fixture.result.ticket.series, series);
    return fixture.result.ticket;
}

static void settle(enum pop_verdict verdict, struct pop_ticket ticket)
{
    struct buf value;
    buf_init(&value, RUN_BYTES_MAX);
    pop_settlement_add(&value, verdict, ticket);
    const struct request request = pop_settlement_request(0, ticket.slot, buf_slice(&value));
    assert_int_equal(pop_settlement_run(memory_source_begin(&fixture.source), &request), ERR_OK);
    buf_release(&value);
}

static void pass_time(uint64_t ms)
{
    fixture.source.txn.setting.now_ms += ms;
    memory_source_run_due(&fixture.source, &fixture.executor);
}

static void time_out(void)
{
    pass_time(TIMEOUT_MS);
    assert_int_equal(fixture.source.counts[RECORD_SYSTEM], 0);
}

COMMAND_TEST(test_redelivery__every_unconfirmed_pop_is_undone)
{
    static const char *const pops[] = {"lpop l",
                                       "rpop l 2",
                                       "lpop l 9",
                                       "blpop none l 0",
                                       "brpop l 0",
                                       "lmpop 1 l left count 2",
                                       "blmpop 0 1 l right",
                                       "zpopmin z",
                                       "zpopmax z 9",
                                       "bzpopmin z 0",
                                       "bzpopmax z 0",
                                       "zmpop 1 z min",
                                       "bzmpop 0 1 z max count 2"};
    EXPECT("rpush l a '' c", ":3");
    EXPECT("zadd z -inf a 1.5 b", ":2");
    for (size_t i = 0; i < sizeof pops / sizeof *pops; i++) {
        (void)pop(1, pops[i]);
        time_out();
        EXPECT("lrange l 0 -1", "[a, , c]");
        EXPECT("zrange z 0 -1 withscores", "[a, -inf, b, 1.5]");
    }
    assert_int_equal(executor_redeliveries(&fixture.executor)->returned, 19);
}

COMMAND_TEST(test_redelivery__a_confirmed_or_replaced_pop_is_final)
{
    EXPECT("rpush l a b c", ":3");
    settle(POP_CONFIRM, pop(1, "lpop l"));
    struct pop_ticket replaced = pop(2, "lpop l");
    (void)pop(2, "lpop l");
    settle(POP_CONFIRM, replaced);
    time_out();
    EXPECT("lrange l 0 -1", "[c]");
}

COMMAND_TEST(test_redelivery__a_renewal_postpones_the_return)
{
    EXPECT("rpush l a b", ":2");
    const struct pop_ticket tickets[] = {pop(1, "lpop l"), pop(2, "lpop l")};
    pass_time(PENDING_POP_TIMEOUT_MS - 1);
    settle(POP_RENEW, tickets[0]);
    settle(POP_RENEW, tickets[1]);
    pass_time(PENDING_POP_TIMEOUT_MS - 1);
    EXPECT("exists l", ":0");
    settle(POP_CONFIRM, tickets[0]);
    time_out();
    EXPECT("lrange l 0 -1", "[b]");
}

COMMAND_TEST(test_redelivery__a_pipeline_returns_in_order_but_a_transaction_does_not_return)
{
    struct buf program;
    EXPECT("rpush l a b c d", ":4");
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &fixture.header);
    program_append_multi(&program, slice_of(NULL, 0), 1);
    for (int i = 0; i < 4; i++)
        fixture_append(&program, "lpop l");
    fixture.pop_series = 1;
    assert_int_equal(fixture_submit(buf_slice(&program)).error, ERR_OK);
    buf_release(&program);
    time_out();
    EXPECT("lrange l 0 -1", "[b, c, d]");
}

COMMAND_TEST(test_redelivery__elements_of_any_size_return)
{
    static const uint8_t zeros[VALUE_BYTES_MAX];
    // One of the small sizes fills the first part of the record exactly.
    for (size_t i = 0; i < 20; i++) {
        size_t size = i == 0 ? sizeof zeros : (256 << 10) - i;
        const struct slice push[] = {slice_of_text("rpush"), slice_of_text("l"),
                                     slice_of(zeros, size)};
        assert_string_equal(run_arguments((struct arguments){push, 3}), ":1");
        (void)pop(1, "lpop l");
        size_t reply_bytes = fixture.result.body.length;
        time_out();
        (void)pop(1, "lpop l");
        assert_int_equal(fixture.result.body.length, reply_bytes);
        EXPECT("rpush l small", ":1");
        (void)pop(1, "lpop l");
        time_out();
        EXPECT("lpop l 2", "[small]");
    }
}

static void lose_part(struct pop_ticket ticket, uint8_t part)
{
    uint8_t name[13] = {SYSTEM_PENDING_POP};
    struct store_key key;
    struct record record;
    put_be(name + 1, 8, ticket.series);
    put_be(name + 9, 2, (uint16_t)~ticket.position);
    put_be(name + 11, 2, part);
    store_key_of(&key, 0, RECORD_SYSTEM, ticket.slot, slice_of(name, sizeof name));
    struct txn *txn = memory_source_begin(&fixture.source);
    assert_true(txn_stat(txn, store_key_slice(&key), &record));
    txn_put(txn, store_key_slice(&key), &(struct record){.type = VALUE_LOST, .expiry_ms = 1});
    assert_int_equal(txn_commit(txn), ERR_OK);
}

COMMAND_TEST(test_redelivery__a_damaged_pop_counts_once)
{
    enum { PARTS = 3 };
    static const uint8_t zeros[600 << 10];
    const struct slice push[] = {slice_of_text("rpush"), slice_of_text("l"),
                                 slice_of(zeros, sizeof zeros)};
    for (unsigned lost_parts = 1; lost_parts < 1 << PARTS; lost_parts++) {
        assert_string_equal(run_arguments((struct arguments){push, 3}), ":1");
        struct pop_ticket ticket = pop(1, "lpop l");
        for (unsigned part = 0; part < PARTS; part++)
            if ((lost_parts >> part & 1) != 0)
                lose_part(ticket, (uint8_t)part);
        time_out();
        EXPECT("exists l", ":0");
        assert_int_equal(executor_redeliveries(&fixture.executor)->damaged_pops, lost_parts);
    }
}

COMMAND_TEST(test_redelivery__a_flush_ends_only_the_earlier_pops)
{
    static const uint64_t delays_ms[] = {0, TIMEOUT_MS};
    for (size_t i = 0; i < sizeof delays_ms / sizeof *delays_ms; i++) {
        EXPECT("rpush l old", ":1");
        struct pop_ticket ticket = pop(1, "lpop l");
        EXPECT("flushdb", "+OK");
        settle(POP_RENEW, ticket);
        EXPECT("rpush l new", ":1");
        (void)pop(2, "lpop l");
        pass_time(delays_ms[i]);
        time_out();
        EXPECT("lpop l 2", "[new]");
    }
    assert_int_equal(executor_redeliveries(&fixture.executor)->damaged_pops, 0);
}

COMMAND_TEST(test_redelivery__a_flush_with_a_prefix_ends_only_its_pops)
{
    EXPECT("rpush a{q} x", ":1");
    EXPECT("rpush b{q} x", ":1");
    (void)pop(1, "lpop a{q}");
    fixture.source.txn.setting.slot = pop(2, "lpop b{q}").slot;
    struct txn *txn = memory_source_begin(&fixture.source);
    pending_pops_discard(txn, slice_of_text("a"));
    assert_int_equal(txn_commit(txn), ERR_OK);
    time_out();
    EXPECT("exists a{q}", ":0");
    EXPECT("exists b{q}", ":1");
}

COMMAND_TEST(test_redelivery__a_search_returns_the_slots_without_a_pending_pop)
{
    uint8_t slots[3 * SLOT_LIST_ENTRY_BYTES];
    EXPECT("rpush l a", ":1");
    uint16_t slot = pop(1, "lpop l").slot;
    for (unsigned i = 0; i < 3; i++)
        slot_list_put(slots, i, (uint16_t)((i + slot + SLOTS - 1) % SLOTS));
    const struct request request = pop_search_request(0, slot_list_of(slots, 0, 3));
    struct txn *txn = memory_source_begin(&fixture.source);
    assert_int_equal(pop_search_run(txn, &request), ERR_OK);
    struct slice found = buf_slice(&txn->output);
    assert_int_equal(slot_list_count(found), 2);
    assert_int_equal(slot_list_get(found, 0), slot_list_get(request.run.slots, 0));
    assert_int_equal(slot_list_get(found, 1), slot_list_get(request.run.slots, 2));
}

COMMAND_TEST(test_redelivery__a_key_that_returns_keeps_its_expiry_time)
{
    EXPECT("rpush long a", ":1");
    EXPECT("rpush short a", ":1");
    EXPECT("expire long 100", ":1");
    EXPECT("expire short 5", ":1");
    (void)pop(1, "lpop long");
    (void)pop(2, "lpop short");
    time_out();
    EXPECT("ttl long", ":89");
    EXPECT("exists short", ":0");
}

COMMAND_TEST(test_redelivery__later_writes_are_kept)
{
    EXPECT("rpush l a b", ":2");
    EXPECT("zadd z 1 a", ":1");
    (void)pop(1, "lpop l 2");
    (void)pop(2, "zpopmin z");
    EXPECT("set l text", "+OK");
    EXPECT("zadd z 7 a", ":1");
    time_out();
    EXPECT("get l", "text");
    EXPECT("zscore z a", "7");
    assert_int_equal(executor_redeliveries(&fixture.executor)->dropped, 2);
}

// --- cancellation

enum { RUNNING_NODE = 1, DOWN_NODE = 2, INCARNATION = 7 };

static struct pop_cancellation *use_two_gateways(void)
{
    static struct cluster_map map = {
        .level = LEVEL_0_8,
        .node_count = 2,
        .nodes = {{.id = RUNNING_NODE, .state = NODE_UP, .incarnation = INCARNATION},
                  {.id = DOWN_NODE, .state = NODE_DOWN, .incarnation = INCARNATION}},
        .keyspace_count = 1,
        .keyspaces = {{.keyspace.options.pops = POPS_REDELIVER}}};
    struct pop_cancellation *cancellation = &executor_context(&fixture.executor)->pop_cancellation;
    pop_cancellation_on_map(cancellation, &map);
    return cancellation;
}

static uint64_t series_of(node_id node, uint64_t incarnation)
{
    return (uint64_t)pop_gateway_tag(node, incarnation) << POP_SERIES_COUNTER_BITS;
}

COMMAND_TEST(test_redelivery__a_push_cancels_one_return_of_a_failed_gateway)
{
    EXPECT("rpush {a}l x x y x", ":4");
    EXPECT("rpush {a}m x", ":1");
    pop(series_of(DOWN_NODE, INCARNATION), "lpop {a}l 3");
    pop(series_of(RUNNING_NODE, INCARNATION - 1), "lpop {a}m");
    use_two_gateways();
    EXPECT("rpush {a}l x z", ":3");
    EXPECT("lpush {a}m x x", ":2");
    time_out();
    EXPECT("lpos {a}l y", ":1");
    EXPECT("llen {a}l", ":5");
    EXPECT("llen {a}m", ":2");
}

COMMAND_TEST(test_redelivery__a_push_cancels_nothing_if_the_notes_are_complete)
{
    EXPECT("rpush l x x", ":2");
    pop(series_of(RUNNING_NODE, INCARNATION), "lpop l");
    pop(series_of(DOWN_NODE, INCARNATION), "lpop l");
    pop_cancellation_exempt(use_two_gateways(), DOWN_NODE, INCARNATION);
    EXPECT("rpush l x x", ":2");
    time_out();
    EXPECT("llen l", ":4");
}
