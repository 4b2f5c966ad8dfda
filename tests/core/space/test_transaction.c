// Transactions, checkpoints and forgotten outcomes in a first-wins keyspace (rules R41 to R43).
#include "core/space/decision_batch.h"
#include "core/space/space_load.h"
#include "core/space/transaction.h"
#include "core/space/write_status.h"
#include "bench_decide.h"
#include "testing.h"

#include <stdlib.h>

enum { PRIMARY, VAN, OTHER, REPLICAS };
enum { RETENTION_MS = 1000, SHUFFLES = 40 };

#define SEATS "abcd"

static struct space_bench *new_bench(void)
{
    struct space_setting setting = {.secret = 1, .outcome_retention_ms = RETENTION_MS};
    outcome_configure(&setting);
    return bench_new(REPLICAS, &setting);
}

static int set_up(void **state)
{
    *state = new_bench();
    return 0;
}

static int tear_down(void **state)
{
    bench_free(*state);
    return 0;
}

// Each character is a seat's new holder, or '-' for a delete, '?' for a condition or ' ' for
// nothing.
static struct stamp commit(struct space_bench *bench, unsigned replica, const char *row)
{
    struct transaction_part parts[sizeof SEATS];
    struct space_written written;
    uint32_t count = 0;
    for (size_t i = 0; row[i] != '\0'; i++) {
        enum part_kind kind = row[i] == '-'   ? PART_DELETE
                              : row[i] == '?' ? PART_CONDITION
                                              : PART_PUT;
        if (row[i] != ' ')
            parts[count++] =
                (struct transaction_part){.kind = kind,
                                          .key = slice_of(&SEATS[i], 1),
                                          .value = slice_of(&row[i], kind == PART_PUT)};
    }
    assert_int_equal(transaction_write(bench_space(bench, replica), bench_effects(bench, replica),
                                       parts, count, &written),
                     ERR_OK);
    bench_step(bench, replica);
    return written.stamp;
}

static void assert_row(struct space_bench *bench, unsigned replica, const char *latest,
                       const char *stable)
{
    char rows[2][sizeof SEATS] = {"", ""};
    for (size_t i = 0; i < strlen(SEATS); i++) {
        const char key[] = {SEATS[i], '\0'};
        rows[0][i] = bench_read(bench, replica, key)[0];
        rows[1][i] = bench_read_stable(bench, replica, key)[0];
    }
    assert_string_equal(rows[0], latest);
    assert_string_equal(rows[1], stable);
}

static void book_everywhere(struct space_bench *bench, const char *row)
{
    commit(bench, PRIMARY, row);
    bench_decide(bench, PRIMARY);
    bench_send(bench, PRIMARY, VAN);
    bench_send(bench, PRIMARY, OTHER);
}

static void submit(struct space_bench *bench, unsigned replica)
{
    bench_send(bench, replica, PRIMARY);
    bench_decide(bench, PRIMARY);
}

static void send_first_operation(struct space_bench *bench, unsigned from, unsigned to)
{
    struct bench_parcels parcels = {0};
    bench_pack(bench, from, &bench_space(bench, to)->known, &parcels);
    assert_int_equal(bench_deliver(bench, to, &parcels.list[0], SPACE_FROM_SESSION), SPACE_NEWS);
    bench_parcels_release(&parcels);
}

static enum outcome outcome_of(struct space_bench *bench, const char *key, struct stamp version)
{
    struct write_status status;
    struct write_id write = {slice_of_text(key), version};
    assert_int_equal(write_status_find(bench_space(bench, PRIMARY), write, &status), ERR_OK);
    return status.result.outcome;
}

// --- decisions

TEST_WITH(test_transaction__a_booking_is_moved_only_once, set_up, tear_down)
{
    book_everywhere(*state, "A");
    commit(*state, VAN, "-A");
    struct stamp second = commit(*state, OTHER, "- A");
    submit(*state, VAN);
    submit(*state, OTHER);
    assert_int_equal(outcome_of(*state, "a", second), OUTCOME_CONFLICT);
    assert_row(*state, PRIMARY, "-A--", "-A--");
}

TEST_WITH(test_transaction__two_cancellations_do_not_conflict, set_up, tear_down)
{
    book_everywhere(*state, "AA");
    commit(*state, VAN, "-");
    commit(*state, OTHER, "--");
    submit(*state, VAN);
    submit(*state, OTHER);
    assert_row(*state, PRIMARY, "----", "----");
}

TEST_WITH(test_transaction__waits_for_all_its_parts, set_up, tear_down)
{
    commit(*state, VAN, "AA");
    send_first_operation(*state, VAN, PRIMARY);
    bench_decide(*state, PRIMARY);
    assert_row(*state, PRIMARY, "----", "----");
    submit(*state, VAN);
    assert_row(*state, PRIMARY, "AA--", "AA--");
}

// Only the first operation of a batch, the final value, has survived the loss of some disks.
TEST_WITH(test_transaction__a_stable_value_is_final_without_its_outcome_record, set_up, tear_down)
{
    struct space *survivor = bench_space(*state, OTHER);
    struct write_id write = {slice_of_text("a"), commit(*state, PRIMARY, "A")};
    struct write_status status;
    bench_send(*state, PRIMARY, OTHER);
    bench_decide(*state, PRIMARY);
    send_first_operation(*state, PRIMARY, OTHER);
    assert_row(*state, OTHER, "A---", "A---");
    knowledge_copy(&survivor->stable, &survivor->known);
    assert_int_equal(write_status_find(survivor, write, &status), ERR_OK);
    assert_int_equal(status.result.outcome, OUTCOME_FINAL);
}

TEST_WITH(test_transaction__a_write_whose_final_value_is_hidden_is_tentative, set_up, tear_down)
{
    struct write_id write = {slice_of_text("a"), commit(*state, PRIMARY, "AA")};
    struct space *follower = bench_space(*state, OTHER);
    struct bench_parcels parcels = {0};
    struct write_status status;
    bench_decide(*state, PRIMARY);
    bench_pack(*state, PRIMARY, &follower->known, &parcels);
    for (uint32_t i = 0; i < parcels.count; i++) {
        (void)bench_deliver(*state, OTHER, &parcels.list[i], SPACE_FROM_SESSION);
        assert_int_equal(space_load(follower, write.key, &follower->versions), ERR_OK);
        if (follower->versions.count > 0)
            break;
    }
    assert_row(*state, OTHER, "----", "----");
    assert_int_equal(write_status_find(follower, write, &status), ERR_OK);
    assert_int_equal(status.result.outcome, OUTCOME_TENTATIVE);
    bench_parcels_release(&parcels);
}

TEST_WITH(test_transaction__conditions_leave_no_history_on_their_key, set_up, tear_down)
{
    book_everywhere(*state, "S");
    for (unsigned i = 0; i < 10; i++)
        book_everywhere(*state, "?A");
    assert_row(*state, VAN, "SA--", "SA--");
    assert_int_equal(bench_space(*state, VAN)->certificates, 1);
}

TEST_WITH(test_transaction__a_forged_one_that_fits_no_batch_is_ignored, set_up, tear_down)
{
    uint8_t *value = calloc(1, FIRST_WINS_VALUE_BYTES_MAX);
    for (size_t i = 0; i < strlen(SEATS); i++) {
        struct operation part = {.space = BENCH_SPACE,
                                 .dot = {7, i + 1},
                                 .counter = 1,
                                 .key = slice_of(&SEATS[i], 1),
                                 .role = OPERATION_TENTATIVE,
                                 .version = {1, 7},
                                 .next_key_bytes = 1,
                                 .next_key = {(uint8_t)SEATS[(i + 1) % strlen(SEATS)]}};
        operation_set_value(&part, slice_of(value, FIRST_WINS_VALUE_BYTES_MAX));
        assert_int_equal(bench_apply(*state, PRIMARY, &part, OPERATION_PUT, SPACE_FROM_SESSION),
                         SPACE_NEWS);
    }
    free(value);
    book_everywhere(*state, "AA");
    assert_row(*state, PRIMARY, "AA--", "AA--");
}

// --- checkpoints

static void sync_in_random_order(struct space_bench *bench, struct rng *rng)
{
    struct bench_parcels parcels = {0};
    book_everywhere(bench, "A  B");
    commit(bench, VAN, "-A");
    submit(bench, VAN);
    commit(bench, PRIMARY, "B-A-");
    bench_decide(bench, PRIMARY);
    bench_pack(bench, PRIMARY, &bench_space(bench, VAN)->known, &parcels);
    for (uint32_t i = 0; i < 2 * parcels.count; i++) {
        bench_deliver(bench, VAN, &parcels.list[rng_below(rng, parcels.count)], SPACE_FROM_SESSION);
        if (rng_one_in(rng, 4))
            bench_restart(bench, VAN);
        assert_row(bench, VAN, "-A-B", "A--B");
    }
    bench_send(bench, PRIMARY, VAN);
    assert_row(bench, VAN, "B-A-", "B-A-");
    bench_check(bench, VAN);
    bench_parcels_release(&parcels);
}

TEST(test_transaction__an_interrupted_sync_changes_no_read)
{
    struct rng rng;
    rng_init(&rng, 1);
    for (unsigned i = 0; i < SHUFFLES; i++) {
        struct space_bench *bench = new_bench();
        sync_in_random_order(bench, &rng);
        bench_free(bench);
    }
}

TEST_WITH(test_transaction__a_new_log_ends_the_wait_for_lost_decisions, set_up, tear_down)
{
    commit(*state, OTHER, "AA");
    bench_decide(*state, OTHER);
    send_first_operation(*state, OTHER, VAN);
    assert_true(checkpoint_is_awaited(bench_space(*state, VAN)));
    commit(*state, VAN, "  BB");
    assert_row(*state, VAN, "--BB", "----");
    submit(*state, VAN);
    bench_send(*state, PRIMARY, VAN);
    assert_string_equal(bench_read_stable(*state, VAN, "d"), "B");
}

// OTHER has decided the transaction as the primary of a lost log. Only the final value of one of
// its keys has survived.
TEST_WITH(test_transaction__a_new_log_decides_the_rest_of_a_partial_decision, set_up, tear_down)
{
    struct stamp version = commit(*state, OTHER, "AAA");
    bench_send(*state, OTHER, PRIMARY);
    bench_decide(*state, OTHER);
    send_first_operation(*state, OTHER, PRIMARY);
    bench_decide(*state, PRIMARY);
    assert_row(*state, PRIMARY, "AAA-", "AAA-");
    assert_int_equal(outcome_of(*state, "a", version), OUTCOME_FINAL);
}

static bool copy_version(void *out, const struct space_version *version)
{
    *(struct space_version *)out = *version;
    return false;
}

TEST_WITH(test_transaction__reads_fail_while_a_needed_value_is_gone, set_up, tear_down)
{
    struct space *van = bench_space(*state, VAN);
    struct space_version booking;
    book_everywhere(*state, "A");
    commit(*state, PRIMARY, "-A");
    bench_decide(*state, PRIMARY);
    assert_int_equal(space_read(van, slice_of_text("a"), SPACE_STABLE, copy_version, &booking),
                     ERR_OK);
    send_first_operation(*state, PRIMARY, VAN);
    space_drop(van, bench_effects(*state, VAN), booking.dot, sha256_head(&booking.id));
    bench_step(*state, VAN);
    bench_restart(*state, VAN);
    assert_row(*state, VAN, "????", "????");
    bench_send(*state, PRIMARY, VAN);
    assert_row(*state, VAN, "-A--", "-A--");
}

// Sends only the headers of the new final values, as a session does once they are superseded.
static void send_final_headers(struct space_bench *bench)
{
    struct space *van = bench_space(bench, VAN);
    struct bench_parcels parcels = {0};
    bench_pack(bench, PRIMARY, &van->known, &parcels);
    for (uint32_t i = 0; i < parcels.count; i++) {
        struct cursor in = cursor_of(buf_slice(&parcels.list[i].bytes));
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, van->id, &operation, &form);
        operation.value = slice_of(NULL, 0);
        if (operation.role == OPERATION_FINAL)
            assert_int_equal(
                bench_apply(bench, VAN, &operation, OPERATION_BARE, SPACE_FROM_SESSION),
                SPACE_STORED);
    }
    bench_parcels_release(&parcels);
}

TEST(test_transaction__a_header_without_its_value_frees_no_seat)
{
    static const char *const last_writes[][2] = {{"D", "D---"}, {"-", "----"}, {"-D", "-D--"}};
    for (size_t i = 0; i < sizeof last_writes / sizeof *last_writes; i++) {
        struct space_bench *bench = new_bench();
        book_everywhere(bench, "A");
        for (const char *holder = "BC"; *holder != '\0'; holder++) {
            commit(bench, PRIMARY, (const char[]){*holder, '\0'});
            bench_decide(bench, PRIMARY);
            send_final_headers(bench);
            bench_restart(bench, VAN);
            assert_row(bench, VAN, "A---", "A---");
        }
        commit(bench, PRIMARY, last_writes[i][0]);
        bench_decide(bench, PRIMARY);
        bench_send(bench, PRIMARY, VAN);
        assert_row(bench, VAN, last_writes[i][1], last_writes[i][1]);
        bench_check(bench, VAN);
        bench_free(bench);
    }
}

// --- forgotten outcomes

static void pass_time(struct space_bench *bench, uint64_t ms)
{
    bench_space(bench, PRIMARY)->utc_ms += ms;
    bench_decide(bench, PRIMARY);
}

TEST_WITH(test_transaction__a_write_after_a_forgotten_one_is_decided, set_up, tear_down)
{
    pass_time(*state, 1);
    struct stamp first = commit(*state, VAN, "AA");
    commit(*state, VAN, "--");
    submit(*state, VAN);
    pass_time(*state, RETENTION_MS - 1);
    assert_int_equal(outcome_of(*state, "a", first), OUTCOME_FINAL);
    pass_time(*state, 1);
    assert_int_equal(outcome_of(*state, "a", first), OUTCOME_FORGOTTEN);
    commit(*state, VAN, "BB");
    submit(*state, VAN);
    assert_row(*state, PRIMARY, "BB--", "BB--");
}

TEST_WITH(test_transaction__a_forgotten_write_is_not_decided_again, set_up, tear_down)
{
    struct space *van = bench_space(*state, VAN);
    struct knowledge by_clone = {0};
    struct stamp booking = commit(*state, VAN, "AA");
    submit(*state, VAN);
    commit(*state, PRIMARY, "--");
    pass_time(*state, RETENTION_MS);
    assert_int_equal(knowledge_add(&by_clone, (struct dot){van->origin, van->next}), ERR_OK);
    space_hear(van, bench_effects(*state, VAN), &by_clone);
    bench_step(*state, VAN);
    knowledge_release(&by_clone);
    assert_int_equal(van->reissued, 2);
    submit(*state, VAN);
    assert_row(*state, PRIMARY, "----", "----");
    assert_int_equal(outcome_of(*state, "a", booking), OUTCOME_FORGOTTEN);
}
