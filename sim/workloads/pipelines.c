// Long-lived connections send pipelines, each with counters of its own (rule 72).
//
//  1. Each command gets its own reply, and each write is applied at most once.
//  2. The writes that take effect are a prefix of those that must keep their order.
//  3. No write succeeds that arrived during a pause that outlasted the lease.
//  4. A handover or a change of the placement alone fails no command.
//  5. A crash alone makes no command wait for a timeout.

#include "sim/workloads/workload.h"
#include <inttypes.h>
#include <stdio.h>

enum {
    SENDERS = 6,
    SERIES_MAX = 512,
    PIPELINES_KEYS = 4,
    STEPS_MAX = 14,
    THINK_US_MAX = 3000,
    FAILOVER_US_MAX = 3 * 1000 * 1000,
    PIPELINES_TRANSIT_US = 10 * 1000
};

// Each step increments or reads one of the pipeline's counters. A transaction has the counter's
// value first.
static const struct pipelines_step_kind {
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
    {"multi;incr", ";client id;exec", 3, true},
    {"multi;get", ";exec", 2, false},
    {"publish pipelines text;incr", "", 1, true},
    // These stop their request: at a second slot, at an unknown script, and by blocking.
    {"eval return(redis.call('get','b')) 1 a;incr", "", 1, true},
    {"evalsha 0000000000000000000000000000000000000000 1 b;incr", "", 1, true},
    {"blpop nothing 0.002;get", "", 1, false},
};

struct step {
    const struct pipelines_step_kind *kind;
    unsigned key;
    enum err outcome;     // of redis_reply_error
    bool is_out_of_space; // as in Redis, OOM refuses one command, and the pipeline continues
};

struct series {
    unsigned keys[PIPELINES_KEYS];
    struct step steps[STEPS_MAX];
    unsigned step_count;
    uint64_t sent_us;
    // The server cannot know that bytes in transit belong to the same pipeline.
    bool is_one_segment;
    // While the outcome was open, the two keys' shard split in the absence of an in-sync replica.
    // The parts can then recover different halves of a request.
    bool are_split[PIPELINES_KEYS][PIPELINES_KEYS];
};

struct sender {
    struct workload *workload;
    struct redis_client client;
    struct series *series; // NULL while the connection is idle
};

struct pipelines {
    struct sender senders[SENDERS];
    struct series all[SERIES_MAX]; // since the last review
    unsigned count;
    unsigned key_count;
};

// Most keys are in the shard of the previous key, so that their commands can share a request.
static void choose_keys(struct workload *workload, struct series *series)
{
    enum { ATTEMPTS_MAX = 32 };
    struct pipelines *pipelines = workload->state;
    const struct map_keyspace *keyspace = &cluster_sim_map(workload->cluster)->keyspaces[0];
    const struct replica_set *previous = NULL;
    for (unsigned i = 0; i < PIPELINES_KEYS; i++) {
        const struct replica_set *set;
        unsigned attempts = i == 0 || workload_draw(workload, 4) == 0 ? 1 : ATTEMPTS_MAX;
        do {
            char name[16];
            series->keys[i] = pipelines->key_count++;
            snprintf(name, sizeof name, "p%u", series->keys[i]);
            set = map_keyspace_slot(keyspace, slot_of_key(slice_of_text(name)));
        } while (--attempts > 0 && set != previous);
        previous = set;
    }
}

static uint64_t counter_of(struct slice reply)
{
    struct cursor elements = redis_reply_elements(reply);
    return redis_reply_number(reply.bytes[0] == '*' ? redis_reply_next(&elements) : reply);
}

static void send_series(struct workload *workload, unsigned index);

static void on_pipeline_replies(void *context, struct cursor replies)
{
    struct sender *sender = context;
    struct workload *workload = sender->workload;
    struct cluster_sim *cluster = workload->cluster;
    const struct sim_node *node = sender->client.node;
    bool is_stale = sender->series->sent_us > node->lapsed_from_us &&
                    sender->series->sent_us + PIPELINES_TRANSIT_US < node->lapsed_until_us;
    uint64_t least[PIPELINES_KEYS] = {0};
    uint64_t most[PIPELINES_KEYS] = {0};
    for (unsigned i = 0; i < sender->series->step_count; i++) {
        struct step *step = &sender->series->steps[i];
        unsigned name = sender->series->keys[step->key];
        for (unsigned skipped = 0; skipped < step->kind->skipped_replies; skipped++)
            (void)redis_reply_next(&replies);
        struct slice reply = redis_reply_next(&replies);
        step->outcome = redis_reply_error(reply);
        step->is_out_of_space = slice_begins(reply, slice_of_text("-OOM"));
        cluster_sim_trace(cluster, "%s p%u at node %u: %.*s", step->kind->before_key, name,
                          node->index + 1, REDIS_REPLY_TEXT(reply));
        least[step->key] += step->kind->writes && step->outcome == ERR_OK;
        most[step->key] += step->kind->writes && step->outcome != ERR_RETRY;
        if (is_stale && least[step->key] > 0)
            cluster_sim_violation(cluster, "the pipeline of p%u ran a stale write", name);
        if (step->outcome == ERR_OK
                ? counter_of(reply) < least[step->key] || counter_of(reply) > most[step->key]
                : step->outcome == ERR_INVALID || cluster->disturbance == DISTURBANCE_NONE)
            cluster_sim_loss(cluster, "%s p%u got %.*s", step->kind->before_key, name,
                             REDIS_REPLY_TEXT(reply));
    }
    if (cluster->disturbance == DISTURBANCE_CRASH &&
        workload_now_us(workload) > sender->series->sent_us + FAILOVER_US_MAX)
        cluster_sim_violation(cluster, "a pipeline has waited for longer than a failover");
    sender->series = NULL;
    workload->pending--;
    workload->operations++;
    if (workload_draw(workload, 3) == 0)
        workload_after(workload, workload_draw(workload, THINK_US_MAX), send_series,
                       workload_draw(workload, SENDERS));
}

// A sender without a connection connects to `node`. Its steps have the first `kind_count` kinds.
static void send_steps(struct workload *workload, struct sender *sender, struct sim_node *node,
                       size_t kind_count)
{
    struct pipelines *pipelines = workload->state;
    if (sender->series != NULL || pipelines->count == SERIES_MAX)
        return;
    if (sender->client.connection == NULL)
        sender->client = (struct redis_client){
            .node = node, .on_replies = on_pipeline_replies, .context = sender};
    struct series *series = sender->series = &pipelines->all[pipelines->count++];
    sender->workload = workload;
    *series = (struct series){.sent_us = workload_now_us(workload)};
    series->is_one_segment = sender->client.sends_one_segment = workload_draw(workload, 4) != 0;
    series->step_count = 1 + workload_draw(workload, STEPS_MAX);
    choose_keys(workload, series);
    for (struct step *step = series->steps; step < series->steps + series->step_count; step++) {
        unsigned kinds = 1 + workload_draw(workload, kind_count);
        step->kind = &step_kinds[workload_draw(workload, kinds)];
        step->outcome = ERR_UNKNOWN;
        step->key = workload_draw(workload, PIPELINES_KEYS);
        redis_client_add(&sender->client, "%s p%u%s", step->kind->before_key,
                         series->keys[step->key], step->kind->after_key);
    }
    cluster_sim_trace(workload->cluster, "the pipeline of p%u goes to node %u", series->keys[0],
                      sender->client.node->index + 1);
    workload->pending++;
    redis_client_send(&sender->client);
}

static void send_series(struct workload *workload, unsigned index)
{
    struct pipelines *pipelines = workload->state;
    send_steps(workload, &pipelines->senders[index], workload_any_node(workload),
               sizeof step_kinds / sizeof *step_kinds);
}

// All idle senders increment at one node at once, so that their writes share a request (rule 100).
static void send_together(struct workload *workload)
{
    struct pipelines *pipelines = workload->state;
    struct sim_node *node = pipelines->senders[0].client.connection != NULL
                                ? pipelines->senders[0].client.node
                                : workload_any_node(workload);
    for (struct sender *sender = pipelines->senders; sender < pipelines->senders + SENDERS;
         sender++) {
        if (sender->series == NULL && sender->client.node != node)
            redis_client_disconnect(&sender->client);
        send_steps(workload, sender, node, 1);
    }
}

static const char *key_of(struct workload *workload, const struct series *series, unsigned key)
{
    return workload_key(workload, "p%u", series->keys[key]);
}

static void note_splits(struct workload *workload, struct series *series,
                        const struct cluster_map *next)
{
    const struct replica_set *before[PIPELINES_KEYS];
    const struct replica_set *after[PIPELINES_KEYS];
    for (unsigned i = 0; i < PIPELINES_KEYS; i++) {
        uint16_t slot = slot_of_key(slice_of_text(key_of(workload, series, i)));
        before[i] = map_keyspace_slot(&workload->cluster->newest.keyspaces[0], slot);
        after[i] = map_keyspace_slot(&next->keyspaces[0], slot);
    }
    for (unsigned i = 0; i < PIPELINES_KEYS; i++)
        for (unsigned j = 0; j < PIPELINES_KEYS; j++)
            series->are_split[i][j] |= before[i] == before[j] && after[i] != after[j] &&
                                       (before[i]->in_sync & ~cluster_map_live(next)) != 0;
}

static bool is_open(const struct series *series)
{
    for (unsigned i = 0; i < series->step_count; i++)
        if (series->steps[i].outcome == ERR_UNKNOWN)
            return true;
    return false;
}

static void on_pipelines_map(struct workload *workload, const struct cluster_map *next)
{
    struct pipelines *pipelines = workload->state;
    for (unsigned i = 0; i < pipelines->count; i++)
        if (is_open(&pipelines->all[i]))
            note_splits(workload, &pipelines->all[i], next);
}

static void pipelines_act(struct workload *workload)
{
    if (workload_draw(workload, 4) == 0)
        send_together(workload);
    else
        send_series(workload, workload_draw(workload, SENDERS));
}

// Returns why the final counters contradict the replies, or NULL. Consumes `counters`.
static const char *find_violation(struct workload *workload, const struct series *series,
                                  uint64_t counters[PIPELINES_KEYS])
{
    struct cluster_sim *cluster = workload->cluster;
    const struct step *end = series->steps + series->step_count;
    bool has_gap[PIPELINES_KEYS] = {false};
    bool has_refusal = false;
    for (const struct step *step = series->steps; step < end; step++)
        if (step->kind->writes && step->outcome == ERR_OK && counters[step->key]-- == 0)
            return "lost a write";
    for (const struct step *step = series->steps; step < end; step++) {
        if (!step->kind->writes || step->is_out_of_space)
            continue;
        bool is_late = step->outcome == ERR_UNKNOWN && counters[step->key] > 0;
        bool is_applied = is_late || step->outcome == ERR_OK;
        bool is_behind = has_gap[step->key];
        for (unsigned i = 0; i < PIPELINES_KEYS && !cluster->has_slot_order; i++)
            is_behind |=
                has_gap[i] && !(is_late && !has_refusal && series->are_split[i][step->key]);
        if (is_applied && is_behind && series->is_one_segment)
            return "applied a write behind a failed one";
        counters[step->key] -= is_late;
        // A write that was never acknowledged disappears if its only copy rots.
        has_gap[step->key] |=
            !is_applied && (step->outcome != ERR_UNKNOWN ||
                            !ledger_excuses_key(cluster, key_of(workload, series, step->key)));
        has_refusal |= !is_applied && step->outcome != ERR_UNKNOWN;
    }
    for (unsigned i = 0; i < PIPELINES_KEYS; i++)
        if (counters[i] > 0)
            return "applied a write twice, or one that it refused";
    return NULL;
}

// The replies alone can show a wrong order, also if a counter has become unreadable since.
static bool has_success_behind_refusal(const struct series *series,
                                       const struct cluster_sim *cluster)
{
    unsigned refused_keys = 0;
    for (const struct step *step = series->steps; step < series->steps + series->step_count;
         step++) {
        if (!step->kind->writes || step->is_out_of_space || step->outcome == ERR_UNKNOWN)
            continue;
        if (step->outcome != ERR_OK)
            refused_keys |= cluster->has_slot_order ? 1U << step->key : ~0U;
        else if ((refused_keys >> step->key & 1) != 0)
            return series->is_one_segment;
    }
    return false;
}

static struct slice ask_keys(struct workload *workload, const char *command, const unsigned *keys)
{
    return workload_ask(workload, "%s p%u p%u p%u p%u", command, keys[0], keys[1], keys[2],
                        keys[3]);
}

static bool is_reverted(struct workload *workload, const struct series *series)
{
    for (unsigned i = 0; i < PIPELINES_KEYS; i++)
        if (ledger_excuses_reversion(&workload->cluster->ledger, key_of(workload, series, i)))
            return true;
    return false;
}

static void pipelines_review(struct workload *workload)
{
    struct pipelines *pipelines = workload->state;
    while (pipelines->count > 0) {
        const struct series *series = &pipelines->all[--pipelines->count];
        struct cursor values = redis_reply_elements(ask_keys(workload, "mget", series->keys));
        uint64_t counters[PIPELINES_KEYS] = {0};
        bool is_readable = cursor_left(&values) > 0;
        for (unsigned key = 0; key < PIPELINES_KEYS && is_readable; key++)
            counters[key] = redis_reply_number(redis_reply_next(&values));
        cluster_sim_trace(workload->cluster,
                          "p%u and the other counters of its pipeline are %" PRIu64 ", %" PRIu64
                          ", %" PRIu64 " and %" PRIu64,
                          series->keys[0], counters[0], counters[1], counters[2], counters[3]);
        const char *violation = NULL;
        if (is_readable && !is_reverted(workload, series))
            violation = find_violation(workload, series, counters);
        else if (has_success_behind_refusal(series, workload->cluster))
            violation = "applied a write behind a failed one";
        if (violation != NULL)
            cluster_sim_loss(workload->cluster, "the pipeline of p%u p%u p%u p%u %s",
                             series->keys[0], series->keys[1], series->keys[2], series->keys[3],
                             violation);
        (void)ask_keys(workload, "del", series->keys);
    }
}

static void pipelines_check(struct workload *workload)
{
    struct pipelines *pipelines = workload->state;
    for (unsigned i = 0; i < SENDERS; i++)
        redis_client_disconnect(&pipelines->senders[i].client);
}

const struct workload_kind pipeline_workload = {.choice = CHOICE_PIPELINES,
                                                .state_bytes = sizeof(struct pipelines),
                                                .act = pipelines_act,
                                                .check = pipelines_check,
                                                .review = pipelines_review,
                                                .on_map = on_pipelines_map};
