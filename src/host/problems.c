#include "host/problems.h"

#include "core/fitness/health.h"
#include "core/gossip/upkeep.h"
#include "core/space/space_damage.h"
#include "core/space/space_doubts.h"
#include "core/strong/strong.h"

#include <stdio.h>

struct inputs {
    const struct host *host;
    const struct cluster_map *map;
    const struct health *health;
    const struct strong *strong;
    struct node_status status;
};

// Returns the value of `--destroyed`, such as "2,3".
static const char *id_list(node_set nodes, char out[NODES_TEXT_BYTES])
{
    int length = 0;
    out[0] = '\0';
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        length += snprintf(out + length, NODES_TEXT_BYTES - (size_t)length, "%s%u",
                           length > 0 ? "," : "", id);
    return out;
}

// A node that is running, or that is only restarting, must not be declared destroyed.
static void describe_missing(const struct inputs *in, struct problem *problem, const char *cause,
                             const char *remedy)
{
    char nodes[NODES_TEXT_BYTES];
    char ids[NODES_TEXT_BYTES];
    const char *subject = node_set_count(problem->nodes) == 1 ? "that node" : "those nodes";
    if ((problem->nodes & ~in->status.unheard) != 0)
        snprintf(problem->text, sizeof problem->text, "%s %s: %s %s if necessary, and wait", cause,
                 nodes_text(problem->nodes, nodes), remedy, subject);
    else
        snprintf(problem->text, sizeof problem->text,
                 "%s %s: %s %s; after a permanent loss, stop the other nodes and run `brusio "
                 "recover-voters --destroyed %s` on their data directories",
                 cause, nodes_text(problem->nodes, nodes), remedy, subject,
                 id_list(problem->nodes, ids));
}

static bool find_awaited_replica(const struct inputs *in, struct problem *out)
{
    out->nodes = in->status.awaited;
    if (out->nodes == 0 || in->status.cut_off_us == 0)
        return false;
    describe_missing(in, out,
                     "this node may lack its last writes, as after a power loss, and is waiting "
                     "to compare its data with",
                     "start");
    return true;
}

static bool find_no_quorum(const struct inputs *in, struct problem *out)
{
    out->nodes = in->status.unheard & in->map->voters;
    if (in->status.roams || in->status.cut_off_us == 0 || in->status.awaited != 0 ||
        cluster_map_is_quorum(in->map, ~out->nodes))
        return false;
    describe_missing(in, out,
                     "strong keyspaces are unavailable here, because there is no quorum without",
                     "start or reconnect");
    return true;
}

static void describe_replicas(const struct inputs *in, const struct keyspace *keyspace,
                              const struct replica_set *set, struct problem *out)
{
    char nodes[NODES_TEXT_BYTES];
    char cause[KEYSPACE_NAME_BYTES_MAX + 80];
    node_set serving = set->in_sync & cluster_map_live(in->map);
    unsigned needed = cluster_map_min_in_sync(in->map, keyspace, set->in_sync);
    out->keyspace = keyspace->name;
    out->nodes = serving == 0 ? set->in_sync : (set->in_sync | set->target) & ~serving;
    node_id drilled = node_set_first(out->nodes & cluster_map_in_state(in->map, NODE_FAILED));
    if (drilled != NODE_NONE) {
        snprintf(
            out->text, sizeof out->text,
            "writes to keyspace '%s' fail while node %u is in a drill: run `brusio recover %u`",
            keyspace->name, drilled, drilled);
    } else if (serving == 0) {
        snprintf(cause, sizeof cause, "keyspace '%s' has keys that are unavailable without",
                 keyspace->name);
        describe_missing(in, out, cause, "start");
    } else if (set->joining != 0) {
        out->nodes = set->joining;
        snprintf(
            out->text, sizeof out->text,
            "writes to keyspace '%s' need %u in-sync replicas, and are waiting for the catch-up "
            "of %s: retry later, or run `brusio keyspaces change %s --min-in-sync %u`",
            keyspace->name, needed, nodes_text(out->nodes, nodes), keyspace->name,
            node_set_count(serving));
    } else {
        snprintf(
            out->text, sizeof out->text,
            "writes to keyspace '%s' fail, because they need %u in-sync replicas: start %s and "
            "wait for the catch-up, or run `brusio keyspaces change %s --min-in-sync %u`",
            keyspace->name, needed, out->nodes != 0 ? nodes_text(out->nodes, nodes) : "a new node",
            keyspace->name, node_set_count(serving));
    }
}

static bool find_too_few_replicas(const struct inputs *in, struct problem *out)
{
    for (unsigned i = 0; i < in->map->keyspace_count && in->status.cut_off_us == 0; i++) {
        const struct map_keyspace *keyspace = &in->map->keyspaces[i];
        for (unsigned j = 0; j < keyspace->set_count; j++) {
            if (cluster_map_has_min_in_sync(in->map, &keyspace->keyspace, &keyspace->sets[j]))
                continue;
            describe_replicas(in, &keyspace->keyspace, &keyspace->sets[j], out);
            return true;
        }
    }
    return false;
}

static bool find_full(const struct inputs *in, struct problem *out)
{
    char nodes[NODES_TEXT_BYTES];
    node_set in_sync = 0;
    out->nodes = strong_full_members(in->strong) | health_space_shortages(in->health).full;
    if (out->nodes == 0)
        return false;
    for (unsigned i = 0; i < in->map->keyspace_count; i++)
        for (unsigned j = 0; j < in->map->keyspaces[i].set_count; j++)
            in_sync |= in->map->keyspaces[i].sets[j].in_sync;
    snprintf(out->text, sizeof out->text,
             "%s %s out of space, so %s: free disk space there, delete keys, or raise "
             "--store-bytes-max",
             nodes_text(out->nodes, nodes), node_set_count(out->nodes) == 1 ? "is" : "are",
             (out->nodes & in_sync) != 0 ? "writes that add data fail"
                                         : "only the other nodes store new writes");
    return true;
}

static bool find_size_limit(const struct inputs *in, struct problem *out)
{
    for (unsigned i = 0; i < in->map->keyspace_count; i++) {
        const struct keyspace *keyspace = &in->map->keyspaces[i].keyspace;
        if (!strong_is_over_limit(in->strong, keyspace->id))
            continue;
        out->keyspace = keyspace->name;
        snprintf(out->text, sizeof out->text,
                 "writes that add data to keyspace '%s' fail, because it has reached its size "
                 "limit: delete keys, or run `brusio keyspaces change %s --size-limit SIZE`",
                 keyspace->name, keyspace->name);
        return true;
    }
    return false;
}

static bool find_paused_decisions(const struct inputs *in, struct problem *out)
{
    for (unsigned i = 0; i < in->map->optimistic_count; i++) {
        if (!in->map->optimistic[i].is_paused)
            continue;
        out->keyspace = in->map->optimistic[i].name;
        snprintf(out->text, sizeof out->text,
                 "writes to keyspace '%s' stay tentative, because a restore has paused it: let all "
                 "peers synchronize, and then run `brusio keyspaces resume %s`",
                 out->keyspace, out->keyspace);
        return true;
    }
    return false;
}

static bool find_stalled_decisions(const struct inputs *in, struct problem *out)
{
    char nodes[NODES_TEXT_BYTES];
    for (unsigned i = 0; i < in->map->optimistic_count; i++) {
        const struct optimistic_keyspace *keyspace = &in->map->optimistic[i];
        const struct stall_report *stall = health_stall(in->health, keyspace);
        if (stall == NULL)
            continue;
        out->keyspace = keyspace->name;
        out->nodes = stall->awaited != 0 ? stall->awaited : node_bit(keyspace->primary);
        if (stall->has_lost_voters)
            snprintf(
                out->text, sizeof out->text,
                "writes to keyspace '%s' stay tentative, because its primary, node %u, has lost "
                "data or too many voters: let all peers synchronize, and then run `brusio "
                "keyspaces resume %s`",
                keyspace->name, keyspace->primary, keyspace->name);
        else
            snprintf(
                out->text, sizeof out->text,
                "writes to keyspace '%s' stay tentative, because its decisions are waiting for "
                "%s: start the nodes that are down, and run `brusio verify`",
                keyspace->name, nodes_text(out->nodes, nodes));
        return true;
    }
    return false;
}

static struct problem describe_loss(const struct replica *replica, struct slice key)
{
    struct problem problem = {.keyspace = replica->primary.keyspace->name,
                              .nodes = node_bit(replica->primary.self)};
    char shown[WARNING_BYTES_MAX / 2];
    char loss[sizeof shown + 32] = "may have lost keys";
    bool can_overwrite = key.length > 0 && !replica->space.setting.is_first_wins &&
                         !replica->space.setting.is_signed;
    key_text(key, shown, sizeof shown);
    if (key.length > 0)
        snprintf(loss, sizeof loss, "has lost the key \"%s\"", shown);
    snprintf(problem.text, sizeof problem.text,
             "keyspace '%s%s%s' is damaged and %s: connect a roaming peer that has a "
             "copy, %sor run `brusio keyspaces resume %s` to accept the loss",
             problem.keyspace, replica_is_keyspace(replica) ? "" : "/", replica->channel, loss,
             can_overwrite ? "overwrite or delete what `brusio verify` lists, " : "",
             problem.keyspace);
    return problem;
}

static struct problem describe_doubts(const struct replica *replica)
{
    struct problem problem = {.keyspace = replica->primary.keyspace->name,
                              .nodes = node_bit(replica->primary.self)};
    const char *separator = replica_is_keyspace(replica) ? "" : "/";
    snprintf(problem.text, sizeof problem.text,
             "keyspace '%s%s%s' is damaged, and an outdated peer has values that were either lost "
             "or deleted: connect a current peer, or choose them with `brusio keyspaces resume "
             "%s%s%s` on node %u",
             problem.keyspace, separator, replica->channel, problem.keyspace, separator,
             replica->channel, (unsigned)replica->primary.self);
    return problem;
}

void problem_list_lost_keys(const struct host *host, problem_visit *visit, void *context)
{
    const struct gossip *gossip = host_gossip(host);
    if (gossip == NULL)
        return;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->primary.self != NODE_NONE && space_doubts_are_open(&replica->space)) {
            const struct problem problem = describe_doubts(replica);
            if (!visit(context, &problem))
                return;
        }
        if (!upkeep_has_loss(replica))
            continue;
        struct cursor keys = cursor_of(space_damage_keys(&replica->space));
        do {
            const struct problem problem = describe_loss(replica, cursor_counted(&keys));
            if (!visit(context, &problem))
                return;
        } while (cursor_left(&keys) > 0);
    }
}

static bool keep_first(void *context, const struct problem *problem)
{
    struct problem *out = context;
    const char *cause = out->cause;
    *out = *problem;
    out->cause = cause;
    return false;
}

static bool find_lost_keys(const struct inputs *in, struct problem *out)
{
    problem_list_lost_keys(in->host, keep_first, out);
    return out->nodes != 0;
}

static struct inputs inputs_of(const struct host *host)
{
    return (struct inputs){host, host_map(host), host_health(host), host_strong(host),
                           host_status(host)};
}

bool problem_find_unmet_minimum(const struct host *host, const struct map_keyspace *keyspace,
                                struct problem *out)
{
    const struct inputs in = inputs_of(host);
    const struct replica_set *found = NULL;
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++) {
        unsigned serving = node_set_count(keyspace->sets[i].in_sync & cluster_map_live(in.map));
        if (serving == 0)
            return false;
        if (found == NULL &&
            !cluster_map_has_min_in_sync(in.map, &keyspace->keyspace, &keyspace->sets[i]))
            found = &keyspace->sets[i];
    }
    if (found != NULL)
        describe_replicas(&in, &keyspace->keyspace, found, out);
    return found != NULL;
}

bool problem_find_cut_off(const struct host *host, struct problem *out)
{
    return host_map(host) != NULL && (problem_find(host, PROBLEM_AWAITED_REPLICA, out) ||
                                      problem_find(host, PROBLEM_NO_QUORUM, out));
}

bool problem_find(const struct host *host, enum problem_cause cause, struct problem *out)
{
    static const struct {
        const char *name;
        bool (*find)(const struct inputs *in, struct problem *out);
    } causes[PROBLEM_CAUSE_COUNT] = {
        [PROBLEM_AWAITED_REPLICA] = {"awaited_replica", find_awaited_replica},
        [PROBLEM_NO_QUORUM] = {"no_quorum", find_no_quorum},
        [PROBLEM_TOO_FEW_REPLICAS] = {"too_few_replicas", find_too_few_replicas},
        [PROBLEM_FULL] = {"full", find_full},
        [PROBLEM_SIZE_LIMIT] = {"size_limit", find_size_limit},
        [PROBLEM_DECISIONS_PAUSED] = {"decisions_paused", find_paused_decisions},
        [PROBLEM_DECISIONS_STALLED] = {"decisions_stalled", find_stalled_decisions},
        [PROBLEM_LOST_KEYS] = {"lost_keys", find_lost_keys}};
    const struct inputs in = inputs_of(host);
    *out = (struct problem){.cause = causes[cause].name, .keyspace = ""};
    return in.status.witness == NODE_NONE && causes[cause].find(&in, out);
}
