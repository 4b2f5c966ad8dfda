// Keyspaces: listing, making, changing and deleting them.
#include "base/log.h"
#include "core/first_wins/decisions.h"
#include "core/gossip/upkeep.h"
#include "core/node/peering.h"
#include "core/optimistic/gossip.h"
#include "front/http/admin/database_field.h"
#include "front/http/admin/replica_counts.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/admin/optimistic_fields.h"
#include "front/http/admin/option_fields.h"
#include "front/http/admin/placement_fields.h"
#include "front/http/admin/placement_wait.h"
#include "front/http/server/router.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "model/database.h"

#include <inttypes.h>
#include <stdio.h>

// --- showing

// A token must cover the whole keyspace to see its size.
static json_t *size_json(const struct exchange *exchange, uint32_t keyspace)
{
    uint64_t bytes;
    bool is_shown = access_has_all_of(&exchange->access, keyspace) &&
                    strong_keyspace_size(host_strong(exchange->front->host), keyspace, &bytes);
    return is_shown ? json_integer((json_int_t)bytes) : json_null();
}

// Returns NODE_NONE unless all slots have the same primary.
static node_id common_primary(const struct map_keyspace *keyspace)
{
    for (unsigned i = 1; i < keyspace->set_count; i++)
        if (keyspace->sets[i].primary != keyspace->sets[0].primary)
            return NODE_NONE;
    return keyspace->sets[0].primary;
}

static json_t *strong_json(const struct exchange *exchange, const struct map_keyspace *held)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct keyspace *keyspace = &held->keyspace;
    json_t *object = json_object();
    members_put(object, "name", json_string(keyspace->name));
    members_put_number(object, "id", keyspace->id);
    database_field_put(object, keyspace->database);
    members_put(object, "mode", json_string("strong"));
    members_put(object, "primary", node_to_json(common_primary(held)));
    members_put(object, "strategy", json_string(strategy_name(keyspace->strategy)));
    members_put_number(object, "replication_factor", keyspace->replication_factor);
    members_put_number(object, "min_in_sync", keyspace->min_in_sync);
    members_put(object, "min_in_sync_auto", json_boolean(keyspace->has_auto_minimum));
    members_put(object, "primaries", json_string(primaries_name(keyspace->primaries)));
    replica_counts_put(object, held);
    members_put_number(object, "shards", held->set_count);
    members_put(object, "scattered", json_boolean(cluster_map_is_scattered(map, held)));
    members_put(object, "size_bytes", size_json(exchange, keyspace->id));
    option_fields_put(object, &keyspace->options);
    return object;
}

// `name` is that of the keyspace, or of a channel with its family's.
static json_t *optimistic_json(const struct optimistic_keyspace *optimistic, const char *name)
{
    json_t *object = json_object();
    members_put(object, "name", json_string(name));
    members_put_number(object, "id", optimistic->id);
    database_field_put(object, optimistic->database);
    members_put(object, "mode", json_string("optimistic"));
    members_put(object, "primary", node_to_json(optimistic->primary));
    members_put_number(object, "primary_epoch", optimistic->primary_epoch);
    optimistic_put_settings(object, optimistic);
    return object;
}

void handle_keyspaces(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    json_t *answer = exchange_success();
    json_t *keyspaces = json_array();
    members_put(answer, "keyspaces", keyspaces);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (!keyspace_is_reserved(map->keyspaces[i].keyspace.name))
            members_append(keyspaces, strong_json(exchange, &map->keyspaces[i]));
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (!keyspace_is_reserved(map->optimistic[i].name))
            members_append(keyspaces,
                           optimistic_json(&map->optimistic[i], map->optimistic[i].name));
    exchange_answer(exchange, 200, answer);
}

// The channels of a family that this node keeps. A token must cover the whole family to see them.
static json_t *channels_json(const struct exchange *exchange, uint32_t family)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    json_t *channels = json_array();
    if (!access_has_all_of(&exchange->access, family))
        return channels;
    const struct list *end = gossip == NULL ? NULL : &gossip->replicas;
    for (const struct list *at = end == NULL ? NULL : end->next; at != end; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->keyspace == family && !replica->leaving)
            members_append(channels, json_string(replica->channel));
    }
    return channels;
}

static json_t *named_json(const struct exchange *exchange, const struct named *named)
{
    const struct optimistic_keyspace *optimistic = named->optimistic;
    if (named->strong != NULL)
        return strong_json(exchange, named->strong);
    json_t *object = optimistic_json(optimistic, exchange->keyspace_path);
    if (optimistic->is_family && named->channel.length == 0)
        members_put(object, "channels", channels_json(exchange, optimistic->id));
    else
        members_put(object, "kept", json_boolean(named_replica(exchange, named) != NULL));
    if (named->channel.length > 0)
        members_put(object, "channel", members_new_string("", named->channel));
    return object;
}

void handle_keyspace(struct exchange *exchange)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return;
    json_t *answer = exchange_success();
    members_put(answer, "keyspace", named_json(exchange, &named));
    exchange_answer(exchange, 200, answer);
}

// --- making

static void succeed(struct exchange *exchange, unsigned status, const char *message)
{
    const char *name = exchange->change.name;
    const struct cluster_map *map = host_map(exchange->front->host);
    // An optimistic keyspace has no copies to count: every peer that wants one has one.
    const struct map_keyspace *strong = cluster_map_keyspace_named(map, slice_of_text(name));
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic_named(map, slice_of_text(name));
    struct buf text;
    buf_init(&text, ERRMSG_BYTES_MAX);
    buf_append_format(&text, "%s%s", message, strong != NULL ? ": " : "");
    if (strong != NULL)
        replica_counts_append_text(&text, strong);
    json_t *answer = exchange_success();
    if (strong != NULL && exchange->change.kind != CHANGE_KEYSPACE_CREATE)
        placement_report_move(strong, answer, &text);
    members_put(answer, "message", members_new_string("", buf_slice(&text)));
    members_put(answer, "name", json_string(name));
    if (strong != NULL)
        replica_counts_put(answer, strong);
    if (strong != NULL || optimistic != NULL)
        database_field_put(answer,
                           strong != NULL ? strong->keyspace.database : optimistic->database);
    buf_release(&text);
    exchange_answer(exchange, status, answer);
}

static void respond_create(struct exchange *exchange, const struct reply *reply)
{
    bool is_strong = exchange->change.kind == CHANGE_KEYSPACE_CREATE;
    if (reply->error == ERR_TOO_LARGE)
        exchange_fail(
            exchange, 413, "too_large",
            "cannot create keyspace \"%s\": the limit is %d %s keyspaces; delete one first",
            exchange->change.name, is_strong ? KEYSPACES_MAX : OPTIMISTIC_MAX,
            is_strong ? "strong" : "optimistic");
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        succeed(exchange, 201, "keyspace created");
}

static void create_after_raise(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    exchange->change = exchange->change_next;
    exchange_ask(exchange, &(struct request){.kind = REQUEST_CHANGE, .change = &exchange->change},
                 respond_create);
}

// Requests the creation in `exchange->change`. It raises the next keyspace ID first, if necessary.
static void ask_creation(struct exchange *exchange, const struct cluster_map *map)
{
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    uint32_t least_id = database_field_least_id(map, &exchange->change);
    if (map->next_keyspace_id >= least_id) {
        exchange_ask(exchange, &request, respond_create);
        return;
    }
    exchange->change_next = exchange->change;
    exchange->change = (struct change){.kind = CHANGE_COUNTERS, .next_keyspace_id = least_id};
    exchange_ask(exchange, &request, create_after_raise);
}

// How many replicas a slot can have at most.
static unsigned replicas_max(const struct cluster_map *map, enum strategy strategy, unsigned factor)
{
    return strategy == STRATEGY_FULL || factor > map->node_count ? map->node_count : factor;
}

static bool take_name(struct exchange *exchange, const json_t *fields, char *out)
{
    struct slice name;
    struct errmsg problem;
    if (members_text(fields, "name", &name, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    if (!keyspace_name_is_valid(name)) {
        exchange_fail(exchange, 400, "invalid",
                      "the name must have 1 to %d characters from a-z 0-9 - _ . /, and "
                      "start and end with a letter or digit",
                      KEYSPACE_NAME_BYTES_MAX);
        return false;
    }
    memcpy(out, name.bytes, name.length);
    out[name.length] = 0;
    return true;
}

static bool take_only(struct exchange *exchange, const json_t *fields, const char *const *names,
                      size_t count)
{
    struct errmsg problem;
    if (members_only(fields, names, count, &problem) == ERR_OK)
        return true;
    exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    return false;
}

// Fills a CHANGE_KEYSPACE_CREATE from the body.
static bool take_strong(struct exchange *exchange, const json_t *fields,
                        const struct cluster_map *map, struct change *change)
{
    static const char *const names[] = {
        "name",        "mode",      "strategy",     "replication_factor",
        "min_in_sync", "primaries", DATABASE_FIELD, OPTION_FIELD_NAMES};
    *change = (struct change){.kind = CHANGE_KEYSPACE_CREATE,
                              .strategy = STRATEGY_FULL,
                              .replication_factor = REPLICATION_FACTOR_DEFAULT,
                              .sets_primaries = true,
                              .primaries = PRIMARIES_ONE,
                              .sets_options = exchange->front->has_default_pops ? SETS_POPS : 0,
                              .options.pops = exchange->front->default_pops};
    if (!optimistic_refuse_settings(exchange, fields) ||
        !take_only(exchange, fields, names, sizeof names / sizeof names[0]) ||
        !take_name(exchange, fields, change->name))
        return false;
    if (members_have(fields, "strategy") &&
        !placement_take_strategy(exchange, fields, &change->strategy))
        return false;
    if (!placement_take_factor(exchange, fields, map, &change->replication_factor) ||
        !placement_take_primaries(exchange, fields, change) ||
        !option_fields_take(exchange, fields, map, change))
        return false;
    unsigned most = replicas_max(map, change->strategy, change->replication_factor);
    struct node_status status = host_status(exchange->front->host);
    change->min_in_sync = node_status_min_in_sync(&status, most);
    return placement_take_min_in_sync(exchange, fields, most, &change->min_in_sync);
}

// Fills a CHANGE_OPTIMISTIC_CREATE from the body.
static bool take_optimistic(struct exchange *exchange, const json_t *fields, struct change *change)
{
    *change = (struct change){.kind = CHANGE_OPTIMISTIC_CREATE};
    if (!optimistic_take_settings(exchange, fields, &change->optimistic) ||
        !take_name(exchange, fields, change->name))
        return false;
    memcpy(change->optimistic.name, change->name, sizeof change->optimistic.name);
    return true;
}

// Is the name free, and none that leads to a channel of a family?
static bool is_free(struct exchange *exchange, const struct cluster_map *map, const char *name)
{
    struct slice whole = slice_of_text(name);
    if (cluster_map_keyspace_named(map, whole) != NULL ||
        cluster_map_optimistic_named(map, whole) != NULL) {
        exchange_fail(exchange, 409, "exists",
                      "keyspace \"%s\" already exists; choose another name", name);
        return false;
    }
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *family = &map->optimistic[i];
        size_t length = strlen(family->name);
        if (!family->is_family || strncmp(name, family->name, length) != 0 || name[length] != '/')
            continue;
        exchange_fail(
            exchange, 409, "exists",
            "this name is reserved for a channel of the keyspace \"%s\"; choose another name",
            family->name);
        return false;
    }
    return true;
}

void handle_keyspace_create(struct exchange *exchange)
{
    struct change *change = &exchange->change;
    json_t *fields = placement_fields_parse(exchange);
    const struct cluster_map *map = fields == NULL ? NULL : target_map(exchange);
    bool optimistic = false;
    if (map == NULL || !optimistic_take_mode(exchange, fields, &optimistic))
        goto done;
    if (!(optimistic ? take_optimistic(exchange, fields, change)
                     : take_strong(exchange, fields, map, change)) ||
        !is_free(exchange, map, change->name) ||
        !database_field_take(exchange, fields, map, change))
        goto done;
    ask_creation(exchange, map);
done:
    json_decref(fields);
}

// --- changing

static void ask_change(struct exchange *exchange);

static void answer_change(struct exchange *exchange)
{
    succeed(exchange, 200, "keyspace changed");
}

static void respond_change(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    if (exchange->change_next.kind == CHANGE_NONE) {
        placement_wait(exchange, answer_change);
        return;
    }
    exchange->change = exchange->change_next;
    exchange->change_next = (struct change){.kind = CHANGE_NONE};
    ask_change(exchange);
}

static void ask_change(struct exchange *exchange)
{
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    exchange_ask(exchange, &request, respond_change);
}

// Fills `placement` and `safety`, each left at CHANGE_NONE when the body does not ask for it.
static bool take_changes(struct exchange *exchange, const json_t *fields,
                         const struct cluster_map *map, const struct keyspace *keyspace,
                         struct change *placement, struct change *safety)
{
    static const char *const names[] = {"strategy", "replication_factor", "min_in_sync",
                                        "primaries", OPTION_FIELD_NAMES};
    struct change blank = {.keyspace = keyspace->id, .strategy = keyspace->strategy};
    snprintf(blank.name, sizeof blank.name, "%s", keyspace->name);
    *placement = blank;
    *safety = blank;
    if (!take_only(exchange, fields, names, sizeof names / sizeof names[0]))
        return false;
    if (members_have(fields, "strategy") &&
        !placement_take_strategy(exchange, fields, &placement->strategy))
        return false;
    if (!placement_take_factor(exchange, fields, map, &placement->replication_factor) ||
        !placement_take_primaries(exchange, fields, placement))
        return false;
    if (members_have(fields, "strategy") && placement->strategy == STRATEGY_CONSISTENT &&
        placement->replication_factor == 0)
        placement->replication_factor = replica_counts_factor_default(map, keyspace);
    unsigned factor = placement->replication_factor;
    unsigned most =
        replicas_max(map, placement->strategy, factor > 0 ? factor : keyspace->replication_factor);
    if (!placement_take_min_in_sync(exchange, fields, most, &safety->min_in_sync) ||
        !option_fields_take(exchange, fields, map, safety))
        return false;
    if (members_have(fields, "strategy") || factor > 0 || placement->sets_primaries)
        placement->kind = CHANGE_STRATEGY;
    if (safety->sets_options != 0)
        safety->kind = CHANGE_KEYSPACE_OPTIONS;
    else if (safety->min_in_sync > 0)
        safety->kind = CHANGE_MIN_IN_SYNC;
    if (placement->kind != CHANGE_NONE || safety->kind != CHANGE_NONE)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "nothing to change: set a field such as \"strategy\" or \"min_in_sync\"");
    return false;
}

static void respond_renumbering(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "keyspace \"%s\" was made database %" PRIu32 " by \"%s\"",
             exchange->change.name, exchange->change.database.value,
             access_name(&exchange->access));
    succeed(exchange, 200, "keyspace changed");
}

static void renumber(struct exchange *exchange, const json_t *fields, const struct named *named)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    struct change *change = &exchange->change;
    uint32_t id = named->strong != NULL ? named->strong->keyspace.id : named->optimistic->id;
    *change = (struct change){.kind = CHANGE_DATABASE, .keyspace = id};
    snprintf(change->name, sizeof change->name, "%s", cluster_map_keyspace_name(map, id));
    if (json_object_size(fields) > 1)
        exchange_fail(exchange, 400, "invalid",
                      "the database number cannot change together with other settings; change it "
                      "separately");
    else if (database_field_take(exchange, fields, map, change))
        exchange_ask(exchange, &(struct request){.kind = REQUEST_CHANGE, .change = change},
                     respond_renumbering);
}

void handle_keyspace_change(struct exchange *exchange)
{
    struct change placement;
    struct change safety;
    struct named named;
    json_t *fields = placement_fields_parse(exchange);
    if (fields == NULL || !target_named(exchange, exchange->rest, &named))
        goto done;
    if (members_have(fields, DATABASE_FIELD)) {
        renumber(exchange, fields, &named);
        goto done;
    }
    if (named.optimistic != NULL) {
        exchange_fail(
            exchange, 409, "illegal",
            "the settings of an optimistic keyspace cannot be changed; create a new keyspace");
        goto done;
    }
    const struct cluster_map *map = host_map(exchange->front->host);
    if (!take_changes(exchange, fields, map, &named.strong->keyspace, &placement, &safety))
        goto done;
    // Both are valid, so that a bad request changes nothing; the placement goes first.
    bool both = placement.kind != CHANGE_NONE && safety.kind != CHANGE_NONE;
    exchange->change = placement.kind != CHANGE_NONE ? placement : safety;
    exchange->change_next = both ? safety : (struct change){.kind = CHANGE_NONE};
    ask_change(exchange);
done:
    json_decref(fields);
}

void handle_keyspace_regroup(struct exchange *exchange)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return;
    if (named.strong == NULL) {
        exchange_fail(exchange, 409, "illegal",
                      "cannot regroup keyspace \"%s\": an optimistic keyspace has no shards",
                      exchange->keyspace_path);
        return;
    }
    const struct keyspace *keyspace = &named.strong->keyspace;
    exchange->change = (struct change){.kind = CHANGE_REGROUP, .keyspace = keyspace->id};
    snprintf(exchange->change.name, sizeof exchange->change.name, "%s", keyspace->name);
    exchange->change_next = (struct change){.kind = CHANGE_NONE};
    ask_change(exchange);
}

struct acceptance {
    uint32_t keyspace;
    bool had_loss;
};

static void run_acceptance(void *context, const struct node_parts *parts)
{
    struct acceptance *acceptance = context;
    acceptance->had_loss =
        upkeep_accept_loss(&parts->peering->gossip, parts->effects, acceptance->keyspace);
}

// Returns false, and does not answer, unless the keyspace has lost keys (rule R17).
static bool accept_loss(struct exchange *exchange, uint32_t keyspace)
{
    struct acceptance acceptance = {.keyspace = keyspace};
    if (!host_call(exchange->front->host, run_acceptance, &acceptance) || !acceptance.had_loss)
        return false;
    log_line(LOG_INFO, "the loss of keys in keyspace \"%s\" was accepted by \"%s\"",
             exchange->keyspace_path, access_name(&exchange->access));
    snprintf(exchange->change.name, sizeof exchange->change.name, "%.*s",
             (int)KEYSPACE_NAME_BYTES_MAX, exchange->keyspace_path);
    succeed(exchange, 200, "keyspace resumed");
    return true;
}

static void respond_resume(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "the decisions of keyspace \"%s\" were resumed by \"%s\"",
             exchange->change.name, access_name(&exchange->access));
    succeed(exchange, 200, "keyspace resumed");
}

void handle_keyspace_resume(struct exchange *exchange)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return;
    const struct optimistic_keyspace *keyspace = named.optimistic;
    if (keyspace == NULL || !keyspace->is_first_wins) {
        if (keyspace != NULL && accept_loss(exchange, keyspace->id))
            return;
        exchange_fail(exchange, 409, "illegal",
                      "cannot resume keyspace \"%s\": it is not a first-wins keyspace, and has "
                      "no loss to accept",
                      exchange->keyspace_path);
        return;
    }
    // Replacing a log that works could lose a decision that is in flight.
    const struct replica *replica = named_replica(exchange, &named);
    const struct stall_report *stall = health_stall(host_health(exchange->front->host), keyspace);
    if (!keyspace->is_paused && (stall == NULL || !stall->has_lost_voters) &&
        (replica == NULL || !decisions_are_stalled(replica))) {
        exchange_fail(exchange, 409, "illegal",
                      "cannot resume keyspace \"%s\": it is not paused; if its decisions are "
                      "stalled, send this request to its primary, node %u",
                      keyspace->name, (unsigned)keyspace->primary);
        return;
    }
    exchange->change = (struct change){
        .kind = CHANGE_RESUME, .keyspace = keyspace->id, .epoch = keyspace->log_epoch};
    snprintf(exchange->change.name, sizeof exchange->change.name, "%s", keyspace->name);
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    exchange_ask(exchange, &request, respond_resume);
}

// --- deleting

static void respond_delete(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "keyspace \"%s\" was deleted by \"%s\"", exchange->change.name,
             access_name(&exchange->access));
    exchange_empty(exchange, 204);
}

// What an application's routes are about, it would miss, or make again.
static const struct route *route_of(const struct exchange *exchange, const char *keyspace)
{
    const struct routes *added = exchange->front->added;
    for (size_t i = 0; added != NULL && i < added->count; i++)
        if (added->items[i].keyspace != NULL && strcmp(added->items[i].keyspace, keyspace) == 0)
            return &added->items[i];
    return NULL;
}

static bool may_go(struct exchange *exchange, const struct named *named, const char *name)
{
    const struct route *route = route_of(exchange, name);
    if (named->channel.length > 0)
        exchange_fail(
            exchange, 409, "illegal",
            "cannot delete channel \"%s\" on its own; delete the keyspace \"%s\" that contains it "
            "instead",
            exchange->keyspace_path, name);
    else if (strcmp(name, KEYSPACE_DEFAULT) == 0)
        exchange_fail(exchange, 409, "illegal",
                      "cannot delete the built-in keyspace \"%s\"; delete its keys instead", name);
    else if (route != NULL)
        exchange_fail(exchange, 409, "illegal",
                      "cannot delete the built-in keyspace \"%s\", which stores %s; "
                      "delete its contents instead",
                      name, route->path);
    else
        return true;
    return false;
}

void handle_keyspace_delete(struct exchange *exchange)
{
    struct named named;
    if (!target_named(exchange, exchange->rest, &named))
        return;
    const struct keyspace *strong = named.strong != NULL ? &named.strong->keyspace : NULL;
    const char *name = strong != NULL ? strong->name : named.optimistic->name;
    if (!may_go(exchange, &named, name))
        return;
    exchange->change =
        (struct change){.kind = CHANGE_KEYSPACE_DELETE,
                        .keyspace = strong != NULL ? strong->id : named.optimistic->id};
    snprintf(exchange->change.name, sizeof exchange->change.name, "%s", name);
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    exchange_ask(exchange, &request, respond_delete);
}
