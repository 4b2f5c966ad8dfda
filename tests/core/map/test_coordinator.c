#include "broken_rule.h"
#include "core/map/coordinator.h"
#include "core/map/next_map.h"
#include "lone_voter.h"
#include "testing.h"

struct bench {
    struct lone_voter voter;
    struct coordinator coordinator;
};

static int open_bench(void **state)
{
    static struct bench bench;
    lone_voter_init(&bench.voter, 3);
    coordinator_init(&bench.coordinator, 60000);
    *state = &bench;
    return 0;
}

static int close_bench(void **state)
{
    struct bench *bench = *state;
    coordinator_release(&bench->coordinator);
    lone_voter_release(&bench->voter);
    return 0;
}

// The voter hears a quorum, without which it would propose nothing.
static void tick(struct bench *bench, uint64_t now_us)
{
    contacts_on_sign(&bench->voter.agreement.contacts, 3, CONTACT_OTHER, now_us);
    coordinator_tick(&bench->coordinator, &bench->voter.agreement,
                     effects_at(&bench->voter.effects, now_us));
}

static void hear(struct bench *bench, node_id member, uint64_t now_us)
{
    contacts_on_sign(&bench->voter.agreement.contacts, member, CONTACT_MESSAGE, now_us);
    coordinator_on_heard(&bench->coordinator, member);
}

static bool proposes(const struct bench *bench)
{
    return bench->voter.agreement.phase != PROPOSER_IDLE;
}

static void wish(struct bench *bench, const struct wants *wants)
{
    struct buf bytes;
    buf_init(&bytes, 1 << 20);
    wants_encode(&bytes, wants);
    coordinator_on_wants(&bench->coordinator, buf_slice(&bytes));
    buf_release(&bytes);
}

static void wish_bump(struct bench *bench)
{
    static struct wants wants;
    wants_clear(&wants);
    wants.bump = true;
    wish(bench, &wants);
}

// Other voters lead: every voter below the highest is down.
static void lead_by_another(struct bench *bench)
{
    bench->voter.agreement.map.nodes[LONE_SELF - 1].state = NODE_DOWN;
}

TEST_WITH(test_coordinator__voters_that_are_down_rank_last, open_bench, close_bench)
{
    struct cluster_map map;
    cluster_map_init(&map);
    fixture_map(&map, 5, 5);
    assert_int_equal(coordinator_rank(&map, 0), 1);
    map.voters = node_bit(2) | node_bit(4) | node_bit(5);
    map.nodes[1].state = NODE_DOWN;
    map.nodes[3].state = NODE_FAILED; // still votes
    assert_int_equal(coordinator_rank(&map, 0), 4);
    assert_int_equal(coordinator_rank(&map, 1), 5);
    // One that is down by the map may be there again, and those that are up may not.
    assert_int_equal(coordinator_rank(&map, 2), 2);
    assert_int_equal(coordinator_rank(&map, 3), 4);
    map.nodes[3].state = NODE_DOWN;
    map.nodes[4].state = NODE_DOWN;
    assert_int_equal(coordinator_rank(&map, 0), 2);
    assert_int_equal(coordinator_rank(&map, 1), 4);
    map.voters = 0;
    assert_int_equal(coordinator_rank(&map, 0), NODE_NONE);
    cluster_map_release(&map);
}

TEST_WITH(test_coordinator__rests_when_nothing_is_to_be_done, open_bench, close_bench)
{
    struct bench *bench = *state;
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
    assert_true(bench->voter.effects.wake_us == UINT64_MAX);
    // Not even looked for again until something is new.
    assert_false(bench->coordinator.look);
}

TEST_WITH(test_coordinator__proposes_what_is_wished, open_bench, close_bench)
{
    struct bench *bench = *state;
    static struct wants wants;
    wants_clear(&wants);
    wants_add_admit(&wants,
                    &(struct want_admit){
                        .store_id = 999, .incarnation = 1, .fresh = true, .level = LEVEL_OLDEST});
    wish(bench, &wants);
    tick(bench, LONE_START_US);
    assert_true(proposes(bench));
    struct cluster_map proposed;
    cluster_map_init(&proposed);
    assert_int_equal(cluster_map_decode(buf_slice(&bench->voter.agreement.value), &proposed),
                     ERR_OK);
    assert_non_null(cluster_map_node_of_store(&proposed, 999));
    cluster_map_release(&proposed);
}

// Asks for a change that splits the only shard, whose primary is node 2.
static void wish_split(struct bench *bench)
{
    static struct wants wants;
    struct cluster_map *map = &bench->voter.agreement.map;
    struct replica_set set = fixture_settled(fixture_nodes(3));
    set.primary = set.target_primary = 2;
    fixture_add_keyspace(map, &set);
    map->keyspaces[0].keyspace.options.preferred_node = 2;
    wants_clear(&wants);
    wants_add_change(&wants, &(struct change){.kind = CHANGE_KEYSPACE_OPTIONS,
                                              .sets_options = SETS_PREFERRED_NODE});
    wish(bench, &wants);
    hear(bench, 3, LONE_START_US);
    tick(bench, LONE_START_US);
}

TEST_WITH(test_coordinator__a_split_waits_until_the_primary_can_drain, open_bench, close_bench)
{
    struct bench *bench = *state;
    wish_split(bench);
    assert_false(proposes(bench));
    hear(bench, 2, LONE_START_US);
    tick(bench, LONE_START_US);
    assert_int_equal(bench->voter.agreement.phase, PROPOSER_RELEASING);
}

TEST_WITH(test_coordinator__a_split_waits_for_at_most_two_leases, open_bench, close_bench)
{
    struct bench *bench = *state;
    wish_split(bench);
    tick(bench, LONE_START_US + 2 * LEASE_MS_DEFAULT * 1000 - 1);
    assert_false(proposes(bench));
    tick(bench, LONE_START_US + 2 * LEASE_MS_DEFAULT * 1000);
    assert_true(proposes(bench));
}

// Returns whether the map that records `failure` also splits the shard of wish_split.
static bool splits_beside(const struct wants *failure)
{
    struct cluster_map proposed;
    void *state;
    (void)open_bench(&state);
    struct bench *bench = state;
    struct agreement *agreement = &bench->voter.agreement;
    wish_split(bench);
    wish(bench, failure);
    tick(bench, LONE_START_US);
    cluster_map_init(&proposed);
    assert_int_equal(cluster_map_decode(buf_slice(&agreement->value), &proposed), ERR_OK);
    assert_int_equal(cluster_map_in_state(&proposed, NODE_DOWN), failure->stopping);
    for (unsigned i = 0; i < failure->admit_count; i++) {
        const struct want_admit *admit = &failure->admits[i];
        assert_int_equal(cluster_map_node_of_store(&proposed, admit->store_id)->incarnation,
                         admit->incarnation);
    }
    bool splits = proposed.keyspaces[0].set_count > 1;
    cluster_map_release(&proposed);
    (void)close_bench(&state);
    return splits;
}

static bool splits_beside_a_stop(node_id id)
{
    static struct wants wants;
    wants_clear(&wants);
    wants.stopping = node_bit(id);
    return splits_beside(&wants);
}

static bool splits_in_a_failover(void)
{
    return splits_beside_a_stop(3);
}

TEST_WITH(test_coordinator__a_failover_splits_no_shard_of_a_running_primary, NULL, broken_rule_mend)
{
    assert_false(splits_in_a_failover());
    broken_rule_goes_wrong(RULE_SPLIT_LATER, splits_in_a_failover);
}

static bool splits_beside_a_restart(void)
{
    static struct wants wants;
    wants_clear(&wants);
    wants_add_admit(&wants, &(struct want_admit){.store_id = FIXTURE_STORE_ID(2),
                                                 .incarnation = 2,
                                                 .level = LEVEL_OLDEST});
    return splits_beside(&wants);
}

TEST_WITH(test_coordinator__a_shard_does_not_split_before_a_takeover, NULL, broken_rule_mend)
{
    assert_false(splits_beside_a_stop(2));
    assert_false(splits_beside_a_restart());
    broken_rule_goes_wrong(RULE_SPLIT_LATER, splits_beside_a_restart);
}

// The leader brings in sync who should be, unasked; another voter does not.
TEST_WITH(test_coordinator__only_the_leader_acts_unasked, open_bench, close_bench)
{
    struct bench *bench = *state;
    struct replica_set set = fixture_settled(node_bit(2));
    set.target = node_bit(2) | node_bit(3);
    fixture_add_keyspace(&bench->voter.agreement.map, &set);
    lead_by_another(bench);
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
    bench->voter.agreement.map.nodes[LONE_SELF - 1].state = NODE_UP;
    tick(bench, LONE_START_US);
    assert_true(proposes(bench));
}

TEST_WITH(test_coordinator__any_voter_acts_when_asked, open_bench, close_bench)
{
    struct bench *bench = *state;
    lead_by_another(bench);
    wish_bump(bench);
    tick(bench, LONE_START_US);
    assert_true(proposes(bench));
}

TEST_WITH(test_coordinator__waits_until_it_hears_a_quorum, open_bench, close_bench)
{
    struct bench *bench = *state;
    wish_bump(bench);
    coordinator_tick(&bench->coordinator, &bench->voter.agreement,
                     effects_at(&bench->voter.effects, LONE_START_US));
    assert_false(proposes(bench));
    tick(bench, LONE_START_US);
    assert_true(proposes(bench));
}

TEST_WITH(test_coordinator__who_is_no_voter_proposes_nothing, open_bench, close_bench)
{
    struct bench *bench = *state;
    bench->voter.agreement.map.voters = node_bit(2);
    wish_bump(bench);
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
}

TEST_WITH(test_coordinator__tries_again_when_the_proposal_comes_to_nothing, open_bench, close_bench)
{
    struct bench *bench = *state;
    wish_bump(bench);
    tick(bench, LONE_START_US);
    assert_true(proposes(bench));
    // Busy: it will look again soon.
    lone_voter_forget(&bench->voter);
    tick(bench, LONE_START_US);
    assert_in_range(bench->voter.effects.wake_us, LONE_START_US + 1, LONE_START_US + 100 * 1000);

    lone_voter_tell(
        &bench->voter, 2,
        (struct message){.kind = MESSAGE_REFUSE, .refuse = {9, FIXTURE_STORE_ID(2), 1}});
    assert_false(proposes(bench));
    tick(bench, LONE_START_US + 1000 * 1000);
    assert_true(proposes(bench));
}

TEST_WITH(test_coordinator__forgets_wishes_with_each_map, open_bench, close_bench)
{
    struct bench *bench = *state;
    wish_bump(bench);
    coordinator_on_map(&bench->coordinator, &bench->voter.agreement.map, LONE_START_US);
    assert_true(wants_empty(&bench->coordinator.wants));
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
}

TEST_WITH(test_coordinator__bad_wishes_change_nothing, open_bench, close_bench)
{
    struct bench *bench = *state;
    const uint8_t bytes[] = {0xff, 1, 2};
    tick(bench, LONE_START_US);
    coordinator_on_wants(&bench->coordinator, slice_of(bytes, sizeof bytes));
    assert_false(bench->coordinator.look);
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
}

// A wish that no map can fulfil costs no map, and no busy looking either.
TEST_WITH(test_coordinator__a_wish_that_cannot_be_fulfilled_is_left, open_bench, close_bench)
{
    struct bench *bench = *state;
    static struct wants wants;
    wants_clear(&wants);
    wants_add_change(&wants, &(struct change){.kind = CHANGE_FAIL, .node = 9});
    wish(bench, &wants);
    tick(bench, LONE_START_US);
    assert_false(proposes(bench));
    assert_true(bench->voter.effects.wake_us == UINT64_MAX);
}

// A map comes, and then a message of each of its processes.
static void hear_others(struct bench *bench)
{
    coordinator_on_map(&bench->coordinator, &bench->voter.agreement.map, LONE_START_US);
    for (node_id id = LONE_SELF + 1; id <= 3; id++)
        hear(bench, id, LONE_START_US);
    tick(bench, LONE_START_US);
}

// A member that was started again is not heard by a late message of the process before.
TEST_WITH(test_coordinator__a_restarted_member_is_heard_once_it_is_named, open_bench, close_bench)
{
    struct bench *bench = *state;
    hear_others(bench);
    assert_int_equal(bench->coordinator.spared, 0);
    agreement_hear(&bench->voter.agreement, LONE_START_US, 2, 3);
    hear_others(bench);
    assert_int_equal(bench->coordinator.spared, node_bit(2));
    bench->voter.agreement.map.nodes[1].incarnation = 2; // the map names one in between
    hear_others(bench);
    assert_int_equal(bench->coordinator.spared, node_bit(2));
    bench->voter.agreement.map.nodes[1].incarnation = 3;
    hear_others(bench);
    assert_int_equal(bench->coordinator.spared, 0);
}

// What a member said before power was lost may be read only now: beside a suspect, who counts is
// who is heard later than it takes a process to say that it is a new one.
TEST_WITH(test_coordinator__nobody_counts_beside_a_suspect_by_an_old_word, open_bench, close_bench)
{
    struct bench *bench = *state;
    static struct wants wants;
    uint64_t now_us = LONE_START_US;
    struct replica_set set = fixture_settled(node_bit(2) | node_bit(3));
    fixture_add_keyspace(&bench->voter.agreement.map, &set);
    hear_others(bench);
    wants_clear(&wants);
    wants_add_admit(&wants, &(struct want_admit){.store_id = FIXTURE_STORE_ID(3),
                                                 .incarnation = 2,
                                                 .claim = CLAIM_SUSPECT,
                                                 .level = LEVEL_OLDEST});
    wish(bench, &wants);
    tick(bench, now_us);
    assert_int_equal(bench->coordinator.spared, node_bit(2) | node_bit(3));
    now_us += 1000 * 1000;
    hear(bench, 2, LONE_START_US + 290 * 1000);
    wish(bench, &wants);
    tick(bench, LONE_START_US + 290 * 1000);
    assert_int_equal(bench->coordinator.spared, node_bit(2) | node_bit(3));
    assert_false(proposes(bench));
    hear(bench, 2, now_us);
    wish(bench, &wants);
    tick(bench, now_us);
    assert_int_equal(bench->coordinator.spared, node_bit(3));
    assert_true(proposes(bench));
}

// Returns whether the voter wants to mark node 3 as down, which reports that it does not hear the
// voter.
static bool excludes_for_a_broken_link(bool is_admitted)
{
    enum { END_US = 6 * 1000 * 1000, STEP_US = 100 * 1000 };
    void *state;
    (void)open_bench(&state);
    struct bench *bench = state;
    struct agreement *agreement = &bench->voter.agreement;
    struct health *health = &bench->coordinator.health;
    const struct replica_set set = fixture_settled(fixture_nodes(3));
    fixture_add_keyspace(&agreement->map, &set);
    agreement->identity.incarnation += !is_admitted;
    coordinator_on_map(&bench->coordinator, &agreement->map, 1);
    for (uint64_t now_us = 1; now_us < END_US; now_us += STEP_US) {
        for (node_id id = 1; id <= 3; id++) {
            const struct health_report report = {.unheard = id == 3 ? node_bit(LONE_SELF) : 0};
            hear(bench, id, now_us);
            contacts_on_sign(&agreement->contacts, id, CONTACT_LEASE_REQUEST, now_us);
            health_on_report(health, id, &report, now_us);
        }
        coordinator_watch(&bench->coordinator, agreement, now_us);
    }
    bool excludes = bench->coordinator.due.down == node_bit(3);
    (void)close_bench(&state);
    return excludes;
}

static bool excludes_before_its_admission(void)
{
    return excludes_for_a_broken_link(false);
}

TEST_WITH(test_coordinator__only_an_admitted_voter_excludes_members, NULL, broken_rule_mend)
{
    assert_true(excludes_for_a_broken_link(true));
    assert_false(excludes_before_its_admission());
    broken_rule_goes_wrong(RULE_EXCLUDE_ADMITTED, excludes_before_its_admission);
}
