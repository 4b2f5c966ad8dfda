#include "sim/runs/command_load.h"

#include "base/check.h"
#include "core/node/routing/router.h"
#include "sim/cluster/environment.h"
#include "sim/workloads/bursts.h"
#include "sim/runs/command_call.h"
#include "sim/workloads/redis_client.h"
#include "sim/runs/replica_checks.h"

#include <stdlib.h>

enum {
    COMMAND_BURST_CLIENTS_MAX = 5,
    COMMAND_BURST_SPREAD_US_MAX = 20 * 1000,
    COMMAND_CLIENT_REQUESTS_MAX = 6,
    COMMAND_THINK_US_MAX = 300,
    VALUE_MAX = 99,
    SHORT_WAIT_MS_MAX = 20,
    LONG_WAIT_MS_MAX = 900,
    // Only one in this many randomly chosen FLUSHDBs is sent, so that collections have time to
    // grow.
    FLUSH_ONE_IN = 8,
    COMMAND_FINAL_ATTEMPTS_MAX = 20,
    COMMAND_FINAL_PAUSE_US = 100 * 1000
};

struct command_client {
    struct list link;
    struct command_load *load;
    struct command_call call;
    uint64_t event; // timer for the next request; TIMELINE_NO_EVENT while awaiting a reply
    unsigned requests_left;
};

struct command_load {
    struct cluster_sim *cluster;
    struct command_history *history;
    struct rng rng;
    struct list clients; // of struct client
    uint64_t transaction_count;
};

struct command_load *command_load_new(struct cluster_sim *cluster, uint64_t seed)
{
    struct command_load *load = memory_zeroed(1, sizeof *load);
    load->cluster = cluster;
    load->history = command_history_new();
    rng_init(&load->rng, seed);
    list_init(&load->clients);
    return load;
}

void command_load_free(struct command_load *load)
{
    for (struct list *link; (link = list_take_first(&load->clients)) != NULL;)
        free(LIST_ITEM(link, struct command_client, link));
    command_history_free(load->history);
    free(load);
}

static uint64_t command_now_us(const struct command_load *load)
{
    return timeline_now_us(load->cluster->timeline);
}

static unsigned draw_below(struct command_load *load, unsigned limit)
{
    return (unsigned)rng_below(&load->rng, limit);
}

// --- choosing commands

static bool has_one_primary(const struct command_load *load)
{
    return keyspace_has_one_primary(&cluster_sim_map(load->cluster)->keyspaces[0].keyspace);
}

// Chooses random arguments for an operation, using only the first `key_count` keys of its data
// type.
static struct model_step draw_step(struct command_load *load,
                                   const struct model_operation *operation, unsigned key_count)
{
    struct model_step step = {.operation = operation, .family = operation->family};
    if (step.family == FAMILY_ANY)
        step.family = (enum model_family)draw_below(load, FAMILY_COUNT);
    step.key = draw_below(load, key_count);
    step.other = (step.key + 1 + draw_below(load, key_count - 1)) % key_count;
    step.value = 1 + draw_below(load, VALUE_MAX);
    unsigned field = draw_below(load, MODEL_FIELDS);
    for (unsigned i = 0; i < MODEL_STEP_FIELDS; i++) {
        field += 1 + draw_below(load, MODEL_FIELDS / MODEL_STEP_FIELDS);
        step.fields[i] = field % MODEL_FIELDS;
    }
    return step;
}

static const struct model_operation *draw_operation(struct command_load *load, bool may_write)
{
    for (;;) {
        const struct model_operation *operation =
            &model_operations[draw_below(load, model_operation_count)];
        if (operation->access == MODEL_READS || (may_write && operation->access == MODEL_WRITES))
            return operation;
        if (may_write && operation->access == MODEL_FLUSHES && has_one_primary(load) &&
            rng_one_in(&load->rng, FLUSH_ONE_IN))
            return operation;
    }
}

static struct command_transaction draw_transaction(struct command_load *load, bool may_write)
{
    struct command_transaction transaction = {.step_count =
                                                  1 + draw_below(load, COMMAND_STEPS_MAX)};
    unsigned key_count = has_one_primary(load) ? MODEL_KEYS : MODEL_TAGGED_KEYS;
    for (unsigned i = 0; i < transaction.step_count; i++) {
        const struct model_operation *operation = draw_operation(load, may_write);
        transaction.steps[i] = draw_step(load, operation, key_count);
        transaction.writes |= operation->access != MODEL_READS;
    }
    return transaction;
}

// Returns a random transaction of one operation. Its key is in the same hash slot as the journal
// key, which every transaction also uses.
static struct command_transaction draw_single(struct command_load *load, enum model_family family,
                                              enum model_access access)
{
    return (struct command_transaction){
        .writes = access != MODEL_READS,
        .step_count = 1,
        .steps = {draw_step(load, model_operation_find(family, access), MODEL_TAGGED_KEYS)}};
}

static void plan_command_request(struct command_load *load, struct command_call *call)
{
    bool may_write = !rng_one_in(&load->rng, 3);
    call->transaction_count =
        rng_one_in(&load->rng, 3) ? 2 + draw_below(load, COMMAND_PIPELINE_MAX - 1) : 1;
    for (unsigned i = 0; i < call->transaction_count; i++)
        call->transactions[i] = draw_transaction(load, may_write);
    if (may_write && rng_one_in(&load->rng, 4))
        call->transactions[0] = draw_single(
            load, FAMILY_QUEUE, rng_one_in(&load->rng, 3) ? MODEL_WRITES : MODEL_BLOCKS);
    call->wait_ms =
        1 + draw_below(load, rng_one_in(&load->rng, 2) ? SHORT_WAIT_MS_MAX : LONG_WAIT_MS_MAX);
}

// --- clients

static void send_command_request(void *context, void *argument)
{
    struct command_client *client = context;
    struct command_load *load = client->load;
    struct cluster_sim *cluster = load->cluster;
    (void)argument;
    client->event = TIMELINE_NO_EVENT;
    client->requests_left--;
    plan_command_request(load, &client->call);
    load->transaction_count += client->call.transaction_count;
    command_call_send(&client->call, &cluster->nodes[draw_below(load, cluster->node_count)]);
}

static void schedule_command_request(struct command_client *client, uint64_t at_us)
{
    client->event =
        timeline_add(client->load->cluster->timeline, at_us, send_command_request, client, NULL);
}

static void remove_command_client(struct command_client *client)
{
    list_remove(&client->link);
    free(client);
}

static void on_command_client_reply(void *context, unsigned committed)
{
    struct command_client *client = context;
    (void)committed;
    if (client->requests_left == 0)
        remove_command_client(client);
    else
        schedule_command_request(client, command_now_us(client->load) +
                                             draw_below(client->load, COMMAND_THINK_US_MAX));
}

static void add_command_client(struct command_load *load, uint64_t at_us)
{
    struct command_client *client = memory_zeroed(1, sizeof *client);
    client->load = load;
    client->call = (struct command_call){.cluster = load->cluster,
                                         .history = load->history,
                                         .on_end = on_command_client_reply,
                                         .context = client};
    client->requests_left = 1 + draw_below(load, COMMAND_CLIENT_REQUESTS_MAX);
    list_append(&load->clients, &client->link);
    schedule_command_request(client, at_us);
}

void command_load_start(struct command_load *load, const struct fault_plan *plan, unsigned round,
                        unsigned burst_count)
{
    for (unsigned i = 0; i < burst_count; i++) {
        uint64_t at_us = command_now_us(load) + bursts_draw_start_us(&load->rng, plan, round);
        unsigned spread_us = 1 + draw_below(load, COMMAND_BURST_SPREAD_US_MAX);
        for (unsigned left = 2 + draw_below(load, COMMAND_BURST_CLIENTS_MAX - 1); left > 0; left--)
            add_command_client(load, at_us + draw_below(load, spread_us));
    }
}

void command_load_stop(struct command_load *load)
{
    struct list *next;
    for (struct list *link = load->clients.next; link != &load->clients; link = next) {
        struct command_client *client = LIST_ITEM(link, struct command_client, link);
        next = link->next;
        client->requests_left = 0;
        if (client->event != TIMELINE_NO_EVENT) {
            timeline_cancel(load->cluster->timeline, client->event);
            remove_command_client(client);
        }
    }
}

bool command_load_ended(const struct command_load *load)
{
    return list_empty(&load->clients);
}

uint64_t command_load_transactions(const struct command_load *load)
{
    return load->transaction_count;
}

// --- the final checks

struct final_reply {
    bool has_arrived;
    bool has_succeeded;
    struct buf *value; // receives the value of a read, unless it is NULL
};

static void on_final_call(void *context, unsigned committed)
{
    *(struct final_reply *)context =
        (struct final_reply){.has_arrived = true, .has_succeeded = committed > 0};
}

static void on_final_request(void *context, const struct reply *reply)
{
    struct final_reply *final = context;
    final->has_arrived = true;
    final->has_succeeded = reply->error == ERR_OK || reply->error == ERR_NOT_FOUND;
    if (reply->error == ERR_OK && final->value != NULL)
        buf_append_slice(final->value, reply->value);
}

// Runs the cluster until the reply arrives. Pauses after a failure, because the caller will retry.
static bool await_success(struct command_load *load, const struct final_reply *reply)
{
    while (!reply->has_arrived)
        CHECK(timeline_step(load->cluster->timeline));
    if (!reply->has_succeeded)
        timeline_run_until(load->cluster->timeline,
                           command_now_us(load) +
                               environment_scaled_us(load->cluster, COMMAND_FINAL_PAUSE_US));
    return reply->has_succeeded;
}

static bool uses_excused_key(struct command_load *load,
                             const struct command_transaction *transaction)
{
    char name[MODEL_KEY_BYTES];
    for (unsigned i = 0; i < transaction->step_count; i++) {
        model_key_name(transaction->steps[i].family, transaction->steps[i].key, name);
        if (ledger_excuses_key(load->cluster, name))
            return true;
    }
    return false;
}

static void commit_at(struct command_load *load, struct sim_node *node,
                      const struct command_transaction *transaction)
{
    for (unsigned i = 0; i < COMMAND_FINAL_ATTEMPTS_MAX && load->cluster->violation == NULL; i++) {
        struct final_reply reply = {0};
        struct command_call call = {.cluster = load->cluster,
                                    .history = load->history,
                                    .transactions = {*transaction},
                                    .transaction_count = 1,
                                    .on_end = on_final_call,
                                    .context = &reply};
        command_call_send(&call, node);
        if (await_success(load, &reply) || uses_excused_key(load, transaction))
            return;
    }
    cluster_sim_violation(load->cluster, "node %u runs no transaction after the faults have ended",
                          node->index + 1);
}

// Returns whether the request has succeeded.
static bool request_key(struct command_load *load, enum request_kind kind, const char *key,
                        struct buf *value)
{
    const struct request request = {.kind = kind, .key = slice_of_text(key)};
    for (unsigned i = 0; i < COMMAND_FINAL_ATTEMPTS_MAX && load->cluster->violation == NULL; i++) {
        struct final_reply reply = {.value = value};
        cluster_sim_request(&load->cluster->nodes[0], &request, on_final_request, &reply);
        if (await_success(load, &reply))
            return true;
    }
    if (kind != REQUEST_READ || !ledger_excuses_key(load->cluster, key))
        cluster_sim_violation(load->cluster, "%s is unavailable after the faults have ended", key);
    return false;
}

// Reads the workload's keys through `node`. Every transaction also reads the journal key, so keys
// in other hash slots are read only if the keyspace has a single primary.
static void command_read_everything(struct command_load *load, struct sim_node *node)
{
    _Static_assert((int)MODEL_KEYS <= (int)COMMAND_STEPS_MAX, "one transaction reads a family");
    for (enum model_family family = 0; family < FAMILY_COUNT; family++) {
        struct command_transaction transaction = {
            .step_count = has_one_primary(load) ? MODEL_KEYS : MODEL_TAGGED_KEYS};
        for (unsigned key = 0; key < transaction.step_count; key++)
            transaction.steps[key] =
                (struct model_step){.operation = model_operation_find(family, MODEL_READS),
                                    .family = family,
                                    .key = key};
        commit_at(load, node, &transaction);
    }
}

static void check_history(struct command_load *load)
{
    struct buf journal;
    struct errmsg anomaly;
    buf_init(&journal, VALUE_BYTES_MAX);
    if (request_key(load, REQUEST_READ, COMMAND_JOURNAL_KEY, &journal) &&
        command_history_check(load->history, buf_slice(&journal), &anomaly) != ERR_OK)
        cluster_sim_key_loss(load->cluster, COMMAND_JOURNAL_KEY, "not strictly serializable: %s",
                             anomaly.text);
    buf_release(&journal);
}

static void on_scripts_flushed(void *context, struct cursor replies)
{
    on_final_call(context, redis_reply_error(redis_reply_next(&replies)) == ERR_OK);
}

// The Redis server stores the scripts that it runs, but no reply waits for that write.
static void flush_scripts(struct command_load *load)
{
    if (!load->cluster->has_redis)
        return;
    timeline_run_until(load->cluster->timeline, command_now_us(load) + RELAY_AGE_MAX_US);
    for (unsigned i = 0; i < COMMAND_FINAL_ATTEMPTS_MAX; i++) {
        struct final_reply reply = {0};
        struct redis_client *client =
            redis_client_temporary(&load->cluster->nodes[0], on_scripts_flushed, &reply);
        redis_client_add(client, "script flush");
        redis_client_send(client);
        if (await_success(load, &reply))
            return;
    }
    cluster_sim_violation(load->cluster, "SCRIPT FLUSH fails after the faults have ended");
}

static void delete_everything(struct command_load *load)
{
    char name[MODEL_KEY_BYTES];
    for (enum model_family family = 0; family < FAMILY_COUNT; family++) {
        for (unsigned key = 0; key < MODEL_KEYS; key++) {
            model_key_name(family, key, name);
            (void)request_key(load, REQUEST_DELETE, name, NULL);
        }
    }
    (void)request_key(load, REQUEST_DELETE, COMMAND_JOURNAL_KEY, NULL);
}

void command_load_check(struct command_load *load)
{
    struct cluster_sim *cluster = load->cluster;
    struct command_transaction write = draw_single(load, FAMILY_HASH, MODEL_WRITES);
    commit_at(load, &cluster->nodes[0], &write);
    for (unsigned i = 0; i < cluster->node_count; i++)
        command_read_everything(load, &cluster->nodes[i]);
    check_history(load);
    if (cluster->violation == NULL)
        replica_checks(cluster);
    delete_everything(load);
    flush_scripts(load);
}
