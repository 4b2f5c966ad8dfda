#include "sim/runs/clock_run.h"

#include "base/check.h"
#include "sim/workloads/redis_client.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    ROUNDS = 3,
    KEYS_MAX = 2048,
    RECENT_KEYS = 60,
    // The cluster time may move within the range of the correct clocks.
    TOLERANCE_MS = SIM_NODE_WALL_OFF_MS_MAX + 100,
    STEP_MS_MIN = 20 * 1000,
    STEP_MS_MAX = 2 * 3600 * 1000
};

// The bounds of a key's expiry time, by the simulator's clock.
struct lifetime {
    uint64_t earliest_ms;
    uint64_t latest_ms;
    bool is_set;
};

struct run {
    struct scripted_run script;
    struct lifetime keys[KEYS_MAX];
    unsigned key_count;
    // After a restart of all nodes with one clock wrong and one missing, keys may expire late.
    bool may_be_late;
};

struct probe {
    struct run *run;
    unsigned key;
    uint64_t ttl_ms;
    uint64_t sent_ms;
    unsigned queued_replies; // that precede the reply to EXEC
    bool was_set;            // the key's write had been acknowledged when this probe was sent
};

static uint64_t now_ms(const struct run *run)
{
    return scripted_run_now_us(&run->script) / 1000;
}

static void on_set(void *context, struct cursor replies)
{
    struct probe *probe = context;
    struct slice reply = redis_reply_next(&replies);
    for (unsigned i = 0; i < probe->queued_replies; i++)
        reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK)
        probe->run->keys[probe->key] =
            (struct lifetime){.earliest_ms = probe->sent_ms + probe->ttl_ms - TOLERANCE_MS,
                              .latest_ms = now_ms(probe->run) + probe->ttl_ms + TOLERANCE_MS,
                              .is_set = true};
    free(probe);
}

static void check_presence(const struct probe *probe, bool is_present)
{
    struct run *run = probe->run;
    const struct lifetime *key = &run->keys[probe->key];
    if (probe->was_set && !is_present && now_ms(run) < key->earliest_ms)
        cluster_sim_violation(&run->script.cluster, "key %u expired %" PRIu64 " ms early",
                              probe->key, key->earliest_ms - now_ms(run));
    if (probe->was_set && is_present && probe->sent_ms > key->latest_ms && !run->may_be_late)
        cluster_sim_violation(&run->script.cluster, "key %u is present %" PRIu64 " ms too long",
                              probe->key, probe->sent_ms - key->latest_ms);
}

// The replies of GET and KEYS both contain "key-" exactly if the key exists.
static void on_read(void *context, struct cursor replies)
{
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK)
        check_presence(context, memmem(reply.bytes, reply.length, "key-", 4) != NULL);
    free(context);
}

static void on_added(void *context, struct cursor replies)
{
    struct run *run = ((struct probe *)context)->run;
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK) {
        uint64_t id_ms = redis_reply_number(reply);
        if (id_ms > SIM_NODE_UTC_START_MS + now_ms(run) + TOLERANCE_MS)
            cluster_sim_violation(&run->script.cluster, "stream ID %" PRIu64 " is in the future",
                                  id_ms);
    }
    free(context);
}

static struct probe *new_probe(struct run *run, unsigned key)
{
    struct probe *probe = memory_new(sizeof *probe);
    *probe = (struct probe){
        .run = run, .key = key, .sent_ms = now_ms(run), .was_set = run->keys[key].is_set};
    return probe;
}

static void set_key(struct run *run)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    CHECK(run->key_count < KEYS_MAX);
    struct probe *probe = new_probe(run, run->key_count++);
    unsigned key = probe->key;
    unsigned ttl_s = 5 + (unsigned)rng_below(&run->script.rng, 10);
    probe->ttl_ms = ttl_s * UINT64_C(1000);
    probe->queued_replies = key % 3 == 2 ? 3 : 0;
    struct redis_client *client = redis_client_temporary(node, on_set, probe);
    if (key % 3 == 0)
        redis_client_add(client, "set {t}key-%u key- nx px %u000", key, ttl_s);
    else if (key % 3 == 1)
        redis_client_add(client, "setex {t}key-%u %u key-", key, ttl_s);
    else
        redis_client_add(client, "multi;set {t}key-%u key-;expire {t}key-%u %u;exec", key, key,
                         ttl_s);
    redis_client_send(client);
}

static void read_key(struct run *run)
{
    struct rng *rng = &run->script.rng;
    unsigned recent = run->key_count < RECENT_KEYS ? run->key_count : RECENT_KEYS;
    unsigned key = run->key_count - 1 - (unsigned)rng_below(rng, recent);
    const char *command = rng_one_in(rng, 4) ? "keys" : "get";
    struct redis_client *client =
        redis_client_temporary(scripted_run_any_node(&run->script), on_read, new_probe(run, key));
    redis_client_add(client, "%s {t}key-%u", command, key);
    redis_client_send(client);
}

static void work(struct run *run, uint64_t duration_ms)
{
    for (uint64_t end_ms = now_ms(run) + duration_ms; now_ms(run) < end_ms;) {
        set_key(run);
        struct redis_client *client = redis_client_temporary(scripted_run_any_node(&run->script),
                                                             on_added, new_probe(run, 0));
        redis_client_add(client, "xadd {t}stream maxlen 1 * f v");
        redis_client_send(client);
        for (unsigned i = 0; i < 10; i++) {
            read_key(run);
            scripted_run_wait(&run->script, 0, 60);
        }
    }
}

// Returns the name of the fault.
static const char *run_round(struct run *run, bool is_last)
{
    static const char *const names[] = {"a clock step", "a wrong clock after a crash",
                                        "a wrong clock after a planned stop",
                                        "a wrong clock after a crash of all nodes"};
    enum { STEP, CRASH, SHUT_DOWN, CRASH_ALL, FAULT_COUNT };
    struct scripted_run *script = &run->script;
    struct cluster_sim *cluster = &script->cluster;
    struct sim_node *victim = scripted_run_any_node(script);
    struct sim_node *absent = scripted_run_any_node(script);
    uint64_t fault = rng_below(&script->rng, is_last ? FAULT_COUNT : CRASH_ALL);
    int64_t step_ms = rng_one_in(&script->rng, 2) ? STEP_MS_MIN : STEP_MS_MAX;
    step_ms *= rng_one_in(&script->rng, 3) ? -1 : 1;
    work(run, 4000);
    cluster_sim_trace(cluster, "%s: node %u, %" PRId64 " ms", names[fault], victim->index + 1,
                      step_ms);
    if (fault == SHUT_DOWN)
        scripted_run_shut_down(script, victim);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[i];
        if (fault == CRASH_ALL || (node == victim ? fault == CRASH : node == absent))
            sim_node_crash(node);
    }
    run->may_be_late = fault == CRASH_ALL;
    clock_sim_set_wall(victim->clock, step_ms);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[i];
        if (node->state == SIM_NODE_DEAD && (node == victim || node != absent))
            CHECK(sim_node_start(node));
    }
    work(run, 8000);
    scripted_run_repair(script);
    work(run, 4000);
    clock_sim_set_wall(victim->clock, 0);
    return names[fault];
}

void clock_run(uint64_t seed, bool traces, struct scripted_result *out)
{
    struct run *run = memory_zeroed(1, sizeof *run);
    scripted_run_init(&run->script, seed, traces);
    run->script.cluster.has_redis = true;
    scripted_run_form(&run->script, 5);
    out->fault = "no fault";
    for (unsigned i = 0; i < ROUNDS && run->script.cluster.violation == NULL; i++)
        out->fault = run_round(run, i == ROUNDS - 1);
    scripted_run_wait(&run->script, 10000, 10000); // every probe ends, and is freed
    scripted_run_end(&run->script, out);
    free(run);
}
