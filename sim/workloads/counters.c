// Pipelines of INCR and of reads, and clients that cache the counters. Some counters are hot, and
// others rarely change. A counter never exceeds its attempts, or falls below a value that was
// acknowledged or read. No cache stays stale.
#include "base/check.h"
#include "sim/workloads/workload.h"

#include <inttypes.h>
#include <string.h>

// A counter's name has a letter and a hash tag, so that some share a slot.
#define COUNTERS_NAME "c%c{%u}"
#define COUNTERS_NAME_OF(key) (char)('a' + (key)), (key) % COUNTERS_TAGS

enum { COUNTERS_KEYS = 24, COUNTERS_TAGS = 16, CACHES = 6 };

struct increment {
    unsigned key;
    uint64_t value;
    uint64_t sent_us;
    uint64_t acknowledged_us;
};

struct cache {
    struct workload *workload;
    struct redis_client client;
    bool is_tracking;
    bool is_waiting;
    bool is_reading;
    unsigned key; // of the read in progress
    uint64_t sent_us;
    bool has[COUNTERS_KEYS];
    uint64_t values[COUNTERS_KEYS];
};

struct counters {
    uint64_t attempts[COUNTERS_KEYS]; // that may have taken effect
    struct increment acknowledged[WORKLOAD_ACTS_MAX * PIPELINE_ITEMS_MAX];
    unsigned acknowledged_count;
    struct increment greatest_read[COUNTERS_KEYS]; // with the time of the reply that showed it
    struct cache caches[CACHES];
};

// Checks a value that a command has found, which was sent at `sent_us`.
static void check_value(struct workload *workload, unsigned key, uint64_t value, uint64_t sent_us)
{
    const struct counters *counters = workload->state;
    if (value > counters->attempts[key])
        cluster_sim_loss(workload->cluster,
                         "the counter " COUNTERS_NAME " is %" PRIu64 " after %" PRIu64
                         " increments",
                         COUNTERS_NAME_OF(key), value, counters->attempts[key]);
    for (unsigned i = 0; i < counters->acknowledged_count; i++) {
        const struct increment *known = &counters->acknowledged[i];
        if (known->key == key && known->acknowledged_us < sent_us && value < known->value &&
            !ledger_excuses_write(&workload->cluster->ledger,
                                  workload_key(workload, COUNTERS_NAME, COUNTERS_NAME_OF(key)),
                                  known->sent_us, known->acknowledged_us))
            cluster_sim_loss(workload->cluster,
                             "an acknowledged increment is lost: " COUNTERS_NAME
                             " fell from %" PRIu64 " to %" PRIu64,
                             COUNTERS_NAME_OF(key), known->value, value);
    }
}

static void on_increments(const struct pipeline *pipeline, struct cursor replies)
{
    struct workload *workload = pipeline->workload;
    struct counters *counters = workload->state;
    for (unsigned i = 0; i < PIPELINE_ITEMS_MAX; i++) {
        struct slice reply = redis_reply_next(&replies);
        enum err error = redis_reply_error(reply);
        unsigned key = pipeline->items[i];
        cluster_sim_trace(workload->cluster, "incr " COUNTERS_NAME ": %.*s", COUNTERS_NAME_OF(key),
                          REDIS_REPLY_TEXT(reply));
        counters->attempts[key] -= error != ERR_OK && error != ERR_UNKNOWN;
        if (error != ERR_OK)
            continue;
        uint64_t value = redis_reply_number(reply);
        check_value(workload, key, value - 1, pipeline->sent_us);
        counters->acknowledged[counters->acknowledged_count++] =
            (struct increment){key, value, pipeline->sent_us, workload_now_us(workload)};
    }
}

// The first counters are the hot ones.
static unsigned draw_counter(struct workload *workload)
{
    return workload_draw(workload, 1 + workload_draw(workload, COUNTERS_KEYS));
}

static void increment(struct workload *workload)
{
    struct counters *counters = workload->state;
    struct pipeline *pipeline = workload_open_pipeline(workload, on_increments);
    for (unsigned i = 0; i < PIPELINE_ITEMS_MAX; i++) {
        unsigned key = draw_counter(workload);
        pipeline->items[i] = key;
        counters->attempts[key]++;
        redis_client_add(pipeline->client, "incr " COUNTERS_NAME, COUNTERS_NAME_OF(key));
    }
    redis_client_send(pipeline->client);
}

static void check_read(struct workload *workload, unsigned key, uint64_t value, uint64_t sent_us)
{
    struct increment *known = &((struct counters *)workload->state)->greatest_read[key];
    check_value(workload, key, value, sent_us);
    // The reader does not know when the value was written.
    if (known->acknowledged_us < sent_us && value < known->value &&
        !ledger_excuses_write(&workload->cluster->ledger,
                              workload_key(workload, COUNTERS_NAME, COUNTERS_NAME_OF(key)), 0,
                              known->acknowledged_us))
        cluster_sim_loss(workload->cluster,
                         "a read is stale: " COUNTERS_NAME " was read as %" PRIu64
                         ", and then as %" PRIu64,
                         COUNTERS_NAME_OF(key), known->value, value);
    if (value > known->value)
        *known = (struct increment){key, value, 0, workload_now_us(workload)};
}

static void on_last_reads(const struct pipeline *pipeline, struct cursor replies)
{
    for (unsigned i = 0; i < PIPELINE_ITEMS_MAX; i++) {
        struct slice reply = redis_reply_next(&replies);
        if (redis_reply_error(reply) == ERR_OK)
            check_read(pipeline->workload, pipeline->items[i], redis_reply_number(reply),
                       pipeline->sent_us);
    }
}

static void send_reads(struct pipeline *pipeline)
{
    for (unsigned i = 0; i < PIPELINE_ITEMS_MAX; i++)
        redis_client_add(pipeline->client, "get " COUNTERS_NAME,
                         COUNTERS_NAME_OF(pipeline->items[i]));
    redis_client_send(pipeline->client);
}

// A value that was read before its commit is probably still missing on another node.
static void on_first_reads(const struct pipeline *pipeline, struct cursor replies)
{
    on_last_reads(pipeline, replies);
    struct pipeline *again = workload_open_pipeline(pipeline->workload, on_last_reads);
    memcpy(again->items, pipeline->items, sizeof again->items);
    send_reads(again);
}

static void read_twice(struct workload *workload)
{
    struct pipeline *pipeline = workload_open_pipeline(workload, on_first_reads);
    for (unsigned i = 0; i < PIPELINE_ITEMS_MAX; i++)
        pipeline->items[i] = draw_counter(workload);
    send_reads(pipeline);
}

static void on_cached(void *context, struct cursor replies)
{
    struct cache *cache = context;
    struct slice reply = redis_reply_next(&replies);
    cache->is_waiting = false;
    cache->workload->pending--;
    if (redis_reply_error(reply) != ERR_OK)
        return;
    if (cache->is_tracking && cache->is_reading) {
        cache->has[cache->key] = true;
        cache->values[cache->key] = redis_reply_number(reply);
        cluster_sim_trace(cache->workload->cluster, "node %u caches " COUNTERS_NAME ": %" PRIu64,
                          cache->client.node->index + 1, COUNTERS_NAME_OF(cache->key),
                          cache->values[cache->key]);
        check_value(cache->workload, cache->key, cache->values[cache->key], cache->sent_us);
    }
    cache->is_tracking = true;
}

static void on_invalidation(void *context, struct slice message)
{
    struct cache *cache = context;
    struct cursor parts = redis_reply_elements(message);
    (void)redis_reply_next(&parts);
    struct cursor names = redis_reply_elements(redis_reply_next(&parts));
    cache->is_tracking &= message.length > 0;
    if (cursor_left(&names) == 0)
        memset(cache->has, 0, sizeof cache->has);
    while (cursor_left(&names) > 0) {
        unsigned key = redis_reply_elements(redis_reply_next(&names)).next[1] - (unsigned)'a';
        CHECK(key < COUNTERS_KEYS);
        cache->has[key] = false;
    }
}

static void use_cache(struct workload *workload)
{
    static const char *const options[] = {"", " noloop", " bcast prefix c",
                                          " bcast prefix c noloop"};
    static const char *const reads[] = {"get", "eval_ro return(redis.call('get',KEYS[1])) 1",
                                        "eval_ro return(redis.call('get',ARGV[1])) 0"};
    struct counters *counters = workload->state;
    struct cache *cache = &counters->caches[workload_draw(workload, CACHES)];
    unsigned key = workload_draw(workload, COUNTERS_KEYS);
    if (cache->is_waiting || (cache->has[key] && workload_draw(workload, 4) != 0))
        return;
    if (cache->workload == NULL)
        *cache = (struct cache){.workload = workload,
                                .client = {.node = workload_any_node(workload),
                                           .on_replies = on_cached,
                                           .on_push = on_invalidation,
                                           .context = cache}};
    cache->is_waiting = true;
    cache->key = key;
    cache->sent_us = workload_now_us(workload);
    workload->pending++;
    cache->is_reading = !cache->has[key];
    cache->has[key] = false;
    counters->attempts[key] += !cache->is_reading;
    if (cache->is_tracking)
        redis_client_add(&cache->client, "%s " COUNTERS_NAME,
                         cache->is_reading ? reads[workload_draw(workload, 3)] : "incr",
                         COUNTERS_NAME_OF(key));
    else
        redis_client_add(&cache->client, "client tracking on%s",
                         options[workload_draw(workload, 4)]);
    redis_client_send(&cache->client);
}

static void counters_act(struct workload *workload)
{
    if (workload_draw(workload, 2) == 0)
        increment(workload);
    if (workload_draw(workload, 2) == 0)
        read_twice(workload);
    use_cache(workload);
    use_cache(workload);
}

static void counters_review(struct workload *workload)
{
    const struct counters *counters = workload->state;
    for (unsigned key = 0; key < COUNTERS_KEYS; key++) {
        struct slice reply = workload_ask(workload, "get " COUNTERS_NAME, COUNTERS_NAME_OF(key));
        if (reply.length == 0)
            continue;
        uint64_t value = redis_reply_number(reply);
        check_value(workload, key, value, UINT64_MAX);
        for (const struct cache *cache = counters->caches; cache < counters->caches + CACHES;
             cache++)
            if (cache->has[key] && cache->values[key] != value)
                cluster_sim_loss(workload->cluster,
                                 "a cache at node %u missed an invalidation of " COUNTERS_NAME,
                                 cache->client.node->index + 1, COUNTERS_NAME_OF(key));
    }
}

static void counters_check(struct workload *workload)
{
    for (unsigned key = 0; key < COUNTERS_KEYS; key++)
        (void)workload_ask(workload, "del " COUNTERS_NAME, COUNTERS_NAME_OF(key));
    for (unsigned i = 0; i < CACHES; i++)
        redis_client_disconnect(&((struct counters *)workload->state)->caches[i].client);
}

const struct workload_kind counter_workload = {.choice = CHOICE_COUNTERS,
                                               .state_bytes = sizeof(struct counters),
                                               .act = counters_act,
                                               .check = counters_check,
                                               .review = counters_review};
