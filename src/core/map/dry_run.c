#include "core/map/dry_run.h"

#include "base/check.h"
#include "core/map/shares.h"

#include <stdlib.h>

static struct want_admit new_node(const struct cluster_map *map)
{
    struct want_admit admit = {.store_id = 1,
                               .incarnation = 1,
                               .claim = CLAIM_WHOLE,
                               .fresh = true,
                               .peer_address = "new",
                               .http_address = "new",
                               .level = map->level};
    while (cluster_map_node_of_store(map, admit.store_id) != NULL)
        admit.store_id++;
    return admit;
}

// Edits the cluster map as if all pending data moves had finished. A slot stays unchanged if all of
// its in-sync replicas are down, or if all of its desired replicas are down.
static void complete_moves(struct cluster_map *map)
{
    node_set live = cluster_map_live(map);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            struct replica_set *set = &map->keyspaces[i].sets[j];
            // A desired replica that is down cannot catch up, but stays in sync if it already is.
            if ((set->target & live) != 0 && (set->in_sync & live) != 0)
                set->in_sync = set->target & (live | set->in_sync);
        }
    }
}

void dry_run_compute(const struct cluster_map *map, const struct change *change,
                     struct dry_run *out)
{
    struct wants *wants = memory_zeroed(1, sizeof *wants);
    struct want_admit admit = new_node(map);
    wants->bump = true; // there is a next map even if the change has no effect
    if (change != NULL) {
        wants_add_change(wants, change);
    } else {
        // The new node gets the lowest free id. Its zone is unknown, so predict it without one.
        wants_add_admit(wants, &admit);
        wants_add_zone(wants, node_set_first(~cluster_map_members(map)), slice_of_text(""));
    }
    if (change != NULL && change->kind == CHANGE_STRATEGY)
        // Also predict the follow-up change, in which each slot of the keyspace gets its own
        // primary. The keyspace's current primary would request that change next (rule 43).
        wants_add_part(wants, change->keyspace);
    CHECK(next_map_compute(map, wants, &out->map));
    free(wants);
    uint64_t before = shares_count_awaited(map);
    uint64_t after = shares_count_awaited(&out->map);
    out->moves = after > before ? after - before : 0;
    complete_moves(&out->map);
}
