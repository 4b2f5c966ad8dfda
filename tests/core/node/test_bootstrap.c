// When `--init` with `--join` begins a cluster.

#include "core/node/bootstrap.h"
#include "testing.h"

enum { SELF = 50, LOWER = 10, HIGHER = 90, NOW_US = 100 * 1000 * 1000, LONG_US = 3 * 1000 * 1000 };

#define OWN "a:1"

struct scene {
    struct agreement agreement;
    struct membership membership;
    struct bootstrap bootstrap;
};

static void begin(struct scene *scene, const char *join)
{
    const struct node_config config = {.init = true,
                                       .join_address = join,
                                       .peer_address = OWN,
                                       .strategy = STRATEGY_CONSISTENT,
                                       .replication_factor = 2};
    *scene = (struct scene){.membership.self.store_id = SELF};
    scene->membership.agreement = &scene->agreement;
    bootstrap_init(&scene->bootstrap, &config);
}

// Somebody in no cluster asks to join.
static void ask(struct scene *scene, uint64_t store_id, bool begins, uint64_t asked_us)
{
    scene->membership.candidates[scene->membership.candidate_count++] =
        (struct candidate){.admit.store_id = store_id, .begins = begins, .asked_us = asked_us};
}

static void meet(struct scene *scene, uint64_t store_id, const char *address)
{
    bootstrap_on_met(&scene->bootstrap, store_id, slice_of_text(address));
}

static bool begins(const struct scene *scene)
{
    struct rng rng;
    struct cluster_map map;
    rng_init(&rng, 1);
    cluster_map_init(&map);
    bool outcome =
        bootstrap_creates_cluster(&scene->bootstrap, &scene->membership, &rng, NOW_US, &map);
    assert_int_equal(map.epoch, outcome);
    if (outcome) {
        assert_int_equal(map.node_count, 1);
        assert_int_equal(map.nodes[0].store_id, SELF);
        assert_int_equal(map.keyspaces[0].keyspace.strategy, STRATEGY_CONSISTENT);
    }
    cluster_map_release(&map);
    return outcome;
}

TEST(test_bootstrap__waits_for_everybody)
{
    struct scene scene;
    begin(&scene, "b:1," OWN ",c:1");
    assert_false(begins(&scene));
    meet(&scene, HIGHER, "b:1");
    ask(&scene, HIGHER, false, NOW_US);
    assert_false(begins(&scene));
    // At the last address somebody answers who is in a cluster, and asks for nothing.
    meet(&scene, LOWER, "c:1");
    assert_false(begins(&scene));
    ask(&scene, LOWER, false, NOW_US);
    assert_true(begins(&scene));
    scene.agreement.map.epoch = 1;
    assert_false(begins(&scene));
}

TEST(test_bootstrap__who_has_fallen_silent_may_be_in_a_cluster_by_now)
{
    struct scene scene;
    begin(&scene, "b:1");
    meet(&scene, HIGHER, "b:1");
    ask(&scene, HIGHER, false, NOW_US - LONG_US);
    assert_false(begins(&scene));
}

static void survey(struct scene *scene, unsigned peer_count, bool is_complete)
{
    static const uint64_t peers[] = {HIGHER, LOWER};
    const struct net_survey found = {
        .name = "all:1", .peers = peers, .peer_count = peer_count, .is_complete = is_complete};
    bootstrap_on_survey(&scene->bootstrap, &found);
}

TEST(test_bootstrap__waits_for_every_node_of_a_name)
{
    struct scene scene;
    begin(&scene, "all:1");
    ask(&scene, HIGHER, false, NOW_US);
    survey(&scene, 1, false);
    assert_false(begins(&scene));
    // The second node is in a cluster, so it does not ask to join.
    survey(&scene, 2, true);
    assert_false(begins(&scene));
    ask(&scene, LOWER, false, NOW_US);
    assert_true(begins(&scene));
    // The name has gained an address that has not answered.
    survey(&scene, 2, false);
    assert_false(begins(&scene));
}

TEST(test_bootstrap__a_name_for_all_nodes_must_list_three)
{
    static const uint64_t peers[] = {HIGHER, HIGHER, LOWER};
    struct scene scene;
    begin(&scene, "all:1");
    ask(&scene, HIGHER, false, NOW_US);
    ask(&scene, LOWER, false, NOW_US);
    for (unsigned count = 0; count <= 3; count++) {
        bootstrap_on_survey(
            &scene.bootstrap,
            &(struct net_survey){"all:1", peers, count, .is_complete = true, .has_self = true});
        assert_int_equal(begins(&scene), count == 3);
    }
}

TEST(test_bootstrap__of_several_one_begins)
{
    struct scene scene;
    begin(&scene, "b:1");
    meet(&scene, HIGHER, "b:1");
    ask(&scene, HIGHER, true, NOW_US);
    assert_true(begins(&scene));
    // Also one that this node was not told of.
    ask(&scene, LOWER, true, NOW_US);
    assert_false(begins(&scene));
}

TEST(test_bootstrap__is_for_who_was_told_so)
{
    struct scene scene;
    begin(&scene, OWN);
    assert_true(begins(&scene));
    begin(&scene, "its-name:1");
    assert_false(begins(&scene));
    meet(&scene, PEER_SEED, "its-name:1");
    assert_true(begins(&scene));
    begin(&scene, NULL);
    assert_false(begins(&scene));
}
