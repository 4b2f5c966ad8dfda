#include "front/http/admin/cluster_state.h"

#include "front/http/admin/node_health.h"
#include "core/gossip/state.h"
#include "core/node/health/readiness.h"
#include "front/http/server/exchange.h"
#include "front/http/server/node_json.h"
#include "host/problems.h"
#include "json/members.h"

#include <ctype.h>

enum { TEXT_BYTES_MAX = 2048 + PROBLEM_CAUSE_COUNT * WARNING_BYTES_MAX };

// The inputs of the cluster's health summary.
struct view {
    const struct cluster_map *map;
    const struct event_log *event_log;
    const struct health *health;
    const struct gossip *gossip;
    struct node_status status;
    bool is_guest;
    bool guest_differs;
    struct problem problems[PROBLEM_CAUSE_COUNT];
    unsigned problem_count;
};

// A member that is cut off has an outdated cluster map, in which dead nodes are still up.
static bool is_cut_off(const struct view *view)
{
    return view->status.cut_off_us > 0 && !view->status.roams;
}

// --- text fragments

static json_t *take_text(struct buf *text)
{
    json_t *string = members_new_string("", buf_slice(text));
    buf_release(text);
    return string;
}

// Appends a list such as "nodes 2 and 3" or "node 1, 2 or 3". `last` is the separator before the
// last id.
static void append_nodes(struct buf *out, const char *noun, node_set nodes, const char *last)
{
    unsigned left = node_set_count(nodes);
    buf_append_format(out, "%s", noun);
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id)) {
        left--;
        buf_append_format(out, "%u%s", id, left == 0 ? "" : left == 1 ? last : ", ");
    }
}

static void append_failures(struct buf *out, const char *subject, unsigned failures)
{
    if (failures == 0)
        buf_append_format(out, "%s cannot tolerate a node failure", subject);
    else
        buf_append_format(out, "%s can tolerate %u node failure%s", subject, failures,
                          failures == 1 ? "" : "s");
}

// Appends the reason why a keyspace is unavailable.
static void append_outage(struct buf *out, const struct tolerance *tolerance)
{
    if (tolerance->votes <= tolerance->voters / 2) {
        buf_append_format(out, "there is no quorum: only %u of %u voters %s up", tolerance->votes,
                          tolerance->voters, tolerance->votes == 1 ? "is" : "are");
    } else if (tolerance->copies == 0) {
        buf_append_format(out, "some keys are unavailable until ");
        append_nodes(out, "node ", tolerance->awaited, " or ");
        buf_append_format(out, " returns");
    } else {
        buf_append_format(
            out, "some keys are read-only: they have %u cop%s in sync, and writes need %u",
            tolerance->copies, tolerance->copies == 1 ? "y" : "ies", tolerance->needed);
    }
}

// Appends the reason why an available keyspace cannot tolerate a failure.
static void append_limit(struct buf *out, const struct tolerance *tolerance)
{
    if (tolerance->voters == 1)
        buf_append_format(out, ": a cluster of fewer than three nodes has only one voter");
    else if (tolerance_by_votes(tolerance) == 0)
        buf_append_format(out, ": %u of %u voters are up, which is the minimum for a quorum",
                          tolerance->votes, tolerance->voters);
    else if (tolerance->copies == 1)
        buf_append_format(out, ": some keys have only one copy in sync");
    else
        buf_append_format(out, ": writes need %u copies", tolerance->needed);
}

// Appends a note that lists the voters that are in a drill, which is a simulated failure. These
// voters still vote, so the reported failure tolerance can be higher than after a real crash.
static void append_drilled_voters(struct buf *out, const struct cluster_map *map)
{
    node_set drilled = map->voters & cluster_map_in_state(map, NODE_FAILED);
    if (drilled == 0)
        return;
    bool one = node_set_count(drilled) == 1;
    append_nodes(out, one ? " (node " : " (nodes ", drilled, " and ");
    buf_append_format(out,
                      one ? " is in a drill but still votes)" : " are in a drill but still vote)");
}

// --- nodes

enum node_health {
    HEALTH_UP,
    HEALTH_SYNCING,
    HEALTH_LEAVING,
    HEALTH_FAILED,
    HEALTH_DOWN,
    HEALTH_UNHEARD
};

static const char *const HEALTH_NAMES[] = {
    [HEALTH_UP] = "up",         [HEALTH_SYNCING] = "syncing", [HEALTH_LEAVING] = "leaving",
    [HEALTH_FAILED] = "failed", [HEALTH_DOWN] = "down",       [HEALTH_UNHEARD] = "unheard"};

static enum node_health health_of(const struct view *view, const struct map_node *node)
{
    if (node->state == NODE_FAILED)
        return HEALTH_FAILED;
    if (node->state == NODE_DOWN)
        return HEALTH_DOWN;
    if (node_set_has(view->status.unheard, node->id))
        return HEALTH_UNHEARD;
    if (node->leaving)
        return HEALTH_LEAVING;
    return view->event_log->shares.awaited[node->id] > 0 ||
                   readiness_lag(view->status.readiness, node->id) != LAG_NONE
               ? HEALTH_SYNCING
               : HEALTH_UP;
}

// Describes the faults of a running node's disk and links. Returns NULL if there are none.
static json_t *fault_json(const struct view *view, const struct map_node *node)
{
    node_set links = health_broken_links(view->health, view->map, node->id);
    bool is_slow = node_set_has(health_slow_disks(view->health), node->id);
    node_set slow_links = health_slow_links(view->health, node->id) & ~links;
    if ((links | slow_links) == 0 && !is_slow)
        return NULL;
    struct buf text;
    buf_init(&text, TEXT_BYTES_MAX);
    buf_append_format(&text, node->state == NODE_DOWN ? "it is running but excluded, because "
                                                      : "it is serving, but ");
    if (is_slow)
        buf_append_format(&text, "its disk is slow%s", (links | slow_links) != 0 ? " and " : "");
    if (slow_links != 0) {
        buf_append_format(&text, "it has a slow link to ");
        append_nodes(&text, node_set_count(slow_links) == 1 ? "node " : "nodes ", slow_links,
                     " and ");
        buf_append_format(&text, "%s", links != 0 ? ", and " : "");
    }
    if (links != 0) {
        buf_append_format(&text, "it cannot exchange messages with ");
        append_nodes(&text, node_set_count(links) == 1 ? "node " : "nodes ", links, " and ");
    }
    return take_text(&text);
}

static json_t *reason_json(const struct view *view, const struct map_node *node,
                           enum node_health health)
{
    const struct shares *shares = &view->event_log->shares;
    uint32_t target = shares->target[node->id];
    uint32_t awaited = shares->awaited[node->id];
    unsigned long long missing_mib = health_missing_mib(view->health, node->id);
    if (health == HEALTH_SYNCING && missing_mib > 0)
        return json_sprintf("it cannot copy its slots, because it lacks at least %llu MiB of space",
                            missing_mib);
    if (health == HEALTH_UP && node->id == view->status.self && is_cut_off(view))
        return json_string("it is running, but cannot serve while it is cut off");
    if (health == HEALTH_DOWN && node->leaving)
        return json_string("it is down, and its removal waits until other nodes have its data");
    char lag[WARNING_BYTES_MAX];
    if (health == HEALTH_SYNCING && awaited == 0 && warning_of_lag(&view->status, node->id, lag))
        return json_sprintf("it is catching up: %s", lag);
    json_t *fault = health == HEALTH_UP || health == HEALTH_DOWN ? fault_json(view, node) : NULL;
    if (fault != NULL)
        return fault;
    switch (health) {
    case HEALTH_FAILED:
        return json_string("it is in a drill: its replicas are offline until it is recovered");
    case HEALTH_DOWN:
        return json_string(
            node->replaced
                ? "it has been down for so long that other nodes have taken over its replicas"
                : down_reason_text(node->down_reason));
    case HEALTH_UNHEARD:
        return json_string("the responding node has not heard from it recently");
    case HEALTH_LEAVING:
        return json_string(
            "it is being removed, and keeps serving until other nodes have its data");
    case HEALTH_SYNCING:
        return json_sprintf("it is catching up: %u%% of its slots are in sync",
                            (unsigned)((uint64_t)(target - awaited) * 100 / target));
    default:
        return json_string(target > 0 ? "it is serving, and all its slots are in sync"
                                      : "it is serving, and no slots are assigned to it");
    }
}

static json_t *node_json(const struct view *view, const struct map_node *node)
{
    const struct shares *shares = &view->event_log->shares;
    enum node_health health = health_of(view, node);
    json_t *object = json_object();
    members_put_number(object, "node_id", node->id);
    members_put(object, "state", json_string(HEALTH_NAMES[health]));
    members_put(object, "reason", reason_json(view, node, health));
    members_put(object, "leaving", json_boolean(node->leaving));
    members_put(object, "since", members_new_time(view->event_log->nodes[node->id].since_ms));
    members_put(object, "http_address", address_to_json(node->http_address));
    members_put(object, "peer_address", address_to_json(node->peer_address));
    members_put(object, "voter", json_boolean(node_set_has(view->map->voters, node->id)));
    members_put_number(object, "slots_in_sync", shares->in_sync[node->id]);
    members_put_number(object, "slots_target", shares->target[node->id]);
    members_put_number(object, "slots_awaited", shares->awaited[node->id]);
    members_put_number(object, "slots_primary", shares->primary[node->id]);
    node_health_put(object, view->health, view->map, node);
    return object;
}

// --- keyspaces

static json_t *state_strong_json(const struct view *view, const struct map_keyspace *keyspace)
{
    struct tolerance tolerance;
    struct buf reason;
    buf_init(&reason, TEXT_BYTES_MAX);
    tolerance_of(view->map, keyspace, &tolerance);
    if (is_cut_off(view)) {
        tolerance.votes = 0;
        buf_append_format(&reason, "this node is cut off, so it cannot serve the keyspace, and "
                                   "does not know whether other nodes can");
    } else {
        buf_append_format(&reason, "%u of %u copies in sync; ", tolerance.copies, tolerance.wanted);
        cluster_state_append_tolerance(&reason, "the keyspace", view->map, &tolerance);
    }
    json_t *object = json_object();
    members_put(object, "name", json_string(keyspace->keyspace.name));
    members_put(object, "mode", json_string("strong"));
    members_put(object, "served", json_boolean(tolerance_is_served(&tolerance)));
    members_put_number(object, "may_fail", tolerance_nodes(&tolerance));
    members_put_number(object, "copies", tolerance.wanted);
    members_put_number(object, "in_sync", tolerance.copies);
    members_put(object, "reason", take_text(&reason));
    node_set primaries = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        primaries |= node_bit(keyspace->sets[i].primary);
    members_put(object, "primary_nodes", nodes_to_json(primaries));
    return object;
}

// Returns the health of an optimistic (eventually consistent) keyspace. Every member stores a copy
// and can serve it alone.
static json_t *state_optimistic_json(const struct view *view,
                                     const struct optimistic_keyspace *keyspace)
{
    node_set members = cluster_map_members(view->map);
    node_set missing =
        cluster_map_in_state(view->map, NODE_DOWN) | (is_cut_off(view) ? view->status.unheard : 0);
    unsigned copies = node_set_count(members);
    unsigned available = node_set_count(members & ~missing);
    unsigned may_fail = available > 0 ? available - 1 : 0;
    struct buf reason;
    buf_init(&reason, TEXT_BYTES_MAX);
    buf_append_format(&reason, "every member stores a copy, and %u of %u members are available; ",
                      available, copies);
    append_failures(&reason, "the keyspace", may_fail);
    json_t *object = json_object();
    members_put(object, "name", json_string(keyspace->name));
    members_put(object, "mode", json_string("optimistic"));
    members_put(object, "served", json_boolean(available > 0));
    members_put_number(object, "may_fail", may_fail);
    members_put_number(object, "copies", copies);
    members_put_number(object, "in_sync", available);
    members_put(object, "reason", take_text(&reason));
    members_put(object, "primary_nodes", nodes_to_json(node_bit(keyspace->primary)));
    return object;
}

static bool is_worse(const struct tolerance *a, const struct tolerance *b)
{
    if (tolerance_is_served(a) != tolerance_is_served(b))
        return !tolerance_is_served(a);
    return tolerance_nodes(a) < tolerance_nodes(b);
}

void cluster_state_worst(const struct cluster_map *map, const struct map_keyspace **worst,
                         struct tolerance *tolerance)
{
    *worst = NULL;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct tolerance one;
        tolerance_of(map, &map->keyspaces[i], &one);
        if (*worst != NULL && !is_worse(&one, tolerance))
            continue;
        *worst = &map->keyspaces[i];
        *tolerance = one;
    }
}

// --- the whole cluster

void cluster_state_append_tolerance(struct buf *out, const char *subject,
                                    const struct cluster_map *map,
                                    const struct tolerance *tolerance)
{
    unsigned nodes = tolerance_nodes(tolerance);
    if (!tolerance_is_served(tolerance)) {
        append_outage(out, tolerance);
        return;
    }
    append_failures(out, subject, nodes);
    if (nodes == 0)
        append_limit(out, tolerance);
    append_drilled_voters(out, map);
}

static void append_live_nodes(struct buf *out, const struct cluster_map *map)
{
    node_set live = cluster_map_live(map);
    node_set missing = cluster_map_members(map) & ~live;
    unsigned up = node_set_count(live);
    bool one = node_set_count(missing) == 1;
    if (missing == 0 && up == 1) {
        buf_append_format(out, "The only node is up.");
    } else if (missing == 0) {
        buf_append_format(out, "All %u nodes are up.", up);
    } else {
        buf_append_format(out, "%u of %u nodes %s up; ", up, map->node_count,
                          up == 1 ? "is" : "are");
        append_nodes(out, one ? "node " : "nodes ", missing, " and ");
        buf_append_format(out, " %s not.", one ? "is" : "are");
    }
}

// Returns the health summary for a guest (a peer without the cluster key). A guest knows neither
// the members' states nor the strong keyspaces.
static const char *guest_sentence(const struct view *view)
{
    if (view->status.cut_off_us == 0 && view->guest_differs)
        return "This node is a guest peer. It is connected to the cluster, but their notes "
               "still differ.";
    return view->status.cut_off_us == 0
               ? "This node is a guest peer, and it is connected to the cluster."
               : "This node is a guest peer, and it is not connected to the cluster: no member is "
                 "reachable, or its access has ended.";
}

static void append_sentence(struct buf *out, const char *warning)
{
    buf_append_format(out, "%s%c%s.", out->length > 0 ? " " : "", toupper(warning[0]), warning + 1);
}

// Damage that a node has fully repaired does not count.
static node_set damaged_nodes(const struct view *view)
{
    node_set damaged = 0;
    for (unsigned i = 0; i < view->map->node_count; i++) {
        node_id id = view->map->nodes[i].id;
        const struct damage_report *damage = &view->health->members[id].damage;
        if ((damage->slots | damage->lost_records | damage->metadata | damage->unverified_slots) !=
            0)
            damaged |= node_bit(id);
    }
    return damaged;
}

static void append_damage(struct buf *out, node_set damaged)
{
    if (damaged == 0)
        return;
    bool one = node_set_count(damaged) == 1;
    append_nodes(out, one ? " Node " : " Nodes ", damaged, " and ");
    buf_append_format(out, " report%s damaged data.", one ? "s" : "");
}

static void append_problems(struct buf *out, const struct view *view)
{
    for (unsigned i = 0; i < view->problem_count; i++)
        append_sentence(out, view->problems[i].text);
}

static json_t *sentence_json(const struct view *view, const struct tolerance *tolerance)
{
    struct buf text;
    if (view->is_guest)
        return json_string(guest_sentence(view));
    char warning[WARNING_BYTES_MAX];
    buf_init(&text, TEXT_BYTES_MAX);
    if (warning_of_halt(&view->status, warning)) {
        append_sentence(&text, warning);
        return take_text(&text);
    }
    if (view->status.cut_off_us > 0) {
        if (view->status.awaited == 0)
            buf_append_format(&text,
                              "This node is cut off: it cannot reach a quorum of voters, so this "
                              "information may be stale.");
        append_problems(&text, view);
        return take_text(&text);
    }
    if (view->status.roams)
        buf_append_format(&text,
                          "This node is a roaming peer and shows the cluster's last known state. ");
    append_live_nodes(&text, view->map);
    buf_append_format(&text, " ");
    size_t start = text.length;
    cluster_state_append_tolerance(&text, "the cluster", view->map, tolerance);
    text.bytes[start] = (uint8_t)toupper(text.bytes[start]);
    buf_append_format(&text, ".");
    append_problems(&text, view);
    append_damage(&text, damaged_nodes(view));
    if (warning_of_single_copy(view->map, warning) ||
        warning_of_mixed_durability(view->map, warning) || warning_of_runs(view->gossip, warning))
        append_sentence(&text, warning);
    return take_text(&text);
}

static const char *overall_state(const struct view *view, const struct tolerance *tolerance)
{
    if (view->status.cut_off_us > 0)
        return "cut_off";
    if (view->is_guest)
        return view->guest_differs ? "degraded" : "healthy";
    if (!tolerance_is_served(tolerance) || view->status.witness != NODE_NONE)
        return "critical";
    bool healthy = cluster_map_live(view->map) == cluster_map_members(view->map) &&
                   view->event_log->moves_left == 0 && view->status.unheard == 0 &&
                   !health_has_faults(view->health, view->map) && damaged_nodes(view) == 0 &&
                   view->problem_count == 0;
    for (unsigned i = 0; i < view->map->node_count; i++)
        healthy &= health_of(view, &view->map->nodes[i]) != HEALTH_SYNCING;
    return healthy ? "healthy" : "degraded";
}

// Returns the progress of the data that is being copied to new replicas, or JSON null if nothing is
// being copied.
static json_t *progress_json(const struct event_log *event_log)
{
    if (event_log->moves_left == 0)
        return json_null();
    json_t *object = json_object();
    members_put_number(object, "done", event_log->moves_most - event_log->moves_left);
    members_put_number(object, "total", event_log->moves_most);
    return object;
}

json_t *cluster_state_to_json(const struct front *front)
{
    struct view view = {.map = host_map(front->host),
                        .event_log = &front->event_log,
                        .health = host_health(front->host),
                        .gossip = host_gossip(front->host),
                        .status = host_status(front->host),
                        .is_guest = front->is_guest,
                        .guest_differs =
                            front->is_guest && host_gossip(front->host)->differs_from_cluster};
    const struct map_keyspace *worst;
    struct tolerance tolerance = {0};
    json_t *answer = exchange_success();
    // A roaming peer (a node that is not a cluster member, such as a laptop) contacts only a few
    // members. Do not report the other members as unreachable.
    if (view.status.roams)
        view.status.unheard = 0;
    for (enum problem_cause cause = 0; cause < PROBLEM_CAUSE_COUNT; cause++)
        view.problem_count += problem_find(front->host, cause, &view.problems[view.problem_count]);
    json_t *nodes = json_array();
    json_t *keyspaces = json_array();
    cluster_state_worst(view.map, &worst, &tolerance);
    members_put(answer, "state", json_string(overall_state(&view, &tolerance)));
    members_put(answer, "sentence", sentence_json(&view, &tolerance));
    members_put_number(answer, "may_fail", tolerance_nodes(&tolerance));
    members_put(answer, "progress", progress_json(view.event_log));
    members_put(answer, "answered_by", node_to_json(view.status.self));
    members_put(answer, "nodes", nodes);
    members_put(answer, "keyspaces", keyspaces);
    for (unsigned i = 0; i < view.map->node_count; i++)
        members_append(nodes, node_json(&view, &view.map->nodes[i]));
    for (unsigned i = 0; i < view.map->keyspace_count; i++)
        if (!keyspace_is_reserved(view.map->keyspaces[i].keyspace.name))
            members_append(keyspaces, state_strong_json(&view, &view.map->keyspaces[i]));
    for (unsigned i = 0; i < view.map->optimistic_count; i++)
        if (!keyspace_is_reserved(view.map->optimistic[i].name))
            members_append(keyspaces, state_optimistic_json(&view, &view.map->optimistic[i]));
    return answer;
}

json_t *cluster_event_to_json(const struct cluster_event *event)
{
    json_t *object = json_object();
    members_put_number(object, "number", event->number);
    members_put(object, "time", members_new_time(event->time_ms));
    members_put(object, "late", json_boolean(event->is_late));
    members_put(object, "kind", json_string(cluster_event_kind_name(event->kind)));
    members_put(object, "node_id", node_to_json(event->node));
    members_put(object, "sentence", json_string(event->text));
    return object;
}
