// Is the process alive, and would it answer requests for records?
#include "core/node/guest_requests.h"
#include "core/node/health/readiness.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "host/problems.h"

void handle_livez(struct exchange *exchange)
{
    struct buf *out = exchange_json(exchange, 200, 64);
    json_append_raw(out, "{\"status\":\"alive\"}");
}

// Why a node does not serve, as far as its map tells.
static const char *reason(const struct cluster_map *map, const struct node_status *status)
{
    if (status->roams)
        return "it has not contacted its cluster yet; make a member or another peer "
               "reachable";
    if (status->witness != NODE_NONE)
        return "the cluster has halted because a data directory was rolled back; `brusio nodes` "
               "explains how to continue";
    const struct map_node *node =
        map == NULL || status->self == NODE_NONE ? NULL : cluster_map_node(map, status->self);
    if (node == NULL)
        return "it has not joined a cluster yet; check that a --join address is reachable";
    if (node->state == NODE_FAILED)
        return "it is in a drill; POST /recover/<node id> ends the drill";
    if (node->down_reason == DOWN_BROKEN_LINK)
        return "it is excluded because of a broken network link; it returns once it can reach all "
               "nodes that are up";
    if (node->down_reason == DOWN_SLOW_DISK)
        return "it is excluded because its disk is slow; it returns once the disk has recovered";
    if (node->down_reason == DOWN_SLOW_LINK)
        return "it is excluded because of a slow network link; it returns once that has recovered";
    if (node->down_reason == DOWN_CANNOT_REPLICATE)
        return "it is excluded because its writes did not reach the other replicas; check its "
               "network for lost packets or a wrong MTU";
    if (node->state == NODE_DOWN)
        return "the cluster has marked it as down; it returns once it can reach a quorum "
               "of voters";
    return "it has no lease (permission to serve, granted by a quorum of voters)";
}

static void fail_catching_up(struct exchange *exchange, const struct node_status *status,
                             const char *lag)
{
    if (readiness_lag(status->readiness, status->self) == LAG_SLOTS)
        exchange_fail(exchange, 503, "unavailable",
                      "this node is catching up: %s; it has copied %.1f MiB since it started", lag,
                      (double)status->sync_bytes / (1 << 20));
    else
        exchange_fail(exchange, 503, "unavailable", "this node is catching up: %s", lag);
}

// Returns the name of a keyspace of which a device has a copy in this state, or NULL.
static const char *find_copy(const struct host *host, enum subscription_state state)
{
    const struct cluster_map *map = host_map(host);
    const struct gossip *gossip = host_gossip(host);
    for (unsigned i = 0; map != NULL && gossip != NULL && i < map->optimistic_count; i++) {
        const struct replica *replica =
            replica_find_named(gossip, map->optimistic[i].id, slice_of(NULL, 0));
        if (guest_request_copy_state(gossip, replica) == state)
            return map->optimistic[i].name;
    }
    return NULL;
}

// Fails the exchange and returns false if a device has an incomplete copy.
static bool check_copies(struct exchange *exchange)
{
    const char *download = find_copy(exchange->front->host, SUBSCRIPTION_DOWNLOADING);
    const char *paused = find_copy(exchange->front->host, SUBSCRIPTION_PAUSED);
    if (download != NULL)
        exchange_fail(exchange, 503, "unavailable",
                      "this device has not finished downloading keyspace \"%s\"; "
                      "keep it connected to a member",
                      download);
    else if (paused != NULL)
        exchange_fail(exchange, 503, "unavailable",
                      "this device waits for `brusio keyspaces resume %s` on the restored cluster",
                      paused);
    return download == NULL && paused == NULL;
}

// Returns false after it has failed the exchange.
static bool parse_check(struct exchange *exchange, bool *needs_share)
{
    struct slice check = exchange_argument(exchange, "check");
    *needs_share = check.bytes == NULL;
    if (*needs_share || slice_equal(check, slice_of_text("serving")))
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "the parameter \"check\" must be \"serving\" or omitted");
    return false;
}

void handle_readyz(struct exchange *exchange)
{
    bool needs_share;
    if (!parse_check(exchange, &needs_share))
        return;
    struct host *host = exchange->front->host;
    struct node_status status = host_status(host);
    bool ready = status.serving || status.is_resuming || (status.roams && status.epoch > 0);
    if (!ready) {
        struct problem problem;
        bool is_waiting = problem_find_cut_off(host, &problem);
        exchange_fail(exchange, 503, "unavailable", "this node is not serving: %s",
                      is_waiting ? problem.text : reason(host_map(host), &status));
        return;
    }
    if (host_memory(host)->is_port_stalled) {
        exchange_fail(exchange, 503, "unavailable",
                      "the Redis port makes no progress, because the clients' buffers are full; "
                      "raise --request-memory or the container's memory limit");
        return;
    }
    if (needs_share && !check_copies(exchange))
        return;
    char lag[WARNING_BYTES_MAX];
    if (needs_share && status.is_catching_up && warning_of_lag(&status, status.self, lag)) {
        fail_catching_up(exchange, &status, lag);
        return;
    }
    struct buf *out = exchange_json(exchange, 200, 64);
    json_append_raw(out, "{\"status\":\"ready\"}");
}
