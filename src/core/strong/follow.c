// Adds the commits of strong keyspaces to the change feed (commits.h).

#include "core/strong/strong_parts.h"

struct stamp follow_former(const struct strong *strong, uint32_t keyspace, struct slice key,
                           const struct flight *flight)
{
    struct record newest = {.dead = true};
    if (!recent_is_followed(&strong->commits))
        return (struct stamp){0};
    if (flight != NULL)
        newest = flight->record;
    else if (record_store_get(strong->data, keyspace, slot_of_key(key), key, &newest) != ERR_OK)
        newest.dead = true;
    return newest.dead ? (struct stamp){0} : newest.stamp;
}

// A client's delete has an operation id. A delete caused by expiry has none.
static enum commit_kind kind_of(const struct record *record)
{
    return !record->dead                             ? COMMIT_PUT
           : operation_id_is_zero(record->operation) ? COMMIT_EXPIRED
                                                     : COMMIT_DELETE;
}

void follow_on_commit(struct strong *strong, const struct flight *flight)
{
    const struct record *record = &flight->record;
    struct commit commit = {.kind = kind_of(record),
                            .keyspace = flight->keyspace,
                            .key = flight_key(flight),
                            .stamp = record->stamp,
                            .former = flight->former};
    // Skip a record that has the same version as the one it replaced. Such a record had already
    // committed here and was resent by a new primary, so watchers have seen it.
    if (stamp_compare(record->stamp, flight->former) != 0)
        commits_add(&strong->commits, &commit);
}

bool strong_has_all(const struct strong *strong, uint32_t id)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(&strong->agreement->map, id);
    if (keyspace == NULL || !strong->live)
        return false;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (!node_set_has(keyspace->sets[i].in_sync, strong->self))
            return false;
    return true;
}

// A node that has just caught up on a slot has received records that never entered the change feed.
// COMMIT_MISSED tells its watchers to read the keyspace again.
void follow_on_map(struct strong *strong)
{
    const struct cluster_map *map = &strong->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        uint32_t id = map->keyspaces[i].keyspace.id;
        bool had_all = strong->has_all[i] == id + 1;
        bool has_all = strong_has_all(strong, id);
        strong->has_all[i] = has_all ? id + 1 : 0;
        if (has_all && !had_all)
            commits_add(&strong->commits, &(struct commit){.kind = COMMIT_MISSED, .keyspace = id});
    }
}

void strong_follow(struct strong *strong)
{
    commits_follow(&strong->commits);
}
