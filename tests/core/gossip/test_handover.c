// A peer that is about to stop gives to somebody near what nobody else has.

#include "gossip_bench.h"
#include "testing.h"

enum { A, B, MEMBER };

static const uint64_t SOON_US = 300 * 1000;

static void part(struct gossip_bench *bench, unsigned peer, bool for_good)
{
    struct effects *effects = &bench->peers[peer].effects;
    effects->now_us = bench->now_us;
    gossip_part(gossip_bench_core(bench, peer), effects, for_good);
    gossip_bench_carry(bench, peer);
}

// Peers that say nothing of their own accord, and have heard each other.
static struct gossip_bench *quiet_peers(void)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(2);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 2 * SOON_US);
    return bench;
}

TEST(test_handover__gives_what_nobody_else_has)
{
    struct gossip_bench *bench = quiet_peers();
    const struct gossip *gossip = gossip_bench_core(bench, A);
    gossip_bench_put(bench, A, "k", "last words");
    gossip_bench_run(bench, SOON_US);
    assert_string_equal(gossip_bench_read(bench, B, "k"), "-");
    part(bench, A, false);
    assert_false(handover_is_over(gossip));
    gossip_bench_run(bench, SOON_US);
    assert_true(handover_is_over(gossip));
    assert_string_equal(gossip_bench_read(bench, B, "k"), "last words");
    assert_true(bench->peers[B].effects.barrier_token > 0);
    gossip_bench_free(bench);
}

TEST(test_handover__a_later_map_does_not_prolong_the_wait_of_a_removed_node)
{
    struct gossip_bench *bench = quiet_peers();
    const struct gossip *gossip = gossip_bench_core(bench, A);
    part(bench, A, true);
    uint64_t until_us = gossip->handover_until_us;
    gossip_bench_run(bench, SOON_US);
    part(bench, A, true);
    assert_int_equal(gossip->handover_until_us, until_us);
    gossip_bench_free(bench);
}

TEST(test_handover__waits_for_nobody_without_need)
{
    struct gossip_bench *bench = quiet_peers();
    part(bench, B, false); // it wrote nothing
    assert_true(handover_is_over(gossip_bench_core(bench, B)));
    // Who does not answer is not waited for long.
    gossip_bench_put(bench, A, "k", "unheard");
    gossip_bench_run(bench, SOON_US);
    gossip_bench_isolate(bench, A, true);
    part(bench, A, false);
    gossip_bench_run(bench, SOON_US);
    assert_false(handover_is_over(gossip_bench_core(bench, A)));
    gossip_bench_run(bench, 2 * SOON_US);
    assert_true(handover_is_over(gossip_bench_core(bench, A)));
    gossip_bench_free(bench);
}

// To `peer`, `member` is one.
static void meet_member(struct gossip_bench *bench, unsigned peer, unsigned member)
{
    hello_meet(gossip_bench_core(bench, peer), &bench->peers[peer].effects, GOSSIP_BENCH_ID(member),
               slice_of_text("here:1"), true);
    gossip_bench_carry(bench, peer);
}

// A member that was removed has what B wrote: B may have left the keyspace since.
static struct gossip_bench *removed_member(void)
{
    struct gossip_bench *bench = gossip_bench_new_quiet(3);
    gossip_bench_meet_all(bench);
    meet_member(bench, A, MEMBER);
    meet_member(bench, B, A);
    gossip_bench_run(bench, 2 * SOON_US);
    gossip_bench_put(bench, B, "k", "entrusted");
    gossip_bench_run(bench, SOON_US);
    gossip_bench_exchange(bench, A, B);
    gossip_bench_run(bench, SOON_US);
    assert_string_equal(gossip_bench_read(bench, A, "k"), "entrusted");
    return bench;
}

TEST(test_handover__a_removed_peer_greets_a_member_that_was_unreachable)
{
    enum { PEERS = 8 };
    struct gossip_bench *bench = gossip_bench_new_quiet(PEERS);
    const struct gossip *gossip = gossip_bench_core(bench, A);
    for (unsigned peer = MEMBER; peer < PEERS; peer++)
        gossip_bench_isolate(bench, peer, true);
    gossip_bench_meet_all(bench);
    meet_member(bench, A, MEMBER);
    gossip_bench_put(bench, A, "k", "entrusted");
    gossip_bench_run(bench, 2 * SOON_US);
    part(bench, A, true);
    gossip_bench_run(bench, 2 * SOON_US);
    gossip_bench_isolate(bench, MEMBER, false);
    gossip_bench_run(bench, 2 * SOON_US);
    assert_true(handover_is_over(gossip));
    assert_string_equal(gossip_bench_read(bench, MEMBER, "k"), "entrusted");
    gossip_bench_free(bench);
}

TEST(test_handover__a_removed_peer_stays_until_a_member_has_all)
{
    struct gossip_bench *bench = removed_member();
    const struct gossip *gossip = gossip_bench_core(bench, A);
    gossip_bench_isolate(bench, MEMBER, true);
    part(bench, A, true);
    gossip_bench_run(bench, 5 * SECOND);
    assert_false(handover_is_over(gossip));
    gossip_bench_isolate(bench, MEMBER, false);
    gossip_bench_run(bench, 5 * SECOND);
    assert_true(handover_is_over(gossip));
    assert_string_equal(gossip_bench_read(bench, MEMBER, "k"), "entrusted");
    gossip_bench_free(bench);
}

TEST(test_handover__nobody_relies_on_a_removed_peer)
{
    struct gossip_bench *bench = removed_member();
    gossip_bench_isolate(bench, MEMBER, true);
    part(bench, A, true);
    size_t put = gossip_bench_put(bench, A, "k", "late");
    assert_int_equal(gossip_bench_error(bench, put), ERR_RETRY);
    gossip_bench_put(bench, B, "k", "later");
    gossip_bench_run(bench, SOON_US);
    gossip_bench_exchange(bench, B, A);
    gossip_bench_run(bench, SOON_US);
    assert_int_equal(gossip_leave(gossip_bench_core(bench, B), GOSSIP_BENCH_SPACE), ERR_RETRY);
    gossip_bench_free(bench);
}
