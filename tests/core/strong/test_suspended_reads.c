// Requests that wait for the disk, and reads that continue on a snapshot (rule 58).

#include "adapter/os/fiber_os.h"
#include "broken_rule.h"
#include "core/strong/execution/reads.h"
#include "core/txn/key_part.h"
#include "core/txn/keys.h"
#include "scenario.h"
#include "testing.h"

#include <stdio.h>

enum { FETCHES_MAX = 1024, SCANNED_KEYS = 100, STALL_US = 2100 * 1000 };

// The disk of the node under test.
static struct {
    struct store_ops ops;
    const char *cold_key; // if NULL, everything is cold
    uint64_t tags[FETCHES_MAX];
    unsigned fetch_count;
    unsigned runs;
    struct executor bench_executor;
} disk;

static bool is_cached(void *store, const struct store_span *span)
{
    (void)store;
    return span != NULL && disk.cold_key != NULL &&
           !slice_equal(store_key_name(span->first), slice_of_text(disk.cold_key));
}

static void fetch(void *store, const struct store_span *span, uint64_t tag)
{
    (void)store;
    (void)span;
    assert_true(disk.fetch_count < FETCHES_MAX);
    disk.tags[disk.fetch_count++] = tag;
}

static bool append_value(void *context, struct slice name, const struct record *record)
{
    (void)name;
    buf_append_slice(context, record->value);
    return true;
}

// A REQUEST_ENTRY_PAGE returns the values of ONE and TWO, or of all keys if it has a value.
static void run_request(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    struct store_key first;
    struct store_key end;
    struct key key;
    if (request->kind != REQUEST_ENTRY_PAGE) {
        disk.bench_executor.run(context, txn, request, reply);
        return;
    }
    disk.runs++;
    store_key_make(&first, BENCH_KEYSPACE, 0, slice_of(NULL, 0));
    store_key_make(&end, BENCH_KEYSPACE, SLOTS, slice_of(NULL, 0));
    if (request->value.length > 0)
        txn_scan(txn, store_key_slice(&first), store_key_slice(&end), append_value, &txn->output);
    for (int i = 0; i < 2 && request->value.length == 0; i++)
        buf_append_slice(&txn->output, key_open(txn, slice_of_text(i == 0 ? ONE : TWO), &key)
                                           ? key.value
                                           : slice_of_text("-"));
    *reply = (struct reply){.error = txn_commit(txn)};
    reply->value = buf_slice(&txn->output);
}

// Returns a bench in which ONE and TWO are "1".
static struct strong_bench *new_bench(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)group_put_both(bench, "1");
    bench_run(bench);
    return bench;
}

static void evict(struct strong_bench *bench, node_id id, const char *cold_key)
{
    struct bench_node *node = bench->nodes[id];
    memset(&disk, 0, sizeof disk);
    disk.cold_key = cold_key;
    disk.ops = *node->reader.ops;
    disk.ops.is_cached = is_cached;
    disk.ops.fetch = fetch;
    node->reader.ops = &disk.ops;
    disk.bench_executor = node->strong.execution.executor;
    node->strong.execution.executor.run = run_request;
    node->strong.execution.reads.fibers = &fiber_os_ops;
}

// Reports the fetches that were started so far, and runs the bench.
static void finish_fetches(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    unsigned count = disk.fetch_count;
    for (unsigned i = 0; i < count; i++) {
        strong_on_fetched(&node->strong, effects_at(&node->effects, bench->now_us), disk.tags[i]);
        bench_absorb(bench, id);
    }
    disk.fetch_count -= count;
    memmove(disk.tags, disk.tags + count, disk.fetch_count * sizeof *disk.tags);
    bench_run(bench);
}

static void finish(struct strong_bench *bench, node_id id, uint64_t handle)
{
    for (unsigned round = 0; bench_error(bench, handle) == ERR_COUNT; round++) {
        assert_true(round < 20);
        finish_fetches(bench, id);
    }
}

static uint64_t read_both(struct strong_bench *bench, node_id id)
{
    return bench_request(bench, id, &(struct request){.kind = REQUEST_ENTRY_PAGE});
}

static void write_both(struct strong_bench *bench, const char *value)
{
    assert_int_equal(scenario_result(bench, group_put_both(bench, value)), ERR_OK);
}

static const struct read_snapshots *snapshots_of(const struct strong_bench *bench, node_id id)
{
    return &bench->nodes[id]->strong.storage.snapshots;
}

TEST(test_suspended_reads__a_cached_key_is_read_while_another_waits_for_the_disk)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    assert_int_equal(scenario_read_now(bench, B, TWO, CONSISTENCY_STRONG), ERR_COUNT);
    uint64_t cold = bench_read(bench, B, TWO);
    assert_int_equal(scenario_read_now(bench, B, ONE, CONSISTENCY_STRONG), ERR_OK);
    assert_true(shard_reads(bench, B, ONE, "1"));
    assert_int_equal(bench_error(bench, cold), ERR_COUNT);
    assert_int_equal(strong_delayed_since_us(&bench->nodes[B]->strong), bench->now_us);
    assert_true(list_empty(&snapshots_of(bench, B)->open));
    finish_fetches(bench, B);
    assert_true(bench_gave(bench, cold, "1"));
    assert_int_equal(strong_delayed_since_us(&bench->nodes[B]->strong), 0);
    bench_free(bench);
}

static bool sees_half_of_a_transaction(void)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    uint64_t older = read_both(bench, B);
    disk.cold_key = "none";
    write_both(bench, "2");
    disk.cold_key = TWO;
    uint64_t newer = read_both(bench, B);
    disk.cold_key = "none";
    write_both(bench, "3");
    write_both(bench, "4");
    finish_fetches(bench, B);
    bool is_wrong = !bench_gave(bench, older, "11") || !bench_gave(bench, newer, "22");
    assert_int_equal(disk.runs, 2);
    assert_int_equal(snapshots_of(bench, B)->bytes, 0);
    bench_free(bench);
    return is_wrong;
}

TEST_WITH(test_suspended_reads__each_continues_on_its_snapshot_while_writes_commit, NULL,
          broken_rule_mend)
{
    assert_false(sees_half_of_a_transaction());
    broken_rule_goes_wrong(RULE_READ_SNAPSHOT, sees_half_of_a_transaction);
}

TEST(test_suspended_reads__a_saved_version_that_is_uncommitted_holds_the_reply)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, ONE);
    (void)bench_put(bench, P, "other", "x");
    bench_run(bench);
    uint64_t both = read_both(bench, B);
    bench->cut[Q] = node_bit(P);
    (void)bench_put(bench, P, TWO, "2");
    bench_run(bench);
    finish_fetches(bench, B);
    assert_int_equal(bench_error(bench, both), ERR_COUNT);
    bench->cut[Q] = 0;
    bench_live(bench, 3, PROBE_US);
    assert_true(bench_gave(bench, both, "12"));
    bench_free(bench);
}

TEST(test_suspended_reads__a_write_does_not_wait_to_save_a_version_until_a_read_has_restarted)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    uint64_t both = read_both(bench, B);
    write_both(bench, "2");
    finish_fetches(bench, B);
    assert_int_equal(disk.runs, 2);
    write_both(bench, "3");
    finish_fetches(bench, B);
    assert_true(bench_gave(bench, both, "22"));
    assert_int_equal(disk.runs, 2);
    bench_free(bench);
}

TEST(test_suspended_reads__a_scan_ignores_later_inserts_overwrites_and_deletes)
{
    struct strong_bench *bench = shard_bench_new();
    char key[32];
    char expected[SCANNED_KEYS + 1] = {0};
    for (unsigned i = 0; i < SCANNED_KEYS; i++) {
        snprintf(key, sizeof key, BENCH_TAG "%03u", 2 * i);
        expected[i] = (char)('a' + i % 26);
        (void)scenario_put(bench, key, &expected[i]);
    }
    evict(bench, B, NULL);
    uint64_t all = bench_request(
        bench, B, &(struct request){.kind = REQUEST_ENTRY_PAGE, .value = slice_of_text("all")});
    finish_fetches(bench, B);
    assert_int_equal(bench_error(bench, all), ERR_COUNT);
    disk.cold_key = "none";
    for (unsigned i = 0; i <= 2 * SCANNED_KEYS; i++) {
        snprintf(key, sizeof key, BENCH_TAG "%03u", i);
        (void)(i % 6 == 0 ? bench_delete(bench, P, key) : bench_put(bench, P, key, "new"));
        bench_run(bench);
    }
    finish(bench, B, all);
    assert_true(bench_gave(bench, all, expected));
    assert_int_equal(disk.runs, 1);
    bench_free(bench);
}

TEST(test_suspended_reads__a_later_flush_is_not_seen)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    uint64_t both = read_both(bench, B);
    disk.cold_key = "none";
    assert_int_equal(scenario_result(bench, scenario_flush(bench, P)), ERR_OK);
    finish_fetches(bench, B);
    assert_true(bench_gave(bench, both, "11"));
    bench_free(bench);
}

TEST(test_suspended_reads__a_snapshot_that_needs_too_much_memory_is_dropped)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    bench->nodes[B]->strong.storage.snapshots.bytes_max = 1;
    uint64_t both = read_both(bench, B);
    disk.cold_key = "none";
    write_both(bench, "2");
    assert_int_equal(snapshots_of(bench, B)->bytes, 0);
    finish(bench, B, both);
    assert_true(bench_gave(bench, both, "22"));
    bench_free(bench);
}

TEST(test_suspended_reads__new_maps_restart_a_read_only_a_few_times)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    uint64_t both = read_both(bench, B);
    for (unsigned i = 0; i < READ_RESTARTS_MAX; i++) {
        assert_int_equal(bench_error(bench, both), ERR_COUNT);
        group_next_map(bench, EVERYONE, ALL, P);
        bench_run(bench);
    }
    assert_true(bench_gave(bench, both, "11"));
    finish_fetches(bench, B);
    bench_free(bench);
}

TEST(test_suspended_reads__can_be_withdrawn_or_outlived_by_the_node)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, TWO);
    uint64_t withdrawn = read_both(bench, B);
    assert_true(strong_withdraw(&bench->nodes[B]->strong, withdrawn));
    finish_fetches(bench, B);
    assert_int_equal(bench_error(bench, withdrawn), ERR_COUNT);
    for (unsigned i = 0; i < READS_MAX; i++)
        assert_int_equal(bench_error(bench, read_both(bench, B)), ERR_COUNT);
    assert_true(bench_gave(bench, read_both(bench, B), "11"));
    bench_free(bench);
}

TEST(test_suspended_reads__a_write_waits_for_the_disk_before_it_runs)
{
    struct strong_bench *bench = new_bench();
    bench_live(bench, 1, PROBE_US); // ends the background scans
    evict(bench, P, NULL);
    uint64_t put = bench_put(bench, P, ONE, "2");
    bench_live(bench, 2, PROBE_US);
    assert_int_equal(disk.fetch_count, 1);
    assert_int_equal(bench_error(bench, put), ERR_COUNT);
    finish(bench, P, put);
    assert_true(shard_reads(bench, Q, ONE, "2"));
    bench_free(bench);
}

// Returns the result of a write that waits for P's disk during two maps. `between` is the primary
// of the first, and P that of the second.
static enum err write_across_maps(node_id between, bool p_skips_first)
{
    struct strong_bench *bench = new_bench();
    bench_live(bench, 1, PROBE_US);
    evict(bench, P, ONE);
    uint64_t put = bench_put(bench, P, ONE, "2");
    scenario_map(bench, p_skips_first ? WITHOUT(P) : ALL, bench_set(ALL, 0, 0, between));
    bench_run(bench);
    scenario_map(bench, ALL, bench_set(ALL, 0, 0, P));
    bench_run(bench);
    finish(bench, P, put);
    enum err error = bench_error(bench, put);
    bench_free(bench);
    return error;
}

// Rule 26: B may have applied a retry of the write, and removed its receipt since.
TEST(test_suspended_reads__a_waiting_write_does_not_run_after_another_node_was_its_primary)
{
    assert_int_equal(write_across_maps(P, false), ERR_OK);
    assert_int_equal(write_across_maps(B, false), ERR_RETRY);
    assert_int_equal(write_across_maps(B, true), ERR_RETRY);
}

TEST(test_suspended_reads__requests_stop_waiting_for_fetches_that_have_stalled)
{
    struct strong_bench *bench = new_bench();
    evict(bench, P, TWO);
    uint64_t both = read_both(bench, P);
    uint64_t put = bench_put(bench, P, TWO, "2");
    bench_live(bench, 1, STALL_US);
    bench_live(bench, 1, PROBE_US);
    assert_true(bench_gave(bench, both, "11"));
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_free(bench);
}

// Stores the request's value in pages of 4 bytes.
static void put_in_pages(void *context, struct txn *txn, const struct request *request,
                         struct reply *reply)
{
    struct key key;
    (void)context;
    txn->page_entries_max = 4;
    (void)key_open(txn, request->key, &key);
    key_write_part(txn, &key, 0, request->value);
    *reply = (struct reply){.error = txn_commit(txn)};
}

TEST(test_suspended_reads__the_pages_of_a_long_string_are_fetched_in_ranges)
{
    char text[4 * 600 + 1] = {0};
    for (size_t i = 0; i < sizeof text - 1; i++)
        text[i] = (char)('a' + i % 23);
    struct strong_bench *bench = new_bench();
    bench->nodes[P]->strong.execution.executor.run = put_in_pages;
    assert_int_equal(scenario_result(bench, bench_put(bench, P, ONE, text)), ERR_OK);
    bench_run(bench);
    evict(bench, B, NULL);
    uint64_t handle = bench_read(bench, B, ONE);
    unsigned fetches = 0;
    for (; disk.fetch_count > 0; finish_fetches(bench, B))
        fetches += disk.fetch_count;
    assert_int_equal(fetches, 4); // the key, and three ranges
    assert_true(bench_gave(bench, handle, text));
    bench_free(bench);
}

TEST(test_suspended_reads__a_local_read_of_the_registry_is_answered_at_once)
{
    struct strong_bench *bench = new_bench();
    evict(bench, B, NULL);
    memcpy(bench->nodes[B]->agreement.map.keyspaces[0].keyspace.name, KEYSPACE_REGISTRY,
           sizeof KEYSPACE_REGISTRY);
    assert_true(bench_gave(bench, scenario_read_local(bench, B, TWO), "1"));
    bench_free(bench);
}
