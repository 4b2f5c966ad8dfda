// The outcomes of a first-wins keyspace (rule R30), and the log that stores them (rule R31).
#include "core/space/outcome.h"
#include "gossip_bench.h"
#include "testing.h"

// A, B and C are the voters, and A is the first primary.
enum { A, B, C, VAN, PEERS };
enum { HOLD_MS = 10000 };

#define UTC_MS UINT64_C(1700000000000)
#define SEAT "12A"
#define SETTLE_US (4 * SECOND)
#define SWEEP_US (90 * SECOND)

static int set_up(void **state)
{
    struct gossip_bench *bench = gossip_bench_new_down(PEERS);
    struct cluster_map *map = &bench->maps[0];
    outcome_configure(&bench->setting.space);
    map->node_count = VAN;
    for (unsigned peer = A; peer < VAN; peer++)
        map->voters |= node_bit(map->nodes[peer].id);
    map->optimistic[0].is_first_wins = true;
    map->optimistic[0].log_epoch = 1;
    map->optimistic[0].first_voters = cluster_map_voter_stores(map);
    for (unsigned peer = A; peer < PEERS; peer++) {
        gossip_bench_start(bench, peer);
        gossip_tell_utc(gossip_bench_core(bench, peer), bench->now_us, UTC_MS);
    }
    gossip_bench_meet_all(bench);
    gossip_bench_primary(bench, A);
    gossip_bench_run(bench, SETTLE_US);
    *state = bench;
    return 0;
}

static int tear_down(void **state)
{
    gossip_bench_free(*state);
    return 0;
}

// Writes the seat, or deletes it if `value` is NULL, and waits. Returns the write's version.
static struct stamp write_seat(struct gossip_bench *bench, unsigned peer, const char *value,
                               uint64_t ttl_ms)
{
    uint64_t now_ms = clocks_now_ms(&gossip_bench_core(bench, peer)->clocks, bench->now_us);
    struct request request = {.kind = value != NULL ? REQUEST_PUT : REQUEST_DELETE,
                              .key = slice_of_text(SEAT),
                              .value = slice_of_text(value != NULL ? value : ""),
                              .item.expiry_ms = ttl_ms != 0 ? now_ms + ttl_ms : 0};
    size_t reply = gossip_bench_ask(bench, peer, &request);
    gossip_bench_run(bench, SETTLE_US);
    assert_int_equal(gossip_bench_error(bench, reply), ERR_OK);
    return bench->replies[reply].stamp;
}

static enum outcome outcome_at(struct gossip_bench *bench, unsigned peer, struct stamp version)
{
    struct write_outcome found;
    struct write_id write = {slice_of_text(SEAT), version};
    assert_int_equal(outcome_find(gossip_bench_space(bench, peer), write, &found), ERR_OK);
    return found.outcome;
}

static void reconnect(struct gossip_bench *bench, unsigned peer)
{
    gossip_bench_isolate(bench, peer, false);
    gossip_bench_run(bench, 60 * SECOND);
    assert_true(gossip_bench_all_equal(bench));
}

// --- outcomes

TEST_WITH(test_decisions__two_cancellations_do_not_conflict, set_up, tear_down)
{
    write_seat(*state, A, "Carl", 0);
    gossip_bench_isolate(*state, VAN, true);
    write_seat(*state, A, NULL, 0);
    struct stamp cancellation = write_seat(*state, VAN, NULL, 0);
    write_seat(*state, VAN, "Zoe", 0);
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, cancellation), OUTCOME_FINAL);
    assert_string_equal(gossip_bench_read_stable(*state, VAN, SEAT), "Zoe");
}

TEST_WITH(test_decisions__a_late_cancellation_spares_the_next_booking, set_up, tear_down)
{
    write_seat(*state, A, "Carl", 0);
    gossip_bench_isolate(*state, VAN, true);
    write_seat(*state, A, NULL, 0);
    write_seat(*state, A, "Dora", 0);
    struct stamp cancellation = write_seat(*state, VAN, NULL, 0);
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, cancellation), OUTCOME_CONFLICT);
    assert_string_equal(gossip_bench_read_stable(*state, VAN, SEAT), "Dora");
}

static struct stamp pay_hold_offline(struct gossip_bench *bench)
{
    write_seat(bench, A, "held", HOLD_MS);
    gossip_bench_isolate(bench, VAN, true);
    assert_string_equal(gossip_bench_read_stable(bench, VAN, SEAT), "held");
    return write_seat(bench, VAN, "paid", 0);
}

TEST_WITH(test_decisions__a_paid_hold_is_final_before_the_sweep, set_up, tear_down)
{
    struct stamp payment = pay_hold_offline(*state);
    gossip_bench_replica(*state, A)->next_sweep_us = UINT64_MAX;
    gossip_bench_run(*state, SWEEP_US);
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, payment), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_paid_hold_is_final_after_the_sweep, set_up, tear_down)
{
    struct stamp payment = pay_hold_offline(*state);
    const struct knowledge *known = &gossip_bench_space(*state, B)->known;
    uint64_t before = knowledge_dots(known);
    gossip_bench_run(*state, 2 * SWEEP_US);
    assert_int_equal(knowledge_dots(known), before + 1); // the second sweep leaves the marker
    assert_string_equal(gossip_bench_read(*state, B, SEAT), "-");
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, payment), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_payment_does_not_revive_a_cancelled_hold, set_up, tear_down)
{
    struct stamp payment = pay_hold_offline(*state);
    write_seat(*state, A, NULL, 0);
    gossip_bench_run(*state, SWEEP_US);
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, payment), OUTCOME_CONFLICT);
}

TEST_WITH(test_decisions__a_swept_hold_can_be_resold, set_up, tear_down)
{
    struct stamp payment = pay_hold_offline(*state);
    gossip_bench_run(*state, SWEEP_US);
    write_seat(*state, B, "Bruno", 0);
    reconnect(*state, VAN);
    assert_int_equal(outcome_at(*state, VAN, payment), OUTCOME_CONFLICT);
    assert_string_equal(gossip_bench_read_stable(*state, VAN, SEAT), "Bruno");
}

TEST_WITH(test_decisions__wait_for_the_cluster_time, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct clocks *clocks = &gossip_bench_core(bench, A)->clocks;
    clocks_set_cluster_time(clocks, bench->now_us, &(struct cluster_time){.is_pending = true});
    struct stamp sale = write_seat(bench, A, "Anna", 0);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_TENTATIVE);
    clocks_set_cluster_time(clocks, bench->now_us, &(struct cluster_time){.now_ms = UTC_MS});
    gossip_bench_run(bench, SETTLE_US);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_FINAL);
}
