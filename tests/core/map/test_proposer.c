#include "lone_voter.h"
#include "model/change.h"
#include "testing.h"

#define SECOND_US (1000 * 1000)

static void promise(struct lone_voter *voter, node_id from, uint64_t accepted_counter,
                    struct slice accepted)
{
    const struct ballot *ballot = &voter->agreement.ballot;
    uint64_t one = accepted_counter > 0 ? 1 : 0;
    lone_voter_tell(
        voter, from,
        (struct message){.kind = MESSAGE_PROMISE,
                         .promise = {ballot->counter, ballot->store_id, ballot->incarnation,
                                     accepted_counter, one, one, accepted}});
}

static void accepted(struct lone_voter *voter, node_id from)
{
    const struct ballot *ballot = &voter->agreement.ballot;
    lone_voter_tell(
        voter, from,
        (struct message){.kind = MESSAGE_ACCEPTED,
                         .accepted = {ballot->counter, ballot->store_id, ballot->incarnation}});
}

static uint32_t lease_of(struct slice map)
{
    struct cluster_map decoded;
    cluster_map_init(&decoded);
    assert_int_equal(cluster_map_decode(map, &decoded), ERR_OK);
    uint32_t mark = decoded.next_keyspace_id;
    cluster_map_release(&decoded);
    return mark;
}

TEST_WITH(test_proposer__decides_with_a_majority, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    assert_int_equal(lone_voter_sent(voter, 1, MESSAGE_PREPARE), 1);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
    promise(voter, 2, 0, slice_of(NULL, 0));
    promise(voter, 2, 0, slice_of(NULL, 0));
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_ACCEPT), 0);
    promise(voter, 3, 0, slice_of(NULL, 0));
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_ACCEPT), 1);
    accepted(voter, 3);
    accepted(voter, 3);
    assert_int_equal(voter->agreement.map.epoch, FIXTURE_EPOCH);
    accepted(voter, 1);
    assert_int_equal(voter->agreement.map.epoch, FIXTURE_EPOCH + 1);
    assert_int_equal(voter->agreement.map.next_keyspace_id, 7);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_MAP), 1);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_MAP), 1);
}

// Rule 72: all replicas must have the same batches before the parts of a shard can diverge.
TEST_WITH(test_proposer__a_primary_drains_before_its_shard_splits, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct replica_set set = fixture_settled(node_bit(2) | node_bit(3));
    struct cluster_map next;
    fixture_add_keyspace(&voter->agreement.map, &set);
    cluster_map_init(&next);
    cluster_map_copy(&next, &voter->agreement.map);
    next.epoch++;
    set.primary = set.target_primary = 3;
    fixture_set_slot(&next, next.keyspace_count - 1u, 0, &set);
    agreement_propose(&voter->agreement, &voter->effects, &next, 0, 0);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_RELEASE_WANT), 1);
    assert_true(voter->last.release_want.leaves);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PREPARE), 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PREPARE), 1);
    cluster_map_release(&next);
}

TEST_WITH(test_proposer__proposes_the_highest_acceptance, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    voter->agreement.counter_seen = 9;
    lone_voter_propose(voter, 7, NODE_NONE);
    struct buf higher;
    buf_init(&higher, CLUSTER_MAP_BYTES_MAX);
    buf_append_slice(&higher, lone_voter_bytes(voter, 8, NODE_NONE));
    promise(voter, 2, 4, buf_slice(&higher));
    promise(voter, 3, 3, lone_voter_bytes(voter, 9, NODE_NONE));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPT), 1);
    assert_int_equal(lease_of(voter->last.accept.map), 8);
    buf_release(&higher);
}

TEST_WITH(test_proposer__a_promise_of_nonsense_is_none, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    promise(voter, 2, 1, slice_of(NULL, 0));
    promise(voter, 2, 1, slice_of_text("no map"));
    voter->agreement.map.epoch += RAISED_EPOCH_MAX;
    struct slice skipping = lone_voter_bytes(voter, 8, NODE_NONE);
    voter->agreement.map.epoch -= RAISED_EPOCH_MAX;
    promise(voter, 2, 1, skipping);
    promise(voter, 1, 0, slice_of(NULL, 0));
    assert_int_equal(lone_voter_sent(voter, 1, MESSAGE_ACCEPT), 0);
    promise(voter, 3, 0, slice_of(NULL, 0));
    assert_int_equal(lone_voter_sent(voter, 1, MESSAGE_ACCEPT), 1);
    assert_int_equal(lease_of(voter->last.accept.map), 7);
}

TEST_WITH(test_proposer__asks_for_releases_first, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, 3);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_RELEASE_WANT), 1);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_RELEASE_WANT), 0);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    lone_voter_tell(voter, 3, (struct message){.kind = MESSAGE_RELEASE});
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
}

TEST_WITH(test_proposer__a_release_that_never_comes_is_abandoned, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, 3);
    assert_false(agreement_can_propose(&voter->agreement, LONE_START_US));
    agreement_tick(&voter->agreement, effects_at(&voter->effects, LONE_START_US + SECOND_US));
    assert_true(agreement_can_propose(&voter->agreement, LONE_START_US + 2 * SECOND_US));
}

// Who released for the first proposer may be another process by now.
TEST_WITH(test_proposer__asks_again_for_releases_of_what_it_adopts, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    promise(voter, 1, 0, slice_of(NULL, 0));
    promise(voter, 2, 1, lone_voter_bytes(voter, 8, 3));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPT), 1);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_RELEASE_WANT), 1);
}

// Proposes to shrink an in-sync set from nodes 2 and 3 to node 2.
static void propose_alone_now(struct lone_voter *voter, node_set unheard)
{
    struct replica_set set = fixture_settled(node_bit(2) | node_bit(3));
    struct cluster_map next;
    fixture_add_keyspace(&voter->agreement.map, &set);
    cluster_map_init(&next);
    cluster_map_copy(&next, &voter->agreement.map);
    next.epoch++;
    next.keyspaces[0].sets[0].in_sync = node_bit(2);
    agreement_propose(&voter->agreement, effects_at(&voter->effects, voter->now_us), &next, 0,
                      unheard);
    cluster_map_release(&next);
}

// Proposes the same step after all leases have expired.
static void propose_alone(struct lone_voter *voter, node_set unheard)
{
    lone_voter_pass(voter, 2 * SECOND_US);
    propose_alone_now(voter, unheard);
}

// Whoever stays has what those that go have, unless it has just lost it: so it says that it is
// there, and its next process cannot say so.
TEST_WITH(test_proposer__waits_for_a_word_of_whom_it_relies_on, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    propose_alone(voter, 0);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_RELEASE_WANT), 1);
    lone_voter_tell(voter, 3, (struct message){.kind = MESSAGE_RELEASE});
    lone_voter_tell_as(voter, 2, 2, (struct message){.kind = MESSAGE_RELEASE});
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
}

static void hear(struct lone_voter *voter, node_id member, uint64_t incarnation)
{
    agreement_hear(&voter->agreement, voter->now_us, member, incarnation);
}

// The restarted node may have lost its disk, so its earlier confirmation proves nothing (rule 36).
TEST_WITH(test_proposer__a_restart_voids_a_confirmation, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    assert_true(lone_voter_grants(voter, 3));
    propose_alone_now(voter, 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    hear(voter, 2, 2);
    lone_voter_tell(voter, 3, (struct message){.kind = MESSAGE_RELEASE});
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PREPARE), 0);
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
}

TEST_WITH(test_proposer__a_restart_voids_a_confirmation_during_prepare, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    propose_alone(voter, 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    hear(voter, 2, 1); // the process that confirmed
    hear(voter, 3, 2); // a node that need not confirm
    assert_int_equal(voter->agreement.phase, PROPOSER_PREPARING);
    hear(voter, 2, 2);
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
}

TEST_WITH(test_proposer__goes_on_without_a_word_of_who_is_not_heard, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    propose_alone(voter, node_bit(2));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
}

TEST_WITH(test_proposer__misses_whom_it_relied_on_in_vain, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    propose_alone(voter, 0);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us + SECOND_US));
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
    assert_int_equal(agreement_take_missed(&voter->agreement), node_bit(2));
}

// Takes the shrink to node 2 as far as the promises of a quorum.
static void prepare_shrink(struct lone_voter *voter)
{
    propose_alone(voter, 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    promise(voter, 1, 0, slice_of(NULL, 0));
    promise(voter, 3, 0, slice_of(NULL, 0));
}

static void confirm(struct lone_voter *voter, node_id from, uint64_t counter, uint64_t incarnation)
{
    lone_voter_tell(voter, from,
                    (struct message){.kind = MESSAGE_CONFIRM,
                                     .to_incarnation = incarnation,
                                     .confirm = {counter}});
}

TEST_WITH(test_proposer__needs_a_confirmation_of_its_ballot, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare_shrink(voter);
    struct ballot ballot = voter->agreement.ballot;
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_CONFIRM_WANT), 1);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_CONFIRM_WANT), 0);
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_RELEASE});
    confirm(voter, 2, ballot.counter - 1, ballot.incarnation);
    confirm(voter, 2, ballot.counter, ballot.incarnation - 1);
    confirm(voter, 3, ballot.counter, ballot.incarnation);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_ACCEPT), 0);
    confirm(voter, 2, ballot.counter, ballot.incarnation);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_ACCEPT), 1);
}

// The node has lost its disk since its release, so the map would drop the last copy.
TEST_WITH(test_proposer__abandons_an_unconfirmed_ballot, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare_shrink(voter);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us + SECOND_US));
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
    assert_int_equal(agreement_take_missed(&voter->agreement), node_bit(2));
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_ACCEPT), 0);
}

TEST_WITH(test_proposer__a_restart_voids_the_ballot_that_awaits_confirmation, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare_shrink(voter);
    hear(voter, 2, 2);
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
}

TEST_WITH(test_proposer__only_the_recorded_process_confirms, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    const struct message want = {.kind = MESSAGE_CONFIRM_WANT, .confirm_want = {5}};
    lone_voter_tell(voter, 2, want);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_CONFIRM), 1);
    assert_int_equal(voter->last.confirm.counter, 5);
    voter->agreement.identity.incarnation++;
    lone_voter_tell(voter, 3, want);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_CONFIRM), 0);
}

TEST_WITH(test_proposer__gives_way_and_comes_back_higher, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    lone_voter_tell(
        voter, 2, (struct message){.kind = MESSAGE_REFUSE, .refuse = {12, FIXTURE_STORE_ID(2), 1}});
    assert_false(agreement_can_propose(&voter->agreement, LONE_START_US));
    assert_true(agreement_can_propose(&voter->agreement, LONE_START_US + SECOND_US));
    lone_voter_forget(voter);
    voter->now_us += SECOND_US;
    lone_voter_propose(voter, 7, NODE_NONE);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
    assert_true(voter->last.prepare.counter > 12);
}

// After a crash of all voters, each one has the exit notices of the others until a map is decided.
TEST_WITH(test_proposer__yields_to_the_successor_of_an_exited_process, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    voter->agreement.grants.exited = node_bit(2);
    lone_voter_tell(
        voter, 2,
        (struct message){.kind = MESSAGE_PREPARE, .prepare = {5, FIXTURE_STORE_ID(2), 1}});
    assert_true(agreement_can_propose(&voter->agreement, LONE_START_US));
    lone_voter_tell_as(
        voter, 2, 2,
        (struct message){.kind = MESSAGE_PREPARE, .prepare = {6, FIXTURE_STORE_ID(2), 2}});
    assert_false(agreement_can_propose(&voter->agreement, LONE_START_US));
}

// A late reply to the rollback check can take the vote away from a node that is proposing (rule
// 33).
TEST_WITH(test_proposer__stops_when_the_node_must_abstain, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct agreement *agreement = &voter->agreement;
    lone_voter_propose(voter, 7, NODE_NONE);
    agreement_end_doubt(agreement, &voter->effects, 0);
    assert_int_equal(agreement->phase, PROPOSER_PREPARING);
    agreement_end_doubt(agreement, &voter->effects, agreement->map.epoch);
    assert_int_equal(agreement->phase, PROPOSER_IDLE);

    agreement_end_doubt(agreement, &voter->effects, 0);
    lone_voter_propose(voter, 7, NODE_NONE);
    agreement_doubt(agreement);
    assert_int_equal(agreement->phase, PROPOSER_IDLE);
}

// Answers to the rollback check can repeat faster than a slow disk stores the map.
TEST_WITH(test_proposer__stores_a_map_once_when_its_doubt_ends, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct agreement *agreement = &voter->agreement;
    agreement_doubt(agreement);
    agreement->kept_epoch--;
    agreement_end_doubt(agreement, &voter->effects, 0);
    size_t writes = voter->effects.write_count;
    assert_true(writes > 0);
    agreement_end_doubt(agreement, &voter->effects, 0);
    assert_int_equal(voter->effects.write_count, writes);
}

TEST_WITH(test_proposer__resends_to_who_is_silent, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    promise(voter, 2, 0, slice_of(NULL, 0));
    lone_voter_forget(voter);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, LONE_START_US + SECOND_US));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PREPARE), 1);
}

TEST_WITH(test_proposer__finishes_what_was_left_accepted, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct slice map = lone_voter_bytes(voter, 7, NODE_NONE);
    lone_voter_tell(
        voter, 2,
        (struct message){.kind = MESSAGE_ACCEPT, .accept = {5, FIXTURE_STORE_ID(2), 1, map}});
    lone_voter_forget(voter);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, LONE_START_US + SECOND_US / 2));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    assert_int_equal(voter->effects.wake_us, LONE_START_US + SECOND_US);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, LONE_START_US + SECOND_US));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
    assert_true(voter->last.prepare.counter > 5);
    promise(voter, 2, 0, slice_of(NULL, 0));
    promise(voter, 3, 0, slice_of(NULL, 0));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPT), 1);
    assert_int_equal(lease_of(voter->last.accept.map), 7);
}

TEST_WITH(test_proposer__old_answers_count_for_nothing, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_propose(voter, 7, NODE_NONE);
    struct message late = {.kind = MESSAGE_PROMISE,
                           .promise = {.counter = voter->agreement.ballot.counter,
                                       .store_id = FIXTURE_STORE_ID(1),
                                       .incarnation = 9}};
    lone_voter_tell(voter, 2, late);
    lone_voter_tell(voter, 3, late);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPT), 0);
    accepted(voter, 2);
    accepted(voter, 3);
    assert_int_equal(voter->agreement.map.epoch, FIXTURE_EPOCH);
}

TEST_WITH(test_proposer__maps_of_another_cluster_are_not_learned, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    voter->agreement.map.cluster.high++;
    struct slice foreign = lone_voter_bytes(voter, 7, NODE_NONE);
    voter->agreement.map.cluster.high--;
    lone_voter_tell(voter, 2, (struct message){.kind = MESSAGE_MAP, .map = {.map = foreign}});
    assert_int_equal(voter->agreement.map.epoch, FIXTURE_EPOCH);
    assert_true(voter->agreement.foreign_seen);
}

// Who is insisted on is not waited for long: it may be dead. What it was granted runs out, for this
// voter refuses it from now on.
TEST_WITH(test_proposer__does_not_wait_for_who_is_insisted_on, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_pass(voter, 2 * SECOND_US);
    assert_true(lone_voter_grants(voter, 3));
    lone_voter_insist(voter, 7, 3);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_RELEASE_WANT), 1);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us + SECOND_US / 20));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
    assert_int_equal(agreement_take_missed(&voter->agreement), 0);
}

// By its own account nothing that was granted still runs: there is nothing to wait for.
TEST_WITH(test_proposer__does_not_wait_for_who_holds_no_grant, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_pass(voter, 2 * SECOND_US);
    lone_voter_insist(voter, 7, 3);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 1);
}

// Who is not insisted on keeps its lease as long as it does not release.
TEST_WITH(test_proposer__gives_up_on_a_live_node_that_does_not_release, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_pass(voter, 2 * SECOND_US);
    assert_true(lone_voter_grants(voter, 3));
    lone_voter_propose(voter, 7, 3);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us + SECOND_US / 20));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PREPARE), 0);
    agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us + SECOND_US / 2));
    assert_int_equal(voter->agreement.phase, PROPOSER_IDLE);
    assert_int_equal(agreement_take_missed(&voter->agreement), node_bit(3));
    assert_int_equal(agreement_take_missed(&voter->agreement), 0);
    assert_true(lone_voter_grants(voter, 3));
}

// Voters stay silent until what they granted has run out: they are asked often enough to know soon.
TEST_WITH(test_proposer__asks_often_whom_it_insists_with, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_pass(voter, 2 * SECOND_US);
    lone_voter_insist(voter, 7, 3);
    promise(voter, 2, 0, slice_of(NULL, 0));
    promise(voter, 3, 0, slice_of(NULL, 0));
    lone_voter_forget(voter);
    unsigned asked = 0;
    for (unsigned i = 0; i < 20; i++) {
        lone_voter_pass(voter, SECOND_US / 20);
        agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us));
        asked += lone_voter_sent(voter, 2, MESSAGE_ACCEPT);
        lone_voter_forget(voter);
    }
    assert_in_range(asked, 15, 20);
}

// What it adopts may restrict somebody who is silent now: it is not waited for either.
TEST_WITH(test_proposer__insists_on_whom_an_adopted_value_restricts, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    lone_voter_pass(voter, 2 * SECOND_US);
    assert_true(lone_voter_grants(voter, 3));
    lone_voter_propose(voter, 7, NODE_NONE);
    promise(voter, 1, 0, slice_of(NULL, 0));
    promise(voter, 2, 1, lone_voter_bytes(voter, 8, 3));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPT), 1);
    assert_int_equal(lease_of(voter->last.accept.map), 8);
    lone_voter_forget(voter);
    for (unsigned i = 0; i < 20; i++) {
        lone_voter_pass(voter, SECOND_US / 20);
        agreement_tick(&voter->agreement, effects_at(&voter->effects, voter->now_us));
    }
    assert_true(lone_voter_sent(voter, 2, MESSAGE_ACCEPT) >= 15);
    assert_true(lone_voter_sent(voter, 3, MESSAGE_RELEASE_WANT) >= 15);
}
