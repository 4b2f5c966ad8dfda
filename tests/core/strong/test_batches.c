// Ordered batches within one epoch: commits, gaps, held replies and memory bounds.

#include "broken_rule.h"
#include "core/strong/replication/held.h"
#include "shard_bench.h"
#include "testing.h"

#include <stdlib.h>

TEST(test_batches__a_write_commits_when_all_replicas_have_it_durably)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t put = bench_put(bench, P, ONE, "1");
    bench_deliver(bench, P, B);
    bench_deliver(bench, P, Q);
    assert_int_equal(bench_count(bench, B, P, MESSAGE_BATCH_ACK), 0);
    shard_acknowledge(bench, B, P);
    shard_acknowledge(bench, Q, P);
    assert_int_equal(bench_error(bench, put), ERR_COUNT);
    bench_durable(bench, P);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_run(bench);
    for (node_id id = P; id <= (node_id)Q; id++)
        assert_int_equal(bench_kept(bench, id), 1);
    bench_free(bench);
}

TEST(test_batches__writes_to_a_hot_key_share_a_batch_but_not_a_version)
{
    struct strong_bench *bench = shard_bench_new();
    bench->defers_turn = true;
    uint64_t first = bench_put(bench, P, ONE, "1");
    bench->defers_turn = false;
    uint64_t second = bench_put(bench, P, ONE, "2");
    assert_int_equal(bench_count(bench, P, B, MESSAGE_BATCH), 1);
    bench_run(bench);
    struct request swap = {.kind = REQUEST_PUT,
                           .key = slice_of_text(ONE),
                           .item.condition = CONDITION_STAMP,
                           .item.expected = bench_answer(bench, first)->stamp};
    assert_int_equal(bench_error(bench, second), ERR_OK);
    assert_int_equal(bench_error(bench, bench_request(bench, P, &swap)), ERR_MISMATCH);
    assert_true(shard_reads(bench, Q, ONE, "2"));
    bench_free(bench);
}

TEST(test_batches__more_batches_are_in_flight_when_commits_are_slow)
{
    struct strong_bench *bench = shard_bench_new();
    for (unsigned i = 0; i < 10; i++)
        (void)bench_put(bench, P, ONE, "1");
    assert_int_equal(bench_count(bench, P, B, MESSAGE_BATCH), 4);
    bench_pass(bench, 1000);
    for (unsigned i = 0; i < 40; i++)
        (void)bench_put(bench, P, ONE, "2");
    assert_int_equal(bench_count(bench, P, B, MESSAGE_BATCH), 32);
    bench_run(bench);
    assert_true(shard_reads(bench, Q, ONE, "2"));
    bench_free(bench);
}

static bool loses_a_batch_in_a_gap(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, "first", "1");
    bench_run(bench);
    uint64_t put = bench_put(bench, P, ONE, "1");
    bench_lose(bench, P, Q, MESSAGE_BATCH);
    (void)bench_put(bench, P, TWO, "2");
    bench_run(bench);
    bool is_lost = bench_error(bench, put) != ERR_OK || !bench_holds(bench, Q, ONE, "1");
    bench_free(bench);
    return is_lost;
}

TEST_WITH(test_batches__a_replica_reports_a_gap_instead_of_skipping_it, NULL, broken_rule_mend)
{
    assert_false(loses_a_batch_in_a_gap());
    broken_rule_goes_wrong(RULE_NO_GAPS, loses_a_batch_in_a_gap);
}

// The first transaction's record of ONE is gone from the tail, so TWO must not be sent without the
// second transaction, even though that is still in the open batch.
TEST(test_batches__a_resend_reaches_the_newest_batch_as_one_unit)
{
    struct strong_bench *bench = shard_bench_new();
    (void)group_put_both(bench, "1");
    bench_lose(bench, P, Q, MESSAGE_BATCH);
    bench_pass(bench, PROBE_US);
    bench_deliver(bench, P, Q);
    bench->defers_turn = true;
    (void)bench_put(bench, P, ONE, "2");
    bench_deliver(bench, Q, P);
    assert_int_equal(bench_count(bench, P, Q, MESSAGE_BATCH), 1);
    bench_deliver(bench, P, Q);
    bench_durable(bench, Q);
    assert_true(bench_holds(bench, Q, ONE, "2") && bench_holds(bench, Q, TWO, "1"));
    bench_free(bench);
}

static bool shows_a_later_batch(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_deliver(bench, P, B);
    (void)bench_put(bench, P, ONE, "2");
    bench->cut[P] = node_bit(B);
    bench_run(bench);
    bool shows = bench_gave(bench, bench_read(bench, Q, ONE), "2");
    bench_free(bench);
    return shows;
}

TEST_WITH(test_batches__a_commit_does_not_cover_a_later_write_of_the_key, NULL, broken_rule_mend)
{
    assert_false(shows_a_later_batch());
    broken_rule_goes_wrong(RULE_COMMIT_BY_BATCH, shows_a_later_batch);
}

TEST(test_batches__reads_and_listings_finish_while_a_key_is_written_without_pause)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_deliver(bench, P, B);
    bench_deliver(bench, P, Q);
    uint64_t read = bench_read(bench, Q, ONE);
    uint64_t list =
        bench_request(bench, Q, &(struct request){.kind = REQUEST_LIST, .list.limit = 9});
    assert_int_equal(bench_error(bench, list), ERR_COUNT);
    (void)bench_put(bench, P, ONE, "2");
    bench->cut[P] = node_bit(B);
    bench_run(bench);
    assert_true(bench_gave(bench, read, "1"));
    assert_int_equal(bench_error(bench, list), ERR_OK);
    assert_true(bench_answer(bench, list)->entries.length > 0);
    bench_free(bench);
}

static bool reports_an_uncommitted_delete(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_run(bench);
    (void)bench_delete(bench, P, ONE);
    bool reports = bench_error(bench, bench_delete(bench, P, ONE)) != ERR_COUNT;
    bench_free(bench);
    return reports;
}

TEST_WITH(test_batches__not_found_waits_for_the_delete_that_caused_it, NULL, broken_rule_mend)
{
    assert_false(reports_an_uncommitted_delete());
    broken_rule_goes_wrong(RULE_HOLD_READS, reports_an_uncommitted_delete);
}

TEST(test_batches__a_replica_that_missed_the_commit_asks_again)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_run_until(bench, P, Q, MESSAGE_BATCH_COMMIT);
    bench_lose_all(bench);
    uint64_t read = bench_read(bench, Q, ONE);
    assert_int_equal(bench_error(bench, read), ERR_COUNT);
    bench_live(bench, 1, PROBE_US);
    assert_true(bench_gave(bench, read, "1"));
    bench_free(bench);
}

TEST(test_batches__writes_wait_while_the_tail_is_full)
{
    enum { WRITES = 8 };
    struct strong_bench *bench = shard_bench_new();
    uint8_t *value = calloc(1, VALUE_BYTES_MAX / 2);
    uint64_t puts[WRITES];
    for (unsigned i = 0; i < WRITES; i++) {
        const uint8_t key = (uint8_t)('a' + i);
        puts[i] = bench_request(bench, P,
                                &(struct request){.kind = REQUEST_PUT,
                                                  .key = slice_of(&key, 1),
                                                  .value = slice_of(value, VALUE_BYTES_MAX / 2)});
    }
    free(value);
    assert_int_equal(strong_in_flight(&bench->nodes[P]->strong), 4);
    assert_true(strong_withdraw(&bench->nodes[P]->strong, puts[WRITES - 1]));
    assert_false(strong_withdraw(&bench->nodes[P]->strong, puts[0]));
    bench_run(bench);
    for (unsigned i = 0; i < WRITES - 1; i++)
        assert_int_equal(bench_error(bench, puts[i]), ERR_OK);
    assert_int_equal(bench_kept(bench, Q), WRITES - 1);
    bench_free(bench);
}

TEST(test_batches__a_large_write_waits_for_memory_and_is_refused_in_the_end)
{
    static char value[100 * 1000];
    struct strong_bench *bench = shard_bench_new();
    struct strong *strong = &bench->nodes[P]->strong;
    struct memory_account *account = strong->local.memory;
    memset(value, 'v', sizeof value - 1);
    account->used[USE_REPLIES] = 2 * account->shares[SHARE_OUTPUT] + 1;
    uint64_t refused = bench_put(bench, P, ONE, value);
    uint64_t small = bench_put(bench, P, ONE, "small");
    bench_run(bench);
    assert_int_equal(bench_error(bench, small), ERR_OK);
    bench_pass(bench, 2 * busy_turn_max_us(&strong->local.agreement->map));
    assert_int_equal(bench_error(bench, refused), ERR_BUSY);
    uint64_t served = bench_put(bench, P, ONE, value);
    assert_int_equal(account->waits, 2);
    account->used[USE_REPLIES] = 0;
    bench_pass(bench, 0);
    bench_run(bench);
    assert_int_equal(bench_error(bench, served), ERR_OK);
    bench_free(bench);
}

TEST(test_batches__a_large_write_keeps_its_place_and_deadline_while_the_tail_is_full)
{
    static char value[100 * 1000];
    struct strong_bench *bench = shard_bench_new();
    struct strong *strong = &bench->nodes[P]->strong;
    struct memory_account *account = strong->local.memory;
    uint64_t half_turn_us = busy_turn_max_us(&strong->local.agreement->map) / 2;
    memset(value, 'v', sizeof value - 1);
    account->used[USE_REPLIES] = 2 * account->shares[SHARE_OUTPUT] + 1;
    const struct memory_account without_room = *account;
    uint64_t first = bench_put(bench, P, ONE, value);
    bench_pass(bench, 3 * half_turn_us);
    account->used[USE_REPLIES] = account->shares[SHARE_TAIL] = 0;
    bench_pass(bench, 0);
    *account = without_room;
    uint64_t second = bench_put(bench, P, ONE, value);
    (void)bench_put(bench, P, ONE, "small");
    bench_run(bench);
    assert_false(bench_answer(bench, first)->given);
    bench_pass(bench, half_turn_us);
    assert_int_equal(bench_error(bench, first), ERR_BUSY);
    assert_false(bench_answer(bench, second)->given);
    bench_free(bench);
}

TEST(test_batches__reads_wait_while_the_held_replies_are_large)
{
    enum {
        VALUE_BYTES = 1 << 20,
        HELD_BYTES_MAX = 8 << 20,
        READS = HELD_BYTES_MAX / VALUE_BYTES + 4
    };
    struct strong_bench *bench = shard_bench_new();
    bench->nodes[P]->strong.local.memory->shares[SHARE_OUTPUT] = HELD_BYTES_MAX;
    char *value = calloc(1, VALUE_BYTES + 1);
    uint64_t reads[READS];
    memset(value, 'v', VALUE_BYTES);
    (void)bench_put(bench, P, ONE, value);
    for (unsigned i = 0; i < READS; i++)
        reads[i] = bench_read(bench, P, ONE);
    assert_in_range(bench->nodes[P]->strong.replication.held_bytes, HELD_BYTES_MAX,
                    HELD_BYTES_MAX + VALUE_BYTES);
    bench_run(bench);
    bench_pass(bench, 0);
    for (unsigned i = 0; i < READS; i++)
        assert_int_equal(bench_error(bench, reads[i]), ERR_OK);
    free(value);
    bench_free(bench);
}

// Returns the handle of a pop that the gateway J has forwarded to P, and that waits there.
static uint64_t block(struct strong_bench *bench, uint64_t since_ms, struct request *out)
{
    *out = shard_pop(bench, ONE, RUN_WAIT_MS_MAX);
    out->run.wait_since_ms = since_ms;
    return bench_request(bench, P, out);
}

TEST(test_batches__the_earliest_blocked_request_pops_when_its_gateway_confirms_it)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop;
    uint64_t later = block(bench, 2, &pop);
    uint64_t earlier = block(bench, 1, &pop);
    (void)bench_put(bench, P, ONE, "job");
    bench_run(bench);
    assert_int_equal(bench_error(bench, earlier), ERR_CONFIRM);
    assert_true(shard_reads(bench, B, ONE, "job"));
    earlier = bench_request(bench, P, &pop);
    bench_run(bench);
    assert_true(bench_gave(bench, earlier, "job"));
    assert_int_equal(bench_error(bench, later), ERR_COUNT);
    bench_pass(bench, RUN_WAIT_MS_MAX * UINT64_C(1000));
    assert_true(bench_gave(bench, later, ""));
    bench_free(bench);
}

TEST(test_batches__twice_as_many_waiters_are_asked_while_none_confirms)
{
    enum { WAITERS = 8, OFFER_US = 20 * 1000 };
    struct strong_bench *bench = shard_bench_new();
    struct request pop;
    uint64_t handles[WAITERS];
    for (unsigned i = 0; i < WAITERS; i++)
        handles[i] = block(bench, 1 + i, &pop);
    (void)bench_put(bench, P, ONE, "job");
    for (unsigned asked = 1; asked < WAITERS; asked = 2 * asked + 1) {
        bench_run(bench);
        assert_int_equal(bench_error(bench, handles[asked - 1]), ERR_CONFIRM);
        assert_int_equal(bench_error(bench, handles[asked]), ERR_COUNT);
        bench_pass(bench, OFFER_US);
    }
    assert_true(shard_reads(bench, B, ONE, "job"));
    bench_free(bench);
}

// Other writes fill `share` again between the offer and the confirmation.
static void assert_confirmed_pop_keeps_its_turn(enum memory_share share)
{
    struct strong_bench *bench = shard_bench_new();
    struct strong *strong = &bench->nodes[P]->strong;
    struct memory_account *account = strong->local.memory;
    char job[1000] = {0};
    struct request pop;
    memset(job, 'j', sizeof job - 1);
    account->shares[SHARE_SMALL] = 100;
    account->shares[share] = sizeof job - 1;
    (void)bench_put(bench, P, ONE, job);
    (void)bench_read(bench, P, ONE);
    uint64_t offered = block(bench, 1, &pop);
    bench_pass(bench, 200 * 1000);
    bench_run(bench);
    bench_live(bench, 2, 1000);
    assert_int_equal(bench_error(bench, offered), ERR_CONFIRM);

    (void)bench_put(bench, P, ONE, job);
    (void)bench_read(bench, P, ONE);
    uint64_t confirmed = bench_request(bench, P, &pop);
    bench_pass(bench, 200 * 1000);
    bench_run(bench);
    bench_live(bench, 2, 1000);
    assert_true(bench_gave(bench, confirmed, job));
    bench_free(bench);
}

TEST(test_batches__a_confirmed_pop_does_not_wait_for_the_tail_again)
{
    assert_confirmed_pop_keeps_its_turn(SHARE_TAIL);
}

TEST(test_batches__a_confirmed_pop_does_not_wait_for_memory_again)
{
    assert_confirmed_pop_keeps_its_turn(SHARE_OUTPUT);
}

TEST(test_batches__a_flush_hides_keys_at_once_and_is_collected_before_the_slots_part)
{
    struct strong_bench *bench = shard_bench_new();
    struct wants *wants = calloc(1, sizeof *wants);
    struct request flush = shard_pop(bench, "", 0);
    assert_non_null(wants);
    (void)group_put_both(bench, "1");
    bench_run(bench);
    (void)bench_request(bench, P, &flush);
    bench_deliver(bench, P, Q);
    uint64_t read = bench_read(bench, Q, ONE);
    assert_int_equal(bench_error(bench, read), ERR_COUNT);
    bench_run(bench);
    assert_int_equal(bench_error(bench, read), ERR_NOT_FOUND);
    bench->is_parting = true;
    group_next_map(bench, EVERYONE, ALL, P);
    bench_run(bench);
    bench_pass(bench, 1000);
    bench_pass(bench, 1000);
    strong_wants(&bench->nodes[P]->strong, wants);
    assert_int_equal(wants->part_count, 0);
    bench_live(bench, 4, 1000);
    strong_wants(&bench->nodes[P]->strong, wants);
    assert_int_equal(wants->part_count, 1);
    assert_int_equal(memory_disk_count(&bench->nodes[Q]->memory, STORE_RECORDS), 0);
    free(wants);
    bench_free(bench);
}

static bool read_outwaits_its_gateway(void)
{
    struct strong_bench *bench = bench_new(4);
    const struct request other_slot = {.kind = REQUEST_RUN,
                                       .slot = slot_of_key(slice_of_text(BENCH_TAG)),
                                       .value = slice_of_text(ONE)};
    const struct replica_set set = bench_set(ALL, 0, 0, P);
    bench->is_merging = true;
    bench_map(bench, EVERYONE, &set);
    bench_run(bench);
    uint64_t read = bench_request(bench, P, &other_slot);
    assert_false(bench_answer(bench, read)->given);
    bench_live(bench, 2, PROBE_US);
    bool is_refused = bench_error(bench, read) == ERR_BUSY;
    bench_free(bench);
    return !is_refused;
}

TEST_WITH(test_batches__a_read_of_several_slots_waits_only_briefly_for_their_merge, NULL,
          broken_rule_mend)
{
    assert_false(read_outwaits_its_gateway());
    broken_rule_goes_wrong(RULE_REFUSE_GATHERING, read_outwaits_its_gateway);
}
