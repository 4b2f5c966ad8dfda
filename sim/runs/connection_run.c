#include "sim/runs/connection_run.h"

#include "base/check.h"
#include "sim/cluster/notifier_sim.h"
#include "sim/workloads/redis_client.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    ROUNDS = 3,
    HANDOVERS = 8,
    NODES_MOST = 4,
    CACHES_PER_NODE = 2,
    CACHED_KEYS = 24,
    PIPELINES_MAX = 4096,
    STEPS_MAX = 12,
    THINK_US_MAX = 80 * 1000,
    TRANSIT_US = 10 * 1000,
    HEALING_US_MAX = 1000 * 1000,
    QUIET_MS = 1500,
    RETURN_US_MAX = 30 * 1000 * 1000
};

// Each step increments or reads the pipeline's own counter. A transaction has the counter's value
// first.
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
    {"multi;incr", ";client id;exec", 3, true},
    {"multi;get", ";exec", 2, false},
    {"publish news text;incr", "", 1, true},
    {"blpop nothing 0.002;get", "", 1, false},
};

// What the replies of a pipeline allow its counter to be.
struct bounds {
    uint64_t least;
    uint64_t most;
};

struct writer_client {
    struct run *run;
    struct redis_client client;
    unsigned pipeline;
    const struct step_kind *steps[STEPS_MAX];
    unsigned step_count;
    uint64_t sent_us;
    bool must_not_write; // the pipeline arrived during a long pause
};

// Reads a key only while it is not cached, so a missed invalidation leaves it stale for good.
struct cache {
    struct run *run;
    struct redis_client client;
    const char *options; // of CLIENT TRACKING
    bool is_tracking;
    bool is_reading;
    unsigned key; // of the current command
    bool is_cached[CACHED_KEYS];
    uint64_t values[CACHED_KEYS];
};

struct run {
    struct scripted_run script;
    struct writer_client writers[NODES_MOST];
    struct cache caches[NODES_MOST * CACHES_PER_NODE];
    struct bounds counters[PIPELINES_MAX];
    unsigned pipeline_count;
    unsigned active_clients;
    uint64_t healed_us; // when the last partition has ended completely
    bool forbids_errors;
    bool is_quiet;
    bool has_checked;
};

static unsigned draw(struct run *run, size_t limit)
{
    return (unsigned)rng_below(&run->script.rng, limit);
}

static void think(struct run *run, timeline_call *next, void *client)
{
    if (run->is_quiet)
        run->active_clients--;
    else
        timeline_add(run->script.cluster.timeline,
                     scripted_run_now_us(&run->script) + 1 + draw(run, THINK_US_MAX), next, client,
                     NULL);
}

// --- pipelines

static void send_pipeline(void *context, void *argument)
{
    struct writer_client *writer = context;
    struct run *run = writer->run;
    (void)argument;
    CHECK(run->pipeline_count < PIPELINES_MAX);
    writer->pipeline = run->pipeline_count++;
    writer->step_count = 1 + draw(run, STEPS_MAX);
    writer->sent_us = scripted_run_now_us(&run->script);
    writer->must_not_write = false;
    writer->client.sends_one_segment = draw(run, 2) == 0;
    for (unsigned i = 0; i < writer->step_count; i++) {
        const struct step_kind *step =
            &step_kinds[draw(run, sizeof step_kinds / sizeof *step_kinds)];
        writer->steps[i] = step;
        redis_client_add(&writer->client, "%s p%u%s", step->before_key, writer->pipeline,
                         step->after_key);
    }
    redis_client_send(&writer->client);
}

static void check_counter(struct run *run, unsigned pipeline, struct slice reply)
{
    const struct bounds *bounds = &run->counters[pipeline];
    struct cursor elements = redis_reply_elements(reply);
    uint64_t value =
        redis_reply_number(reply.bytes[0] == '*' ? redis_reply_next(&elements) : reply);
    if (value < bounds->least || value > bounds->most)
        cluster_sim_violation(&run->script.cluster,
                              "the counter of pipeline %u is %" PRIu64 ", not %" PRIu64
                              " to %" PRIu64,
                              pipeline, value, bounds->least, bounds->most);
}

static void on_pipeline(void *context, struct cursor replies)
{
    struct writer_client *writer = context;
    struct run *run = writer->run;
    struct bounds *bounds = &run->counters[writer->pipeline];
    *bounds = (struct bounds){0};
    for (unsigned i = 0; i < writer->step_count; i++) {
        const struct step_kind *step = writer->steps[i];
        for (unsigned skipped = 0; skipped < step->skipped_replies; skipped++)
            (void)redis_reply_next(&replies);
        struct slice reply = redis_reply_next(&replies);
        enum err error = redis_reply_error(reply);
        if (error == ERR_INVALID || (error != ERR_OK && run->forbids_errors))
            cluster_sim_violation(&run->script.cluster, "%s got %.*s", step->before_key,
                                  reply.length > 0 ? (int)reply.length - 2 : 0,
                                  reply.length > 0 ? (const char *)reply.bytes : "");
        if (step->writes && error == ERR_OK && writer->must_not_write)
            cluster_sim_violation(&run->script.cluster, "pipeline %u ran a stale write",
                                  writer->pipeline);
        bounds->least += step->writes && error == ERR_OK;
        bounds->most += step->writes && error != ERR_RETRY;
        if (error == ERR_OK)
            check_counter(run, writer->pipeline, reply);
        // The server cannot know that bytes in transit belong to the same pipeline.
        writer->must_not_write |=
            step->writes && error != ERR_OK && writer->client.sends_one_segment;
    }
    think(run, send_pipeline, writer);
}

// --- caches

static void use_cache(void *context, void *argument)
{
    struct cache *cache = context;
    struct run *run = cache->run;
    (void)argument;
    // Keys with high numbers are rarely used, so that no later write repairs them.
    cache->key = draw(run, 1 + draw(run, CACHED_KEYS));
    cache->is_reading = !cache->is_cached[cache->key];
    if (!cache->is_tracking) {
        redis_client_add(&cache->client, "client tracking on%s", cache->options);
    } else if (!cache->is_reading) {
        cache->is_cached[cache->key] = false;
        redis_client_add(&cache->client, "incr c%u", cache->key);
    } else {
        static const char *const reads[] = {"get", "eval_ro return(redis.call('get',KEYS[1])) 1",
                                            "eval_ro return(redis.call('get',ARGV[1])) 0"};
        unsigned kind = draw(run, sizeof reads / sizeof *reads);
        redis_client_add(&cache->client, "%s c%u", reads[kind], cache->key);
    }
    redis_client_send(&cache->client);
}

static void on_cache_reply(void *context, struct cursor replies)
{
    struct cache *cache = context;
    struct slice reply = redis_reply_next(&replies);
    bool has_succeeded = redis_reply_error(reply) == ERR_OK;
    if (has_succeeded && cache->is_tracking && cache->is_reading) {
        cache->is_cached[cache->key] = true;
        cache->values[cache->key] = redis_reply_number(reply);
    }
    cache->is_tracking |= has_succeeded;
    think(cache->run, use_cache, cache);
}

static void on_invalidation(void *context, struct slice message)
{
    struct cache *cache = context;
    struct cursor parts = redis_reply_elements(message);
    (void)redis_reply_next(&parts);
    struct cursor keys = redis_reply_elements(redis_reply_next(&parts));
    cache->is_tracking &= message.length > 0;
    if (cursor_left(&keys) == 0)
        memset(cache->is_cached, 0, sizeof cache->is_cached);
    while (cursor_left(&keys) > 0) {
        struct cursor name = redis_reply_elements(redis_reply_next(&keys));
        unsigned long key = strtoul((const char *)name.next + 1, NULL, 10);
        CHECK(key < CACHED_KEYS);
        cache->is_cached[key] = false;
    }
}

// --- the checks after each round

static void on_final_values(void *context, struct cursor replies)
{
    struct run *run = context;
    for (unsigned i = 0; i < CACHED_KEYS + run->pipeline_count; i++) {
        struct slice reply = redis_reply_next(&replies);
        if (redis_reply_error(reply) != ERR_OK)
            return;
        if (i >= CACHED_KEYS)
            check_counter(run, i - CACHED_KEYS, reply);
        for (unsigned c = 0; i < CACHED_KEYS && c < NODES_MOST * CACHES_PER_NODE; c++)
            if (run->caches[c].is_cached[i] &&
                run->caches[c].values[i] != redis_reply_number(reply))
                cluster_sim_violation(&run->script.cluster,
                                      "cache %u missed an invalidation of key %u", c, i);
    }
    run->has_checked = true;
}

static void on_flushed(void *context, struct cursor replies)
{
    struct run *run = context;
    run->has_checked &=
        slice_equal(cursor_bytes(&replies, cursor_left(&replies)),
                    slice_of_text("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:0\r\n"));
}

static void check_and_flush(struct run *run)
{
    struct scripted_run *script = &run->script;
    struct redis_client *client =
        redis_client_temporary(scripted_run_any_node(script), on_final_values, run);
    run->has_checked = false;
    if (run->active_clients > 0)
        cluster_sim_violation(&script->cluster, "a client still waits after the fault has ended");
    for (unsigned i = 0; i < CACHED_KEYS; i++)
        redis_client_add(client, "get c%u", i);
    for (unsigned i = 0; i < run->pipeline_count; i++)
        redis_client_add(client, "get p%u", i);
    redis_client_send(client);
    scripted_run_wait(script, 300, 300);
    client = redis_client_temporary(scripted_run_any_node(script), on_flushed, run);
    redis_client_add(client, "multi;flushdb;dbsize;exec");
    redis_client_send(client);
    scripted_run_wait(script, 300, 300);
    if (!run->has_checked)
        cluster_sim_violation(&script->cluster, "a client is not served after the fault has ended");
    run->pipeline_count = 0;
}

// --- faults

static void crash(struct run *run, struct sim_node *victim)
{
    notifier_sim_crash_at_random(victim);
    scripted_run_wait(&run->script, 0, 2000);
}

static void shut_down(struct run *run, struct sim_node *victim)
{
    scripted_run_shut_down(&run->script, victim);
}

static void pause_node(struct run *run, struct sim_node *victim)
{
    struct writer_client *writer = &run->writers[victim->index];
    uint64_t pauses = host_pauses(victim->host);
    uint64_t began_us = scripted_run_now_us(&run->script);
    sim_node_stop(victim);
    scripted_run_wait(&run->script, 100, 3000);
    sim_node_continue(victim);
    writer->must_not_write = host_pauses(victim->host) > pauses && writer->sent_us > began_us &&
                             writer->sent_us + TRANSIT_US < scripted_run_now_us(&run->script);
}

// A link that has just healed may deliver the health reports well before the cluster map.
static uint64_t lose_maps(void *context, struct slice bytes)
{
    const struct run *run = context;
    struct message message;
    bool is_lost = scripted_run_now_us(&run->script) < run->healed_us &&
                   message_decode(bytes, &message) == ERR_OK && message.kind == MESSAGE_MAP;
    return is_lost ? NET_SIM_HOLD_FOREVER : 0;
}

static void cut_off(struct run *run, struct sim_node *victim)
{
    struct cluster_sim *cluster = &run->script.cluster;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (i == victim->index)
            continue;
        net_sim_block(cluster->net, victim->store_id, cluster->nodes[i].store_id, true);
        net_sim_block(cluster->net, cluster->nodes[i].store_id, victim->store_id, true);
    }
    scripted_run_wait(&run->script, 500, 3000);
    net_sim_unblock_all(cluster->net);
    if (client_net_sim_accepts(victim->client_net))
        return;
    run->healed_us = scripted_run_now_us(&run->script) + draw(run, HEALING_US_MAX);
    net_sim_set_hold(cluster->net, lose_maps, run);
    uint64_t end_us = scripted_run_now_us(&run->script) + RETURN_US_MAX;
    while (!client_net_sim_accepts(victim->client_net) &&
           scripted_run_now_us(&run->script) < end_us)
        CHECK(timeline_step(cluster->timeline));
    net_sim_set_hold(cluster->net, NULL, NULL);
    if (!host_is_serving(victim->host))
        cluster_sim_violation(cluster, "node %u accepts clients before it serves, or never serves",
                              victim->index + 1);
}

static void disconnect(struct run *run, struct sim_node *victim)
{
    for (unsigned i = 0; i < 20; i++) {
        redis_client_disconnect(&run->writers[victim->index].client);
        redis_client_disconnect(&run->caches[victim->index].client);
        scripted_run_wait(&run->script, 0, 60);
    }
}

static void on_handed_over(void *context, const struct reply *reply)
{
    struct run *run = context;
    if (reply->error != ERR_OK)
        cluster_sim_violation(&run->script.cluster, "a handover failed: %s",
                              err_name(reply->error));
}

// Some of the handovers are concurrent.
static void hand_over(struct run *run)
{
    for (unsigned i = 0; i < HANDOVERS; i++) {
        const struct change change = {
            .kind = CHANGE_HANDOVER,
            .node = sim_node_status(scripted_run_any_node(&run->script)).self};
        cluster_sim_request(scripted_run_any_node(&run->script),
                            &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                            on_handed_over, run);
        scripted_run_wait(&run->script, 0, 100);
    }
}

static const struct {
    const char *name;
    void (*inject)(struct run *run, struct sim_node *victim);
} faults[] = {{"a crash", crash},
              {"a planned stop", shut_down},
              {"a pause", pause_node},
              {"a partition", cut_off},
              {"disconnections", disconnect}};

// --- the run

static void begin_round(struct run *run)
{
    struct scripted_run *script = &run->script;
    unsigned nodes = script->cluster.node_count;
    run->is_quiet = false;
    run->active_clients = nodes * (1 + CACHES_PER_NODE);
    for (unsigned i = 0; i < nodes; i++)
        think(run, send_pipeline, &run->writers[i]);
    for (unsigned i = 0; i < nodes * CACHES_PER_NODE; i++)
        think(run, use_cache, &run->caches[i]);
    scripted_run_wait(script, 200, 800);
}

static void end_round(struct run *run)
{
    struct scripted_run *script = &run->script;
    scripted_run_wait(script, 0, 500);
    run->is_quiet = true;
    scripted_run_repair(script);
    scripted_run_wait(script, QUIET_MS, QUIET_MS);
    check_and_flush(run);
}

// Returns the name of the fault.
static const char *run_round(struct run *run)
{
    unsigned fault = draw(run, sizeof faults / sizeof *faults);
    struct sim_node *victim = scripted_run_any_node(&run->script);
    begin_round(run);
    cluster_sim_trace(&run->script.cluster, "%s at node %u", faults[fault].name, victim->index + 1);
    faults[fault].inject(run, victim);
    scripted_run_start(victim);
    end_round(run);
    return faults[fault].name;
}

void connection_run(uint64_t seed, bool traces, struct scripted_result *out)
{
    static const char *const options[] = {"", " noloop", " bcast prefix c",
                                          " bcast prefix c noloop"};
    struct run *run = memory_zeroed(1, sizeof *run);
    struct cluster_sim *cluster = &run->script.cluster;
    scripted_run_init(&run->script, seed, traces);
    cluster->has_redis = true;
    scripted_run_form(&run->script, NODES_MOST);
    for (unsigned i = 0; i < cluster->node_count; i++)
        run->writers[i] = (struct writer_client){.run = run,
                                                 .client = {.node = &cluster->nodes[i],
                                                            .on_replies = on_pipeline,
                                                            .context = &run->writers[i]}};
    for (unsigned i = 0; i < cluster->node_count * CACHES_PER_NODE; i++)
        run->caches[i] =
            (struct cache){.run = run,
                           .options = options[draw(run, sizeof options / sizeof *options)],
                           .client = {.node = &cluster->nodes[i % cluster->node_count],
                                      .on_replies = on_cache_reply,
                                      .on_push = on_invalidation,
                                      .context = &run->caches[i]}};
    out->fault = "no fault";
    for (unsigned i = 0; i < ROUNDS && cluster->violation == NULL; i++)
        out->fault = run_round(run);
    if (cluster->violation == NULL) {
        out->fault = "handovers";
        run->forbids_errors = true;
        begin_round(run);
        hand_over(run);
        end_round(run);
    }
    scripted_run_end(&run->script, out);
    free(run);
}
