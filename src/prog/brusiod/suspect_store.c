#include "prog/brusiod/suspect_store.h"

#include "base/log.h"

// A suspect stays in sync only where no replica has escaped the power loss (rule 28).
static unsigned count_in_sync_slots(const struct cluster_map *map, node_id node)
{
    unsigned count = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (uint16_t slot = 0; slot < SLOTS; slot++)
            if (node_set_has(map_keyspace_slot(&map->keyspaces[i], slot)->in_sync, node))
                count++;
    return count;
}

void suspect_store_accept(struct store_logged *data, const struct host *host, bool is_rebuilt)
{
    if (!store_logged_suspect(data))
        return;
    unsigned kept = count_in_sync_slots(host_map(host), host_status(host).self);
    if (kept > 0 && !is_rebuilt)
        log_line(LOG_WARNING,
                 "%u slots have no replica that is known to have every write, so they use "
                 "this node's data: "
                 "writes acknowledged in the last second before the power loss may be lost",
                 kept);
    enum err error = store_logged_trust(data);
    if (error != ERR_OK)
        log_line(LOG_WARNING, "cannot clear the store's unclean-shutdown flag: %s",
                 err_sentence(error));
}
