// A member fetches the optimistic writes that it has refused for lack of space (rule R40).

#include "core/node/node_state.h"
#include "node_bench.h"
#include "testing.h"

enum { WRITER = 1, FULL = 2 };

static void set_full(struct node_bench *bench, bool is_full)
{
    bench->nodes[FULL].disks[EFFECT_DATA].is_full = is_full;
}

static struct request request_of(const struct node_bench *bench, enum request_kind kind)
{
    return (struct request){.kind = kind,
                            .keyspace = node_map(bench->nodes[WRITER].node)->optimistic[0].id,
                            .key = slice_of_text("key")};
}

static struct node_bench *bench_with_refused_write(void)
{
    static const char name[] = "notes";
    struct node_bench *bench = node_bench_new(2);
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    const struct request create = {.kind = REQUEST_CHANGE, .change = &change};
    memcpy(change.optimistic.name, name, sizeof name);
    assert_int_equal(node_bench_await(bench, node_bench_ask(bench, WRITER, &create)), ERR_OK);
    set_full(bench, true);
    node_bench_run(bench, 3 * BENCH_SECOND);
    struct request put = request_of(bench, REQUEST_PUT);
    put.value = slice_of_text("value");
    assert_int_equal(node_bench_await(bench, node_bench_ask(bench, WRITER, &put)), ERR_OK);
    return bench;
}

static bool has_refusing_session(const struct node_bench *bench)
{
    struct list *sessions = &bench->nodes[FULL].node->peering.gossip.sessions;
    for (struct list *at = sessions->next; at != sessions; at = at->next) {
        const struct session *session = LIST_ITEM(at, struct session, link);
        if (session->opener && session->in.refused)
            return true;
    }
    return false;
}

// The full node refuses the write in a session that lasts until node_bench_deliver_held.
static void open_session(struct node_bench *bench)
{
    bench->held_kind = MESSAGE_SESSION_CLOSE;
    (void)member_sync_request(&bench->nodes[FULL].node->peering.sync);
    node_bench_run(bench, 500 * BENCH_MS);
    bench->held_kind = MESSAGE_KIND_COUNT;
    assert_true(has_refusing_session(bench));
}

static void assert_catches_up_soon(struct node_bench *bench)
{
    const struct request read = request_of(bench, REQUEST_READ);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_true(bench->nodes[FULL].node->health_reporter.status.has_optimistic_data);
    uint64_t handle = node_bench_ask(bench, FULL, &read);
    assert_int_equal(node_bench_await(bench, handle), ERR_OK);
    assert_true(node_bench_gave(bench, handle, "value"));
}

TEST(test_optimistic_catch_up__starts_when_space_returns)
{
    struct node_bench *bench = bench_with_refused_write();
    open_session(bench);
    node_bench_deliver_held(bench);
    node_bench_run(bench, BENCH_SECOND);
    set_full(bench, false);
    assert_catches_up_soon(bench);
    node_bench_free(bench);
}

TEST(test_optimistic_catch_up__starts_when_space_returns_during_a_session)
{
    struct node_bench *bench = bench_with_refused_write();
    open_session(bench);
    set_full(bench, false);
    node_bench_tell(bench, FULL, NODE_EVENT_TICK);
    node_bench_deliver_held(bench);
    assert_catches_up_soon(bench);
    node_bench_free(bench);
}

TEST(test_optimistic_catch_up__backs_off_while_the_store_is_full)
{
    struct node_bench *bench = bench_with_refused_write();
    struct peering *peering = &bench->nodes[FULL].node->peering;
    uint64_t opened = peering->gossip.counts.sessions_opened;
    uint64_t round = member_sync_request(&peering->sync);
    node_bench_run(bench, 20 * BENCH_SECOND);
    assert_true(peering->sync.finished < round);
    assert_in_range(peering->gossip.counts.sessions_opened - opened, 2, 10);
    node_bench_free(bench);
}
