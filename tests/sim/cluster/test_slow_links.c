// Writes large values over simulated slow links. Checks the traffic, the latency of concurrent
// small writes, and that no node is marked down.

#include "base/check.h"
#include "sim/cluster/cluster_sim.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_US = 1000000,
    STEP_US = 1000,
    WAIT_US_MAX = 60 * SECOND_US,
    NODES = 3,
    WRITERS = 4,
    WRITERS_MAX = 8,
    BYTES_PER_S = 12500000
};

struct load {
    const char *key_format; // takes the writer's number
    unsigned writers;
    uint64_t bytes_per_s; // per link
    uint32_t lease_ms;
    uint64_t account_bytes; // 0: the maximum
};

struct answer {
    bool came;
    enum err error;
};

static void on_reply(void *context, const struct reply *reply)
{
    struct answer *answer = context;
    answer->came = true;
    answer->error = reply->error;
}

static void run_for(struct cluster_sim *cluster, uint64_t us)
{
    timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + us);
}

static bool is_at_rest(const struct cluster_sim *cluster)
{
    const struct cluster_map *map = cluster_sim_map(cluster);
    if (map == NULL || map->node_count != NODES)
        return false;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        if (map->keyspaces[0].sets[i].in_sync != map->keyspaces[0].sets[i].target)
            return false;
    return true;
}

static void set_lease(struct cluster_sim *cluster, uint32_t lease_ms)
{
    struct answer answer = {0};
    const struct request request = {
        .kind = REQUEST_CHANGE,
        .change = &(struct change){.kind = CHANGE_LEASE, .lease_ms = lease_ms}};
    cluster_sim_request(&cluster->nodes[0], &request, on_reply, &answer);
    while (!answer.came)
        run_for(cluster, STEP_US);
    assert_int_equal(answer.error, ERR_OK);
}

static void form(struct cluster_sim *cluster, const struct load *load)
{
    const struct net_sim_faults thin = {.delay = {.us_min = 50, .us_max = 300},
                                        .bytes_per_s = load->bytes_per_s};
    cluster_sim_init(cluster, 1, &thin);
    cluster->account_bytes = load->account_bytes;
    for (unsigned i = 0; i < NODES; i++)
        cluster_sim_add_node(cluster);
    for (uint64_t us = 0; !is_at_rest(cluster) && us < WAIT_US_MAX; us += STEP_US)
        run_for(cluster, STEP_US);
    assert_true(is_at_rest(cluster));
    run_for(cluster, SECOND_US);
    set_lease(cluster, load->lease_ms);
    run_for(cluster, SECOND_US);
}

static void put(struct cluster_sim *cluster, unsigned node, const char *key, struct slice value,
                struct answer *answer)
{
    const struct request request = {.kind = REQUEST_PUT, .key = slice_of_text(key), .value = value};
    *answer = (struct answer){0};
    cluster_sim_request(&cluster->nodes[node], &request, on_reply, answer);
}

// Returns the index of the node that is the primary of the key.
static unsigned primary_of(const struct cluster_sim *cluster, const char *key)
{
    const struct replica_set *set =
        map_keyspace_slot(&cluster_sim_map(cluster)->keyspaces[0], slot_of_key(slice_of_text(key)));
    unsigned primary = 0;
    while (sim_node_status(&cluster->nodes[primary]).self != set->primary)
        primary++;
    return primary;
}

// Sends small writes until all large writes have completed. Returns their highest latency.
static uint64_t write_small_meanwhile(struct cluster_sim *cluster, const struct answer *large,
                                      unsigned writers)
{
    uint64_t begun_us = timeline_now_us(cluster->timeline);
    uint64_t longest_us = 0;
    unsigned left = writers;
    for (unsigned i = 0; left > 0; i++) {
        char key[32];
        struct answer small;
        uint64_t since_us = timeline_now_us(cluster->timeline);
        assert_true(since_us < begun_us + WAIT_US_MAX);
        snprintf(key, sizeof key, "small-%u", i);
        put(cluster, i % NODES, key, slice_of_text("value"), &small);
        while (!small.came)
            run_for(cluster, STEP_US);
        assert_int_equal(small.error, ERR_OK);
        uint64_t took_us = timeline_now_us(cluster->timeline) - since_us;
        longest_us = took_us > longest_us ? took_us : longest_us;
        left = 0;
        for (unsigned writer = 0; writer < writers; writer++)
            left += !large[writer].came;
    }
    return longest_us;
}

// Writes several values of the maximum size concurrently. Each value must cross each link once. No
// write may be refused, and no node may be marked down. Batches commit in order, so a small write
// waits, but no longer than one link needs to carry the large values.
static void write_large(const struct load *load)
{
    struct cluster_sim cluster;
    struct answer large[WRITERS_MAX];
    uint8_t *bytes = memory_zeroed(1, VALUE_BYTES_MAX);
    form(&cluster, load);
    // The congestion window that an earlier value left must not hold back later values.
    put(&cluster, 0, "{one-slot}", slice_of(bytes, VALUE_BYTES_MAX), &large[0]);
    write_small_meanwhile(&cluster, large, 1);
    uint64_t epoch = cluster_sim_map(&cluster)->epoch;
    uint64_t before = net_sim_bytes_sent(cluster.net);
    for (unsigned i = 0; i < load->writers; i++) {
        char key[32];
        snprintf(key, sizeof key, load->key_format, i);
        put(&cluster, i % NODES, key, slice_of(bytes, VALUE_BYTES_MAX), &large[i]);
    }
    uint64_t longest_us = write_small_meanwhile(&cluster, large, load->writers);
    for (unsigned i = 0; i < load->writers; i++)
        assert_int_equal(large[i].error, ERR_OK);
    // Each value travels from the gateway to the primary, and on to two replicas.
    uint64_t most = load->writers * UINT64_C(3) * VALUE_BYTES_MAX * 21 / 20;
    assert_in_range(net_sim_bytes_sent(cluster.net) - before, 1, most);
    assert_int_equal(cluster_sim_map(&cluster)->epoch, epoch);
    assert_in_range(longest_us, 1,
                    (uint64_t)load->writers * VALUE_BYTES_MAX * SECOND_US / load->bytes_per_s);
    assert_null(cluster.violation);
    cluster_sim_release(&cluster);
    free(bytes);
}

TEST(test_slow_links__carry_large_values_once)
{
    write_large(&(struct load){.key_format = "large-%u",
                               .writers = WRITERS,
                               .bytes_per_s = BYTES_PER_S,
                               .lease_ms = LEASE_MS_DEFAULT});
}

// One primary sends all values to two replicas. Gateways must ask for the status of their requests
// before they time out, however long the lease is.
TEST(test_slow_links__carry_many_values_of_one_primary)
{
    write_large(&(struct load){.key_format = "{one-slot}-%u",
                               .writers = WRITERS_MAX,
                               .bytes_per_s = BYTES_PER_S / 3,
                               .lease_ms = 30 * LEASE_MS_DEFAULT});
}

// The small write overtakes the gateway's large one, and then waits behind the primary's large
// batch for longer than a request's usual timeout.
TEST(test_slow_links__keep_a_small_write_waiting_while_its_gateway_sends_a_large_one)
{
    struct cluster_sim cluster;
    struct answer answers[3];
    uint8_t *bytes = memory_zeroed(1, VALUE_BYTES_MAX);
    form(&cluster, &(struct load){.bytes_per_s = BYTES_PER_S / 10, .lease_ms = LEASE_MS_DEFAULT});
    unsigned primary = primary_of(&cluster, "slot");
    unsigned gateway = (primary + 1) % NODES;
    put(&cluster, primary, "{slot}-first", slice_of(bytes, VALUE_BYTES_MAX), &answers[0]);
    put(&cluster, gateway, "{slot}-second", slice_of(bytes, VALUE_BYTES_MAX), &answers[1]);
    put(&cluster, gateway, "{slot}-small", slice_of_text("value"), &answers[2]);
    for (unsigned i = 0; i < 3; i++) {
        while (!answers[i].came)
            run_for(&cluster, STEP_US);
        assert_int_equal(answers[i].error, ERR_OK);
    }
    cluster_sim_release(&cluster);
    free(bytes);
}

// The clients of one shard keep the tails of all nodes full. The other primaries must still write.
TEST(test_slow_links__admit_small_writes_while_another_primary_fills_the_tail)
{
    enum { ACCOUNT_BYTES = 32 << 20, VALUE_BYTES = 256 << 10, SMALL_WRITES = 12 };
    static const uint8_t value[VALUE_BYTES];
    struct cluster_sim cluster;
    struct answer large[WRITERS_MAX];
    char key[32];
    form(&cluster, &(struct load){.bytes_per_s = 10 * BYTES_PER_S,
                                  .lease_ms = LEASE_MS_DEFAULT,
                                  .account_bytes = ACCOUNT_BYTES});
    unsigned busy = primary_of(&cluster, "slot");
    for (unsigned writer = 0; writer < WRITERS_MAX; writer++)
        large[writer] = (struct answer){.came = true};
    unsigned large_writes = 0;
    for (unsigned i = 0; i < SMALL_WRITES; i++) {
        struct answer small;
        uint64_t since_us = timeline_now_us(cluster.timeline);
        snprintf(key, sizeof key, "small-%u", i);
        put(&cluster, i % NODES, key, slice_of_text("value"), &small);
        while (!small.came) {
            for (unsigned writer = 0; writer < WRITERS_MAX; writer++) {
                if (!large[writer].came)
                    continue;
                assert_int_equal(large[writer].error, ERR_OK);
                snprintf(key, sizeof key, "{slot}-%u", large_writes++ % (4 * WRITERS_MAX));
                put(&cluster, busy, key, slice_of(value, sizeof value), &large[writer]);
            }
            run_for(&cluster, STEP_US);
        }
        assert_int_equal(small.error, ERR_OK);
        assert_in_range(timeline_now_us(cluster.timeline) - since_us, 1, SECOND_US / 10);
    }
    assert_true(large_writes > 2 * WRITERS_MAX);
    cluster_sim_release(&cluster);
}
