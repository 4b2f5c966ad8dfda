#include "gossip_bench.h"

#include "core/gossip/idle.h"
#include "testing.h"

enum { MEMBERS = 3, ROAMING = MEMBERS, COUNT };

#define MINUTE (60 * SECOND)
#define INTERVAL (REPLICA_ANTI_ENTROPY_MS * MS)

// Three members and a roaming peer with the default intervals, half an hour after their last write.
static struct gossip_bench *idle_bench(void)
{
    struct gossip_bench *bench = gossip_bench_new_down(COUNT);
    bench->setting = replica_setting_default();
    for (unsigned i = 0; i < COUNT; i++)
        gossip_bench_start(bench, i);
    gossip_bench_meet_all(bench);
    for (unsigned i = 0; i < COUNT; i++)
        for (unsigned j = 0; j < COUNT; j++)
            if (i != j)
                peers_find(&gossip_bench_core(bench, i)->peers, GOSSIP_BENCH_ID(j))->is_member =
                    j < MEMBERS;
    gossip_bench_put(bench, 0, "first", "v");
    gossip_bench_run(bench, 30 * MINUTE);
    assert_true(gossip_bench_all_equal(bench));
    return bench;
}

TEST(test_idle__replicas_probe_instead_of_opening_sessions)
{
    struct gossip_bench *bench = idle_bench();
    uint64_t sessions = gossip_bench_sent(bench, MESSAGE_SESSION_OPEN);
    uint64_t hellos = gossip_bench_sent(bench, MESSAGE_PEER_HELLO);
    uint64_t probes = gossip_bench_sent(bench, MESSAGE_RUMOR);
    uint64_t token = bench->peers[ROAMING].token;
    gossip_bench_run(bench, IDLE_INTERVALS_MAX * INTERVAL);
    assert_in_range(gossip_bench_sent(bench, MESSAGE_SESSION_OPEN) - sessions, 1, 4 * COUNT);
    assert_in_range(gossip_bench_sent(bench, MESSAGE_PEER_HELLO) - hellos, COUNT, 40 * COUNT);
    assert_in_range(gossip_bench_sent(bench, MESSAGE_RUMOR) - probes, 200 * COUNT, 300 * COUNT);
    assert_int_equal(bench->peers[ROAMING].token, token);
    gossip_bench_free(bench);
}

TEST(test_idle__a_new_write_spreads_at_once_in_both_directions)
{
    struct gossip_bench *bench = idle_bench();
    uint64_t payloads = gossip_bench_core(bench, ROAMING)->counts.payloads;
    gossip_bench_put(bench, ROAMING, "up", "v");
    gossip_bench_run(bench, SECOND);
    assert_true(gossip_bench_core(bench, ROAMING)->counts.payloads > payloads);
    gossip_bench_run(bench, 30 * MINUTE);
    gossip_bench_put(bench, 0, "down", "v");
    gossip_bench_run(bench, INTERVAL * 5 / 4 + SECOND);
    assert_string_equal(gossip_bench_read(bench, ROAMING, "down"), "v");
    gossip_bench_free(bench);
}

TEST(test_idle__a_peer_that_was_offline_catches_up_within_one_interval)
{
    struct gossip_bench *bench = idle_bench();
    gossip_bench_isolate(bench, ROAMING, true);
    gossip_bench_put(bench, 0, "missed", "v");
    gossip_bench_run(bench, 30 * MINUTE);
    gossip_bench_isolate(bench, ROAMING, false);
    gossip_bench_run(bench, INTERVAL * 5 / 4 + SECOND);
    assert_string_equal(gossip_bench_read(bench, ROAMING, "missed"), "v");
    gossip_bench_free(bench);
}

TEST(test_idle__a_probe_does_not_shorten_a_long_interval)
{
    struct gossip_bench *bench = idle_bench();
    struct gossip *gossip = gossip_bench_core(bench, 0);
    struct replica *replica = LIST_ITEM(gossip->replicas.next, struct replica, link);
    replica->setting.anti_entropy_ms = replica->setting.rumor_ms = 60 * MINUTE / MS;
    gossip_bench_run(bench, 2 * INTERVAL);
    uint64_t sessions = gossip->counts.sessions_opened;
    gossip_bench_put(bench, 0, "later", "v");
    gossip_bench_run(bench, 20 * INTERVAL);
    assert_int_equal(gossip->counts.sessions_opened, sessions);
    gossip_bench_free(bench);
}
