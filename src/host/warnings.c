#include "host/warnings.h"

#include "core/map/tolerance.h"

#include <stdio.h>

enum { NODES_TEXT_BYTES = 8 + 4 * NODES_MAX };

// Returns "node 1" or "nodes 1, 2".
static const char *nodes_text(node_set nodes, char out[NODES_TEXT_BYTES])
{
    int length = snprintf(out, NODES_TEXT_BYTES, node_set_count(nodes) == 1 ? "node" : "nodes");
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        length += snprintf(out + length, NODES_TEXT_BYTES - (size_t)length, "%s %u",
                           id == node_set_first(nodes) ? "" : ",", id);
    return out;
}

bool warning_of_halt(const struct node_status *status, char out[WARNING_BYTES_MAX])
{
    char rolled_back[NODES_TEXT_BYTES];
    if (status->witness == NODE_NONE)
        return false;
    snprintf(
        out, WARNING_BYTES_MAX,
        "the cluster has halted because %s continued from an older copy of the data, and "
        "node %u had seen later writes: run `brusio resolve-rollback %u` to keep the writes from "
        "before the rollback, or `brusio resolve-rollback %u` to keep those made after it",
        nodes_text(status->rolled_back, rolled_back), status->witness, status->witness,
        node_set_first(status->rolled_back));
    return true;
}

bool warning_of_single_copy(const struct cluster_map *map, char out[WARNING_BYTES_MAX])
{
    const char *name = NULL;
    unsigned count = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        struct tolerance tolerance;
        tolerance_of(map, keyspace, &tolerance);
        if (tolerance.has_single_copy && !keyspace_is_reserved(keyspace->keyspace.name) &&
            count++ == 0)
            name = keyspace->keyspace.name;
    }
    char others[32] = "";
    if (count > 1)
        snprintf(others, sizeof others, " and %u more", count - 1);
    if (count > 0)
        snprintf(out, WARNING_BYTES_MAX,
                 "writes to keyspace '%s'%s are acknowledged with only one complete copy, so one "
                 "disk failure can lose them: bring another replica in sync, and run `brusio "
                 "keyspaces change %s --min-in-sync 2` to refuse such writes",
                 name, others, name);
    return count > 0;
}
