#include "core/node/delivery_notes.h"

#include "core/node/node_state.h"
#include "node_bench.h"
#include "testing.h"

enum { GATEWAY = 3, KEEPER = 1 };

static struct delivery_notes *notes_of(struct node_bench *bench, unsigned number)
{
    return &bench->nodes[number].node->delivery_notes;
}

static const struct map_node *gateway_of(struct node_bench *bench)
{
    return cluster_map_node(&notes_of(bench, KEEPER)->agreement->map, GATEWAY);
}

static void receive(struct node_bench *bench, size_t count, uint64_t total, bool replaces)
{
    static const uint8_t bytes[8 * DELIVERY_NOTE_BYTES];
    const struct message_delivery_notes message = {replaces, total,
                                                   slice_of(bytes, count * DELIVERY_NOTE_BYTES)};
    delivery_notes_on_message(notes_of(bench, KEEPER), gateway_of(bench), &message, bench->now_us);
}

// Kills the gateway, frees the bench, and returns the number of inherited notes.
static size_t count_after_failure(struct node_bench *bench)
{
    node_bench_kill(bench, GATEWAY);
    node_bench_run(bench, 5 * BENCH_SECOND);
    size_t count = node_inherited_notes(bench->nodes[KEEPER].node).length / DELIVERY_NOTE_BYTES;
    node_bench_free(bench);
    return count;
}

TEST(test_delivery_notes__the_last_snapshot_and_its_additions_are_inherited)
{
    struct node_bench *bench = node_bench_new(3);
    receive(bench, 5, 5, false);
    receive(bench, 1, 5, true);
    receive(bench, 2, 7, false);
    assert_int_equal(count_after_failure(bench), 3);
}

TEST(test_delivery_notes__an_exit_notice_voids_the_unused_notes)
{
    struct node_bench *bench = node_bench_new(3);
    const struct map_node *gateway = gateway_of(bench);
    receive(bench, 2, 2, false);
    delivery_notes_on_exit(notes_of(bench, KEEPER),
                           &(struct message_exited){gateway->store_id, gateway->incarnation, 3});
    receive(bench, 4, 6, false);
    assert_int_equal(count_after_failure(bench), 3);
}

TEST(test_delivery_notes__notes_that_a_running_gateway_does_not_repeat_are_dropped)
{
    struct node_bench *bench = node_bench_new(3);
    receive(bench, 2, 2, false);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_int_equal(count_after_failure(bench), 0);
}
