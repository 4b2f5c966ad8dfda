// The outcomes of a first-wins keyspace (rule R30), and the log that stores them (rule R31).
#include "core/first_wins/decisions.h"
#include "core/space/outcome.h"
#include "gossip_bench.h"
#include "testing.h"

// A, B and C are the voters, and A is the first primary.
enum { A, B, C, VAN, PEERS };
enum { HOLD_MS = 10000, LARGE_BYTES = 8000 };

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

// --- replies that wait (rules R52 and R53)

static int set_up_waiting(void **state)
{
    set_up(state);
    struct gossip_bench *bench = *state;
    for (unsigned i = 0; i < 2; i++) {
        bench->maps[i].level = LEVEL_KNOWN;
        bench->maps[i].lease_ms = LEASE_MS_DEFAULT;
    }
    for (unsigned peer = A; peer < PEERS; peer++)
        bench->peers[peer].effects.level = LEVEL_KNOWN;
    return 0;
}

static void expect_reply_after(struct gossip_bench *bench, size_t reply, uint64_t pass_us,
                               enum err error)
{
    gossip_bench_run(bench, pass_us);
    assert_int_equal(bench->replies[reply].error, error);
}

TEST_WITH(test_decisions__a_member_waits_until_a_second_one_has_synced, set_up_waiting, tear_down)
{
    struct gossip_bench *bench = *state;
    bench->peers[A].holds = bench->peers[C].holds = true;
    size_t reply = gossip_bench_put(bench, B, SEAT, "Anna");
    expect_reply_after(bench, reply, 500 * MS, ERR_COUNT);
    gossip_bench_sync(bench, A);
    expect_reply_after(bench, reply, 50 * MS, ERR_OK);
}

TEST_WITH(test_decisions__a_refused_copy_goes_to_another_member, set_up_waiting, tear_down)
{
    struct gossip_bench *bench = *state;
    gossip_bench_space(bench, C)->room_low = true;
    expect_reply_after(bench, gossip_bench_put(bench, B, SEAT, "Anna"), 150 * MS, ERR_OK);
    assert_string_equal(gossip_bench_read(bench, A, SEAT), "Anna");
}

TEST_WITH(test_decisions__a_lone_member_waits_for_at_most_a_lease, set_up_waiting, tear_down)
{
    struct gossip_bench *bench = *state;
    gossip_bench_isolate(bench, B, true);
    size_t reply = gossip_bench_put(bench, B, SEAT, "Anna");
    expect_reply_after(bench, reply, 900 * MS, ERR_COUNT);
    expect_reply_after(bench, reply, 200 * MS, ERR_OK);
    gossip_bench_core(bench, B)->unavailable_members = node_bit(A + 1) | node_bit(C + 1);
    expect_reply_after(bench, gossip_bench_put(bench, B, SEAT, "Bruno"), 50 * MS, ERR_OK);
}

TEST_WITH(test_decisions__a_roaming_peer_waits_for_no_copy, set_up_waiting, tear_down)
{
    gossip_bench_isolate(*state, VAN, true);
    expect_reply_after(*state, gossip_bench_put(*state, VAN, SEAT, "Anna"), 50 * MS, ERR_OK);
}

static size_t book(struct gossip_bench *bench, unsigned peer, const char *key,
                   enum outcome_wait wait)
{
    const struct request request = {.kind = REQUEST_PUT,
                                    .key = slice_of_text(key),
                                    .value = slice_of_text("booked"),
                                    .outcome_wait = wait,
                                    .item.condition = CONDITION_ABSENT};
    return gossip_bench_ask(bench, peer, &request);
}

TEST_WITH(test_decisions__one_of_four_bookings_succeeds_at_once, set_up_waiting, tear_down)
{
    struct gossip_bench *bench = *state;
    size_t replies[PEERS];
    gossip_bench_replica(bench, A)->setting.stability_ms = 60000;
    gossip_bench_run(bench, SETTLE_US);
    for (unsigned peer = A; peer < PEERS; peer++)
        replies[peer] = book(bench, peer, SEAT, OUTCOME_WAIT_IF_CONNECTED);
    expect_reply_after(bench, replies[A], SECOND, ERR_OK);
    assert_true(bench->replies[replies[A]].is_stable);
    for (unsigned peer = B; peer < PEERS; peer++) {
        const struct gossip_bench_reply *reply = &bench->replies[replies[peer]];
        assert_int_equal(reply->error, ERR_MISMATCH);
        assert_int_equal(stamp_compare(reply->stamp, bench->replies[replies[A]].stamp), 0);
    }
}

TEST_WITH(test_decisions__only_the_first_offline_booking_waits, set_up_waiting, tear_down)
{
    struct gossip_bench *bench = *state;
    gossip_bench_isolate(bench, VAN, true);
    size_t first = book(bench, VAN, "1A", OUTCOME_WAIT_IF_CONNECTED);
    expect_reply_after(bench, first, 1100 * MS, ERR_OK);
    assert_false(bench->replies[first].is_stable);
    expect_reply_after(bench, book(bench, VAN, "2B", OUTCOME_WAIT_IF_CONNECTED), 50 * MS, ERR_OK);
    expect_reply_after(bench, book(bench, VAN, "3C", OUTCOME_WAIT_ALWAYS), 0, ERR_CUT_OFF);
    gossip_bench_isolate(bench, VAN, false);
    gossip_bench_run(bench, 20 * SECOND);
    size_t last = book(bench, VAN, "3C", OUTCOME_WAIT_ALWAYS);
    expect_reply_after(bench, last, SECOND, ERR_OK);
    assert_true(bench->replies[last].is_stable);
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

// Leaves the van with one decision of a batch, and starts a backup there. Returns its reply.
static size_t back_up_half_a_batch(struct gossip_bench *bench)
{
    struct operation decision = {.dot = {7, 2},
                                 .counter = 1,
                                 .dead = true,
                                 .key = slice_of_text(SEAT),
                                 .awaits_checkpoint = true};
    struct buf bytes;
    buf_init(&bytes, OPERATION_HEADER_BYTES_MAX);
    operation_encode(&bytes, &decision, OPERATION_DELETE);
    struct message rumor = {
        .kind = MESSAGE_RUMOR_OPERATIONS,
        .rumor_operations = {gossip_bench_space(bench, VAN)->id, buf_slice(&bytes)}};
    gossip_bench_deliver(bench, A, VAN, &rumor);
    buf_release(&bytes);
    size_t reply = gossip_bench_ask(
        bench, VAN, &(struct request){.kind = REQUEST_EXPORT, .bundle.restores = true});
    gossip_bench_run(bench, 3 * SETTLE_US);
    return reply;
}

TEST_WITH(test_decisions__a_backup_waits_for_a_checkpoint, set_up, tear_down)
{
    assert_int_equal(gossip_bench_error(*state, back_up_half_a_batch(*state)), ERR_OK);
}

TEST_WITH(test_decisions__a_backup_fails_without_a_checkpoint, set_up, tear_down)
{
    gossip_bench_isolate(*state, VAN, true);
    assert_int_equal(gossip_bench_error(*state, back_up_half_a_batch(*state)), ERR_UNAVAILABLE);
}

TEST_WITH(test_decisions__a_new_member_refuses_reads_without_a_checkpoint, set_up, tear_down)
{
    gossip_bench_isolate(*state, VAN, true);
    gossip_bench_core(*state, VAN)->is_catching_up = true;
    back_up_half_a_batch(*state);
    gossip_bench_crash(*state, VAN, 0);
    gossip_bench_start(*state, VAN);
    assert_string_equal(gossip_bench_read(*state, VAN, "14C"), err_name(ERR_UNAVAILABLE));
    gossip_bench_meet_all(*state);
    reconnect(*state, VAN);
    assert_string_equal(gossip_bench_read(*state, VAN, "14C"), "-");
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

// --- the log

static struct decision_state *log_of(struct gossip_bench *bench, unsigned peer)
{
    return gossip_bench_replica(bench, peer)->decisions;
}

static void restart(struct gossip_bench *bench, unsigned peer)
{
    gossip_bench_crash(bench, peer, 0);
    gossip_bench_start(bench, peer);
    gossip_bench_meet_all(bench);
}

// Sends B a prepare request, or an accept request if `entry` is not NULL.
static void ask_b(struct gossip_bench *bench, uint64_t counter, const struct decision_entry *entry)
{
    struct buf bytes;
    buf_init(&bytes, DECISION_ENTRY_BYTES_MAX);
    if (entry != NULL)
        decision_entry_encode(&bytes, entry);
    struct message message = {.kind = MESSAGE_DECISION_REQUEST,
                              .decision_request = {.space = GOSSIP_BENCH_SPACE,
                                                   .log_epoch = 1,
                                                   .ballot = {counter, 1},
                                                   .entry = buf_slice(&bytes)}};
    gossip_bench_deliver(bench, C, B, &message);
    gossip_bench_run(bench, 100 * MS);
    buf_release(&bytes);
}

TEST_WITH(test_decisions__a_promise_is_synced_before_it_is_sent, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    uint64_t votes = gossip_bench_sent(bench, MESSAGE_DECISION_VOTE);
    bench->peers[B].holds = true;
    ask_b(bench, 100, NULL);
    assert_int_equal(gossip_bench_sent(bench, MESSAGE_DECISION_VOTE), votes);
    gossip_bench_sync(bench, B);
    assert_int_equal(gossip_bench_sent(bench, MESSAGE_DECISION_VOTE), votes + 1);
    restart(bench, B);
    ask_b(bench, 99, &(struct decision_entry){.index = 7});
    assert_int_equal(log_of(bench, B)->acceptor.promised.counter, 100);
    assert_int_equal(log_of(bench, B)->acceptor.entry.index, 0);
}

TEST_WITH(test_decisions__entries_are_ordered_by_ballot_and_then_by_index, set_up, tear_down)
{
    ask_b(*state, 100, NULL);
    ask_b(*state, 100, &(struct decision_entry){.index = 7});
    restart(*state, B);
    ask_b(*state, 100, &(struct decision_entry){.index = 6});
    assert_int_equal(log_of(*state, B)->acceptor.entry.index, 7);
    ask_b(*state, 101, &(struct decision_entry){.index = 6});
    assert_int_equal(log_of(*state, B)->acceptor.entry.index, 6);
}

TEST_WITH(test_decisions__an_acceptor_needs_all_earlier_batches, set_up, tear_down)
{
    struct decision_entry entry = {.index = 7};
    assert_int_equal(knowledge_add(&entry.earlier, (struct dot){5, 1}), ERR_OK);
    ask_b(*state, 100, &entry);
    assert_int_equal(log_of(*state, B)->acceptor.entry.index, 0);
    knowledge_release(&entry.earlier);
}

TEST_WITH(test_decisions__a_damaged_replica_does_not_vote, set_up, tear_down)
{
    uint64_t votes = gossip_bench_sent(*state, MESSAGE_DECISION_VOTE);
    gossip_bench_space(*state, B)->damaged = true;
    ask_b(*state, 100, NULL);
    assert_int_equal(gossip_bench_sent(*state, MESSAGE_DECISION_VOTE), votes);
}

TEST_WITH(test_decisions__nothing_is_final_until_a_majority_has_synced_it, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    bench->peers[B].holds = bench->peers[C].holds = true;
    struct stamp sale = write_seat(bench, A, "Anna", 0);
    for (unsigned peer = A; peer < PEERS; peer++)
        assert_int_equal(outcome_at(bench, peer, sale), OUTCOME_TENTATIVE);
    gossip_bench_sync(bench, B);
    gossip_bench_run(bench, SETTLE_US);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_FINAL);
}

// Only the first batch and its votes get through, so that A alone knows that it was chosen.
static bool passes_first_batch(struct gossip_bench *bench, unsigned from, unsigned to,
                               const struct message *message)
{
    (void)from;
    (void)to;
    return message->kind == MESSAGE_DECISION_VOTE || (message->kind == MESSAGE_DECISION_REQUEST &&
                                                      log_of(bench, A)->proposer.entry.index == 1);
}

TEST_WITH(test_decisions__a_new_primary_completes_the_accepted_entry, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    bench->lets_pass = passes_first_batch;
    gossip_bench_isolate(bench, C, true);
    struct stamp first = write_seat(bench, A, "Anna", 0);
    struct stamp second = write_seat(bench, C, "Bruno", 0);
    assert_int_equal(outcome_at(bench, A, first), OUTCOME_FINAL);
    assert_int_equal(outcome_at(bench, B, first), OUTCOME_TENTATIVE);
    gossip_bench_crash(bench, A, 0);
    restart(bench, B);
    bench->lets_pass = NULL;
    gossip_bench_primary(bench, C);
    reconnect(bench, C);
    assert_int_equal(outcome_at(bench, C, first), OUTCOME_FINAL);
    assert_int_equal(outcome_at(bench, C, second), OUTCOME_CONFLICT);
}

TEST_WITH(test_decisions__a_change_of_voters_needs_the_old_majority, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    gossip_bench_isolate(bench, A, true);
    map->voters = node_bit(map->nodes[A].id);
    struct stamp first = write_seat(bench, A, "Anna", 0);
    assert_int_equal(outcome_at(bench, A, first), OUTCOME_TENTATIVE);
    reconnect(bench, A);
    gossip_bench_isolate(bench, A, true);
    assert_int_equal(outcome_at(bench, A, write_seat(bench, A, "Bruno", 0)), OUTCOME_FINAL);
}

// B has accepted the batch, and has received only its first operation when the log is abandoned.
TEST_WITH(test_decisions__a_new_log_completes_a_partly_applied_batch, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    bench->lets_pass = passes_first_batch;
    gossip_bench_isolate(bench, C, true);
    struct stamp sale = write_seat(bench, A, "Anna", 0);
    struct slice batch = buf_slice(&log_of(bench, B)->acceptor.entry.operations);
    struct cursor in = cursor_of(batch);
    struct operation first;
    enum operation_form form;
    operation_decode(&in, GOSSIP_BENCH_SPACE, &first, &form);
    struct message rumor = {
        .kind = MESSAGE_RUMOR_OPERATIONS,
        .rumor_operations = {GOSSIP_BENCH_SPACE,
                             slice_of(batch.bytes, batch.length - cursor_left(&in))}};
    gossip_bench_deliver(bench, A, B, &rumor);
    gossip_bench_run(bench, 100 * MS);
    assert_int_equal(outcome_at(bench, B, sale), OUTCOME_TENTATIVE);
    gossip_bench_crash(bench, A, 0);
    bench->lets_pass = NULL;
    gossip_bench_primary(bench, C);
    bench->maps[bench->peers[C].map].optimistic[0].log_epoch++;
    reconnect(bench, C);
    assert_int_equal(outcome_at(bench, C, sale), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_new_log_waits_for_all_live_members, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    map->nodes[C].state = NODE_UP;
    map->optimistic[0].log_epoch++;
    gossip_bench_isolate(bench, C, true);
    struct stamp sale = write_seat(bench, A, "Anna", 0);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_TENTATIVE);
    reconnect(bench, C);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_new_log_accepts_the_damage_of_the_only_member, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    gossip_bench_isolate(bench, A, true);
    map->node_count = 1;
    map->voters = node_bit(map->nodes[A].id);
    gossip_bench_space(bench, A)->damaged = true;
    struct stamp sale = write_seat(bench, A, "Anna", 0);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_TENTATIVE);
    assert_true(
        decisions_are_stalled(replica_find(gossip_bench_core(bench, A), GOSSIP_BENCH_SPACE)));
    map->optimistic[0].log_epoch++;
    map->optimistic[0].first_voters = cluster_map_voter_stores(map);
    gossip_bench_run(bench, SETTLE_US);
    assert_int_equal(outcome_at(bench, A, sale), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_member_with_an_unreadable_vote_abstains, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    uint8_t name[sizeof "decision/" - 1 + 8] = "decision/";
    put_be(name + sizeof name - 8, 8, GOSSIP_BENCH_SPACE);
    overlay_put(&gossip_bench_core(bench, B)->overlay, &bench->peers[B].effects, STORE_META,
                slice_of(name, sizeof name), slice_of_text("\1"));
    gossip_bench_carry(bench, B);
    gossip_bench_run(bench, SECOND);
    restart(bench, B);
    uint64_t votes = gossip_bench_sent(bench, MESSAGE_DECISION_VOTE);
    ask_b(bench, 100, NULL);
    assert_int_equal(gossip_bench_sent(bench, MESSAGE_DECISION_VOTE), votes);
}

// --- the primary's report

// Removes B and C from the cluster map, as `recover-voters` does.
static void lose_voters(struct gossip_bench *bench)
{
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    gossip_bench_isolate(bench, A, true);
    map->node_count = 1;
    map->voters = node_bit(map->nodes[A].id);
    gossip_bench_run(bench, 2 * SETTLE_US);
    assert_true(decisions_are_stalled(gossip_bench_replica(bench, A)));
}

static struct stall_report stall_without_lease(struct gossip_bench *bench)
{
    const struct cluster_map *map = &bench->maps[bench->peers[A].map];
    struct status_report report = {0};
    bench->peers[A].has_lease = false;
    gossip_bench_run(bench, SETTLE_US);
    decisions_report(gossip_bench_core(bench, A), map, map->nodes[A].id, &report);
    return report.stall;
}

TEST_WITH(test_decisions__lost_voters_are_reported_without_a_lease, set_up, tear_down)
{
    lose_voters(*state);
    assert_true(stall_without_lease(*state).has_lost_voters);
}

TEST_WITH(test_decisions__an_isolated_primary_reports_no_stall_without_a_lease, set_up, tear_down)
{
    gossip_bench_isolate(*state, A, true);
    write_seat(*state, A, "Anna", 0);
    gossip_bench_run(*state, SETTLE_US);
    assert_true(decisions_are_stalled(gossip_bench_replica(*state, A)));
    assert_int_equal(stall_without_lease(*state).log_epoch, 0);
}

TEST_WITH(test_decisions__a_returning_primary_forgets_its_stall, set_up, tear_down)
{
    lose_voters(*state);
    gossip_bench_primary(*state, B);
    gossip_bench_run(*state, SETTLE_US);
    gossip_bench_primary(*state, A);
    assert_int_equal(stall_without_lease(*state).log_epoch, 0);
}

TEST_WITH(test_decisions__a_new_log_does_not_inherit_a_stall, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    lose_voters(bench);
    map->optimistic[0].log_epoch = ++map->epoch;
    map->optimistic[0].first_voters = cluster_map_voter_stores(map);
    bench->peers[A].holds = true;
    gossip_bench_run(bench, SECOND);
    assert_false(decisions_are_stalled(gossip_bench_replica(bench, A)));
}

// --- outlines

static bool passes_only_the_log(struct gossip_bench *bench, unsigned from, unsigned to,
                                const struct message *message)
{
    (void)from;
    (void)to;
    if (message->kind == MESSAGE_DECISION_REQUEST &&
        message->decision_request.entry.length > LARGE_BYTES)
        ++*(unsigned *)bench->context;
    return message->kind >= MESSAGE_DECISION_REQUEST && message->kind <= MESSAGE_DECISION_FETCH;
}

// Returns the number of accept requests that carried the value.
static unsigned decide_large_value(struct gossip_bench *bench, bool is_spread)
{
    unsigned requests = 0;
    bench->peers[A].has_lease = false;
    size_t reply = gossip_bench_put_bytes(bench, A, SEAT, LARGE_BYTES);
    gossip_bench_run(bench, is_spread ? SETTLE_US : 0);
    bench->peers[A].has_lease = true;
    bench->context = &requests;
    bench->lets_pass = passes_only_the_log;
    gossip_bench_run(bench, SETTLE_US);
    bench->context = NULL;
    assert_int_equal(outcome_at(bench, B, bench->replies[reply].stamp), OUTCOME_FINAL);
    assert_true(space_digests_equal(&gossip_bench_space(bench, A)->digests,
                                    &gossip_bench_space(bench, B)->digests));
    return requests;
}

TEST_WITH(test_decisions__do_not_resend_a_large_value, set_up, tear_down)
{
    assert_int_equal(decide_large_value(*state, true), 0);
}

TEST_WITH(test_decisions__a_member_fetches_a_large_value_that_it_lacks, set_up, tear_down)
{
    assert_int_equal(decide_large_value(*state, false), 2);
}

// --- rollbacks (rule R50)

static void restart_unadmitted(struct gossip_bench *bench, unsigned peer)
{
    restart(bench, peer);
    struct gossip *gossip = gossip_bench_core(bench, peer);
    decision_floor_load(&gossip->floor, &gossip->overlay);
}

static void detect_rollback(struct gossip_bench *bench, unsigned peer)
{
    restart_unadmitted(bench, peer);
    struct gossip *gossip = gossip_bench_core(bench, peer);
    decision_floor_on_rollback(&gossip->floor, &gossip->overlay, &bench->peers[peer].effects);
    gossip_bench_carry(bench, peer);
    gossip_bench_sync(bench, peer);
}

static void admit(struct gossip_bench *bench, unsigned peer)
{
    struct gossip *gossip = gossip_bench_core(bench, peer);
    decision_floor_on_admitted(&gossip->floor, &gossip->overlay, &bench->peers[peer].effects,
                               ++bench->maps[bench->peers[peer].map].epoch);
    gossip_bench_carry(bench, peer);
    gossip_bench_run(bench, 2 * SETTLE_US);
}

TEST_WITH(test_decisions__a_member_abstains_during_the_rollback_check, set_up, tear_down)
{
    gossip_bench_isolate(*state, C, true);
    restart_unadmitted(*state, B);
    struct stamp sale = write_seat(*state, A, "Anna", 0);
    assert_int_equal(outcome_at(*state, A, sale), OUTCOME_TENTATIVE);
    admit(*state, B);
    assert_int_equal(outcome_at(*state, A, sale), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_rollback_is_remembered_across_restarts, set_up, tear_down)
{
    gossip_bench_isolate(*state, C, true);
    detect_rollback(*state, B);
    for (unsigned i = 0; i < 2; i++) {
        restart_unadmitted(*state, B);
        admit(*state, B);
    }
    struct stamp sale = write_seat(*state, A, "Anna", 0);
    assert_int_equal(outcome_at(*state, A, sale), OUTCOME_TENTATIVE);
    reconnect(*state, C);
    assert_int_equal(outcome_at(*state, A, sale), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_rolled_back_member_regains_its_vote_in_an_idle_log, set_up, tear_down)
{
    detect_rollback(*state, B);
    admit(*state, B);
    gossip_bench_crash(*state, A, 0);
    gossip_bench_primary(*state, C);
    assert_int_equal(outcome_at(*state, C, write_seat(*state, C, "Anna", 0)), OUTCOME_FINAL);
}

TEST_WITH(test_decisions__a_rolled_back_majority_needs_a_new_log, set_up, tear_down)
{
    struct gossip_bench *bench = *state;
    struct cluster_map *map = &bench->maps[bench->peers[A].map];
    detect_rollback(bench, B);
    detect_rollback(bench, C);
    admit(bench, B);
    admit(bench, C);
    assert_true(stall_without_lease(bench).has_lost_voters);
    bench->peers[A].has_lease = true;
    map->optimistic[0].log_epoch = ++map->epoch;
    assert_int_equal(outcome_at(bench, A, write_seat(bench, A, "Anna", 0)), OUTCOME_FINAL);
}
