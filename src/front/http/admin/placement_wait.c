#include "front/http/admin/placement_wait.h"

#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

// Stop waiting this long before the request's deadline, so that the client gets a normal reply
// instead of a timeout.
enum { TIMEOUT_MARGIN_US = 500 * 1000 };

struct wait {
    exchange_step *respond;
    uint64_t end_us;
};

// Returns whether a live node is missing data that it can copy from another live node.
static bool is_copying(const struct cluster_map *map, const struct map_keyspace *keyspace)
{
    node_set live = cluster_map_live(map);
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        if ((set->target & live & ~set->in_sync) != 0 && (set->in_sync & live) != 0)
            return true;
    }
    return false;
}

static bool is_any_copying(const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (is_copying(map, &map->keyspaces[i]))
            return true;
    return false;
}

static void check(struct exchange *exchange)
{
    const struct wait *wait = exchange->work;
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, exchange->change.keyspace);
    uint64_t now_us = front_now_us(exchange->front);
    bool is_late = now_us >= wait->end_us ||
                   (exchange->suspended && now_us + TIMEOUT_MARGIN_US >= exchange->deadline_us);
    bool is_for_all = exchange->change.kind == CHANGE_RECOVER;
    if (!is_for_all && keyspace == NULL)
        exchange_fail(exchange, 404, "not_found", "the keyspace was deleted during the change");
    else if (is_late || !(is_for_all ? is_any_copying(map) : is_copying(map, keyspace)))
        wait->respond(exchange);
    else
        exchange_poll(exchange, check);
}

void placement_wait(struct exchange *exchange, exchange_step *respond)
{
    bool waits = !slice_equal(exchange_argument(exchange, "wait"), slice_of_text("false"));
    struct wait *wait = memory_zeroed(1, sizeof *wait);
    wait->respond = respond;
    wait->end_us = waits ? front_now_us(exchange->front) + PLACEMENT_WAIT_MS * UINT64_C(1000) : 0;
    CHECK(exchange->work == NULL);
    exchange->work = wait;
    exchange->end_work = free;
    check(exchange);
}

static uint64_t moves_left(const struct map_keyspace *keyspace)
{
    uint64_t count = 0;
    for (uint16_t slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, slot);
        count += node_set_count(set->target & ~set->in_sync);
    }
    return count;
}

void placement_report_move(const struct map_keyspace *keyspace, json_t *answer, struct buf *message)
{
    uint64_t count = moves_left(keyspace);
    members_put_number(answer, "moves_left", count);
    if (count > 0)
        buf_append_format(message, "; the move is still running: /v1/nodes shows its progress");
}
