#include "sim/workloads/pop_returns.h"

#include "base/check.h"
#include "core/strong/strong_state.h"
#include "core/txn/pending_pop.h"
#include "front/resp/connection/databases.h"
#include "sim/cluster/environment.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    RETURN_US_MAX = 6 * PENDING_POP_TIMEOUT_MS * 1000,
    RETURN_POLL_US = 200 * 1000,
    EFFECT_US_MAX = 3 * 1000 * 1000,
    LONG_JOB_BYTES = 200,
    // A throttled connection needs about one and a half timeouts for this much.
    ECHO_BYTES = 18 * 1000,
    SHORT_JOBS = 2
};

// The reply to each `pop` is lost. The commands after the first change the key while it is pending.
static const struct lost_pop {
    const char *fill;
    const char *pop;
    const char *query;
    const char *pending; // the reply to `query` while the pop is pending
    const char *final;
} lost_pops[] = {
    {"del pr-order;rpush pr-order a b c", "lpop pr-order 2", "lpos pr-order b", "$-1", ":1"},
    {"del pr-each;rpush pr-each a b c", "rpop pr-each;rpop pr-each", "llen pr-each", ":1", ":3"},
    {"del pr-type;rpush pr-type a", "rpop pr-type;set pr-type a", "type pr-type", "+string",
     "+string"},
    {"del pr-score;zadd pr-score 1 a 2 b", "zpopmin pr-score 2;zadd pr-score 5 a",
     "zrank pr-score a", ":0", ":1"},
    {"del pr-ttl;rpush pr-ttl a;expireat pr-ttl 9000000000", "rpop pr-ttl", "expiretime pr-ttl",
     ":-2", ":9000000000"},
    {"del pr-expired;rpush pr-expired a;expire pr-expired 5", "rpop pr-expired",
     "exists pr-expired", ":0", ":0"}};

enum { LOST_POPS = sizeof lost_pops / sizeof *lost_pops };

static const struct lost_pop flushed_pop = {"del pr-flush;rpush pr-flush a", "rpop pr-flush",
                                            "exists pr-flush", ":0", ":0"};

// Returns a record of a pending pop on some running node, or NULL.
static const struct pair *find_pending_pop(const struct cluster_sim *cluster)
{
    for (const struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++) {
        const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
        for (size_t i = 0; i < records->count && node->state == SIM_NODE_RUNS; i++)
            if (pending_pop_is_name(records->items[i]->key))
                return records->items[i];
    }
    return NULL;
}

static uint64_t scaled_deadline_us(const struct workload *workload, uint64_t duration_us)
{
    return workload_now_us(workload) + environment_scaled_us(workload->cluster, duration_us);
}

// The pending pops are due by the cluster time, which wrong clocks can set back.
void pop_returns_await(struct workload *workload)
{
    uint64_t end_us = scaled_deadline_us(workload, RETURN_US_MAX);
    while (find_pending_pop(workload->cluster) != NULL && workload_now_us(workload) < end_us)
        workload_wait(workload, RETURN_POLL_US);
}

// --- commands

static void keep_last_reply(const struct pipeline *pipeline, struct cursor replies)
{
    struct slice reply = slice_of(NULL, 0);
    for (unsigned i = 0; i < pipeline->items[0]; i++) {
        reply = redis_reply_next(&replies);
        if (redis_reply_error(reply) != ERR_OK)
            break;
    }
    buf_append_slice(&pipeline->workload->reply, reply);
}

// Repeats a pipeline until all its commands succeed.
static void run_until_done(struct workload *workload, const char *commands)
{
    enum { POLL_US = 10 * 1000 };
    uint64_t end_us = scaled_deadline_us(workload, RETURN_US_MAX);
    while (workload->cluster->violation == NULL) {
        struct pipeline *pipeline = workload_open_pipeline(workload, keep_last_reply);
        buf_clear(&workload->reply);
        redis_client_add(pipeline->client, "%s", commands);
        pipeline->items[0] = (unsigned)pipeline->client->awaited;
        redis_client_send(pipeline->client);
        while (workload->pending > 0 && workload_now_us(workload) < end_us)
            workload_wait(workload, POLL_US);
        if (redis_reply_error(buf_slice(&workload->reply)) == ERR_OK)
            return;
        if (workload_now_us(workload) >= end_us)
            cluster_sim_violation(workload->cluster, "\"%s\" keeps failing: %.*s", commands,
                                  REDIS_REPLY_TEXT(buf_slice(&workload->reply)));
        workload_wait(workload, RETURN_POLL_US);
    }
}

// Returns whether the query soon has a reply whose first line is `expected`.
static bool await_reply(struct workload *workload, const char *query, const char *expected)
{
    uint64_t end_us = scaled_deadline_us(workload, EFFECT_US_MAX);
    while (workload->cluster->violation == NULL && workload_now_us(workload) < end_us) {
        struct slice reply = workload_ask(workload, "%s", query);
        if (reply.length == strlen(expected) + strlen("\r\n") &&
            slice_begins(reply, slice_of_text(expected)))
            return true;
        workload_wait(workload, RETURN_POLL_US);
    }
    return false;
}

// --- lost replies

static void ignore_replies(void *context, struct cursor replies)
{
    (void)context;
    (void)replies;
}

// Returns whether the pop is now pending. Its client cannot see a refusal.
static bool lose_pop(struct pop_returns *returns, const struct lost_pop *lost)
{
    struct workload *workload = returns->workload;
    struct redis_client *client = &returns->cut_client;
    run_until_done(workload, lost->fill);
    redis_client_add(client, "%s", lost->pop);
    redis_client_send(client);
    if (client->connection == NULL)
        return false;
    client_connection_cut(client->connection);
    return await_reply(workload, lost->query, lost->pending);
}

static void check_final_state(struct workload *workload, const struct lost_pop *lost)
{
    if (!await_reply(workload, lost->query, lost->final))
        cluster_sim_violation(workload->cluster,
                              "after the lost reply to \"%s\", \"%s\" returns %.*s", lost->pop,
                              lost->query, REDIS_REPLY_TEXT(buf_slice(&workload->reply)));
}

// --- a slow client

static void on_short_jobs(void *context, struct cursor replies)
{
    struct pop_returns *returns = context;
    for (struct slice reply; (reply = redis_reply_next(&replies)).length > 0;)
        returns->received += slice_equal(reply, slice_of_text("$5\r\nshort\r\n"));
    returns->is_reading = false;
}

// The first short job replaces the record of the long one, whose further parts stay behind and
// become due while the client still reads the ECHO.
static void on_long_job(void *context, struct cursor replies)
{
    static const uint8_t text[ECHO_BYTES];
    const struct slice echo[] = {slice_of_text("echo"), slice_of(text, sizeof text)};
    struct pop_returns *returns = context;
    struct redis_client *client = &returns->slow_client;
    (void)replies;
    if (client->connection == NULL) {
        returns->is_reading = false;
        return;
    }
    client->on_replies = on_short_jobs;
    redis_client_add_arguments(client, (struct arguments){echo, 2});
    redis_client_add(client, "lpop {pr}slow;lpop pr-slow");
    redis_client_send(client);
    client_connection_throttle(client->connection);
}

static void start_slow_client(struct pop_returns *returns)
{
    struct workload *workload = returns->workload;
    struct redis_client *client = &returns->slow_client;
    char fill[LONG_JOB_BYTES + 50];
    snprintf(fill, sizeof fill, "del {pr}long;rpush {pr}long %0*d", LONG_JOB_BYTES, 0);
    run_until_done(workload, fill);
    run_until_done(workload, "del {pr}slow;rpush {pr}slow short;del pr-slow;rpush pr-slow short");
    *client = (struct redis_client){.node = workload_any_node(workload),
                                    .on_replies = on_long_job,
                                    .context = returns,
                                    .sends_one_segment = true};
    returns->is_reading = true;
    redis_client_add(client, "lpop {pr}long");
    redis_client_send(client);
}

// A node that lacks memory may refuse a pop or disconnect the client. The job is then in its list.
static void check_slow_client(struct pop_returns *returns)
{
    struct workload *workload = returns->workload;
    uint64_t queued = redis_reply_number(workload_ask(workload, "llen {pr}slow"));
    queued += redis_reply_number(workload_ask(workload, "llen pr-slow"));
    if (returns->received + queued != SHORT_JOBS)
        cluster_sim_violation(workload->cluster,
                              "a slow client has received %u of %d jobs, and %u are in their lists",
                              returns->received, SHORT_JOBS, (unsigned)queued);
}

// --- FLUSHDB

// A node updates its cluster time in each step, so the highest one is current after a read.
static uint64_t read_cluster_time_ms(struct workload *workload)
{
    const struct cluster_sim *cluster = workload->cluster;
    uint64_t now_ms = 0;
    (void)workload_ask(workload, "%s", flushed_pop.query);
    for (const struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++) {
        if (node->state != SIM_NODE_RUNS || !host_is_serving(node->host))
            continue;
        uint64_t own_ms = host_strong(node->host)->execution.time.now_ms;
        now_ms = own_ms > now_ms ? own_ms : now_ms;
    }
    return now_ms;
}

// Clocks drift, so the wait has several stages.
static void await_cluster_time(struct workload *workload, uint64_t at_ms)
{
    enum { STAGES = 3, STAGE_PERCENT = 95 };
    for (unsigned stage = 1; stage <= STAGES; stage++) {
        uint64_t now_ms = read_cluster_time_ms(workload);
        if (now_ms == 0 || now_ms >= at_ms)
            return;
        uint64_t left_us = (at_ms - now_ms) * 1000;
        workload_wait(workload, stage < STAGES ? left_us / 100 * STAGE_PERCENT : left_us);
    }
}

// Returns when the pending pop is due but its task has not run. The primary pauses for some
// milliseconds after each pass over the expiry index, so a key expires just before the pop.
static void await_overdue_pop(struct workload *workload)
{
    enum { KEY_LEAD_MS = 8, OVERDUE_MS = 2 };
    const struct pair *pair = find_pending_pop(workload->cluster);
    struct record record;
    if (pair == NULL || record_decode(pair->value, &record) != ERR_OK)
        return;
    (void)workload_ask(workload, "set pr-early 1 pxat %" PRIu64, record.expiry_ms - KEY_LEAD_MS);
    await_cluster_time(workload, record.expiry_ms + OVERDUE_MS);
}

// With one primary, FLUSHDB leaves the pending pops to a task, which runs after any that is due.
static void check_flush(struct pop_returns *returns)
{
    struct workload *workload = returns->workload;
    if (!lose_pop(returns, &flushed_pop))
        return;
    if (keyspace_mode(cluster_sim_map(workload->cluster), 0) == MODE_ONE_PRIMARY &&
        workload_draw(workload, 2) == 0)
        await_overdue_pop(workload);
    run_until_done(workload, "flushdb");
    pop_returns_await(workload);
    check_final_state(workload, &flushed_pop);
}

void pop_returns_check(struct workload *workload, struct pop_returns *returns)
{
    bool was_pending[LOST_POPS];
    // A slot that has lost its last copy may refuse any of these commands.
    if (slot_set_count(&workload->cluster->ledger.excused) > 0)
        return;
    returns->workload = workload;
    returns->cut_client = (struct redis_client){.node = workload_any_node(workload),
                                                .on_replies = ignore_replies,
                                                .sends_one_segment = true};
    for (size_t i = 0; i < LOST_POPS; i++)
        was_pending[i] = lose_pop(returns, &lost_pops[i]);
    // With a tiny memory account, other commands would wait until the slow client has its reply.
    start_slow_client(returns);
    uint64_t end_us = scaled_deadline_us(workload, RETURN_US_MAX);
    while (returns->is_reading && workload_now_us(workload) < end_us)
        workload_wait(workload, RETURN_POLL_US);
    redis_client_disconnect(&returns->slow_client);
    pop_returns_await(workload);
    check_slow_client(returns);
    for (size_t i = 0; i < LOST_POPS; i++)
        if (was_pending[i])
            check_final_state(workload, &lost_pops[i]);
    check_flush(returns);
    redis_client_disconnect(&returns->cut_client);
}
