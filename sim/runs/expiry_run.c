#include "sim/runs/expiry_run.h"

#include "base/check.h"
#include "sim/workloads/redis_client.h"
#include "sim/runs/replica_checks.h"

#include <stdlib.h>

enum {
    ROUNDS = 4,
    ITEMS_MAX = 1024,
    RECENT_ITEMS = 30,
    ITEMS_PER_HASH = 16,
    GROUP_FIELDS = 5,
    TTL_MS_MAX = 6000,
    // The cluster time may move within the range of the nodes' clocks.
    TOLERANCE_MS = SIM_NODE_WALL_OFF_MS_MAX + 100,
    CLEANUP_SECONDS_MAX = 60
};

// A string key, or a group of fields with one expiry time. The times are those of the simulator.
struct item {
    uint64_t earliest_ms;
    uint64_t latest_ms;
    bool is_created;
    bool is_changing; // a write has been sent, and its outcome is not known
    bool is_gone;     // a client has found it expired
};

struct run {
    struct scripted_run script;
    struct item items[ITEMS_MAX];
    unsigned item_count;
};

struct probe {
    struct run *run;
    unsigned number;
    unsigned ttl_ms;
    uint64_t sent_ms;
    struct item before; // the item when the request was sent
};

static uint64_t now_ms(const struct run *run)
{
    return scripted_run_now_us(&run->script) / 1000;
}

static bool is_key(unsigned number)
{
    return number % 3 == 0;
}

static struct redis_client *new_client(struct run *run, unsigned number, unsigned ttl_ms,
                                       redis_replies *on_replies)
{
    struct probe *probe = memory_new(sizeof *probe);
    *probe = (struct probe){run, number, ttl_ms, now_ms(run), run->items[number]};
    return redis_client_temporary(scripted_run_any_node(&run->script), on_replies, probe);
}

// Returns the fields of a group, each followed by `suffix`. The result points into `out`.
static const char *list_fields(struct buf *out, unsigned number, const char *suffix)
{
    buf_clear(out);
    for (unsigned i = 0; i < GROUP_FIELDS; i++)
        buf_append_format(out, " f%u.%u%s", number, i, suffix);
    buf_append_u8(out, '\0');
    return (const char *)out->bytes;
}

// --- reads

static void check_presence(const struct probe *probe, bool is_present)
{
    struct run *run = probe->run;
    struct item *item = &run->items[probe->number];
    const char *problem = NULL;
    if (is_present && probe->before.is_gone)
        problem = "has returned after it expired";
    else if (is_present && !probe->before.is_changing && probe->sent_ms > probe->before.latest_ms)
        problem = "expires late";
    else if (!is_present && now_ms(run) < item->earliest_ms)
        problem = "has expired early";
    if (problem != NULL)
        cluster_sim_violation(&run->script.cluster, "item %u %s", probe->number, problem);
    item->is_gone |= !is_present;
}

// Returns whether the reply to MGET, HMGET or HGETEX has the item.
static bool has_values(const struct probe *probe, struct slice reply)
{
    struct cursor values = redis_reply_elements(reply);
    struct slice first = redis_reply_next(&values);
    while (cursor_left(&values) > 0)
        if (!slice_equal(redis_reply_next(&values), first))
            cluster_sim_violation(&probe->run->script.cluster, "item %u has expired in part",
                                  probe->number);
    return redis_reply_number(first) == 1;
}

static void on_read(void *context, struct cursor replies)
{
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK)
        check_presence(context, has_values(context, reply));
    free(context);
}

static void read_item(struct run *run, unsigned number)
{
    struct redis_client *client = new_client(run, number, 0, on_read);
    struct buf fields;
    buf_init(&fields, VALUE_BYTES_MAX);
    if (is_key(number))
        redis_client_add(client, "mget k%u", number);
    else
        redis_client_add(client, "hmget h%u%s", number / ITEMS_PER_HASH,
                         list_fields(&fields, number, ""));
    buf_release(&fields);
    redis_client_send(client);
}

// --- writes

static void finish_write(const struct probe *probe, struct slice reply)
{
    struct item *item = &probe->run->items[probe->number];
    if (item->is_created)
        check_presence(probe, is_key(probe->number) ? redis_reply_number(reply) == 1
                                                    : has_values(probe, reply));
    item->is_created = true;
    item->is_changing = false;
    if (item->is_gone)
        return;
    item->earliest_ms = probe->sent_ms + probe->ttl_ms - TOLERANCE_MS;
    item->latest_ms = now_ms(probe->run) + probe->ttl_ms + TOLERANCE_MS;
}

static void on_written(void *context, struct cursor replies)
{
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK)
        finish_write(context, reply);
    free(context);
}

// Creates an item or changes its TTL.
static void write_item(struct run *run, unsigned number, unsigned ttl_ms)
{
    struct item *item = &run->items[number];
    unsigned hash = number / ITEMS_PER_HASH;
    struct redis_client *client = new_client(run, number, ttl_ms, on_written);
    struct buf fields;
    buf_init(&fields, VALUE_BYTES_MAX);
    item->is_changing = true;
    if (now_ms(run) + ttl_ms - TOLERANCE_MS < item->earliest_ms)
        item->earliest_ms = now_ms(run) + ttl_ms - TOLERANCE_MS;
    if (is_key(number))
        redis_client_add(client, item->is_created ? "getex k%u px %u" : "set k%u 1 px %u", number,
                         ttl_ms);
    else
        redis_client_add(client, "%s h%u px %u fields %u%s", item->is_created ? "hgetex" : "hsetex",
                         hash, ttl_ms, GROUP_FIELDS,
                         list_fields(&fields, number, item->is_created ? "" : " 1"));
    buf_release(&fields);
    redis_client_send(client);
}

static void ignore_replies(void *context, struct cursor replies)
{
    (void)context;
    (void)replies;
}

// Nobody reads this hash, so only its timer can delete it.
static void add_unread_hash(struct run *run)
{
    struct redis_client *client =
        redis_client_temporary(scripted_run_any_node(&run->script), ignore_replies, NULL);
    redis_client_add(client,
                     "multi;hsetex {u} ex 86400 fields 2 a 1 b 1;rename {u} {u}%u;"
                     "hexpire {u}%u 1 fields 1 a;hexpire {u}%u 2 fields 1 b;exec",
                     run->item_count, run->item_count, run->item_count);
    redis_client_send(client);
}

// --- the run

// Extends a TTL at the last moment, while other clients read. A replica can then reach the old
// expiry time before it receives the new one.
static void race(struct run *run)
{
    enum { TTL_MS = 60, LEAD_MS = 3, READS = 12 };
    CHECK(run->item_count < ITEMS_MAX);
    unsigned number = run->item_count++;
    write_item(run, number, TTL_MS);
    scripted_run_wait(&run->script, TTL_MS - LEAD_MS, TTL_MS);
    if (!run->items[number].is_created)
        return;
    write_item(run, number, TTL_MS_MAX);
    for (unsigned i = 0; i < READS; i++) {
        read_item(run, number);
        scripted_run_wait(&run->script, 0, 1);
    }
}

static void work(struct run *run, uint64_t duration_ms)
{
    struct rng *rng = &run->script.rng;
    add_unread_hash(run);
    for (uint64_t end_ms = now_ms(run) + duration_ms; now_ms(run) < end_ms;) {
        race(run);
        CHECK(run->item_count < ITEMS_MAX);
        write_item(run, run->item_count++, 1 + (unsigned)rng_below(rng, TTL_MS_MAX));
        unsigned recent = run->item_count < RECENT_ITEMS ? run->item_count : RECENT_ITEMS;
        for (unsigned i = 0; i < 20; i++) {
            unsigned number = run->item_count - 1 - (unsigned)rng_below(rng, recent);
            if (!run->items[number].is_changing && rng_one_in(rng, 8))
                write_item(run, number, 1 + (unsigned)rng_below(rng, TTL_MS_MAX));
            else if (run->items[number].is_created)
                read_item(run, number);
            scripted_run_wait(&run->script, 0, 15);
        }
    }
}

// Returns the name of the fault.
static const char *run_round(struct run *run)
{
    static const char *const names[] = {"a crash", "a planned stop", "a pause"};
    enum { CRASH, SHUT_DOWN, PAUSE, FAULT_COUNT };
    struct scripted_run *script = &run->script;
    struct sim_node *victim = scripted_run_any_node(script);
    uint64_t fault = rng_below(&script->rng, FAULT_COUNT);
    work(run, 3000);
    replica_checks_scrub(&script->cluster);
    work(run, 1000);
    cluster_sim_trace(&script->cluster, "%s of node %u", names[fault], victim->index + 1);
    if (fault == CRASH)
        sim_node_crash(victim);
    else if (fault == SHUT_DOWN)
        scripted_run_shut_down(script, victim);
    else
        sim_node_stop(victim);
    work(run, 300 + rng_below(&script->rng, 4000));
    if (fault == PAUSE)
        sim_node_continue(victim);
    scripted_run_start(victim);
    work(run, 1000);
    scripted_run_repair(script);
    return names[fault];
}

static bool has_leftovers(const struct cluster_sim *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (store_sim_pairs(cluster->nodes[i].data, STORE_RECORDS) > 0 ||
            store_sim_pairs(cluster->nodes[i].data, STORE_EXPIRIES) > 0)
            return true;
    return false;
}

void expiry_run(uint64_t seed, bool traces, struct scripted_result *out)
{
    struct run *run = memory_zeroed(1, sizeof *run);
    struct cluster_sim *cluster = &run->script.cluster;
    scripted_run_init(&run->script, seed, traces);
    cluster->has_redis = true;
    cluster->page_entries_max = seed % 2 == 0 ? 4 : 0;
    if (seed % 3 == 0)
        cluster->primaries = PRIMARIES_SPREAD;
    scripted_run_form(&run->script, 5);
    out->fault = "no fault";
    for (unsigned i = 0; i < ROUNDS && cluster->violation == NULL; i++)
        out->fault = run_round(run);
    if (cluster->violation == NULL)
        replica_checks(cluster);
    for (unsigned i = 0; i < CLEANUP_SECONDS_MAX && has_leftovers(cluster); i++)
        scripted_run_wait(&run->script, 1000, 1000);
    if (has_leftovers(cluster))
        cluster_sim_violation(cluster, "expired records or their index entries remain");
    scripted_run_end(&run->script, out);
    free(run);
}
