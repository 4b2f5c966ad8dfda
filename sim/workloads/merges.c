#include "sim/workloads/merges.h"

#include "base/check.h"
#include "sim/check/epidemic_oracle.h"

enum {
    CLIENTS_MAX = 12,
    RIVALS_MAX = 4,
    MERGE_ATTEMPTS_MAX = 3,
    SIBLINGS_MAX = 1024, // a node accepts no more
    MERGES_THINK_US_MAX = 2 * 1000 * 1000,
    THINK_HALVINGS_MAX = 12,
    MERGES_POLL_US = 1000,
    MERGES_POLLS_MAX = 10 * 1000
};

enum client_role {
    ROLE_MERGER,    // adds an element to the union of all versions
    ROLE_APPENDER,  // adds an element to the winner
    ROLE_RESOLVER,  // only merges, and must succeed
    ROLE_INSPECTOR, // only reads, and must succeed
};

// What the pages of one read have shown.
struct view {
    bool has[LEDGER_TAGS_MAX];
    struct stamp stamps[SIBLINGS_MAX]; // the winner first
    unsigned count;
    uint32_t versions_hash;
};

struct merge_client {
    struct merges *merges; // NULL while the client is idle
    enum client_role role;
    struct sim_node *node;
    uint64_t starts; // of the node, at the write
    unsigned key;
    unsigned attempts;
    unsigned tag; // of the element that is being added, or 0
    struct view view;
};

struct element {
    unsigned key;
    bool is_acknowledged;
    bool is_refused;
};

struct merges {
    struct cluster_sim *cluster;
    struct rng rng;
    struct slice channel;
    uint32_t first_key;
    struct element elements[LEDGER_TAGS_MAX]; // by tag, from 1 on
    unsigned last_tag;
    bool is_resolved;
    struct merge_client clients[CLIENTS_MAX];
};

struct merges *merges_new(struct cluster_sim *cluster, uint64_t seed, struct slice channel,
                          uint32_t first_key)
{
    struct merges *merges = memory_zeroed(1, sizeof *merges);
    merges->cluster = cluster;
    merges->channel = channel;
    merges->first_key = first_key;
    rng_init(&merges->rng, seed);
    return merges;
}

static struct sim_node *draw_node(struct merges *merges)
{
    return &merges->cluster->nodes[rng_below(&merges->rng, merges->cluster->node_count)];
}

static void send_merge_request(struct merge_client *client, struct request request,
                               host_reply *on_reply)
{
    const struct merges *merges = client->merges;
    char name[EPIDEMIC_KEY_BYTES];
    request.keyspace = cluster_sim_map(merges->cluster)->optimistic[0].id;
    request.channel = merges->channel;
    request.key = epidemic_oracle_key(merges->first_key + client->key, name);
    cluster_sim_request(client->node, &request, on_reply, client);
}

static void continue_after(struct merge_client *client, uint64_t delay_us,
                           void (*step)(void *, void *))
{
    struct timeline *timeline = client->merges->cluster->timeline;
    (void)timeline_add(timeline, timeline_now_us(timeline) + delay_us, step, client, NULL);
}

static uint64_t draw_think_us(struct merges *merges)
{
    uint64_t most_us = (uint64_t)MERGES_THINK_US_MAX >> rng_below(&merges->rng, THINK_HALVINGS_MAX);
    return rng_below(&merges->rng, most_us);
}

static void begin_read(void *context, void *argument);

static void fail(struct merge_client *client, enum err error)
{
    if (client->role == ROLE_RESOLVER || client->role == ROLE_INSPECTOR)
        cluster_sim_violation(client->merges->cluster, "node %u cannot read and merge set %u: %s",
                              client->node->index + 1, client->key, err_name(error));
    if (error == ERR_MISMATCH && ++client->attempts < MERGE_ATTEMPTS_MAX)
        continue_after(client, 0, begin_read);
    else
        client->merges = NULL;
}

// --- writing

static bool was_read(const struct view *view, struct stamp stamp)
{
    for (unsigned i = 0; i < view->count; i++)
        if (stamp_compare(view->stamps[i], stamp) == 0)
            return true;
    return false;
}

static void on_read_back(void *context, const struct reply *reply)
{
    struct merge_client *client = context;
    struct cursor in = cursor_of(reply->versions);
    bool remains = was_read(&client->view, reply->stamp);
    for (struct version_entry version; version_entry_next(&in, &version);)
        remains |= was_read(&client->view, version.stamp);
    if (reply->error == ERR_OK && remains && client->node->starts == client->starts)
        cluster_sim_violation(client->merges->cluster,
                              "a merge of set %u at node %u has left a sibling", client->key,
                              client->node->index + 1);
    client->merges = NULL;
}

static void read_back(void *context, void *argument)
{
    (void)argument;
    send_merge_request(context, (struct request){.kind = REQUEST_READ}, on_read_back);
}

static void on_merge_written(void *context, const struct reply *reply)
{
    struct merge_client *client = context;
    struct merges *merges = client->merges;
    struct element *element = &merges->elements[client->tag];
    cluster_sim_trace(merges->cluster, "node %u: element %u replaces %u versions of set %u: %s",
                      client->node->index + 1, client->tag, client->view.count, client->key,
                      err_name(reply->error));
    element->is_refused = reply->error == ERR_MISMATCH || reply->error == ERR_NETWORK;
    element->is_acknowledged = reply->error == ERR_OK;
    if (reply->error != ERR_OK) {
        fail(client, reply->error);
        return;
    }
    ledger_on_tag_acknowledged(&merges->cluster->ledger, client->tag);
    continue_after(client, 0, read_back);
}

static void write_union(void *context, void *argument)
{
    struct merge_client *client = context;
    struct merges *merges = client->merges;
    const struct view *view = &client->view;
    struct buf value;
    (void)argument;
    client->tag = 0;
    if (client->role != ROLE_RESOLVER && merges->last_tag + 1 < LEDGER_TAGS_MAX) {
        client->tag = ++merges->last_tag;
        merges->elements[client->tag].key = client->key;
    }
    // An ETag is valid at any node.
    if (client->role != ROLE_RESOLVER && rng_one_in(&merges->rng, 8))
        client->node = draw_node(merges);
    client->starts = client->node->starts;
    buf_init(&value, VALUE_BYTES_MAX);
    for (unsigned tag = 1; tag <= merges->last_tag; tag++)
        if (view->has[tag] || tag == client->tag)
            ledger_append_tag(&value, tag);
    const struct item_request item = {
        .condition = view->count > 0 ? CONDITION_STAMP : CONDITION_ABSENT,
        .expected = view->stamps[0],
        .keeps_conflicts = client->role == ROLE_APPENDER,
        .versions_hash = client->role == ROLE_APPENDER ? 0 : view->versions_hash};
    send_merge_request(
        client, (struct request){.kind = REQUEST_PUT, .value = buf_slice(&value), .item = item},
        on_merge_written);
    buf_release(&value);
}

// --- reading

static void take_version(struct merge_client *client, struct stamp stamp, struct slice value)
{
    struct merges *merges = client->merges;
    struct cursor in = cursor_of(value);
    CHECK(client->view.count < SIBLINGS_MAX);
    client->view.stamps[client->view.count++] = stamp;
    for (unsigned tag; cursor_left(&in) > 0; client->view.has[tag] = true) {
        tag = ledger_read_tag(&in);
        if (tag == 0 || merges->elements[tag].key != client->key ||
            merges->elements[tag].is_refused) {
            cluster_sim_violation(merges->cluster, "set %u has element %u, which was not added",
                                  client->key, tag);
            return;
        }
    }
}

static void inspect(const struct merge_client *client)
{
    const struct merges *merges = client->merges;
    struct cluster_sim *cluster = merges->cluster;
    for (unsigned tag = 1; tag <= merges->last_tag; tag++)
        if (merges->elements[tag].key == client->key && merges->elements[tag].is_acknowledged &&
            !client->view.has[tag] && !ledger_excuses_tag(&cluster->ledger, tag))
            cluster_sim_violation(cluster, "set %u at node %u has lost the acknowledged element %u",
                                  client->key, client->node->index + 1, tag);
    if (merges->is_resolved && client->view.count != 1)
        cluster_sim_violation(cluster, "the last merge of set %u has left %u siblings at node %u",
                              client->key, client->view.count, client->node->index + 1);
}

static void end_read(struct merge_client *client)
{
    if (client->role == ROLE_INSPECTOR) {
        inspect(client);
        client->merges = NULL;
    } else {
        continue_after(client, draw_think_us(client->merges), write_union);
    }
}

static void read_page(void *context, void *argument);

static void on_page(void *context, const struct reply *reply)
{
    struct merge_client *client = context;
    struct view *view = &client->view;
    struct cursor in = cursor_of(reply->versions);
    if (reply->error == ERR_NOT_FOUND && view->count == 0) {
        end_read(client);
        return;
    }
    if (reply->error != ERR_OK ||
        (view->count > 0 && reply->versions_hash != view->versions_hash)) {
        fail(client, reply->error != ERR_OK ? reply->error : ERR_MISMATCH);
        return;
    }
    if (view->count == 0)
        take_version(client, reply->stamp, reply->value);
    view->versions_hash = reply->versions_hash;
    unsigned before = view->count;
    for (struct version_entry version;
         client->role != ROLE_APPENDER && version_entry_next(&in, &version);) {
        take_version(client, version.stamp, version.value);
        // A page has room for more siblings than a run makes, so some clients stop early.
        if (rng_one_in(&client->merges->rng, 4))
            break;
    }
    if (view->count > before && view->count <= reply->conflicts)
        continue_after(client, 0, read_page);
    else
        end_read(client);
}

static void read_page(void *context, void *argument)
{
    struct merge_client *client = context;
    struct request request = {.kind = REQUEST_READ};
    (void)argument;
    if (client->view.count > 0)
        request.item.expected = client->view.stamps[client->view.count - 1];
    send_merge_request(client, request, on_page);
}

static void begin_read(void *context, void *argument)
{
    struct merge_client *client = context;
    client->view = (struct view){.count = 0};
    read_page(client, argument);
}

// --- the clients of a run

// Does nothing if all clients are busy.
static void start_client(struct merges *merges, enum client_role role, unsigned key,
                         struct sim_node *node)
{
    for (struct merge_client *client = merges->clients; client < merges->clients + CLIENTS_MAX;
         client++) {
        if (client->merges != NULL)
            continue;
        *client = (struct merge_client){.merges = merges, .role = role, .key = key, .node = node};
        continue_after(client, 0, begin_read);
        return;
    }
}

void merges_act(struct merges *merges)
{
    unsigned key = (unsigned)rng_below(&merges->rng, MERGES_KEYS);
    for (uint64_t left = 1 + rng_below(&merges->rng, RIVALS_MAX); left > 0; left--) {
        enum client_role role = rng_one_in(&merges->rng, 4) ? ROLE_APPENDER : ROLE_MERGER;
        start_client(merges, role, key, draw_node(merges));
    }
}

void merges_resolve(struct merges *merges)
{
    for (unsigned key = 0; key < MERGES_KEYS; key++)
        start_client(merges, ROLE_RESOLVER, key, draw_node(merges));
    merges->is_resolved = true;
}

bool merges_are_idle(const struct merges *merges)
{
    for (unsigned i = 0; i < CLIENTS_MAX; i++)
        if (merges->clients[i].merges != NULL)
            return false;
    return true;
}

void merges_check(struct merges *merges)
{
    struct cluster_sim *cluster = merges->cluster;
    for (unsigned i = 0; i < cluster->node_count && cluster->violation == NULL; i++) {
        for (unsigned key = 0; key < MERGES_KEYS; key++)
            start_client(merges, ROLE_INSPECTOR, key, &cluster->nodes[i]);
        for (unsigned polls = 0; polls < MERGES_POLLS_MAX && !merges_are_idle(merges); polls++)
            timeline_run_until(cluster->timeline,
                               timeline_now_us(cluster->timeline) + MERGES_POLL_US);
        if (!merges_are_idle(merges))
            cluster_sim_violation(cluster, "node %u does not answer the read of a set", i + 1);
    }
}
