#include "prog/brusiod/daemon_advice.h"

#include "base/log.h"
#include "host/lack.h"

#include <stdio.h>

// A store at the brink is full and not full many times.
enum { FULL_MS = 10 * 1000 };

enum { ALONE_MS = 5 * 1000, ADDRESSES_BYTES_MAX = 1024 };

// Where the map has the others, as far as there is room.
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
                 "no cluster yet: --init with --join begins one once the nodes at all addresses of "
                 "--join, %s, have said that they are in none",
                 options->join);
    else if (map == NULL)
        log_line(LOG_WARNING,
                 "no cluster yet: nobody at %s has let this node join; one node has to begin the "
                 "cluster, with --init",
                 options->join[0] != '\0' ? options->join : "any address");
    else if (!met && list_others(map, host_store_id(host), others) > 0)
        log_line(LOG_WARNING,
                 "no other node was reached, at %s: if they have other addresses now, start this "
                 "node with --join and the address of any of them",
                 others);
}

void daemon_advise_on_room(struct daemon_advice *advice, const struct host *host, uint64_t now_ms)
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
        log_line(LOG_WARNING, "%s; until then puts are refused, reads and deletes go on", reason);
    else
        log_line(LOG_INFO, "the store has room again, and takes puts");
}

void daemon_advise_on_twin(const struct daemon_advice *advice, const struct host *host)
{
    const struct cluster_map *map = host_map(host);
    const struct map_node *self = cluster_map_node_of_store(map, host_store_id(host));
    for (unsigned i = 0; advice->is_new && self != NULL && i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        if (node->id != self->id && node->state == NODE_DOWN &&
            strcmp(node->peer_address, self->peer_address) == 0)
            log_line(LOG_WARNING,
                     "this is node %u, new at the address of node %u, which was down and leaves by "
                     "itself once others hold all that it held; if the disk is only not mounted, "
                     "stop this node and mount it before that",
                     self->id, node->id);
    }
}

const char *daemon_advise_after(enum err failure)
{
    switch (failure) {
    case ERR_FOREIGN:
        return "start this node on its own cluster, or join on an empty directory";
    case ERR_EXISTS:
        return "this node runs already, where the cluster knows it, and goes on there: to move it, "
               "stop it there first; to have one node more, start it on an empty directory with "
               "--join";
    case ERR_MISMATCH:
        return "start it again: it fetches what it lacks";
    case ERR_REMOVED:
        return "to join again, start it on an empty directory";
    case ERR_FULL:
        return "nothing more is acknowledged by this node; make room, then start it again";
    default:
        return "nothing more is acknowledged by this node; look at the disk, then start it again, "
               "or with --rebuild if its data is damaged";
    }
}
