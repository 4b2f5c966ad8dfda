#include "sim/runs/workload_sim.h"

#include "base/check.h"
#include "core/executor/conditional.h"
#include "core/strong/strong_state.h"
#include "sim/faults/faults.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    VALUE_BYTES = 8,
    THINK_US_MAX = 15000,
    GATEWAY_TRIES = 3,
    AWAY_ONE_IN = 8,
    TTL_MS_MAX = 4000,
    NEARLY_MS = 10 // clocks are looked at so long before
};

// An operation under way.
struct attempt {
    struct workload_sim *workload;
    unsigned key;
    unsigned client; // WORKLOAD_CLIENTS_MAX: none goes on from here
    uint32_t index;
    struct linear_operation operation;
    uint64_t ttl_ms;   // of a put: it expires; 0: it does not
    uint32_t expiring; // the end that it may come to, before its client knows when that is
    int *answered;
    const struct sim_node *node;
    uint64_t sent_us;
};

// A value that is there until some clock says that it has expired.
struct life {
    struct list link;
    struct workload_sim *workload;
    unsigned key;
    uint32_t put;
    uint64_t expiry_ms;
};

void workload_init(struct workload_sim *workload, struct cluster_sim *cluster, uint64_t seed,
                   unsigned keys, unsigned clients, unsigned operations)
{
    *workload = (struct workload_sim){.cluster = cluster,
                                      .key_count = keys,
                                      .client_count = clients,
                                      .operations_left = operations,
                                      .think_us_max = THINK_US_MAX,
                                      .reader_think_us_max = THINK_US_MAX,
                                      .reads_in_ten = 4,
                                      .deletes_in_ten = 2};
    CHECK(keys <= WORKLOAD_KEYS_MAX && clients <= WORKLOAD_CLIENTS_MAX);
    rng_init(&workload->rng, seed);
    rng_init(&workload->ttl_rng, seed + 1);
    list_init(&workload->lives);
    for (unsigned i = 0; i < keys; i++) {
        snprintf(workload->keys[i].name, sizeof workload->keys[i].name, "key-%u", i);
        workload->keys[i].history = linear_new();
        if (cluster->watched_count < CLUSTER_SIM_WATCHED_MAX)
            cluster->watched[cluster->watched_count++] =
                slot_of_key(slice_of_text(workload->keys[i].name));
    }
}

void workload_release(struct workload_sim *workload)
{
    for (struct list *link; (link = list_take_first(&workload->lives)) != NULL;)
        free(LIST_ITEM(link, struct life, link));
    for (unsigned i = 0; i < workload->key_count; i++)
        linear_free(workload->keys[i].history);
}

static uint64_t value_of(struct slice bytes)
{
    struct cursor in = cursor_of(bytes);
    return cursor_u64_be(&in);
}

static struct linear_outcome outcome_of(const struct attempt *attempt, const struct reply *reply)
{
    bool reads = attempt->operation.kind == LINEAR_READ;
    bool deletes = attempt->operation.kind == LINEAR_DELETE;
    struct linear_outcome outcome = {.result = LINEAR_UNKNOWN, .stamp = reply->stamp};
    if (reply->error == ERR_OK || (reply->error == ERR_NOT_FOUND && (reads || deletes))) {
        outcome.result = LINEAR_DONE;
        bool found = reply->error == ERR_OK;
        if (reads) {
            outcome.value = found ? value_of(reply->value) : 0;
        } else {
            bool existed = deletes ? found : reply->existed;
            outcome.existed = existed ? LINEAR_EXISTED_YES : LINEAR_EXISTED_NO;
        }
        if (!found || deletes)
            outcome.stamp = (struct stamp){0};
    } else if (reply->error == ERR_MISMATCH) {
        outcome.result = LINEAR_MISMATCH;
    } else if (reply->error == ERR_UNAVAILABLE || reply->error == ERR_BUSY ||
               reply->error == ERR_NETWORK || reply->error == ERR_FULL) {
        outcome.result = LINEAR_REFUSED;
    }
    if (attempt->operation.tells_former && reply->value.length > 0)
        outcome.value = value_of(reply->value);
    return outcome;
}

static void count(struct workload_sim *workload, enum linear_result result)
{
    static const enum coverage_kind kinds[] = {[LINEAR_UNKNOWN] = COVERAGE_OUTCOME_UNKNOWN,
                                               [LINEAR_DONE] = COVERAGE_OUTCOME_DONE,
                                               [LINEAR_MISMATCH] = COVERAGE_OUTCOME_MISMATCH,
                                               [LINEAR_REFUSED] = COVERAGE_OUTCOME_REFUSED};
    coverage_met(&workload->cluster->coverage, kinds[result]);
    workload->done += result == LINEAR_DONE || result == LINEAR_MISMATCH;
    workload->unsure += result == LINEAR_UNKNOWN;
    workload->refused += result == LINEAR_REFUSED;
}

static void client_thinks(struct workload_sim *workload, unsigned client);

static uint32_t begin_end(struct workload_sim *workload, unsigned key, uint32_t put)
{
    const struct linear_operation ends = {
        .kind = LINEAR_DELETE, .ends = put + 1, .client = WORKLOAD_CLIENTS_MAX};
    return linear_begin(workload->keys[key].history, &ends,
                        timeline_now_us(workload->cluster->timeline));
}

// The furthest that a clock of some node has come.
static uint64_t latest_ms(const struct cluster_sim *cluster)
{
    uint64_t latest = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        uint64_t wall_ms = sim_node_wall_ms(&cluster->nodes[i]);
        latest = wall_ms > latest ? wall_ms : latest;
    }
    return latest;
}

// From when on the value may end: not before the first clock says so.
static void watch_life(void *context, void *argument)
{
    struct life *life = context;
    struct cluster_sim *cluster = life->workload->cluster;
    uint64_t now_ms = latest_ms(cluster);
    (void)argument;
    if (now_ms + NEARLY_MS >= life->expiry_ms) {
        begin_end(life->workload, life->key, life->put);
        list_remove(&life->link);
        free(life);
        return;
    }
    // Clocks run a little fast at most.
    uint64_t left_ms = life->expiry_ms - now_ms;
    timeline_add(cluster->timeline, timeline_now_us(cluster->timeline) + left_ms * 900, watch_life,
                 life, NULL);
}

// The put was answered: its client knows until when the value is there.
static void follow_life(const struct attempt *attempt, const struct linear_outcome *outcome,
                        uint64_t expiry_ms)
{
    struct workload_sim *workload = attempt->workload;
    struct cluster_sim *cluster = workload->cluster;
    if (attempt->ttl_ms == 0 || outcome->result != LINEAR_DONE)
        return;
    if (expiry_ms == 0)
        cluster_sim_violation(cluster, "%s was written with a TTL but has no expiry time",
                              workload->keys[attempt->key].name);
    // A node that is cut off advances the cluster time at the rate of its own clock, so it can get
    // ahead of the latest clock if that one runs slow.
    if (cluster->rate_ppm_max > 0 || cluster->has_drift)
        expiry_ms -= attempt->ttl_ms * 2 * FAULTS_RATE_PPM_MAX / (1000 * 1000);
    if (latest_ms(cluster) + NEARLY_MS >= expiry_ms)
        return;
    linear_end(workload->keys[attempt->key].history, attempt->expiring,
               &(struct linear_outcome){.result = LINEAR_REFUSED},
               timeline_now_us(cluster->timeline));
    struct life *life = memory_new(sizeof *life);
    *life = (struct life){
        .workload = workload, .key = attempt->key, .put = attempt->index, .expiry_ms = expiry_ms};
    list_append(&workload->lives, &life->link);
    watch_life(life, NULL);
}

// A node that replies at once has judged the TTL by its own cluster time, so no tolerance applies.
static bool is_expired_read(const struct attempt *attempt, const struct reply *reply)
{
    return attempt->operation.kind == LINEAR_READ && reply->error == ERR_OK &&
           attempt->sent_us == timeline_now_us(attempt->workload->cluster->timeline) &&
           execution_is_due(&host_strong(attempt->node->host)->execution, reply->expiry_ms);
}

static void on_reply(void *context, const struct reply *reply)
{
    struct attempt *attempt = context;
    struct workload_sim *workload = attempt->workload;
    struct cluster_sim *cluster = workload->cluster;
    struct workload_key *key = &workload->keys[attempt->key];
    struct linear_outcome outcome = outcome_of(attempt, reply);
    linear_end(key->history, attempt->index, &outcome, timeline_now_us(cluster->timeline));
    if (is_expired_read(attempt, reply))
        cluster_sim_violation(cluster, "a read returns %s after its expiry time", key->name);
    follow_life(attempt, &outcome, reply->expiry_ms);
    count(workload, outcome.result);
    if (outcome.result == LINEAR_DONE || outcome.result == LINEAR_MISMATCH)
        cluster_sim_told(cluster, attempt->key);
    if (!stamp_is_zero(reply->stamp))
        key->seen = reply->stamp;
    cluster_sim_trace(cluster, "reply %s #%u: %s value %llu stamp %llx", key->name, attempt->index,
                      err_name(reply->error), (unsigned long long)outcome.value,
                      (unsigned long long)reply->stamp.counter);
    if (attempt->answered != NULL)
        *attempt->answered = outcome.result == LINEAR_DONE ? 1 : 2;
    if (attempt->client < WORKLOAD_CLIENTS_MAX) {
        workload->in_progress--;
        client_thinks(workload, attempt->client);
    }
    free(attempt);
}

// Turns the results of send_as_transaction into the reply of a plain write with the former value.
static void on_transaction_reply(void *context, const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    struct reply plain = {.error = conditional_outcome(reply)};
    struct step_result result;
    (void)cursor_varint(&in);
    while (step_result_next(&in, &result)) {
        if (result.kind == STEP_GET)
            plain.value = result.value;
        if (result.kind == STEP_DELETE && !result.existed)
            plain.error = ERR_NOT_FOUND;
        plain.existed = result.existed;
        plain.stamp = result.stamp;
    }
    on_reply(context, &plain);
}

// Sends a write as a conditional transaction that reads the key in both branches.
static void send_as_transaction(struct sim_node *node, const struct request *write,
                                struct attempt *attempt)
{
    static const enum step_kind tests[] = {[CONDITION_ABSENT] = STEP_IF_ABSENT,
                                           [CONDITION_PRESENT] = STEP_IF_EXISTS,
                                           [CONDITION_STAMP] = STEP_IF_VERSION};
    const struct conditional_step steps[] = {
        {.kind = tests[write->item.condition], .key = write->key, .stamp = write->item.expected},
        {.kind = STEP_GET, .key = write->key},
        {.kind = write->kind == REQUEST_PUT ? STEP_PUT : STEP_DELETE,
         .key = write->key,
         .value = write->value},
        {.kind = STEP_ELSE},
        {.kind = STEP_GET, .key = write->key}};
    struct buf value;
    conditional_begin(&value, (struct operation_id){0});
    for (size_t i = write->item.condition == CONDITION_NONE; i < sizeof steps / sizeof *steps; i++)
        conditional_append(&value, &steps[i]);
    struct request request = conditional_request(write->keyspace, buf_slice(&value));
    cluster_sim_request(node, &request, on_transaction_reply, attempt);
    buf_release(&value);
}

static void begin(struct workload_sim *workload, struct attempt *attempt, struct sim_node *node)
{
    struct cluster_sim *cluster = workload->cluster;
    struct workload_key *key = &workload->keys[attempt->key];
    struct linear_operation *operation = &attempt->operation;
    uint8_t value[VALUE_BYTES];
    for (int i = 0; i < VALUE_BYTES; i++)
        value[i] = (uint8_t)(operation->value >> (8 * (7 - i)));
    static const enum request_kind kinds[] = {REQUEST_READ, REQUEST_PUT, REQUEST_DELETE};
    struct request request = {.kind = kinds[operation->kind],
                              .keyspace = 0,
                              .key = slice_of_text(key->name),
                              .item.condition = operation->condition,
                              .item.expected = operation->expected,
                              .item.ttl_ms = attempt->ttl_ms};
    if (operation->kind == LINEAR_PUT)
        request.value = slice_of(value, sizeof value);
    operation->client = attempt->client;
    attempt->workload = workload;
    attempt->node = node;
    attempt->sent_us = timeline_now_us(cluster->timeline);
    attempt->index = linear_begin(key->history, operation, timeline_now_us(cluster->timeline));
    if (attempt->ttl_ms != 0)
        attempt->expiring = begin_end(workload, attempt->key, attempt->index);
    cluster_sim_trace(cluster,
                      "client %u at node %u: %s #%u kind %d condition %d value %llu ttl %llu",
                      attempt->client, node->index + 1, key->name, attempt->index,
                      (int)operation->kind, (int)operation->condition,
                      (unsigned long long)operation->value, (unsigned long long)attempt->ttl_ms);
    if (operation->tells_former)
        send_as_transaction(node, &request, attempt);
    else
        cluster_sim_request(node, &request, on_reply, attempt);
}

static enum condition draw_condition(struct workload_sim *workload, const struct workload_key *key)
{
    if (!rng_one_in(&workload->rng, 3))
        return CONDITION_NONE;
    enum condition condition = (enum condition)(1 + rng_below(&workload->rng, 3));
    return condition == CONDITION_STAMP && stamp_is_zero(key->seen) ? CONDITION_ABSENT : condition;
}

// Mostly one that is there: a client that nobody hears goes elsewhere.
static struct sim_node *draw_gateway(struct workload_sim *workload, unsigned client)
{
    struct cluster_sim *cluster = workload->cluster;
    struct sim_node *node = &cluster->nodes[client % cluster->node_count];
    if (client < workload->reader_count && node->state != SIM_NODE_DEAD)
        return node;
    if (workload->home != NULL && workload->home->state != SIM_NODE_DEAD &&
        !rng_one_in(&workload->rng, AWAY_ONE_IN))
        return workload->home;
    for (int tries = 0; tries < GATEWAY_TRIES; tries++) {
        node = &cluster->nodes[rng_below(&workload->rng, cluster->node_count)];
        if (node->state != SIM_NODE_DEAD)
            break;
    }
    return node;
}

static void client_acts(void *context, void *argument)
{
    struct workload_sim *workload = context;
    struct attempt *attempt = memory_zeroed(1, sizeof *attempt);
    attempt->client = (unsigned)(uintptr_t)argument;
    attempt->key = (unsigned)rng_below(&workload->rng, workload->key_count);
    const struct workload_key *key = &workload->keys[attempt->key];
    uint64_t draw = rng_below(&workload->rng, 10);
    bool reads = draw < workload->reads_in_ten || attempt->client < workload->reader_count;
    attempt->operation.kind = reads                                  ? LINEAR_READ
                              : draw < 10 - workload->deletes_in_ten ? LINEAR_PUT
                                                                     : LINEAR_DELETE;
    if (attempt->operation.kind == LINEAR_PUT)
        attempt->operation.value = ++workload->next_value;
    if (attempt->operation.kind == LINEAR_PUT && attempt->key % 4 == 0 &&
        rng_one_in(&workload->ttl_rng, 2))
        attempt->ttl_ms = 1 + rng_below(&workload->ttl_rng, TTL_MS_MAX);
    if (attempt->operation.kind != LINEAR_READ) {
        attempt->operation.condition = draw_condition(workload, key);
        attempt->operation.tells_former = attempt->key % 2 == 1;
        // Else a stamp could be seen without the value that it belongs to.
        if (attempt->operation.tells_former && attempt->operation.condition == CONDITION_STAMP)
            attempt->operation.condition = CONDITION_PRESENT;
        if (attempt->operation.condition == CONDITION_STAMP)
            attempt->operation.expected = key->seen;
    }
    begin(workload, attempt, draw_gateway(workload, attempt->client));
}

static void client_thinks(struct workload_sim *workload, unsigned client)
{
    if (workload->operations_left == 0)
        return;
    workload->operations_left--;
    workload->in_progress++;
    uint64_t think_us_max =
        client < workload->reader_count ? workload->reader_think_us_max : workload->think_us_max;
    uint64_t at_us =
        timeline_now_us(workload->cluster->timeline) + rng_below(&workload->rng, think_us_max);
    timeline_add(workload->cluster->timeline, at_us, client_acts, workload,
                 (void *)(uintptr_t)client);
}

void workload_start(struct workload_sim *workload)
{
    for (unsigned client = 0; client < workload->client_count; client++)
        client_thinks(workload, client);
}

void workload_stop(struct workload_sim *workload)
{
    workload->operations_left = 0;
}

bool workload_ended(const struct workload_sim *workload)
{
    return workload->operations_left == 0 && workload->in_progress == 0;
}

void workload_read(struct workload_sim *workload, unsigned key, struct sim_node *node,
                   int *answered)
{
    struct attempt *attempt = memory_zeroed(1, sizeof *attempt);
    attempt->key = key;
    attempt->client = WORKLOAD_CLIENTS_MAX;
    attempt->operation.kind = LINEAR_READ;
    attempt->answered = answered;
    begin(workload, attempt, node);
}

void workload_check(struct workload_sim *workload, FILE *out)
{
    for (unsigned i = 0; i < workload->key_count; i++) {
        struct linear_verdict verdict;
        linear_check(workload->keys[i].history, &verdict);
        if (verdict.answer == LINEAR_OK)
            continue;
        if (verdict.answer == LINEAR_VIOLATION)
            cluster_sim_key_loss(workload->cluster, workload->keys[i].name,
                                 "%s: not linearizable: %s", workload->keys[i].name,
                                 verdict.reason);
        else
            cluster_sim_violation(workload->cluster, "%s: undecided: %s", workload->keys[i].name,
                                  verdict.reason);
        if (out != NULL)
            linear_explain(workload->keys[i].history, &verdict, out);
    }
}
