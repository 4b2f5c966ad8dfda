#include "sim/runs/optimistic_data.h"

#include "base/check.h"
#include "core/fitness/health.h"

#include <stdio.h>

enum { LISTS, TEAMS, SEATS, DATA_KINDS };
enum {
    DATA_STEP_MS = 100,
    DATA_STEPS_MAX = 600,
    DATA_KEY_BYTES = 16,
    DATA_VALUE_BYTES = 20000,
    FIRST_KEYS_MIN = 15
};

static const char *const NAMES[DATA_KINDS] = {"lists", "teams", "seats"};

static void note_error(void *context, const struct reply *reply)
{
    if (context != NULL)
        *(enum err *)context = reply->error;
}

static const struct optimistic_keyspace *keyspace_of(const struct cluster_sim *cluster,
                                                     unsigned kind)
{
    return cluster_map_optimistic_named(cluster_sim_map(cluster), slice_of_text(NAMES[kind]));
}

static void send(struct sim_node *node, unsigned kind, unsigned number, struct request request,
                 enum err *out)
{
    char key[DATA_KEY_BYTES];
    snprintf(key, sizeof key, "key-%u", number);
    request.keyspace = keyspace_of(node->cluster, kind)->id;
    request.channel = slice_of_text(kind == TEAMS ? "red" : "");
    request.key = slice_of_text(key);
    cluster_sim_request(node, &request, note_error, out);
}

static void put_all_kinds(struct sim_node *node, unsigned number, size_t bytes)
{
    static const uint8_t value[DATA_VALUE_BYTES];
    for (unsigned kind = 0; kind < DATA_KINDS; kind++)
        send(node, kind, number,
             (struct request){.kind = REQUEST_PUT, .value = slice_of(value, bytes)}, NULL);
}

// Returns the name of a keyspace in which the node lacks a key, or NULL. A final write is always
// in the stable view.
static const char *find_missing(const struct optimistic_data *data, struct sim_node *node,
                                bool only_stable)
{
    for (unsigned i = data->count * DATA_KINDS; i-- > 0;) {
        enum err error = ERR_COUNT;
        const struct request read = {.kind = REQUEST_READ,
                                     .only_stable = only_stable || i % DATA_KINDS == SEATS};
        send(node, i % DATA_KINDS, i / DATA_KINDS, read, &error);
        CHECK(error != ERR_COUNT);
        if (error != ERR_OK)
            return NAMES[i % DATA_KINDS];
    }
    return NULL;
}

void optimistic_data_await(const struct optimistic_data *data, struct sim_node *node)
{
    const char *missing = find_missing(data, node, true);
    for (unsigned i = 0; i < DATA_STEPS_MAX && missing != NULL; i++) {
        scripted_run_wait(data->script, DATA_STEP_MS, DATA_STEP_MS);
        missing = find_missing(data, node, true);
    }
    if (missing != NULL)
        cluster_sim_violation(node->cluster, "a write to %s does not become stable on node %u",
                              missing, node->index + 1);
}

static void request_change(struct sim_node *node, const struct change *change)
{
    cluster_sim_request(node, &(struct request){.kind = REQUEST_CHANGE, .change = change},
                        note_error, NULL);
}

void optimistic_data_create(struct optimistic_data *data, struct scripted_run *script)
{
    *data = (struct optimistic_data){.script = script};
    for (unsigned kind = 0; kind < DATA_KINDS; kind++) {
        struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                                .optimistic = optimistic_keyspace_default()};
        snprintf(change.optimistic.name, sizeof change.optimistic.name, "%s", NAMES[kind]);
        change.optimistic.secret = rng_u64(&script->rng);
        change.optimistic.is_family = kind == TEAMS;
        change.optimistic.is_first_wins = kind == SEATS;
        request_change(scripted_run_any_node(script), &change);
        scripted_run_wait(script, 1000, 2000);
        CHECK(keyspace_of(script->cluster, kind) != NULL);
    }
    for (uint64_t left = FIRST_KEYS_MIN + rng_below(&script->rng, FIRST_KEYS_MIN); left > 0;
         left--) {
        put_all_kinds(scripted_run_any_node(script), data->count++, DATA_VALUE_BYTES);
        scripted_run_wait(script, DATA_STEP_MS, DATA_STEP_MS);
    }
    for (unsigned i = 0; i < script->cluster->node_count; i++)
        optimistic_data_await(data, &script->cluster->nodes[i]);
    scripted_run_wait(script, 1000, 2000); // a read can see what is not durable yet
}

void optimistic_data_add(struct optimistic_data *data, struct sim_node *node)
{
    put_all_kinds(node, data->count++, DATA_VALUE_BYTES);
    optimistic_data_await(data, node);
}

void optimistic_data_disturb(struct optimistic_data *data, struct sim_node *node)
{
    put_all_kinds(node, UINT32_MAX - data->passing_writes++, 1);
}

void optimistic_data_check(const struct optimistic_data *data, struct sim_node *node)
{
    const char *missing = find_missing(data, node, false);
    if (missing != NULL)
        cluster_sim_violation(node->cluster, "node %u is ready, but lacks a key of %s",
                              node->index + 1, missing);
}

bool optimistic_data_follow_advice(struct sim_node *node)
{
    const struct optimistic_keyspace *seats = keyspace_of(node->cluster, SEATS);
    const struct stall_report *stall = health_stall(host_health(node->host), seats);
    if (stall == NULL || !stall->has_lost_voters)
        return false;
    struct change change = {
        .kind = CHANGE_RESUME, .keyspace = seats->id, .epoch = seats->log_epoch};
    snprintf(change.name, sizeof change.name, "%s", seats->name);
    request_change(node, &change);
    return true;
}
