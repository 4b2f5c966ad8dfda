#include "host/warnings.h"

#include "core/gossip/origin_growth.h"
#include "core/gossip/pace.h"
#include "core/map/shares.h"
#include "core/map/tolerance.h"
#include "core/node/guest_requests.h"
#include "core/node/health/readiness.h"
#include "core/txn/pending_pop.h"
#include "model/store_key.h"

#include <stdio.h>

const char *nodes_text(node_set nodes, char out[NODES_TEXT_BYTES])
{
    int length = snprintf(out, NODES_TEXT_BYTES, node_set_count(nodes) == 1 ? "node" : "nodes");
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        length += snprintf(out + length, NODES_TEXT_BYTES - (size_t)length, "%s %u",
                           id == node_set_first(nodes) ? "" : ",", id);
    return out;
}

void key_text(struct slice key, char *out, size_t size)
{
    size_t length = 0;
    out[0] = '\0';
    for (size_t i = 0; i < key.length && length + sizeof "\\xff" <= size; i++) {
        uint8_t byte = key.bytes[i];
        bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
        length += (size_t)snprintf(out + length, size - length, is_plain ? "%c" : "\\x%02x", byte);
    }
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

bool warning_of_restore(const struct node_status *status, const struct cluster_map *map,
                        char out[WARNING_BYTES_MAX])
{
    const struct stranding *stranding = status->stranding;
    if (lineage_is_restoring(&map->lineage))
        snprintf(out, WARNING_BYTES_MAX,
                 "peers and guests cannot connect until the restore has finished; if `brusio "
                 "restore` was interrupted, run it again with --replace");
    else if (map->has_unreadable_successor)
        snprintf(out, WARNING_BYTES_MAX,
                 "this peer refuses named tokens and learns of no new keyspace or member, because "
                 "the cluster runs a newer release: upgrade this peer");
    else if (stranding == NULL || !stranding->is_stranded)
        return false;
    else if (stranding->keyspace[0] == '\0')
        snprintf(out, WARNING_BYTES_MAX,
                 "this peer cannot synchronize, because another cluster answers in place of its "
                 "own: restore a backup of its cluster into a new cluster, without "
                 "--rehearsal, or move the peer's keys with `brusio export` and `brusio import`");
    else
        snprintf(out, WARNING_BYTES_MAX,
                 "this peer cannot join the restored cluster, because keyspace '%s' is newer than "
                 "the backup, and its name or number is now in use: move its keys with `brusio "
                 "export` and the other keyspaces with `brusio bundle export`, and then start the "
                 "peer on an empty directory",
                 stranding->keyspace);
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
                 "disk failure can lose them: end any drill, bring another replica in sync, "
                 "and check the replication factor and min-in-sync in `brusio keyspaces`",
                 name, others);
    return count > 0;
}

bool warning_of_mixed_durability(const struct cluster_map *map, char out[WARNING_BYTES_MAX])
{
    char nodes[NODES_TEXT_BYTES];
    node_set users = cluster_map_quorum_users(map);
    node_set others = cluster_map_live(map) & ~users;
    if (users == 0 || others == 0)
        return false;
    snprintf(out, WARNING_BYTES_MAX,
             "the nodes have different durability settings, so writes wait for the slowest "
             "replica: restart %s with --durability quorum",
             nodes_text(others, nodes));
    return true;
}

bool warning_of_runs(const struct gossip *gossip, char out[WARNING_BYTES_MAX])
{
    enum { WARNING_DAYS = 365 };
    if (gossip == NULL)
        return false;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->leaving || !replica_is_keyspace(replica) || replica->primary.keyspace == NULL)
            continue;
        unsigned long long days = origin_growth_days_left(&replica->space, pace_utc_ms(gossip),
                                                          DEVICE_KEYSPACE_ORIGINS_MAX);
        if (days > WARNING_DAYS)
            continue;
        snprintf(out, WARNING_BYTES_MAX,
                 "the writers of keyspace '%s' have used %u of %u runs, so restarted "
                 "devices can write to it for about %llu more day%s: restart them less "
                 "often, or continue in a new keyspace",
                 replica->primary.keyspace->name, knowledge_origins(&replica->space.known),
                 DEVICE_KEYSPACE_ORIGINS_MAX, days, days == 1 ? "" : "s");
        return true;
    }
    return false;
}

bool warning_of_lag(const struct node_status *status, node_id member, char out[WARNING_BYTES_MAX])
{
    static const char *const texts[] = {
        [LAG_OPTIMISTIC] = "it has not copied all optimistic keyspaces yet",
        [LAG_VOTE] = "all its slots are in sync, but it is not a voter yet",
        [LAG_DECISIONS] = "a first-wins keyspace has not confirmed its current voters yet"};
    enum lag lag = readiness_lag(status->readiness, member);
    struct shares shares;
    if (lag == LAG_NONE || lag == LAG_DOWN)
        return false;
    if (lag != LAG_SLOTS) {
        snprintf(out, WARNING_BYTES_MAX, "%s", texts[lag]);
        return true;
    }
    shares_count(&shares, status->readiness->map);
    snprintf(out, WARNING_BYTES_MAX, "%u of its %u slots are not in sync yet",
             (unsigned)shares.awaited[member], (unsigned)shares.target[member]);
    return true;
}

bool warning_of_damage(const struct damage_report *damage, char out[WARNING_BYTES_MAX])
{
    const struct {
        uint64_t count;
        const char *format;
    } kinds[] = {
        {damage->metadata, "its store has %llu damaged item%s that cannot be repaired in place; "
                           "restart it once with --rebuild"},
        {damage->slots,
         "its store has %llu damaged slot%s; if that persists, start the nodes that are down"},
        {damage->lost_records,
         "its store has %llu damaged record%s without an intact copy; overwrite or"
         " delete what `brusio verify` lists"},
        {damage->unverified_slots,
         "its store had %llu damaged slot%s without an intact copy, so keys may be"
         " missing or outdated; see its log"},
        {damage->repairs, "its store has needed %llu repair%s since it started; check its disk"}};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (kinds[i].count == 0)
            continue;
        snprintf(out, WARNING_BYTES_MAX, kinds[i].format, (unsigned long long)kinds[i].count,
                 kinds[i].count == 1 ? "" : "s");
        return true;
    }
    return false;
}

void warning_of_lost_record(const struct cluster_map *map, struct slice name,
                            char out[WARNING_BYTES_MAX])
{
    enum { SHOWN_BYTES_MAX = WARNING_BYTES_MAX - 256 };
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, store_key_keyspace(name));
    struct slice key = store_key_name(name);
    char shown[SHOWN_BYTES_MAX + 8];
    key_text(key, shown, sizeof shown);
    const char *place = keyspace != NULL ? keyspace->keyspace.name : "";
    if (store_key_kind(name) == RECORD_KEY)
        snprintf(out, WARNING_BYTES_MAX, "the key \"%s\" in keyspace '%s' is unreadable", shown,
                 place);
    else
        snprintf(out, WARNING_BYTES_MAX, "%s in keyspace '%s', slot %u, is unreadable",
                 pending_pop_is_name(name) ? "a pending pop" : "a part of a collection", place,
                 store_key_slot(name));
}
