// A device's queue of tentative writes (rule R49).
#include "bench_decide.h"
#include "core/space/queue_admission.h"
#include "core/space/transaction.h"
#include "core/space/write_status.h"
#include "disk_damage.h"
#include "testing.h"

#include <stdio.h>

enum { PRIMARY, TILL, CLONE, REPLICAS };
enum { PERSON = 2, SALES = 50, TEXT_BYTES = 16, KEYS = 6, SEEDS = 30, RETENTION_MS = 1000 };

static void become_device(struct space_bench *bench, unsigned replica)
{
    bench_space(bench, replica)->setting.person = PERSON;
    bench_space(bench, replica)->utc_ms = bench_space(bench, PRIMARY)->utc_ms;
}

static void set_time(struct space_bench *bench, uint64_t utc_ms)
{
    for (unsigned replica = 0; replica < REPLICAS; replica++)
        bench_space(bench, replica)->utc_ms = utc_ms;
}

static int set_up(void **state)
{
    struct space_setting setting = {.secret = 1, .outcome_retention_ms = RETENTION_MS};
    outcome_configure(&setting);
    *state = bench_new(REPLICAS, &setting);
    set_time(*state, 10);
    become_device(*state, TILL);
    return 0;
}

static int tear_down(void **state)
{
    bench_free(*state);
    return 0;
}

static void restart(struct space_bench *bench)
{
    bench_restart(bench, TILL);
    become_device(bench, TILL);
}

static struct stamp commit(struct space_bench *bench, unsigned replica,
                           const struct transaction_part *parts, uint32_t count)
{
    struct space_written written;
    enum err error = transaction_write(bench_space(bench, replica), bench_effects(bench, replica),
                                       parts, count, &written);
    assert_true(error == ERR_OK || error == ERR_NOT_FOUND);
    bench_step(bench, replica);
    return written.stamp;
}

// Each sale writes its number to the stock key, and to a receipt that has the number as its key.
static struct stamp sell(struct space_bench *bench, unsigned replica, unsigned first, unsigned last)
{
    struct stamp version = {0};
    for (unsigned sale = first; sale <= last; sale++) {
        char text[TEXT_BYTES];
        snprintf(text, sizeof text, "%u", sale);
        struct slice number = slice_of_text(text);
        const struct transaction_part parts[] = {{PART_PUT, slice_of_text("stock"), number, 0},
                                                 {PART_PUT, number, number, 0}};
        version = commit(bench, replica, parts, 2);
    }
    return version;
}

static void synchronize(struct space_bench *bench, unsigned replica)
{
    bench_send(bench, PRIMARY, replica);
    assert_int_equal(queue_admission_advance(bench_space(bench, replica),
                                             bench_effects(bench, replica), &(uint64_t){0}),
                     ERR_OK);
    bench_step(bench, replica);
    bench_send(bench, replica, PRIMARY);
    bench_decide(bench, PRIMARY);
    bench_send(bench, PRIMARY, replica);
}

static void drain(struct space_bench *bench, unsigned replica)
{
    unsigned rounds = 0;
    do {
        synchronize(bench, replica);
        assert_in_range(++rounds, 1, 100);
    } while (bench_space(bench, replica)->queue.writes.count > 0);
    bench_check(bench, replica);
}

static unsigned count_keys(struct space_bench *bench, unsigned replica, const char *prefix)
{
    struct list_cursor cursor = {0};
    struct list_entry entry;
    struct buf entries;
    char key[TEXT_BYTES];
    unsigned count = 0;
    buf_init(&entries, 1 << 20);
    while (cursor.slot < SLOTS) {
        assert_int_equal(
            space_list(bench_space(bench, replica), slice_of_text(prefix), &cursor, 3, &entries),
            ERR_OK);
        if (cursor.key.length > 0)
            cursor.key.bytes = memcpy(key, cursor.key.bytes, cursor.key.length);
    }
    for (struct cursor in = cursor_of(buf_slice(&entries)); list_entry_next(&in, &entry);)
        count++;
    buf_release(&entries);
    return count;
}

static enum outcome outcome_of(struct space_bench *bench, struct stamp version)
{
    struct write_status status;
    struct write_id write = {slice_of_text("stock"), version};
    assert_int_equal(write_status_find(bench_space(bench, TILL), write, &status), ERR_OK);
    return status.result.outcome;
}

TEST_WITH(test_write_queue__readers_see_queued_writes_after_a_restart, set_up, tear_down)
{
    struct stamp last = sell(*state, TILL, 1, SALES);
    restart(*state);
    assert_int_equal(bench_space(*state, TILL)->queue.writes.count,
                     SALES - FIRST_WINS_DEVICE_WINDOW);
    assert_string_equal(bench_read(*state, TILL, "stock"), "50");
    assert_string_equal(bench_read_stable(*state, TILL, "50"), "-");
    assert_int_equal(count_keys(*state, TILL, ""), 1 + SALES);
    assert_int_equal(count_keys(*state, TILL, "4"), 11);
    assert_int_equal(outcome_of(*state, last), OUTCOME_TENTATIVE);
    drain(*state, TILL);
    assert_int_equal(outcome_of(*state, last), OUTCOME_FINAL);
    assert_int_equal(count_keys(*state, PRIMARY, ""), 1 + SALES);
}

TEST_WITH(test_write_queue__a_conflict_hides_the_rest_of_the_chain_at_once, set_up, tear_down)
{
    struct stamp last = sell(*state, TILL, 1, SALES);
    bench_put(*state, PRIMARY, "30", "taken");
    bench_decide(*state, PRIMARY);
    bench_send(*state, PRIMARY, TILL);
    assert_string_equal(bench_read(*state, TILL, "stock"), "29");
    assert_int_equal(count_keys(*state, TILL, ""), 31);
    struct stamp next = sell(*state, TILL, 99, 99);
    drain(*state, TILL);
    assert_int_equal(outcome_of(*state, last), OUTCOME_DEPENDENT);
    assert_int_equal(outcome_of(*state, next), OUTCOME_FINAL);
}

TEST_WITH(test_write_queue__an_older_disk_repeats_no_write, set_up, tear_down)
{
    struct space_bench *bench = *state;
    sell(bench, TILL, 1, SALES);
    bench_put(bench, TILL, "seat", "Anna");
    bench_sync(bench, TILL);
    bench_restore(bench, CLONE, &bench->replicas[TILL].disk);
    become_device(bench, CLONE);
    drain(bench, TILL);
    bench_delete(bench, PRIMARY, "seat");
    set_time(bench, 10 * RETENTION_MS);
    bench_decide(bench, PRIMARY);
    bench_send(bench, PRIMARY, CLONE);
    assert_string_equal(bench_read(bench, CLONE, "seat"), "-");
    drain(bench, CLONE);
    assert_string_equal(bench_read(bench, PRIMARY, "seat"), "-");
    assert_string_equal(bench_read(bench, CLONE, "stock"), "50");
}

TEST_WITH(test_write_queue__a_cloned_process_loses_no_queued_write, set_up, tear_down)
{
    struct space_bench *bench = *state;
    sell(bench, TILL, 1, SALES);
    bench_sync(bench, TILL);
    bench_restore(bench, CLONE, &bench->replicas[TILL].disk);
    become_device(bench, CLONE);
    bench_space(bench, CLONE)->origin = bench_space(bench, TILL)->origin;
    bench_space(bench, CLONE)->next = bench_space(bench, TILL)->next;
    bench_put(bench, TILL, "a", "Anna");
    bench_put(bench, CLONE, "b", "Bruno");
    drain(bench, TILL);
    drain(bench, CLONE);
    assert_string_equal(bench_read_stable(bench, PRIMARY, "a"), "Anna");
    assert_string_equal(bench_read_stable(bench, PRIMARY, "b"), "Bruno");
    assert_string_equal(bench_read_stable(bench, PRIMARY, "stock"), "50");
}

TEST_WITH(test_write_queue__later_writes_pass_a_chain_whose_start_is_lost, set_up, tear_down)
{
    struct space_bench *bench = *state;
    sell(bench, TILL, 1, SALES);
    bench_put(bench, TILL, "seat", "Anna");
    bench_sync(bench, TILL);
    disk_damage_lose_key(&bench->replicas[TILL].disk, BENCH_SPACE, "stock");
    restart(bench);
    assert_string_equal(bench_read(bench, TILL, "50"), "-");
    sell(bench, TILL, 99, 99);
    synchronize(bench, TILL);
    assert_string_equal(bench_read_stable(bench, TILL, "seat"), "Anna");
    assert_string_equal(bench_read_stable(bench, TILL, "stock"), "99");
}

TEST_WITH(test_write_queue__a_write_waits_only_for_those_that_share_a_key, set_up, tear_down)
{
    struct space_bench *bench = *state;
    sell(bench, TILL, 1, SALES);
    restart(bench);
    bench_put(bench, TILL, "50", "refunded");
    bench_put(bench, TILL, "seat", "Anna");
    bench_put(bench, TILL, "seat", "Anna, paid");
    synchronize(bench, TILL);
    assert_string_equal(bench_read_stable(bench, PRIMARY, "seat"), "Anna, paid");
    assert_string_equal(bench_read(bench, PRIMARY, "50"), "-");
    drain(bench, TILL);
    assert_string_equal(bench_read_stable(bench, PRIMARY, "50"), "refunded");
}

TEST_WITH(test_write_queue__a_full_disk_keeps_the_queue, set_up, tear_down)
{
    struct space *till = bench_space(*state, TILL);
    struct stamp last = sell(*state, TILL, 1, SALES);
    synchronize(*state, TILL);
    till->room_low = true;
    assert_int_equal(queue_admission_advance(till, bench_effects(*state, TILL), &(uint64_t){0}),
                     ERR_BUSY);
    till->room_low = false;
    drain(*state, TILL);
    assert_int_equal(outcome_of(*state, last), OUTCOME_FINAL);
}

// --- random transactions

static const char *const keys[KEYS] = {"a", "b", "c", "d", "e", "f"};

struct view {
    char values[KEYS][TEXT_BYTES];
};

static struct view read_view(struct space_bench *bench)
{
    struct view view = {{""}};
    unsigned present = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(view.values[i], TEXT_BYTES, "%s", bench_read(bench, TILL, keys[i]));
        present += view.values[i][0] != '-';
    }
    assert_int_equal(count_keys(bench, TILL, ""), present);
    return view;
}

static void assert_view(struct space_bench *bench, const struct view *expected)
{
    struct view view = read_view(bench);
    for (unsigned i = 0; i < KEYS; i++)
        assert_string_equal(view.values[i], expected->values[i]);
}

static void commit_random(struct space_bench *bench, unsigned replica, struct rng *rng)
{
    struct transaction_part parts[3];
    char value[TEXT_BYTES];
    uint32_t count = 1 + (uint32_t)rng_below(rng, rng_one_in(rng, 3) ? 3 : 1);
    uint64_t first = rng_below(rng, KEYS);
    snprintf(value, sizeof value, "%u", (unsigned)rng_u64(rng));
    for (uint32_t i = 0; i < count; i++) {
        parts[i] = (struct transaction_part){.kind = (enum part_kind)rng_below(rng, 3),
                                             .key = slice_of_text(keys[(first + i) % KEYS])};
        if (parts[i].kind != PART_PUT)
            continue;
        parts[i].value = slice_of_text(value);
        if (rng_one_in(rng, 4))
            parts[i].expiry_ms = bench_space(bench, replica)->utc_ms + 1 + rng_below(rng, 20);
    }
    commit(bench, replica, parts, count);
}

static void fill_queue(struct space_bench *bench, struct rng *rng)
{
    for (unsigned i = 0; i < FIRST_WINS_DEVICE_WINDOW; i++)
        bench_put(bench, TILL, keys[0], "0");
    for (uint64_t i = 1 + rng_below(rng, 60); i > 0; i--)
        commit_random(bench, TILL, rng);
}

TEST(test_write_queue__the_forecast_comes_true_without_further_conflicts)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct rng rng;
        void *bench;
        rng_init(&rng, seed);
        set_up(&bench);
        fill_queue(bench, &rng);
        for (unsigned i = 0; i < 3; i++)
            commit_random(bench, PRIMARY, &rng);
        bench_decide(bench, PRIMARY);
        bench_send(bench, PRIMARY, TILL);
        (void)read_view(bench);
        set_time(bench, 10 + rng_below(&rng, 30));
        struct view forecast = read_view(bench);
        drain(bench, TILL);
        assert_view(bench, &forecast);
        tear_down(&bench);
    }
}

static void deliver_some(struct space_bench *bench, struct rng *rng)
{
    struct bench_parcels parcels = {0};
    bench_pack(bench, PRIMARY, &bench_space(bench, TILL)->known, &parcels);
    for (uint32_t i = 0; i < parcels.count; i++)
        if (!rng_one_in(rng, 4))
            (void)bench_deliver(bench, TILL, &parcels.list[i], SPACE_FROM_SESSION);
    bench_parcels_release(&parcels);
}

static void act(struct space_bench *bench, struct rng *rng)
{
    switch (rng_below(rng, 6)) {
    case 0:
        commit_random(bench, PRIMARY, rng);
        break;
    case 1:
        bench_send(bench, TILL, PRIMARY);
        bench_decide(bench, PRIMARY);
        break;
    case 2:
        set_time(bench, 10 + rng_below(rng, 30));
        break;
    case 3:
        commit_random(bench, TILL, rng);
        break;
    default:
        deliver_some(bench, rng);
    }
}

TEST(test_write_queue__the_kept_forecast_equals_a_new_one)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct rng rng;
        void *bench;
        rng_init(&rng, seed);
        set_up(&bench);
        fill_queue(bench, &rng);
        for (unsigned step = 0; step < 25; step++) {
            act(bench, &rng);
            struct view kept = read_view(bench);
            restart(bench);
            assert_view(bench, &kept);
        }
        drain(bench, TILL);
        tear_down(&bench);
    }
}
