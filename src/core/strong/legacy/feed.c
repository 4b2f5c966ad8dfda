// Adds the writes that the legacy replication protocol commits to the change feed (commits.h).

#include "core/strong/legacy/legacy_parts.h"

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

// Classifies a commit for the change feed. A client's delete has an operation ID, and a delete
// caused by expiry has none.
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
