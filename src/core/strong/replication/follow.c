#include "core/strong/replication/follow.h"

#include "base/check.h"
#include "core/strong/replication/commits.h"
#include "core/txn/flush.h"
#include "core/txn/keys.h"

// Sets the kind and the key of the change feed entry `commit` from the write. Returns false if
// watchers must not see the write, such as the removal of a key that FLUSHDB has already hidden.
static bool describe_key(const struct txn_write *write, struct commit *commit)
{
    struct slice value;
    uint8_t last_event = (uint8_t)write->events;
    if (!write->record.dead) {
        commit->kind = COMMIT_PUT;
        return store_key_unpack(write->name, &write->record, &commit->key, &value);
    }
    commit->kind = last_event == KEY_EVENT_EXPIRED ? COMMIT_EXPIRED : COMMIT_DELETE;
    commit->key = store_key_is_long(write->name) ? write->long_key : store_key_name(write->name);
    return last_event != KEY_EVENT_FLUSHED;
}

void follow_append(struct buf *commits, const struct txn_write *write)
{
    // `former` omits a placeholder's version, which no watcher can have seen.
    struct commit commit = {.kind = COMMIT_MISSED,
                            .keyspace = store_key_keyspace(write->name),
                            .stamp = write->record.stamp,
                            .former = version_is_lost(write->former.stamp) ? (struct stamp){0}
                                                                           : write->former.stamp,
                            .events = write->events};
    // The record of a flush is rewritten while its keys are removed. Only a new flush names a
    // version above that of the previous record.
    bool is_new_flush = flush_is_name(write->name) &&
                        stamp_compare(flush_decode(&write->record), write->former.stamp) > 0;
    // Skip writes that affect no user key. Also skip a record that has the same version as the one
    // it replaces: it was committed before, and a new primary has only resent it.
    if (stamp_compare(commit.stamp, commit.former) == 0 ||
        !(is_new_flush ||
          (store_key_kind(write->name) == RECORD_KEY && describe_key(write, &commit))))
        return;
    // The key's pointer is copied too, but is stale by the commit. follow_publish replaces it.
    buf_append(commits, &commit, sizeof commit);
    buf_append_slice(commits, commit.key);
}

void follow_publish(struct replication *replication, struct slice commits)
{
    struct commit commit;
    for (struct cursor in = cursor_of(commits); cursor_left(&in) > 0;) {
        struct slice fixed = cursor_bytes(&in, sizeof commit);
        CHECK(!in.failed);
        memcpy(&commit, fixed.bytes, sizeof commit);
        commit.key = cursor_bytes(&in, commit.key.length);
        commits_add(&replication->commits, &commit);
    }
}

// A node that catches up on a slot receives records that never enter the change feed. COMMIT_MISSED
// tells its watchers to read the keyspace again. Without it, a watch that polls this node would not
// notice a slot that moved away and back between two polls.
void follow_on_map(struct replication *replication)
{
    const struct cluster_map *map = &replication->local->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        uint32_t id = map->keyspaces[i].keyspace.id;
        struct followed_keyspace *followed = &replication->followed[i];
        bool had_all = followed->has_all && followed->keyspace == id;
        bool has_all = local_has_all(replication->local, id);
        *followed = (struct followed_keyspace){.keyspace = id, .has_all = has_all};
        if ((has_all && !had_all) || local_is_learner(replication->local, &map->keyspaces[i]))
            commits_add(&replication->commits,
                        &(struct commit){.kind = COMMIT_MISSED, .keyspace = id});
    }
}
