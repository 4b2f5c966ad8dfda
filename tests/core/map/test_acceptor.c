#include "core/map/voter_store.h"
#include "lone_voter.h"
#include "testing.h"

static void prepare(struct lone_voter *voter, node_id from, uint64_t counter)
{
    lone_voter_tell(
        voter, from,
        (struct message){.kind = MESSAGE_PREPARE, .prepare = {counter, FIXTURE_STORE_ID(from), 1}});
}

static void release_as(struct lone_voter *voter, node_id from, uint64_t incarnation)
{
    lone_voter_tell_as(voter, from, incarnation, (struct message){.kind = MESSAGE_RELEASE});
}

TEST_WITH(test_acceptor__answers_only_after_the_sync, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare(voter, 2, 1);
    assert_int_equal(voter->effects.send_count, 0);
    assert_true(voter->effects.write_count > 0);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PROMISE), 1);
    lone_voter_forget(voter);
    lone_voter_accept(voter, 2, 1, lone_voter_bytes(voter, 7, NODE_NONE));
    assert_int_equal(voter->effects.send_count, 0);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_ACCEPTED), 1);
}

TEST_WITH(test_acceptor__an_older_sync_answers_nothing, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    uint64_t before = effects_token(&voter->effects, EFFECT_VOTER);
    prepare(voter, 2, 1);
    agreement_on_synced(&voter->agreement, &voter->effects, before);
    assert_int_equal(voter->effects.send_count, 0);
}

static enum err get_last_write(void *self, enum store_table table, struct slice key,
                               struct slice *out, const struct store_mode *mode)
{
    const struct effects *effects = self;
    (void)mode;
    for (size_t i = effects->write_count; i-- > 0;) {
        const struct effect_write *write = &effects->writes[i];
        *out = effects_bytes(effects, write->value);
        if (write->table == table && slice_equal(effects_bytes(effects, write->key), key))
            return ERR_OK;
    }
    return ERR_NOT_FOUND;
}

TEST_WITH(test_acceptor__a_late_answer_to_the_rollback_check_keeps_the_stored_vote, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    const struct store_ops ops = {.get = get_last_write};
    const struct store disk = {.ops = &ops, .self = &voter->effects};
    struct acceptor_state stored;
    voter->agreement.kept_epoch--; // the map is not synced yet
    lone_voter_accept(voter, 2, 4, lone_voter_bytes(voter, 7, NODE_NONE));
    agreement_end_doubt(&voter->agreement, &voter->effects, 0);
    assert_int_equal(voter_store_acceptor(&disk, &stored), ERR_OK);
    assert_int_equal(stored.promised.counter, 4);
    assert_int_equal(stored.accepted.counter, 4);
}

TEST_WITH(test_acceptor__refuses_lower_ballots, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare(voter, 3, 5);
    lone_voter_sync(voter);
    lone_voter_forget(voter);
    prepare(voter, 2, 5);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_REFUSE), 1);
    assert_int_equal(voter->last.refuse.counter, 5);
    assert_int_equal(voter->last.refuse.store_id, FIXTURE_STORE_ID(3));
    lone_voter_accept(voter, 2, 4, lone_voter_bytes(voter, 7, NODE_NONE));
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_REFUSE), 2);
    lone_voter_sync(voter);
    assert_int_equal(voter->effects.send_count, 0);
}

TEST_WITH(test_acceptor__a_promise_that_was_outbid_is_void, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    prepare(voter, 2, 1);
    prepare(voter, 3, 2);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PROMISE), 0);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PROMISE), 1);
}

TEST_WITH(test_acceptor__promises_with_what_it_accepted, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct slice map = lone_voter_bytes(voter, 7, NODE_NONE);
    assert_true(lone_voter_accepts(voter, 2, 3, map));
    prepare(voter, 3, 4);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 3, MESSAGE_PROMISE), 1);
    assert_int_equal(voter->last.promise.accepted_counter, 3);
    assert_int_equal(voter->last.promise.accepted_store_id, FIXTURE_STORE_ID(2));
    assert_true(slice_equal(voter->last.promise.accepted, map));
}

TEST_WITH(test_acceptor__takes_nothing_illegal, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    assert_false(lone_voter_accepts(voter, 2, 1, slice_of_text("no map")));
    assert_false(lone_voter_accepts(voter, 2, 1, slice_of(NULL, 0)));
    voter->agreement.map.epoch += RAISED_EPOCH_MAX;
    struct slice skipping = lone_voter_bytes(voter, 7, NODE_NONE);
    voter->agreement.map.epoch -= RAISED_EPOCH_MAX;
    assert_false(lone_voter_accepts(voter, 2, 1, skipping));
    assert_int_equal(voter->agreement.accepted.counter, 0);
}

TEST_WITH(test_acceptor__restricts_only_who_released, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct slice map = lone_voter_bytes(voter, 7, 3);
    assert_false(lone_voter_accepts(voter, 2, 1, map));
    release_as(voter, 2, 1);
    assert_false(lone_voter_accepts(voter, 2, 1, map));
    release_as(voter, 3, 0);
    assert_false(lone_voter_accepts(voter, 2, 1, map));
    release_as(voter, 3, 1);
    assert_true(lone_voter_accepts(voter, 2, 1, map));
}

TEST_WITH(test_acceptor__a_later_process_releases_for_the_one_before, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    release_as(voter, 3, 2);
    assert_true(lone_voter_accepts(voter, 2, 1, lone_voter_bytes(voter, 7, 3)));
}

TEST_WITH(test_acceptor__a_release_binds_one_epoch_only, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    release_as(voter, 3, 1);
    struct message message = {.kind = MESSAGE_MAP,
                              .map = {.map = lone_voter_bytes(voter, 7, NODE_NONE)}};
    lone_voter_tell(voter, 2, message);
    assert_int_equal(voter->agreement.map.epoch, FIXTURE_EPOCH + 1);
    assert_false(lone_voter_accepts(voter, 2, 1, lone_voter_bytes(voter, 8, 3)));
}

TEST_WITH(test_acceptor__takes_again_what_it_took_before_a_restart, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct slice map = lone_voter_bytes(voter, 7, 3);
    struct acceptor_state acceptor = {.base_epoch = FIXTURE_EPOCH,
                                      .promised = {4, FIXTURE_STORE_ID(2), 1},
                                      .accepted = {3, FIXTURE_STORE_ID(2), 1},
                                      .accepted_map = map};
    lone_voter_restart(voter, 2, &acceptor);
    prepare(voter, 2, 3);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_REFUSE), 1);
    assert_true(lone_voter_accepts(voter, 2, 5, map));
    // The release itself is forgotten.
    assert_false(lone_voter_accepts(voter, 2, 6, lone_voter_bytes(voter, 8, 3)));
}

TEST_WITH(test_acceptor__state_of_another_epoch_is_nothing, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct acceptor_state acceptor = {.base_epoch = FIXTURE_EPOCH - 1,
                                      .promised = {4, FIXTURE_STORE_ID(2), 1}};
    lone_voter_restart(voter, 2, &acceptor);
    assert_true(lone_voter_accepts(voter, 2, 1, lone_voter_bytes(voter, 7, NODE_NONE)));
}

// Its store was put back to an older state: what it promised since is forgotten.
TEST_WITH(test_acceptor__a_store_that_went_back_has_no_vote, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    voter->agreement.map.nodes[0].incarnation = 3;
    lone_voter_restart(voter, 2, NULL);
    prepare(voter, 2, 1);
    lone_voter_sync(voter);
    assert_int_equal(voter->effects.send_count, 0);
    lone_voter_restart(voter, 3, NULL);
    prepare(voter, 2, 1);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PROMISE), 1);
}

TEST_WITH(test_acceptor__strangers_and_other_epochs_are_not_heard, lone_voter_open,
          lone_voter_close)
{
    struct lone_voter *voter = *state;
    struct message message = {.kind = MESSAGE_PREPARE, .prepare = {1, 2, 1}};
    lone_voter_tell(voter, 9, message);
    message.epoch = FIXTURE_EPOCH - 1;
    agreement_on_message(&voter->agreement, effects_at(&voter->effects, LONE_START_US),
                         FIXTURE_STORE_ID(2), &message);
    message.epoch = FIXTURE_EPOCH + 1;
    agreement_on_message(&voter->agreement, effects_at(&voter->effects, LONE_START_US),
                         FIXTURE_STORE_ID(2), &message);
    lone_voter_sync(voter);
    assert_int_equal(voter->effects.send_count, 0);
    assert_int_equal(voter->agreement.promised.counter, 0);
}

TEST_WITH(test_acceptor__answers_repeats_during_a_sync_once, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    for (unsigned i = 0; i < 2 * DEFERRED_ANSWERS_MAX; i++)
        prepare(voter, 2, 1);
    lone_voter_sync(voter);
    assert_int_equal(lone_voter_sent(voter, 2, MESSAGE_PROMISE), 1);
}

TEST_WITH(test_acceptor__bounds_what_waits_for_a_sync, lone_voter_open, lone_voter_close)
{
    struct lone_voter *voter = *state;
    for (unsigned counter = 1; counter <= 2 * DEFERRED_ANSWERS_MAX; counter++)
        prepare(voter, 2, counter);
    assert_int_equal(voter->agreement.deferred_count, DEFERRED_ANSWERS_MAX);
}
