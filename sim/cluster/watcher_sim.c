#include "sim/cluster/watcher_sim.h"

#include "base/hash.h"
#include "core/strong/replication/commits.h"
#include "sim/cluster/cluster_sim.h"

static struct watched_key *find(struct watcher_sim *watcher, uint64_t hash)
{
    for (unsigned i = 0; i < watcher->count; i++)
        if (watcher->keys[i].hash == hash)
            return &watcher->keys[i];
    return NULL;
}

static void take(struct sim_node *node, const struct commit *commit)
{
    struct watcher_sim *watcher = &node->watcher;
    uint64_t hash = hash64(commit->key, 0) + commit->keyspace;
    struct watched_key *known = find(watcher, hash);
    // A write over a silently reverted record reports the version that the disk returned.
    bool knows_former = !stamp_is_zero(commit->former) && !node->cluster->has_bit_rot;
    if (known != NULL && (stamp_compare(commit->stamp, known->stamp) < 0 ||
                          (knows_former && stamp_compare(commit->former, known->stamp) < 0)))
        cluster_sim_loss(node->cluster,
                         "the change feed of node %u went back to an older version of %.*s",
                         node->index + 1, (int)commit->key.length, (const char *)commit->key.bytes);
    if (known == NULL && watcher->count < WATCHER_KEYS_MAX)
        known = &watcher->keys[watcher->count++];
    if (known != NULL)
        *known = (struct watched_key){
            .hash = hash, .stamp = commit->stamp, .is_gone = commit->kind != COMMIT_PUT};
}

void watcher_sim_look(struct sim_node *node)
{
    struct watcher_sim *watcher = &node->watcher;
    const struct strong *strong = host_strong(node->host);
    struct commit commit;
    if (strong == NULL)
        return;
    if (!recent_is_followed(strong_commits(strong)))
        host_follow_strong(node->host);
    while (commits_after(strong_commits(strong), watcher->told, &commit) == ERR_OK) {
        watcher->told++;
        if (commit.kind == COMMIT_MISSED)
            watcher->count = 0;
        else
            take(node, &commit);
    }
}

void watcher_sim_compare(struct sim_node *node, const char *key, struct stamp stamp, bool is_gone)
{
    const struct watched_key *known = find(&node->watcher, hash64(slice_of_text(key), 0));
    if (known == NULL || !strong_has_all(host_strong(node->host), 0))
        return;
    if (known->is_gone != is_gone || (!is_gone && stamp_compare(known->stamp, stamp) != 0))
        cluster_sim_violation(node->cluster,
                              "the change feed of node %u lacks the latest version of %s",
                              node->index + 1, key);
}
