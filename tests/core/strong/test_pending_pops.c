// When a pending pop returns (rule 97): not before its gateway could confirm it, and not while a
// member may have a copy of a damaged part.

#include "core/strong/cleanup/housekeeping.h"
#include "core/txn/pending_pop.h"
#include "damage_bench.h"
#include "testing.h"

#define START_MS UINT64_C(1700000000000)

enum { SECOND_MS = 1000, TIMEOUT_S = PENDING_POP_TIMEOUT_MS / SECOND_MS };

static struct {
    struct strong_bench *bench;
    struct executor bench_executor;
    uint64_t now_ms;
    struct pop_ticket ticket;
    struct slice elements;
    unsigned returns;
    unsigned intact_returns;
} pops;

// A REQUEST_RUN stores a pending pop, and a settlement renews it.
static void run_request(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    if (request->kind == REQUEST_POP_SETTLEMENT) {
        pending_pop_renew(txn, pops.ticket);
        *reply = (struct reply){.error = txn_commit(txn)};
    } else if (request->kind == REQUEST_RUN) {
        pending_pop_store(
            txn, &(struct pending_pop){.key = slice_of_text(KEY), .elements = pops.elements},
            &pops.ticket);
        *reply = (struct reply){.error = txn_commit(txn)};
    } else {
        pops.bench_executor.run(context, txn, request, reply);
    }
}

static void run_task(void *context, struct txn *txn, struct slice name)
{
    struct pending_pop taken;
    struct buf memory;
    (void)context;
    buf_init(&memory, TXN_WRITTEN_BYTES_MAX);
    pops.returns++;
    if (pending_pop_take(txn, name, &memory, &taken) == POP_INTACT)
        pops.intact_returns++;
    buf_release(&memory);
}

static void begin(void)
{
    pops.bench = shard_bench_new();
    pops.now_ms = START_MS;
    pops.ticket = (struct pop_ticket){.series = 1};
    pops.elements = slice_of(NULL, 0);
    pops.returns = pops.intact_returns = 0;
    struct executor *executor = &pops.bench->nodes[P]->strong.execution.executor;
    pops.bench_executor = *executor;
    executor->run = run_request;
    executor->run_task = run_task;
    scenario_set_clocks(pops.bench, EVERYONE, pops.now_ms);
}

static uint64_t pop(void)
{
    const struct request request = {
        .kind = REQUEST_RUN, .slot = slot_of_key(slice_of_text(KEY)), .run.for_primary = true};
    return bench_request(pops.bench, P, &request);
}

static void live(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        pops.now_ms += SECOND_MS;
        scenario_set_clocks(pops.bench, EVERYONE, pops.now_ms);
        bench_live(pops.bench, 4, SECOND_MS * 1000 / 4);
    }
}

TEST(test_pending_pops__the_timeout_counts_from_the_commit)
{
    for (unsigned commit_s = 0; commit_s <= 3 * TIMEOUT_S; commit_s += TIMEOUT_S / 2) {
        begin();
        pops.bench->cut[Q] = node_bit(P);
        uint64_t handle = pop();
        live(commit_s);
        pops.bench->cut[Q] = 0;
        live(1);
        assert_int_equal(bench_error(pops.bench, handle), ERR_OK);
        live(TIMEOUT_S - 1);
        assert_int_equal(pops.returns, 0);
        live(4);
        assert_int_equal(pops.returns, 1);
        bench_free(pops.bench);
    }
}

TEST(test_pending_pops__a_confirmation_passes_the_writes_that_wait_for_room)
{
    enum { LARGE_WRITES = 24 };
    static char large[(1 << 20) + 1];
    memset(large, 'x', sizeof large - 1);
    begin();
    assert_int_equal(scenario_result(pops.bench, pop()), ERR_OK);
    pops.bench->defers_turn = true;
    for (unsigned i = 0; i < LARGE_WRITES; i++) {
        char key[sizeof BENCH_TAG + 1] = BENCH_TAG;
        key[sizeof BENCH_TAG - 1] = (char)('!' + i);
        (void)bench_put(pops.bench, P, key, large);
    }
    size_t in_flight = strong_in_flight(&pops.bench->nodes[P]->strong);
    assert_in_range(in_flight, 1, LARGE_WRITES - 1);
    const struct request request = {
        .kind = REQUEST_POP_SETTLEMENT, .slot = pops.ticket.slot, .run.for_primary = true};
    (void)bench_request(pops.bench, P, &request);
    assert_int_equal(strong_in_flight(&pops.bench->nodes[P]->strong), in_flight + 1);
    bench_free(pops.bench);
}

TEST(test_pending_pops__a_renewal_does_not_wait_for_unread_replies)
{
    static const uint8_t zeros[3 << 20];
    static const size_t sizes[] = {100 << 10, sizeof zeros}; // a medium and a large request
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        begin();
        pops.elements = slice_of(zeros, sizes[i]);
        assert_int_equal(scenario_result(pops.bench, pop()), ERR_OK);
        struct memory_account *account = pops.bench->nodes[P]->strong.local.memory;
        account->used[USE_REPLIES] = account->large_reply_bytes = 3 * account->shares[SHARE_OUTPUT];
        live(TIMEOUT_S / 2);
        const struct request request = {
            .kind = REQUEST_POP_SETTLEMENT, .slot = pops.ticket.slot, .run.for_primary = true};
        (void)bench_request(pops.bench, P, &request);
        live(TIMEOUT_S - 1);
        assert_int_equal(pops.returns, 0);
        bench_free(pops.bench);
    }
}

static struct store_key name_part(unsigned part)
{
    uint8_t name[13] = {SYSTEM_PENDING_POP};
    struct store_key key;
    put_be(name + 1, 8, pops.ticket.series);
    put_be(name + 9, 2, (uint16_t)~pops.ticket.position);
    put_be(name + 11, 2, part);
    store_key_of(&key, BENCH_KEYSPACE, RECORD_SYSTEM, pops.ticket.slot,
                 slice_of(name, sizeof name));
    return key;
}

static void corrupt_part(unsigned part)
{
    struct store_key key = name_part(part);
    memory_disk_find(&pops.bench->nodes[P]->memory, STORE_RECORDS, store_key_slice(&key))
        ->is_corrupt = true;
}

TEST(test_pending_pops__all_parts_wait_for_the_copy_of_a_damaged_one)
{
    enum { PARTS = 2 };
    static const uint8_t zeros[300 << 10];
    for (unsigned part = 0; part < PARTS; part++) {
        begin();
        pops.elements = slice_of(zeros, sizeof zeros);
        assert_int_equal(scenario_result(pops.bench, pop()), ERR_OK);
        scenario_map(pops.bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
        corrupt_part(part);
        damage_start_scrub(pops.bench, P);
        live(2 * TIMEOUT_S);
        assert_int_equal(pops.returns, 0);
        damage_map(pops.bench, ALL, node_bit(P), WITHOUT(P), P);
        damage_settle(pops.bench);
        damage_map(pops.bench, ALL, ALL, 0, P);
        live(2 * TIMEOUT_S);
        assert_int_equal(pops.intact_returns, 1);
        bench_free(pops.bench);
    }
}

// The search for copies can end while a repair is stalled, without having asked for its records.
TEST(test_pending_pops__all_parts_wait_until_the_loss_of_one_is_accepted)
{
    static const uint8_t zeros[300 << 10];
    begin();
    pops.elements = slice_of(zeros, sizeof zeros);
    assert_int_equal(scenario_result(pops.bench, pop()), ERR_OK);
    damage_map(pops.bench, node_bit(P), ALL, 0, P);
    corrupt_part(1);
    damage_start_scrub(pops.bench, P);
    damage_settle(pops.bench);
    struct storage *storage = &pops.bench->nodes[P]->strong.storage;
    assert_int_equal(storage->integrity.lost.count, 1);
    assert_int_equal(storage->integrity.lost.records[0]->fingerprint, 0);
    storage->integrity.lost.is_searched = true;
    struct store_key intact = name_part(0);
    assert_true(housekeeping_awaits_repair(storage, store_key_slice(&intact)));
    bench_free(pops.bench);
}
