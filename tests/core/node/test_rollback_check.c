// A node that is started on an older copy of its own directory, and one that was only killed.

#include "broken_rule.h"
#include "node_bench.h"
#include "testing.h"

static struct memory_disk copies[EFFECT_STORE_COUNT];

// Of a node at rest: nothing is in flight in it.
static void copy_out(struct node_bench *bench, unsigned number)
{
    node_bench_run(bench, BENCH_SECOND);
    node_bench_copy_stores(bench, number, copies);
}

// The node is killed, and started on the copy.
static void put_back(struct node_bench *bench, unsigned number)
{
    if (bench->nodes[number].node != NULL)
        node_bench_kill(bench, number);
    node_bench_start_from(bench, number, copies);
}

static int release_copies(void **state)
{
    for (unsigned store = 0; store < EFFECT_STORE_COUNT; store++)
        memory_disk_release(&copies[store]);
    return broken_rule_mend(state);
}

static void put_ok(struct node_bench *bench, unsigned number, const char *value)
{
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, number, "a", value)), ERR_OK);
}

// What a linearizable read at this very node gives, once it answers.
static bool reads(struct node_bench *bench, unsigned number, const char *value)
{
    uint64_t read = node_bench_read(bench, number, "a", CONSISTENCY_STRONG);
    return node_bench_await(bench, read) == ERR_OK && node_bench_gave(bench, read, value);
}

// Whether the lists name the node in each map from now on.
static bool stays_in_sync(struct node_bench *bench, unsigned number)
{
    bool stays = true;
    for (unsigned i = 0; i < 300; i++) {
        node_bench_run(bench, 10 * BENCH_MS);
        const struct cluster_map *map = node_map(bench->nodes[1].node);
        stays &= node_set_has(map_keyspace_slot(&map->keyspaces[0], 0)->in_sync, (node_id)number);
    }
    return stays;
}

// Node 3 dies before it hears of the commit, so a write intent names the record.
static bool a_damaged_tail_counts_as_complete(void)
{
    struct node_bench *bench = node_bench_new(3);
    const char *key = node_bench_key_of(bench, 1);
    struct store_key name;
    store_key_of_key(&name, 0, slice_of_text(key));
    bench->lost_kind = MESSAGE_BATCH_COMMIT;
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, 1, key, "1")), ERR_OK);
    node_bench_kill(bench, 3);
    bench->lost_kind = MESSAGE_DIGESTS; // a learner stays one
    memory_disk_find(&bench->nodes[3].disks[EFFECT_DATA], STORE_RECORDS, store_key_slice(&name))
        ->is_corrupt = true;
    node_bench_start(bench, 3);
    bool stays = stays_in_sync(bench, 3);
    node_bench_free(bench);
    return stays;
}

TEST_WITH(test_rollback_check__a_node_with_a_damaged_tail_catches_up, NULL, broken_rule_mend)
{
    assert_false(a_damaged_tail_counts_as_complete());
    broken_rule_goes_wrong(RULE_DOUBT_TAIL, a_damaged_tail_counts_as_complete);
}

static bool an_old_copy_is_not_repaired(void)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "old");
    copy_out(bench, 3);
    put_ok(bench, 1, "new");
    put_back(bench, 3);
    node_bench_run(bench, BENCH_SECOND);
    bool stale = !reads(bench, 3, "new");
    node_bench_free(bench);
    return stale;
}

TEST_WITH(test_rollback_check__an_older_copy_answers_with_what_the_others_know, NULL,
          release_copies)
{
    assert_false(an_old_copy_is_not_repaired());
    (void)broken_rule_goes_wrong(RULE_KNOWN_DATA, an_old_copy_is_not_repaired);
}

// Only node 1 knows that node 3 lacks a write. It tells node 3, and both are killed before a map
// admits node 3.
static bool a_restart_hides_a_detected_rollback(void)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "old");
    copy_out(bench, 3);
    node_bench_kill(bench, 2);
    node_bench_run(bench, 5 * BENCH_SECOND);
    put_ok(bench, 1, "new");
    bench->lost_kind = MESSAGE_PREPARE;
    put_back(bench, 3);
    node_bench_run(bench, 500 * BENCH_MS);
    node_bench_kill(bench, 1);
    node_bench_kill(bench, 3);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_start(bench, 2);
    node_bench_start(bench, 3);
    node_bench_run(bench, 5 * BENCH_SECOND);
    bool is_hidden = node_bench_status(bench, 3).serving;
    node_bench_start(bench, 1);
    node_bench_run(bench, 5 * BENCH_SECOND);
    if (!is_hidden) {
        assert_true(reads(bench, 3, "new"));
        // The rollback no longer counts against the node once it has been admitted.
        node_bench_kill(bench, 3);
        node_bench_start(bench, 3);
        assert_true(stays_in_sync(bench, 3));
    }
    node_bench_free(bench);
    return is_hidden;
}

TEST_WITH(test_rollback_check__a_detected_rollback_outlasts_a_restart, NULL, release_copies)
{
    assert_false(a_restart_hides_a_detected_rollback());
    broken_rule_goes_wrong(RULE_SAVE_ROLLBACK, a_restart_hides_a_detected_rollback);
}

// Its next incarnation is the one that the map names already.
TEST_WITH(test_rollback_check__two_starts_from_one_copy_are_two_processes, NULL, release_copies)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "old");
    copy_out(bench, 3);
    for (unsigned i = 0; i < 3; i++) {
        char value[2] = {(char)('0' + i), '\0'};
        put_back(bench, 3);
        node_bench_run(bench, 3 * BENCH_SECOND);
        put_ok(bench, 1, value);
        put_back(bench, 3);
        assert_true(reads(bench, 3, value));
    }
    node_bench_free(bench);
}

// All were stopped, and what the others had heard is on their disks.
TEST_WITH(test_rollback_check__others_remember_over_a_restart, NULL, release_copies)
{
    for (unsigned old = 1; old <= 3; old++) {
        struct node_bench *bench = node_bench_new(3);
        put_ok(bench, 1, "old");
        copy_out(bench, old);
        put_ok(bench, 1, "new");
        node_bench_run(bench, 2 * BENCH_SECOND);
        for (unsigned number = 1; number <= 3; number++)
            node_bench_kill(bench, number);
        put_back(bench, old);
        node_bench_run(bench, 2 * BENCH_SECOND);
        for (unsigned number = 1; number <= 3; number++)
            if (number != old)
                node_bench_start(bench, number);
        node_bench_run(bench, 3 * BENCH_SECOND);
        assert_true(reads(bench, old, "new"));
        assert_true(node_bench_status(bench, old).is_old_copy);
        node_bench_free(bench);
    }
}

// A restart costs no sync, whoever else is restarted.
TEST_WITH(test_rollback_check__a_node_that_was_only_killed_stays_in_sync, NULL, release_copies)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "old");
    node_bench_kill(bench, 3);
    node_bench_start(bench, 3);
    assert_true(stays_in_sync(bench, 3));
    assert_false(node_bench_status(bench, 3).is_old_copy);
    put_ok(bench, 1, "new");
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    for (unsigned number = 1; number <= 3; number++)
        node_bench_start(bench, number);
    assert_true(stays_in_sync(bench, 3));
    assert_true(stays_in_sync(bench, 2));
    assert_true(reads(bench, 3, "new"));
    node_bench_free(bench);
}

// The only one that is left gives up nothing, whatever copy it is.
TEST_WITH(test_rollback_check__who_is_alone_serves_what_it_has, NULL, release_copies)
{
    struct node_bench *bench = node_bench_new(1);
    put_ok(bench, 1, "old");
    copy_out(bench, 1);
    put_ok(bench, 1, "new");
    put_back(bench, 1);
    assert_true(reads(bench, 1, "old"));
    node_bench_free(bench);
}

// Node 3 may have voted on the successor of the newest map, and has forgotten it; node 2, which may
// know of one, is away.
static bool a_forgetful_voter_votes(void)
{
    struct node_bench *bench = node_bench_new(3);
    copy_out(bench, 3);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_int_equal(node_bench_await(bench, node_bench_change(bench, 1, CHANGE_FAIL, 2)), ERR_OK);
    node_bench_run(bench, 2 * BENCH_SECOND);
    node_bench_kill(bench, 2);
    put_back(bench, 3);
    uint64_t epoch = node_map(bench->nodes[1].node)->epoch;
    node_bench_run(bench, 5 * BENCH_SECOND);
    bool voted = node_map(bench->nodes[1].node)->epoch > epoch;
    // Once all other voters have told what they know, there is nothing that it could contradict.
    node_bench_start(bench, 2);
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_true(node_map(bench->nodes[1].node)->epoch > epoch);
    assert_true(node_bench_status(bench, 3).serving);
    node_bench_free(bench);
    return voted;
}

TEST_WITH(test_rollback_check__an_older_copy_does_not_vote_again, NULL, release_copies)
{
    assert_false(a_forgetful_voter_votes());
    (void)broken_rule_goes_wrong(RULE_KNOWN_VOTES, a_forgetful_voter_votes);
}

static void hear(struct node_bench *bench, unsigned number, unsigned from, struct message *message)
{
    struct buf bytes;
    buf_init(&bytes, MESSAGE_BYTES_MAX);
    message_encode(&bytes, message);
    node_step(bench->nodes[number].node,
              &(struct node_event){.kind = NODE_EVENT_MESSAGE,
                                   .now_us = bench->now_us,
                                   .peer = BENCH_STORE_ID(from),
                                   .message = buf_slice(&bytes)},
              &bench->nodes[number].effects);
    buf_release(&bytes);
}

// It had asked to be named before it was killed, by a number above those of the copy.
TEST_WITH(test_rollback_check__a_former_process_that_is_named_late_is_outdone, NULL, release_copies)
{
    struct node_bench *bench = node_bench_new(3);
    struct cluster_map late;
    struct buf bytes;
    copy_out(bench, 3);
    bench->lost_kind = MESSAGE_PREPARE;
    put_back(bench, 3);
    node_bench_run(bench, 500 * BENCH_MS);
    cluster_map_init(&late);
    cluster_map_copy(&late, node_map(bench->nodes[1].node));
    late.epoch++;
    uint64_t incarnation = late.nodes[2].incarnation += 5;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&bytes, &late);
    struct message map = {.kind = MESSAGE_MAP, .epoch = late.epoch, .map = {buf_slice(&bytes)}};
    for (unsigned number = 1; number <= 3; number++)
        hear(bench, number, number % 3 + 1, &map);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_true(cluster_map_node(node_map(bench->nodes[1].node), 3)->incarnation > incarnation);
    assert_true(node_bench_status(bench, 3).serving);
    buf_release(&bytes);
    cluster_map_release(&late);
    node_bench_free(bench);
}

// Returns a cluster in which node 3 has restarted and finished its rollback check, but cannot be
// admitted.
static struct node_bench *await_admission(void)
{
    struct node_bench *bench = node_bench_new(3);
    bench->lost_kind = MESSAGE_PREPARE;
    node_bench_kill(bench, 3);
    node_bench_start(bench, 3);
    node_bench_run(bench, 500 * BENCH_MS);
    return bench;
}

// Node 1 replies once more to the rollback check, from a map `ahead` epochs later. It reports that
// node 3 has stored a later map than the one that node 3 started with.
static void hear_late_reply(struct node_bench *bench, uint64_t ahead)
{
    const struct cluster_map *map = node_map(bench->nodes[3].node);
    struct message past = {.kind = MESSAGE_PAST,
                           .epoch = map->epoch + ahead,
                           .from_incarnation = cluster_map_node(map, 1)->incarnation,
                           .past = {.kept = map->epoch + 1}};
    hear(bench, 3, 1, &past);
}

static bool a_late_reply_shows_an_old_copy(uint64_t ahead)
{
    struct node_bench *bench = await_admission();
    hear_late_reply(bench, ahead);
    bool is_old_copy = node_bench_status(bench, 3).is_old_copy;
    node_bench_free(bench);
    return is_old_copy;
}

// A member whose map is newer may have admitted this process, and then reports its own progress.
TEST(test_rollback_check__a_process_does_not_mistake_its_own_progress_for_a_rollback)
{
    assert_true(a_late_reply_shows_an_old_copy(0));
    assert_false(a_late_reply_shows_an_old_copy(2));
}

// Node 3 is an old copy, all voters have replied to it, and no map can be decided without its vote.
static bool an_old_copy_votes_after_a_reply(uint64_t ahead)
{
    struct node_bench *bench = await_admission();
    uint64_t epoch = node_map(bench->nodes[1].node)->epoch;
    hear_late_reply(bench, 0);
    hear_late_reply(bench, ahead);
    node_bench_kill(bench, 2);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_run(bench, 5 * BENCH_SECOND);
    bool has_voted = node_map(bench->nodes[1].node)->epoch > epoch;
    node_bench_free(bench);
    return has_voted;
}

// A forgotten vote may have decided the newer map.
TEST(test_rollback_check__an_old_copy_abstains_while_a_member_has_a_newer_map)
{
    assert_true(an_old_copy_votes_after_a_reply(0));
    assert_false(an_old_copy_votes_after_a_reply(1));
}

// Node 2 tells node 3 of a vote and dies. Together with a vote that node 3 has forgotten, it may
// have decided the next map.
static bool a_reported_vote_is_overruled(void)
{
    struct node_bench *bench = await_admission();
    struct cluster_map next;
    struct buf bytes;
    cluster_map_init(&next);
    cluster_map_copy(&next, node_map(bench->nodes[3].node));
    struct message vote = {.kind = MESSAGE_PAST_VOTE,
                           .epoch = next.epoch++,
                           .from_incarnation = next.nodes[1].incarnation};
    next.time_limit_ms = 4321;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&bytes, &next);
    vote.past_vote = (struct message_past_vote){.accepted_counter = 1,
                                                .accepted_store_id = BENCH_STORE_ID(3),
                                                .accepted = buf_slice(&bytes)};
    hear(bench, 3, 2, &vote);
    node_bench_kill(bench, 2);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_run(bench, 5 * BENCH_SECOND);
    const struct cluster_map *map = node_map(bench->nodes[1].node);
    assert_true(map->epoch >= next.epoch);
    bool is_overruled = map->time_limit_ms != next.time_limit_ms;
    buf_release(&bytes);
    cluster_map_release(&next);
    node_bench_free(bench);
    return is_overruled;
}

TEST_WITH(test_rollback_check__a_restarted_voter_relays_the_votes_of_the_others, NULL,
          broken_rule_mend)
{
    assert_false(a_reported_vote_is_overruled());
    broken_rule_goes_wrong(RULE_RELAY_VOTE, a_reported_vote_is_overruled);
}

// The request to be admitted with complete data may still be granted, so the process must no longer
// be the one that made it.
TEST(test_rollback_check__late_proof_of_missing_data_changes_the_incarnation)
{
    struct node_bench *bench = await_admission();
    const struct cluster_map *map = node_map(bench->nodes[3].node);
    uint64_t before = node_bench_status(bench, 3).incarnation;
    struct message past = {
        .kind = MESSAGE_PAST,
        .epoch = map->epoch,
        .from_incarnation = cluster_map_node(map, 1)->incarnation,
        .past = {.incarnation = cluster_map_node(map, 3)->incarnation, .token = 1000000}};
    hear(bench, 3, 1, &past);
    assert_true(node_bench_status(bench, 3).incarnation > before);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_true(node_bench_status(bench, 3).serving);
    node_bench_free(bench);
}

// Node 1 hears from node 3 that it has more than it will have for long: as if that one had been set
// back since, memory and all.
TEST_WITH(test_rollback_check__a_process_that_went_back_ends, NULL, release_copies)
{
    struct node_bench *bench = node_bench_new(3);
    const struct cluster_map *map = node_map(bench->nodes[1].node);
    struct message ping = {.kind = MESSAGE_PING,
                           .epoch = map->epoch,
                           .from_incarnation = cluster_map_node(map, 3)->incarnation,
                           .durable = 1000000};
    node_bench_run(bench, BENCH_SECOND);
    assert_false(node_went_back(bench->nodes[3].node));
    hear(bench, 1, 3, &ping);
    node_bench_run(bench, BENCH_SECOND);
    assert_true(node_went_back(bench->nodes[3].node));
    assert_false(node_went_back(bench->nodes[1].node));
    assert_false(node_went_back(bench->nodes[2].node));
    node_bench_free(bench);
}
