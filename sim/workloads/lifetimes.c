// Keys and groups of hash fields whose TTLs are extended and shortened (rules 40 and 54).
//
// By the simulator's time, nothing expires early or late, and no stream ID is in the future. A
// group expires as a whole, and what one client has found expired is never read again.

#include "sim/workloads/workload.h"
#include <inttypes.h>

enum { RECENT_ITEMS = 30, ITEMS_PER_HASH = 16, TTL_MS_MAX = 9000, RACE_TTL_MS = 60 };

// The meaning of a pipeline's items.
enum { NUMBER, TTL_MS, SKIPPED_REPLIES, WAS_GONE, WAS_OVERDUE };

// A string key, or a group of three fields with one expiry time.
struct item {
    uint64_t earliest_ms;
    uint64_t latest_ms;
    bool is_created;
    bool is_changing; // a write has been sent, and its outcome is not known
    bool is_gone;     // a client has found it expired
};

struct lifetimes {
    struct item items[WORKLOAD_ACTS_MAX];
    unsigned count;
};

static struct item *item_of(const struct workload *workload, unsigned number)
{
    return &((struct lifetimes *)workload->state)->items[number];
}

static uint64_t now_ms(const struct workload *workload)
{
    return workload_now_us(workload) / 1000;
}

// The cluster time may move within the range of the correct clocks, which drift by up to 1 %.
static uint64_t tolerance_ms(const struct workload *workload)
{
    return SIM_NODE_WALL_OFF_MS_MAX + 100 +
           (workload->cluster->rate_ppm_max > 0 || workload->cluster->has_drift
                ? now_ms(workload) / 50
                : 0);
}

static bool is_key(unsigned number)
{
    return number % 3 == 0;
}

static struct pipeline *open_pipeline(struct workload *workload, unsigned number,
                                      void (*on_replies)(const struct pipeline *, struct cursor))
{
    struct pipeline *pipeline = workload_open_pipeline(workload, on_replies);
    const struct item *item = item_of(workload, number);
    pipeline->items[NUMBER] = number;
    pipeline->items[WAS_GONE] = item->is_gone;
    pipeline->items[WAS_OVERDUE] =
        !item->is_changing && now_ms(workload) > item->latest_ms + tolerance_ms(workload);
    return pipeline;
}

static const char *lifetimes_key_of(struct workload *workload, unsigned n)
{
    return is_key(n) ? workload_key(workload, "tk%u", n)
                     : workload_key(workload, "th%u", n / ITEMS_PER_HASH);
}

// Takes the reply to GET, GETEX, KEYS, HMGET or HGETEX.
static void check_presence(const struct pipeline *pipeline, struct slice reply)
{
    struct workload *workload = pipeline->workload;
    struct item *item = item_of(workload, pipeline->items[NUMBER]);
    struct cursor values = reply.bytes[0] == '*' ? redis_reply_elements(reply) : cursor_of(reply);
    struct slice first = redis_reply_next(&values);
    bool is_present = first.length > 0 && first.bytes[1] != '-';
    const char *problem = NULL;
    while (cursor_left(&values) > 0)
        if (!slice_equal(redis_reply_next(&values), first))
            problem = "has expired in part";
    cluster_sim_trace(workload->cluster, "item %u is %s at node %u", pipeline->items[NUMBER],
                      is_present ? "present" : "absent", pipeline->client->node->index + 1);
    if (is_present && pipeline->items[WAS_GONE] != 0)
        problem = "has returned after it expired";
    else if (is_present && pipeline->items[WAS_OVERDUE] != 0 && !workload->cluster->may_expire_late)
        problem = "expires late";
    else if (!is_present && now_ms(workload) + tolerance_ms(workload) < item->earliest_ms)
        problem = "has expired early";
    // KEYS lists a lost key until it is deleted, because its TTL is lost with it (rule 61).
    bool is_listed = is_present && is_key(pipeline->items[NUMBER]) && reply.bytes[0] == '*';
    if (problem != NULL && is_listed &&
        ledger_excuses_key(workload->cluster, lifetimes_key_of(workload, pipeline->items[NUMBER])))
        return;
    if (problem != NULL)
        cluster_sim_key_loss(workload->cluster, lifetimes_key_of(workload, pipeline->items[NUMBER]),
                             "item %u %s", pipeline->items[NUMBER], problem);
    // A listing hides a key by its own node's clock, and does not delete it.
    item->is_gone |= !is_present && first.length > 0;
}

static void on_lifetime_read(const struct pipeline *pipeline, struct cursor replies)
{
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) == ERR_OK)
        check_presence(pipeline, reply);
}

static void read_item(struct workload *workload, unsigned n)
{
    if (!item_of(workload, n)->is_created)
        return;
    struct redis_client *client = open_pipeline(workload, n, on_lifetime_read)->client;
    if (is_key(n))
        redis_client_add(client, "%s tk%u", workload_draw(workload, 16) == 0 ? "keys" : "get", n);
    else
        redis_client_add(client, "hmget th%u a%u b%u c%u", n / ITEMS_PER_HASH, n, n, n);
    redis_client_send(client);
}

static void on_lifetime_written(const struct pipeline *pipeline, struct cursor replies)
{
    struct item *item = item_of(pipeline->workload, pipeline->items[NUMBER]);
    for (unsigned i = 0; i < pipeline->items[SKIPPED_REPLIES]; i++)
        (void)redis_reply_next(&replies);
    struct slice reply = redis_reply_next(&replies);
    if (redis_reply_error(reply) != ERR_OK)
        return;
    if (item->is_created)
        check_presence(pipeline, reply);
    item->is_created = true;
    item->is_changing = false;
    if (item->is_gone)
        return;
    item->earliest_ms = pipeline->sent_us / 1000 + pipeline->items[TTL_MS];
    item->latest_ms = now_ms(pipeline->workload) + pipeline->items[TTL_MS];
}

// Creates an item or changes its TTL.
static void write_item(struct workload *workload, unsigned n, unsigned ttl_ms)
{
    struct item *item = item_of(workload, n);
    if (item->is_changing)
        return;
    struct pipeline *pipeline = open_pipeline(workload, n, on_lifetime_written);
    struct redis_client *client = pipeline->client;
    cluster_sim_trace(workload->cluster, "item %u gets a TTL of %u ms", n, ttl_ms);
    pipeline->items[TTL_MS] = ttl_ms;
    item->is_changing = true;
    if (now_ms(workload) + ttl_ms < item->earliest_ms)
        item->earliest_ms = now_ms(workload) + ttl_ms;
    if (!is_key(n)) {
        redis_client_add(client,
                         item->is_created ? "hgetex th%u px %u fields 3 a%u b%u c%u"
                                          : "hsetex th%u px %u fields 3 a%u 1 b%u 1 c%u 1",
                         n / ITEMS_PER_HASH, ttl_ms, n, n, n);
    } else if (item->is_created) {
        redis_client_add(client, "getex tk%u px %u", n, ttl_ms);
    } else if (workload_draw(workload, 3) == 0) {
        pipeline->items[SKIPPED_REPLIES] = 3;
        redis_client_add(client, "multi;set tk%u 1;pexpire tk%u %u;exec", n, n, ttl_ms);
    } else {
        redis_client_add(client, n % 2 == 0 ? "set tk%u 1 nx px %u" : "psetex tk%u %u 1", n,
                         ttl_ms);
    }
    redis_client_send(client);
}

// Extends a TTL at the last moment, while other clients read. A replica can then reach the old
// expiry time before it receives the new one.
static void race(struct workload *workload, unsigned number)
{
    enum { READS = 8, READ_US_MAX = 6000 };
    write_item(workload, number, TTL_MS_MAX);
    for (unsigned i = 0; i < READS; i++)
        workload_after(workload, workload_draw(workload, READ_US_MAX), read_item, number);
}

static void on_added(const struct pipeline *pipeline, struct cursor replies)
{
    const struct workload *workload = pipeline->workload;
    struct slice reply = redis_reply_next(&replies);
    uint64_t id_ms = redis_reply_error(reply) == ERR_OK ? redis_reply_number(reply) : 0;
    if (id_ms > SIM_NODE_UTC_START_MS + now_ms(workload) + tolerance_ms(workload))
        cluster_sim_violation(workload->cluster, "stream ID %" PRIu64 " is in the future", id_ms);
}

// No client reads the hash, so only its timer can delete it.
static void add_entry_and_unread_hash(struct workload *workload)
{
    struct redis_client *client = workload_open_pipeline(workload, on_added)->client;
    redis_client_add(
        client,
        "xadd ts maxlen 1 * f v;multi;hsetex t{u} ex 86400 fields 2 a 1 b 1;"
        "rename t{u} t{u}%u;hexpire t{u}%u 1 fields 1 a;hexpire t{u}%u 2 fields 1 b;exec",
        workload->acts, workload->acts, workload->acts);
    redis_client_send(client);
}

static void lifetimes_act(struct workload *workload)
{
    enum { LEAD_US_MAX = 3000 };
    struct lifetimes *lifetimes = workload->state;
    unsigned ttl_ms = 1 + workload_draw(workload, TTL_MS_MAX);
    unsigned action = workload_draw(workload, 10);
    unsigned age = workload_draw(workload, RECENT_ITEMS);
    if (action == 0) {
        workload_after(workload, RACE_TTL_MS * 1000u - workload_draw(workload, LEAD_US_MAX), race,
                       lifetimes->count);
        write_item(workload, lifetimes->count++, RACE_TTL_MS);
    } else if (action == 1) {
        add_entry_and_unread_hash(workload);
    } else if (action <= 3 || lifetimes->count == 0) {
        write_item(workload, lifetimes->count++, ttl_ms);
    } else if (action == 4) {
        write_item(workload, lifetimes->count - 1 - age % lifetimes->count, ttl_ms);
    } else {
        read_item(workload, lifetimes->count - 1 - age % lifetimes->count);
    }
}

static void lifetimes_check(struct workload *workload)
{
    (void)workload_ask(workload, "del ts");
}

const struct workload_kind lifetime_workload = {.choice = CHOICE_LIFETIMES,
                                                .state_bytes = sizeof(struct lifetimes),
                                                .act = lifetimes_act,
                                                .check = lifetimes_check};
