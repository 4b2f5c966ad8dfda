#include "prog/brusiod/daemon_advice.h"

#include "base/log.h"
#include "host/lack.h"

#include <stdio.h>

// The minimum delay between the "store is full" warning and the message that writes are accepted
// again. A nearly full store often alternates between the two states, and would otherwise flood the
// log.
enum { FULL_MS = 10 * 1000 };

enum { ALONE_MS = 5 * 1000, ADDRESSES_BYTES_MAX = 1024 };

// Writes the peer addresses of the other members to `text`, as many as fit. Returns the number of
// other members.
static unsigned list_others(const struct cluster_map *map, uint64_t store_id,
                            char text[ADDRESSES_BYTES_MAX])
{
    size_t length = 0;
    unsigned count = 0;
    text[0] = '\0';
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        if (node->store_id == store_id)
            continue;
        if (length + strlen(node->peer_address) + 3 < ADDRESSES_BYTES_MAX)
            length += (size_t)snprintf(text + length, ADDRESSES_BYTES_MAX - length, "%s%s",
                                       count > 0 ? ", " : "", node->peer_address);
        count++;
    }
    return count;
}

void daemon_advise(struct daemon_advice *advice, const struct daemon_options *options,
                   const struct host *host, bool met, uint64_t now_ms)
{
    const struct cluster_map *map = host_map(host);
    char others[ADDRESSES_BYTES_MAX];
    if (advice->begun_ms == 0)
        advice->begun_ms = now_ms;
    if (advice->is_alone_told || now_ms < advice->begun_ms + ALONE_MS)
        return;
    advice->is_alone_told = true;
    if (map == NULL && options->init)
        log_line(LOG_WARNING,
                 "no cluster yet: --init with --join bootstraps one only after every listed node "
                 "(%s) has confirmed that it is not in a cluster. A name that also stands for this "
                 "node must list at least three nodes; otherwise, list their addresses",
                 options->join);
    else if (map == NULL)
        log_line(LOG_WARNING,
                 "no cluster yet: no node at %s has admitted this node; start one node with --init "
                 "to bootstrap the cluster",
                 options->join[0] != '\0' ? options->join : "any address");
    else if (!met && list_others(map, host_store_id(host), others) > 0)
        log_line(LOG_WARNING,
                 "cannot reach any other node at %s: if their addresses have changed, restart this "
                 "node with --join and a current address",
                 others);
}

void daemon_advise_on_space(struct daemon_advice *advice, const struct host *host, uint64_t now_ms)
{
    char reason[LACK_TEXT_BYTES_MAX];
    struct store_lack lack = host_lack(host);
    bool is_full = lack.of != STORE_LACK_NOTHING;
    if (is_full == (advice->full_told_ms > 0) || now_ms < advice->full_told_ms + FULL_MS)
        return;
    advice->full_told_ms = is_full ? now_ms : 0;
    if (is_full)
        lack_text(lack, reason);
    if (is_full)
        log_line(LOG_WARNING,
                 "%s; until then, writes are refused, but reads and deletes still work", reason);
    else
        log_line(LOG_INFO, "the store has free space again and accepts writes");
}

void daemon_advise_on_reused_address(const struct daemon_advice *advice, const struct host *host)
{
    const struct cluster_map *map = host_map(host);
    const struct map_node *self = cluster_map_node_of_store(map, host_store_id(host));
    for (unsigned i = 0; advice->is_new && self != NULL && i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        if (node->id != self->id && node->state == NODE_DOWN &&
            strcmp(node->peer_address, self->peer_address) == 0)
            log_line(LOG_WARNING,
                     "this node joined as the new node %u at the address of node %u, which is down "
                     "and will be removed once its data has been re-replicated; if the data disk "
                     "is just not mounted, stop this node now and mount it",
                     self->id, node->id);
    }
}

const char *daemon_advise_after(enum err failure)
{
    switch (failure) {
    case ERR_FOREIGN:
        return "point this node at the cluster that its data belongs to, or join with an empty "
               "data directory";
    case ERR_EXISTS:
        return "this node is already running at its registered address: to move it, stop that "
               "process first; to add a node, use --join with an empty data directory";
    case ERR_MISMATCH:
        return "restart the node, and it will catch up from other replicas";
    case ERR_REMOVED:
        return "to join again, start it with an empty data directory";
    case ERR_FULL:
        return "this node no longer acknowledges writes; free some disk space, then restart it";
    default:
        return "this node no longer acknowledges writes; check the disk, then restart it, with "
               "--rebuild if its data is damaged";
    }
}
