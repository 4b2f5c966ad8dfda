#include "cli/commands/node_commands.h"

#include "base/number.h"
#include "cli/client/keyspace_list.h"
#include "cli/commands/consequences.h"
#include "cli/util/interrupt.h"
#include "model/keyspace.h"
#include "model/node_set.h"

enum { RESOLVE_POLLS = 100, RESOLVE_POLL_MS = 100 };

static enum color state_color(const struct node_entry *entry)
{
    if (node_entry_up(entry))
        return entry->leaving ? COLOR_YELLOW : COLOR_GREEN;
    return strcmp(entry->state, "failed") == 0 ? COLOR_YELLOW : COLOR_RED;
}

// "up", "down", "failed", and what becomes of the node besides.
static void add_state(struct grid *grid, const struct node_entry *entry)
{
    grid_add(grid, state_color(entry), "%s%s%s", entry->state, entry->leaving ? ",leaving" : "",
             entry->replaced ? ",replaced" : "");
}

// How much of what the node should hold it has; of one that leaves, what it still has.
static void add_progress(struct grid *grid, const struct node_entry *entry)
{
    if (entry->leaving)
        grid_add(grid, COLOR_YELLOW, "%llu left", (unsigned long long)entry->slots_in_sync);
    else if (entry->slots_awaited == 0 && entry->catching_up[0] != '\0')
        grid_add(grid, COLOR_YELLOW, "99%%");
    else if (entry->slots_target == 0)
        grid_add(grid, COLOR_DIM, "-");
    else if (entry->slots_awaited == 0)
        grid_add(grid, COLOR_NONE, "100%%");
    else
        grid_add(grid, COLOR_YELLOW, "%llu%%",
                 (unsigned long long)((entry->slots_target - entry->slots_awaited) * 100 /
                                      entry->slots_target));
}

static void add_slots(struct grid *grid, const struct node_entry *entry)
{
    const uint64_t counts[] = {entry->slots_in_sync, entry->slots_joining, entry->slots_target};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        if (entry->has_slots)
            grid_add(grid, COLOR_NONE, "%llu", (unsigned long long)counts[i]);
        else
            grid_add(grid, COLOR_DIM, "-");
    }
}

// A node that is cut off only knows whom it hears.
static void add_status(struct grid *grid, const struct node_list *list,
                       const struct node_entry *entry)
{
    if (list->is_guest)
        grid_add(grid, COLOR_DIM, "unknown");
    else if (list->is_halted)
        grid_add(grid, COLOR_RED, entry->not_heard ? "not heard" : "halted");
    else if (list->cut_off && entry->id == list->answered_by)
        grid_add(grid, COLOR_RED, "cut off");
    else if (list->cut_off)
        grid_add(grid, COLOR_YELLOW, entry->not_heard ? "not heard" : "heard");
    else
        grid_add(grid, state_color(entry), "%s", entry->alive ? "alive" : "dead");
}

// Returns an empty string if there is no such problem or field.
static const char *problem_field(const struct node_list *list, size_t index, const char *name)
{
    const char *text =
        json_string_value(json_object_get(json_array_get(list->problems, index), name));
    return text != NULL ? text : "";
}

void node_commands_print_cut_off(const struct node_list *list)
{
    if (list->is_guest)
        printf("this node is a guest peer, and it is %s to the cluster\n",
               list->guest_connected ? "connected" : "not connected");
    else if (list->roaming)
        printf("this node is a roaming peer, not a member: the list is its last known view of "
               "the cluster\n");
    if (!list->cut_off || list->roaming)
        return;
    printf("node %llu is cut off", (unsigned long long)list->answered_by);
    if (list->cut_off_since[0] != '\0')
        printf(" since %s", list->cut_off_since);
    printf(": it %s, so this list may be stale\n",
           strcmp(problem_field(list, 0, "cause"), "awaited_replica") == 0
               ? "is waiting for another replica"
               : "cannot reach a quorum of voters");
}

static void print_drills(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct node_entry *entry = &list->entries[i];
        const char *process = entry->not_heard ? "and its process is unreachable"
                              : entry->voter   ? "but it still votes"
                                               : "but its process is running";
        if (strcmp(entry->state, "failed") == 0)
            printf("node %llu is in a drill: its replicas are offline, %s; 'brusio recover %llu' "
                   "ends the drill\n",
                   (unsigned long long)entry->id, process, (unsigned long long)entry->id);
    }
}

static void print_faults(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct node_entry *entry = &list->entries[i];
        unsigned long long id = entry->id;
        bool is_down = strcmp(entry->state, "down") == 0;
        if (entry->damage[0] != '\0')
            printf("node %llu: %s\n", id, entry->damage);
        if (entry->slots_awaited == 0 && entry->catching_up[0] != '\0')
            printf("node %llu is catching up: %s\n", id, entry->catching_up);
        if (entry->missing_space_bytes > 0)
            printf("node %llu cannot copy its slots, because it lacks at least %llu MiB; free "
                   "space on its disk, or raise its --store-bytes-max\n",
                   id, (unsigned long long)entry->missing_space_bytes >> 20);
        if (entry->has_slow_disk && entry->disk_latency_s == 0)
            printf("node %llu had a slow disk recently\n", id);
        else if (entry->has_slow_disk)
            printf("node %llu has a slow disk: a write takes %.0f ms to become durable\n", id,
                   entry->disk_latency_s * 1000);
        else if (entry->is_disk_outlier)
            printf("the disk of node %llu is several times slower than the others: an fsync takes "
                   "%.0f ms; check the disk and what else uses it\n",
                   id, entry->fsync_s * 1000);
        for (node_id other = node_set_after(entry->broken_links, (node_id)id); other != NODE_NONE;
             other = node_set_after(entry->broken_links, other))
            printf("the network link between nodes %llu and %u is broken\n", id, other);
        for (node_id other = node_set_after(entry->slow_links, (node_id)id); other != NODE_NONE;
             other = node_set_after(entry->slow_links, other))
            printf("the network link between nodes %llu and %u has become slow\n", id, other);
        if (is_down && (entry->has_slow_disk || (entry->broken_links | entry->slow_links) != 0))
            printf("node %llu is running, but is treated as down until its disk or network "
                   "link recovers\n",
                   id);
    }
}

static void add_name(struct grid *grid, const char *name)
{
    if (name[0] == '\0')
        grid_add(grid, COLOR_DIM, "-");
    else
        grid_add_bytes(grid, slice_of_text(name));
}

static bool has_zones(const struct node_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->entries[i].zone[0] != '\0')
            return true;
    return false;
}

void node_commands_print(const struct session *session, const struct node_list *list)
{
    bool shows_zones = has_zones(list);
    const char *const titles[] = {">NODE",
                                  "STATUS",
                                  "STATE",
                                  "ADDRESS",
                                  "ROLE",
                                  ">IN SYNC",
                                  ">JOINING",
                                  ">TARGET",
                                  ">PROGRESS",
                                  "VERSION",
                                  shows_zones ? "ZONE" : ">ACK",
                                  ">ACK"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles - (shows_zones ? 0 : 1), titles);
    for (size_t i = 0; i < list->count; i++) {
        const struct node_entry *entry = &list->entries[i];
        grid_add(&grid, COLOR_NONE, "%llu", (unsigned long long)entry->id);
        add_status(&grid, list, entry);
        add_state(&grid, entry);
        grid_add_bytes(&grid, slice_of_text(entry->address));
        grid_add(&grid, entry->voter ? COLOR_NONE : COLOR_DIM, entry->voter ? "voter" : "-");
        add_slots(&grid, entry);
        add_progress(&grid, entry);
        add_name(&grid, entry->version);
        if (shows_zones)
            add_name(&grid, entry->zone);
        if (entry->ack_s > 0)
            grid_add(&grid, COLOR_NONE, "%.1fms", entry->ack_s * 1000);
        else
            grid_add(&grid, COLOR_DIM, "-");
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    node_commands_print_cut_off(list);
    print_drills(list);
    print_faults(list);
    for (size_t i = 0; i < json_array_size(list->problems); i++)
        printf("%s\n", problem_field(list, i, "message"));
    if (list->warning[0] != '\0')
        printf("%s\n", list->warning);
    uint64_t left = node_list_moves_left(list);
    if (left > 0)
        printf("%llu slots are not in sync yet\n", (unsigned long long)left);
}

enum exit_code nodes_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    struct node_list list;
    node_list_init(&list);
    enum err e = node_list_ask(&session->client, &answer, &detail);
    if (e == ERR_OK)
        e = node_list_decode(&list, answer, &detail);
    enum exit_code code;
    if (e != ERR_OK) {
        code = session_fail(session, e, &detail);
    } else {
        if (session->output.json)
            output_json(json_incref(answer));
        else
            node_commands_print(session, &list);
        code = session_finish(session);
    }
    node_list_release(&list);
    json_decref(answer);
    return code;
}

// {"status": "success", "node_id": ...} or a sentence.
static void print_node(const struct session *session, uint64_t id, const char *sentence)
{
    if (session->output.json)
        output_json(json_pack("{ss sI}", "status", "success", "node_id", (json_int_t)id));
    else
        printf("node %llu %s\n", (unsigned long long)id, sentence);
}

enum exit_code fail_command(struct session *session)
{
    uint64_t id;
    if (!number_parse(session->words[0], 0, INT64_MAX, &id))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    struct errmsg detail = {0};
    consequences_print_for_node(session, "fail", id);
    enum err e = node_fail(&session->client, id, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    print_node(session, id,
               "is in a simulated failure: its replicas are offline until you run "
               "'brusio recover', but its process keeps running and voting");
    return session_finish(session);
}

enum err node_commands_recover_all(struct session *session, size_t *recovered,
                                   struct errmsg *detail)
{
    struct node_list list;
    node_list_init(&list);
    *recovered = 0;
    enum err e = node_list_fetch(&list, &session->client, detail);
    for (size_t i = 0; e == ERR_OK && i < list.count; i++) {
        const struct node_entry *entry = &list.entries[i];
        if (node_entry_up(entry))
            continue;
        if (strcmp(entry->state, "failed") != 0) {
            fprintf(stderr, "node %llu is down: start its process to bring it back\n",
                    (unsigned long long)entry->id);
            continue;
        }
        e = node_recover(&session->client, entry->id, detail);
        if (e == ERR_OK)
            *recovered += 1;
        if (e == ERR_OK && !session->output.json)
            printf("node %llu is recovered\n", (unsigned long long)entry->id);
    }
    node_list_release(&list);
    return e;
}

static enum exit_code recover_all(struct session *session)
{
    struct errmsg detail = {0};
    size_t recovered;
    enum err e = node_commands_recover_all(session, &recovered, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        output_json(json_pack("{ss sI}", "status", "success", "recovered", (json_int_t)recovered));
    else if (recovered == 0)
        printf("no node is in a drill\n");
    return session_finish(session);
}

enum exit_code recover_command(struct session *session)
{
    bool all = options_have(&session->options, OPTION_ALL);
    if (all == (session->word_count == 1))
        return session_usage(session, "give either a node id or --all");
    if (all)
        return recover_all(session);
    uint64_t id;
    if (!number_parse(session->words[0], 0, INT64_MAX, &id))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    struct errmsg detail = {0};
    enum err e = node_recover(&session->client, id, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    print_node(session, id, "is recovered");
    return session_finish(session);
}

static enum err await_resolution(struct client *client, uint64_t id, struct errmsg *detail)
{
    struct node_list list;
    node_list_init(&list);
    enum err e = node_list_fetch(&list, client, detail);
    for (unsigned i = 0; e == ERR_OK && list.is_halted && i < RESOLVE_POLLS; i++) {
        interrupt_sleep(RESOLVE_POLL_MS);
        e = node_list_fetch(&list, client, detail);
    }
    if (e == ERR_OK && list.is_halted)
        e = errmsg_set(detail, ERR_TIMEOUT,
                       "node %llu has not responded: check that it is running, and repeat the "
                       "command",
                       (unsigned long long)id);
    node_list_release(&list);
    return e;
}

enum exit_code resolve_rollback_command(struct session *session)
{
    uint64_t id;
    if (!number_parse(session->words[0], 1, NODES_MAX, &id))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    struct errmsg detail = {0};
    json_t *body = json_pack("{sI}", "keep", (json_int_t)id);
    enum err e =
        client_ask_json(&session->client, METHOD_POST, "/v1/rollback", body, NULL, &detail);
    json_decref(body);
    if (e == ERR_OK)
        e = await_resolution(&session->client, id, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    print_node(session, id, "keeps its data, and the other nodes are catching up from it");
    return session_finish(session);
}

enum exit_code strategy_command(struct session *session)
{
    const char *strategy = session->words[0];
    bool full = strcmp(strategy, "full") == 0;
    uint64_t factor = session->options.number[OPTION_REPLICATION_FACTOR];
    if (!full && strcmp(strategy, "consistent") != 0)
        return session_usage(session, "the strategy must be full or consistent, not '%s'",
                             strategy);
    if (full && factor > 0)
        return session_usage(session,
                             "--replication-factor applies only to the strategy 'consistent'");
    struct errmsg detail = {0};
    struct copies copies = {0};
    if (!full)
        consequences_print_for_sharding(session, KEYSPACE_DEFAULT);
    enum err e = strategy_set(&session->client, strategy, factor, &copies, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json) {
        json_t *answer = json_pack("{ss ss}", "status", "success", "strategy", strategy);
        copies_add_json(&copies, answer);
        output_json(answer);
        return session_finish(session);
    }
    printf("strategy %s", strategy);
    if (factor > 0)
        printf(", replication factor %llu", (unsigned long long)factor);
    putchar('\n');
    copies_print(&copies);
    return session_finish(session);
}

enum exit_code nodes_for_command(struct session *session)
{
    json_t *answer = NULL;
    struct errmsg detail = {0};
    enum err e = nodes_for_key(&session->client, session_keyspace(session),
                               slice_of_text(session->words[0]), &answer, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json) {
        output_json(answer);
        return session_finish(session);
    }
    const json_t *nodes = json_object_get(answer, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++)
        printf("%s%lld", i > 0 ? " " : "", (long long)json_integer_value(json_array_get(nodes, i)));
    putchar('\n');
    json_decref(answer);
    return session_finish(session);
}

// A duration that the cluster map holds.
struct duration_setting {
    const char *path;
    const char *member;
    const char *rule;     // begins the error for a bad argument
    const char *sentence; // precedes the value in the output
};

static enum exit_code show_or_set(struct session *session, const struct duration_setting *setting)
{
    uint64_t value_ms = 0;
    bool sets = session->word_count > 0;
    if (sets && (!option_spec_parse_duration(session->words[0], 1, &value_ms) || value_ms == 0 ||
                 value_ms > UINT32_MAX))
        return session_usage(session, "%s, not '%s'", setting->rule, session->words[0]);
    json_t *body = sets ? json_pack("{sI}", setting->member, (json_int_t)value_ms) : NULL;
    json_t *answer = NULL;
    struct errmsg detail = {0};
    enum err e = client_ask_json(&session->client, sets ? METHOD_PUT : METHOD_GET, setting->path,
                                 body, &answer, &detail);
    json_decref(body);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json) {
        output_json(answer);
        return session_finish(session);
    }
    printf("%s %lld ms\n", setting->sentence,
           (long long)json_integer_value(json_object_get(answer, setting->member)));
    json_decref(answer);
    return session_finish(session);
}

enum exit_code lease_command(struct session *session)
{
    static const struct duration_setting lease = {
        "/v1/lease", "lease_ms", "the lease must be a duration from 200ms to 60s",
        "a node that does not respond is considered down after"};
    return show_or_set(session, &lease);
}

enum exit_code time_limit_command(struct session *session)
{
    static const struct duration_setting limit = {
        "/v1/time-limit", "time_limit_ms", "the time limit must be a duration from 200ms to 10m",
        "a command, transaction or script is stopped after"};
    return show_or_set(session, &limit);
}
