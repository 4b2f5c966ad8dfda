#include "sim/runs/pipeline_run.h"

#include "base/check.h"
#include "sim/runs/end_checks.h"
#include "sim/workloads/redis_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ROUNDS = 4,
    NODES_MOST = 5,
    PIPELINES_MAX = 128, // in one round
    KEYS = 6,
    KEY_BYTES = 32,
    STEPS_MAX = 20,
    THINK_US_MAX = 3000,
    WAIT_STEP_MS = 50,
    WAIT_STEPS_MAX = 1200
};

// Each step increments or reads one of the pipeline's counters. A transaction has the counter's
// value first.
static const struct step_kind {
    const char *before_key;
    const char *after_key;
    unsigned skipped_replies;
    bool writes;
} step_kinds[] = {
    {"incr", "", 0, true},
    {"get", "", 0, false},
    {"eval return(redis.call('incr',KEYS[1])) 1", "", 0, true},
    {"multi;incr", ";ping;exec", 3, true},
    {"ping;incr", "", 1, true},
    // These stop their request: at a second slot, at an unknown script, and by blocking.
    {"eval return(redis.call('get','b')) 1 a;incr", "", 1, true},
    {"evalsha 0000000000000000000000000000000000000000 1 b;incr", "", 1, true},
    {"blpop nothing 0.002;get", "", 1, false},
};

struct step {
    const struct step_kind *kind;
    unsigned key;
    enum err outcome; // of redis_reply_error
};

struct pipeline {
    char keys[KEYS][KEY_BYTES];
    struct step steps[STEPS_MAX];
    unsigned step_count;
};

struct sender {
    struct run *run;
    struct redis_client client;
    struct pipeline *pipeline;
};

struct run {
    struct scripted_run script;
    enum pipeline_order order;
    struct sender senders[NODES_MOST];
    struct pipeline pipelines[PIPELINES_MAX];
    unsigned pipeline_count;
    unsigned key_count;
    unsigned unfinished; // clients and changes of the map
    bool allows_errors;
};

static unsigned draw(struct run *run, size_t limit)
{
    return (unsigned)rng_below(&run->script.rng, limit);
}

static void await_rest(struct run *run)
{
    struct cluster_sim *cluster = &run->script.cluster;
    for (unsigned i = 0; i < WAIT_STEPS_MAX; i++) {
        scripted_run_wait(&run->script, WAIT_STEP_MS, WAIT_STEP_MS);
        if (run->unfinished == 0 &&
            end_checks_is_whole(cluster_sim_map(cluster), cluster->node_count) &&
            end_checks_at_rest(cluster))
            return;
    }
    cluster_sim_violation(cluster, "a client still waits, or the nodes do not get in sync");
}

// --- pipelines

// Most keys are in the shard of the previous key, so that their commands can share a request.
static void choose_keys(struct run *run, struct pipeline *pipeline)
{
    enum { ATTEMPTS_MAX = 32 };
    const struct map_keyspace *keyspace = &cluster_sim_map(&run->script.cluster)->keyspaces[0];
    const struct replica_set *previous = NULL;
    for (unsigned i = 0; i < KEYS; i++) {
        const struct replica_set *set;
        unsigned attempts = i == 0 || draw(run, 4) == 0 ? 1 : ATTEMPTS_MAX;
        do {
            snprintf(pipeline->keys[i], KEY_BYTES, "k%u", run->key_count++);
            set = map_keyspace_slot(keyspace, slot_of_key(slice_of_text(pipeline->keys[i])));
        } while (--attempts > 0 && set != previous);
        previous = set;
    }
}

static void send_pipeline(void *context, void *argument)
{
    struct sender *sender = context;
    struct run *run = sender->run;
    (void)argument;
    if (run->pipeline_count == PIPELINES_MAX || sender->client.node->state == SIM_NODE_DEAD) {
        run->unfinished--;
        return;
    }
    struct pipeline *pipeline = sender->pipeline = &run->pipelines[run->pipeline_count++];
    choose_keys(run, pipeline);
    pipeline->step_count = 1 + draw(run, STEPS_MAX);
    for (unsigned i = 0; i < pipeline->step_count; i++) {
        struct step *step = &pipeline->steps[i];
        step->kind = &step_kinds[draw(run, 1 + draw(run, sizeof step_kinds / sizeof *step_kinds))];
        step->key = draw(run, KEYS);
        redis_client_add(&sender->client, "%s %s%s", step->kind->before_key,
                         pipeline->keys[step->key], step->kind->after_key);
    }
    redis_client_send(&sender->client);
}

static uint64_t counter_of(struct slice reply)
{
    struct cursor elements = redis_reply_elements(reply);
    return redis_reply_number(reply.bytes[0] == '*' ? redis_reply_next(&elements) : reply);
}

static void on_replies(void *context, struct cursor replies)
{
    struct sender *sender = context;
    struct run *run = sender->run;
    uint64_t least[KEYS] = {0};
    uint64_t most[KEYS] = {0};
    for (unsigned i = 0; i < sender->pipeline->step_count; i++) {
        struct step *step = &sender->pipeline->steps[i];
        for (unsigned skipped = 0; skipped < step->kind->skipped_replies; skipped++)
            (void)redis_reply_next(&replies);
        struct slice reply = redis_reply_next(&replies);
        step->outcome = redis_reply_error(reply);
        least[step->key] += step->kind->writes && step->outcome == ERR_OK;
        most[step->key] += step->kind->writes && step->outcome != ERR_RETRY;
        if (step->outcome == ERR_OK
                ? counter_of(reply) < least[step->key] || counter_of(reply) > most[step->key]
                : step->outcome == ERR_INVALID || !run->allows_errors)
            cluster_sim_violation(&run->script.cluster, "%s %s got %.*s", step->kind->before_key,
                                  sender->pipeline->keys[step->key], (int)reply.length,
                                  reply.length > 0 ? (const char *)reply.bytes : "");
    }
    timeline_add(run->script.cluster.timeline,
                 scripted_run_now_us(&run->script) + 1 + draw(run, THINK_US_MAX), send_pipeline,
                 sender, NULL);
}

// --- the checks after each round

// Returns why the final counters contradict the pipeline's replies, or NULL. Consumes `counters`.
static const char *find_violation(const struct run *run, const struct pipeline *pipeline,
                                  uint64_t counters[KEYS])
{
    bool has_gap = false;
    for (unsigned i = 0; i < pipeline->step_count; i++) {
        const struct step *step = &pipeline->steps[i];
        if (!step->kind->writes)
            continue;
        bool is_applied = counters[step->key] > 0;
        if (step->outcome == (is_applied ? ERR_RETRY : ERR_OK))
            return is_applied ? "applied a write that it refused, or a later one" : "lost a write";
        if (is_applied && has_gap && run->order == PIPELINE_ORDER_CONNECTION)
            return "applied a write behind a failed one";
        counters[step->key] -= is_applied;
        has_gap |= !is_applied;
    }
    for (unsigned i = 0; i < KEYS; i++)
        if (counters[i] > 0)
            return "applied a write twice";
    return NULL;
}

static void on_final_values(void *context, struct cursor replies)
{
    struct run *run = context;
    run->unfinished--;
    for (unsigned i = 0; i < run->pipeline_count; i++) {
        uint64_t counters[KEYS];
        for (unsigned key = 0; key < KEYS; key++) {
            struct slice reply = redis_reply_next(&replies);
            if (redis_reply_error(reply) != ERR_OK) {
                cluster_sim_violation(&run->script.cluster, "a read fails after the fault");
                return;
            }
            counters[key] = redis_reply_number(reply);
        }
        const char *violation = find_violation(run, &run->pipelines[i], counters);
        if (violation != NULL)
            cluster_sim_violation(&run->script.cluster, "the pipeline of %s %s",
                                  run->pipelines[i].keys[0], violation);
    }
}

static void check_counters(struct run *run)
{
    struct redis_client *client =
        redis_client_temporary(scripted_run_any_node(&run->script), on_final_values, run);
    for (unsigned i = 0; i < run->pipeline_count; i++)
        for (unsigned key = 0; key < KEYS; key++)
            redis_client_add(client, "get %s", run->pipelines[i].keys[key]);
    run->unfinished++;
    redis_client_send(client);
    await_rest(run);
}

// --- faults

static void on_changed(void *context, const struct reply *reply)
{
    struct run *run = context;
    run->unfinished--;
    if (reply->error != ERR_OK && !run->allows_errors)
        cluster_sim_violation(&run->script.cluster, "a change failed: %s", err_name(reply->error));
}

static void change_map(struct run *run, const struct change *change)
{
    run->unfinished++;
    cluster_sim_request(scripted_run_any_node(&run->script),
                        &(struct request){.kind = REQUEST_CHANGE, .change = change}, on_changed,
                        run);
}

// A preference merges the shards that the node stores, and its removal splits them again.
static void prefer(struct run *run, node_id node)
{
    change_map(run, &(struct change){.kind = CHANGE_KEYSPACE_OPTIONS,
                                     .sets_options = SETS_PREFERRED_NODE,
                                     .options.preferred_node = node});
}

static void change_placement(struct run *run)
{
    const struct cluster_sim *cluster = &run->script.cluster;
    struct change change = {.kind = CHANGE_STRATEGY, .strategy = STRATEGY_CONSISTENT};
    do
        change.replication_factor = (uint8_t)(2 + draw(run, cluster->node_count - 1));
    while (change.replication_factor ==
           cluster_sim_map(cluster)->keyspaces[0].keyspace.replication_factor);
    change_map(run, &change);
}

static uint64_t lose_answers(void *context, struct slice bytes)
{
    struct message message;
    bool is_lost = message_decode(bytes, &message) == ERR_OK && message.kind == MESSAGE_ANSWER;
    return is_lost && draw(context, 2) == 0 ? NET_SIM_HOLD_FOREVER : 0;
}

static void lose_replies(struct run *run, struct sim_node *victim)
{
    (void)victim;
    net_sim_set_hold(run->script.cluster.net, lose_answers, run);
    scripted_run_wait(&run->script, 10, 30);
    net_sim_set_hold(run->script.cluster.net, NULL, NULL);
}

static void crash(struct run *run, struct sim_node *victim)
{
    scripted_run_wait(&run->script, 0, 30);
    sim_node_crash(victim);
    scripted_run_wait(&run->script, 0, 2500);
}

static void shut_down(struct run *run, struct sim_node *victim)
{
    scripted_run_shut_down(&run->script, victim);
}

static void pause_node(struct run *run, struct sim_node *victim)
{
    scripted_run_wait(&run->script, 0, 30);
    sim_node_stop(victim);
    scripted_run_wait(&run->script, 100, 2500);
    sim_node_continue(victim);
}

static const struct {
    const char *name;
    void (*inject)(struct run *run, struct sim_node *victim);
    bool allows_errors;
} faults[] = {{"lost replies", lose_replies, false},
              {"a crash", crash, true},
              {"a planned stop", shut_down, true},
              {"a pause", pause_node, true}};

// --- the run

// Returns the name of the fault.
static const char *run_round(struct run *run, unsigned fault)
{
    struct scripted_run *script = &run->script;
    struct sim_node *victim = scripted_run_any_node(script);
    prefer(run, sim_node_status(scripted_run_any_node(script)).self);
    await_rest(run);
    run->pipeline_count = 0;
    run->allows_errors = faults[fault].allows_errors;
    run->unfinished = script->cluster.node_count;
    for (unsigned i = 0; i < script->cluster.node_count; i++)
        send_pipeline(&run->senders[i], NULL);
    scripted_run_wait(script, 10, 50);
    cluster_sim_trace(&script->cluster, "%s at node %u", faults[fault].name, victim->index + 1);
    prefer(run, NODE_NONE);
    if (draw(run, 2) == 0)
        change_placement(run);
    faults[fault].inject(run, victim);
    scripted_run_start(victim);
    scripted_run_wait(script, 1500, 1500);
    await_rest(run);
    scripted_run_wait(script, 1500, 1500);
    check_counters(run);
    return faults[fault].name;
}

void pipeline_run(uint64_t seed, bool traces, struct scripted_result *out)
{
    struct run *run = memory_zeroed(1, sizeof *run);
    struct cluster_sim *cluster = &run->script.cluster;
    scripted_run_init(&run->script, seed, traces);
    cluster->has_redis = true;
    cluster->primaries = PRIMARIES_SPREAD;
    scripted_run_form(&run->script, NODES_MOST);
    run->order = seed % 2 == 1 ? PIPELINE_ORDER_SLOT : PIPELINE_ORDER_CONNECTION;
    change_map(run, &(struct change){.kind = CHANGE_KEYSPACE_OPTIONS,
                                     .sets_options = SETS_PIPELINE_ORDER,
                                     .options.pipeline_order = run->order});
    await_rest(run);
    for (unsigned i = 0; i < cluster->node_count; i++)
        run->senders[i] = (struct sender){.run = run,
                                          .client = {.node = &cluster->nodes[i],
                                                     .on_replies = on_replies,
                                                     .context = &run->senders[i],
                                                     .sends_one_segment = true}};
    out->fault = "no fault";
    // Only the first fault allows no errors, so every other round has it.
    for (unsigned i = 0; i < ROUNDS && cluster->violation == NULL; i++)
        out->fault = run_round(run, i % 2 == 0 ? 0 : draw(run, sizeof faults / sizeof *faults));
    scripted_run_end(&run->script, out);
    free(run);
}
