// Checks size limits and eviction (rule 68). Clients write several times a keyspace's limit
// while nodes crash, stop and pause. The seed chooses the policy, and one primary or several.
//
// A read returns the last acknowledged value, or nothing if the policy allows the key's eviction.
// An evicted key never returns. A keyspace that can evict refuses no write, and ends every round
// just below its limit. Keys that are read at any node survive, and so do all others if a deleted
// collection frees enough space.

#include "sim/runs/scripted_run.h"
#include "base/check.h"
#include "sim/ports/held_kinds.h"
#include "sim/workloads/redis_client.h"
#include "sim/runs/replica_checks.h"

#include <inttypes.h>
#include <stdlib.h>

// A version, padded so that a key takes about 220 bytes.
#define VALUE "%u-%0140d"
#define TTL "100000"

enum {
    EVICTION_ROUNDS = 3,
    LIMIT_BYTES = 64 << 10,
    WRITERS = 4,
    KEYS_PER_WRITER = 300,
    PERSISTENT_KEYS = 15, // the first keys of each writer have no TTL
    HOT_KEYS = 12,
    LIST_ELEMENTS = 300,
    EVICTION_THINK_US_MAX = 8000,
    WAIT_MS_MAX = 120 * 1000
};

struct cached_key {
    unsigned version; // 0 if the key is known to be absent
    bool is_in_doubt; // a write with an unknown outcome may still take effect
};

enum action { ACTION_GET, ACTION_SET, ACTION_DELETE, ACTION_PUSH };

// A client that owns some keys, and sends one command at a time to any node.
struct writer_client {
    struct eviction_run *run;
    unsigned number;
    bool is_running;
    enum action action;
    unsigned key;
    unsigned version;
    struct cached_key keys[KEYS_PER_WRITER];
};

struct eviction_run {
    struct scripted_run script;
    struct held_kinds held;
    enum eviction_policy policy;
    bool is_loading;
    unsigned writes;
    struct writer_client writers[WRITERS];
    bool is_answered; // the script's own pipeline
    uint64_t answer;  // the number in its last reply
};

static unsigned eviction_draw(struct eviction_run *run, unsigned bound)
{
    return (unsigned)rng_below(&run->script.rng, bound);
}

// --- the writers

static void send_next(void *context, void *argument);

static void check_value(struct writer_client *writer, unsigned found)
{
    struct eviction_run *run = writer->run;
    struct cached_key *key = &writer->keys[writer->key];
    bool may_be_evicted = eviction_takes_any_key(run->policy) ||
                          (run->policy != EVICT_NOTHING && writer->key >= PERSISTENT_KEYS);
    if (!key->is_in_doubt && found != key->version && (found != 0 || !may_be_evicted))
        cluster_sim_violation(run->script.cluster, "key %u:%u has version %u instead of %u",
                              writer->number, writer->key, found, key->version);
    key->version = writer->action == ACTION_GET   ? found
                   : writer->action == ACTION_SET ? writer->version
                                                  : 0;
}

static void on_eviction_reply(void *context, struct cursor replies)
{
    struct writer_client *writer = context;
    struct eviction_run *run = writer->run;
    struct slice reply = redis_reply_next(&replies);
    enum err error = redis_reply_error(reply);
    if (error == ERR_INVALID ||
        (run->policy != EVICT_NOTHING && slice_begins(reply, slice_of_text("-OOM"))))
        cluster_sim_violation(run->script.cluster, "a command fails with %.*s", (int)reply.length,
                              reply.bytes);
    if (error == ERR_OK && writer->action != ACTION_PUSH)
        check_value(writer, (unsigned)redis_reply_number(reply));
    writer->keys[writer->key].is_in_doubt |= error == ERR_UNKNOWN && writer->action != ACTION_GET;
    run->writes += writer->action == ACTION_SET;
    writer->is_running = run->is_loading;
    if (writer->is_running)
        timeline_add(run->script.cluster->timeline,
                     scripted_run_now_us(&run->script) + 1 +
                         eviction_draw(run, EVICTION_THINK_US_MAX),
                     send_next, writer, NULL);
}

static struct sim_node *running_node(struct eviction_run *run)
{
    struct sim_node *node = scripted_run_any_node(&run->script);
    while (node->state != SIM_NODE_RUNS)
        node = scripted_run_any_node(&run->script);
    return node;
}

static void send_next(void *context, void *argument)
{
    struct writer_client *writer = context;
    struct eviction_run *run = writer->run;
    struct redis_client *client =
        redis_client_temporary(running_node(run), on_eviction_reply, writer);
    unsigned choice = eviction_draw(run, 32);
    unsigned key = writer->key = eviction_draw(run, KEYS_PER_WRITER);
    (void)argument;
    if (choice == 0) {
        writer->action = ACTION_PUSH;
        redis_client_add(
            client, "multi;rpush list:%u a b c d e f g h i j k l m n;expire list:%u " TTL ";exec",
            key, key);
    } else if (choice == 1) {
        writer->action = ACTION_DELETE;
        redis_client_add(client, "getdel %u:%u", writer->number, key);
    } else if (choice < 12) {
        writer->action = ACTION_GET;
        redis_client_add(client, "get %u:%u", writer->number, key);
    } else {
        writer->action = ACTION_SET;
        redis_client_add(client, "set %u:%u " VALUE " get%s", writer->number, key,
                         ++writer->version, 0, key < PERSISTENT_KEYS ? "" : " ex " TTL);
    }
    redis_client_send(client);
}

static void start_load(struct eviction_run *run)
{
    run->is_loading = true;
    run->writes = 0;
    for (unsigned i = 0; i < WRITERS; i++) {
        struct writer_client *writer = &run->writers[i];
        writer->run = run;
        writer->number = i;
        writer->is_running = true;
        send_next(writer, NULL);
    }
}

static void await_flag(struct eviction_run *run, const bool *flag, bool value)
{
    for (unsigned ms = 0; ms < WAIT_MS_MAX && *flag != value; ms++)
        scripted_run_wait(&run->script, 1, 1);
    if (*flag != value)
        cluster_sim_violation(run->script.cluster, "a command gets no reply");
}

static void stop_load(struct eviction_run *run)
{
    run->is_loading = false;
    for (unsigned i = 0; i < WRITERS; i++)
        await_flag(run, &run->writers[i].is_running, false);
}

// --- the script's own commands, which run while all nodes are up

static void on_eviction_answer(void *context, struct cursor replies)
{
    struct eviction_run *run = context;
    run->is_answered = true;
    do {
        struct slice reply = redis_reply_next(&replies);
        if (redis_reply_error(reply) != ERR_OK)
            cluster_sim_violation(run->script.cluster, "a healthy cluster replies with '%.*s'",
                                  (int)reply.length, reply.bytes);
        else if (reply.bytes[0] != '+')
            run->answer = redis_reply_number(reply);
    } while (cursor_left(&replies) > 0);
}

static struct redis_client *connect_to(struct eviction_run *run, struct sim_node *node)
{
    return redis_client_temporary(node, on_eviction_answer, run);
}

static uint64_t ask(struct eviction_run *run, struct redis_client *client)
{
    run->is_answered = false;
    redis_client_send(client);
    await_flag(run, &run->is_answered, true);
    return run->answer;
}

static void set_limit(struct eviction_run *run, unsigned bytes)
{
    struct redis_client *client = connect_to(run, running_node(run));
    redis_client_add(client, "config set maxmemory %u maxmemory-policy %s", bytes,
                     eviction_policy_names[run->policy]);
    (void)ask(run, client);
    scripted_run_wait(&run->script, 500, 500);
}

// --- checks

// Without eviction, the last write of each client may exceed the limit.
static void check_size(struct eviction_run *run, uint64_t limit)
{
    struct cluster_sim *cluster = run->script.cluster;
    uint64_t most = run->policy == EVICT_NOTHING ? limit + limit / 8 : limit;
    uint64_t size = 0;
    scripted_run_wait(&run->script, 3000, 3000);
    if (!strong_keyspace_size(host_strong(running_node(run)->host), 0, &size) || size > most ||
        size < limit - limit / 8)
        cluster_sim_violation(cluster, "the size is %" PRIu64 " with a limit of %" PRIu64, size,
                              limit);
}

// The two lists do not fit together.
static void replace_collection(struct eviction_run *run)
{
    struct redis_client *client = connect_to(run, running_node(run));
    redis_client_add(client, "set {a}small 1 ex " TTL);
    for (unsigned i = 0; i < LIST_ELEMENTS; i++)
        redis_client_add(client, "rpush {a}old " VALUE, i, 0);
    redis_client_add(client, "del {a}old");
    for (unsigned i = 0; i < LIST_ELEMENTS; i++)
        redis_client_add(client, "rpush {a}new " VALUE, i, 0);
    (void)ask(run, client);
    scripted_run_wait(&run->script, 1000, 1000);
    client = connect_to(run, running_node(run));
    redis_client_add(client, "del {a}small {a}new");
    if (ask(run, client) != 2)
        cluster_sim_violation(run->script.cluster, "a key was evicted although there was room");
    scripted_run_wait(&run->script, 1000, 1000);
}

// Each hot key is read at only one node. The LRU policies must keep it.
static void read_hot_keys(struct eviction_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    struct redis_client *client = connect_to(run, running_node(run));
    for (unsigned key = 0; key < HOT_KEYS; key++)
        redis_client_add(client, "set hot:%u 1 ex " TTL, key);
    (void)ask(run, client);
    start_load(run);
    for (unsigned i = 0; run->writes < 800 && cluster->violation == NULL; i++) {
        unsigned key = i % HOT_KEYS;
        client = connect_to(run, &cluster->nodes[key % cluster->node_count]);
        redis_client_add(client, "%s hot:%u", key < HOT_KEYS / 2 ? "get" : "strlen", key);
        if (ask(run, client) != 1 && run->policy <= EVICT_EXPIRING_KEYS)
            cluster_sim_violation(cluster, "hot key %u was evicted", key);
        scripted_run_wait(&run->script, 5, 15);
    }
    stop_load(run);
}

// --- the run

// Returns the name of the fault. In half of the rounds, the primaries' size reports are lost from
// the fault until all nodes are in sync again.
static const char *run_eviction_round(struct eviction_run *run)
{
    static const char *const names[] = {"a crash", "a planned stop", "a pause"};
    enum { CRASH, SHUT_DOWN, PAUSE, FAULT_COUNT };
    struct scripted_run *script = &run->script;
    struct sim_node *victim = scripted_run_any_node(script);
    unsigned fault = eviction_draw(run, FAULT_COUNT);
    start_load(run);
    scripted_run_wait(script, 100, 500);
    cluster_sim_trace(script->cluster, "%s of node %u", names[fault], victim->index + 1);
    if (eviction_draw(run, 2) == 0)
        held_kinds_begin(&run->held, script->cluster->net, kind_bit(MESSAGE_KEYSPACE_SIZE), 0, 4,
                         0);
    if (fault == CRASH)
        sim_node_crash(victim);
    else if (fault == SHUT_DOWN)
        scripted_run_shut_down(script, victim);
    else
        sim_node_stop(victim);
    scripted_run_wait(script, 100, 3000);
    if (fault == PAUSE)
        sim_node_continue(victim);
    scripted_run_repair(script);
    held_kinds_end(&run->held, script->cluster->net);
    stop_load(run);
    check_size(run, LIMIT_BYTES);
    return names[fault];
}

static void eviction_prepare(struct scripted_run *script)
{
    script->cluster->has_redis = true;
    script->cluster->page_entries_max = 4;
    script->node_count = 3 + (unsigned)rng_below(&script->rng, 2);
    script->ends_run = true;
}

static void eviction_play(void *state)
{
    struct eviction_run *run = state;
    struct cluster_sim *cluster = run->script.cluster;
    run->policy = (enum eviction_policy)run->script.variant;
    set_limit(run, LIMIT_BYTES);
    replace_collection(run);
    read_hot_keys(run);
    for (unsigned i = 0; i < EVICTION_ROUNDS && cluster->violation == NULL; i++)
        run->script.fault = run_eviction_round(run);
    if (cluster->violation == NULL && run->policy != EVICT_NOTHING) {
        set_limit(run, LIMIT_BYTES / 2);
        check_size(run, LIMIT_BYTES / 2);
    }
    if (cluster->violation == NULL)
        replica_checks(cluster);
}

const struct script eviction_script = {CHOICE_EVICTION, sizeof(struct eviction_run),
                                       eviction_prepare, eviction_play};
