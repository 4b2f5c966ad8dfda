#include "sim/runs/transaction_load.h"

#include "base/check.h"
#include "sim/cluster/environment.h"
#include "sim/workloads/bursts.h"
#include "sim/runs/transaction_call.h"

#include <stdlib.h>

enum {
    ACTIVE_LISTS = 4,
    APPENDS_PER_LIST = 12,
    RECENT_TEMPORARIES = 3,
    BURST_CLIENTS_MAX = 5,
    BURST_SPREAD_US_MAX = 20 * 1000,
    CLIENT_REQUESTS_MAX = 8,
    CHASER_REQUESTS = 4,
    CHASE_US_MAX = 3000,
    TXN_THINK_US_MAX = 300,
    SHORT_TTL_MS_MAX = 4,
    LONG_TTL_MS_MAX = 3000,
    FINAL_ATTEMPTS_MAX = 20,
    FINAL_PAUSE_US = 100 * 1000
};

_Static_assert(2 * (APPENDS_PER_LIST + TRANSACTION_STEPS_MAX) <= TRANSACTION_LIST_LENGTH_MAX,
               "a read can return every append twice");

struct owned_key {
    struct list link;
    struct transaction_key key;
};

struct txn_client {
    struct list link;
    struct transaction_load *load;
    struct transaction_call call;
    uint64_t event; // timer for the next request; TIMELINE_NO_EVENT while awaiting a reply
    unsigned requests_left;
    // Set if this client races with another client's transaction (see chase). That transaction
    // reads `chased_input` and writes `chased_output`. This client appends to `chased_input`, sets
    // the field to NULL, and then reads `chased_output`.
    struct transaction_key *chased_input;
    struct transaction_key *chased_output;
    struct transaction_key *created; // a key that this client will overwrite or delete next
};

struct transaction_load {
    struct cluster_sim *cluster;
    struct serial_history *history;
    struct rng rng;
    struct list clients; // of struct client
    struct list keys;    // of struct owned_key: every key of the run
    unsigned key_count;
    struct transaction_key *lists[ACTIVE_LISTS];
    // The newest temporary keys (keys that are written at most twice). The first one has not been
    // created yet.
    struct transaction_key *temporaries[RECENT_TEMPORARIES];
    unsigned watches_max;
    uint32_t last_element;
    uint64_t large_one_in; // one in this many values is large; 0: no large values
    uint64_t request_count;
};

struct transaction_load *transaction_load_new(struct cluster_sim *cluster, uint64_t seed,
                                              unsigned watches_max)
{
    static const uint64_t large_one_in[] = {0, 30, 10, 10};
    struct transaction_load *load = memory_zeroed(1, sizeof *load);
    load->cluster = cluster;
    load->watches_max = watches_max;
    load->history = serial_new();
    rng_init(&load->rng, seed);
    list_init(&load->clients);
    list_init(&load->keys);
    load->large_one_in = large_one_in[rng_below(&load->rng, 4)];
    return load;
}

void transaction_load_free(struct transaction_load *load)
{
    for (struct list *link; (link = list_take_first(&load->clients)) != NULL;)
        free(LIST_ITEM(link, struct txn_client, link));
    for (struct list *link; (link = list_take_first(&load->keys)) != NULL;)
        free(LIST_ITEM(link, struct owned_key, link));
    serial_free(load->history);
    free(load);
}

static uint64_t txn_now_us(const struct transaction_load *load)
{
    return timeline_now_us(load->cluster->timeline);
}

// --- choosing keys and steps

// The hash tag {key-0} puts the new key in the same slot as "key-0" of the single-key workload.
// Faults that target the primary of "key-0" therefore also hit these transactions.
static struct transaction_key *new_key(struct transaction_load *load, bool is_temporary)
{
    const struct keyspace *keyspace = &cluster_sim_map(load->cluster)->keyspaces[0].keyspace;
    struct owned_key *owned = memory_new(sizeof *owned);
    char name[sizeof owned->key.name];
    snprintf(name, sizeof name, "%s%s-%u", keyspace_has_one_primary(keyspace) ? "" : "{key-0}",
             is_temporary ? "temp" : "list", load->key_count++);
    transaction_key_init(&owned->key, load->history, name, is_temporary);
    list_append(&load->keys, &owned->link);
    return &owned->key;
}

// Picks at random one of the keys that clients currently append to. With `is_new`, replaces that
// key and returns its replacement, which has no writes in flight.
static struct transaction_key *draw_list(struct transaction_load *load, bool is_new)
{
    struct transaction_key **list = &load->lists[rng_below(&load->rng, ACTIVE_LISTS)];
    if (is_new || *list == NULL || (*list)->write_count >= APPENDS_PER_LIST)
        *list = new_key(load, false);
    return *list;
}

// Returns the next temporary key (a key that is written at most twice) to be created.
static struct transaction_key *next_temporary(struct transaction_load *load)
{
    struct transaction_key **keys = load->temporaries;
    if (keys[0] == NULL || keys[0]->write_count > 0) {
        for (unsigned i = RECENT_TEMPORARIES - 1; i > 0; i--)
            keys[i] = keys[i - 1];
        keys[0] = new_key(load, true);
    }
    return keys[0];
}

static struct transaction_key *draw_any_key(struct transaction_load *load)
{
    struct transaction_key *temporary =
        load->temporaries[rng_below(&load->rng, RECENT_TEMPORARIES)];
    return temporary != NULL && rng_one_in(&load->rng, 4) ? temporary : draw_list(load, false);
}

static void add_read(struct transaction_call *call, struct transaction_key *key)
{
    call->steps[call->step_count++] = (struct transaction_step){.key = key};
}

// Returns a random padding size for a value, usually 0. A message above 4 KiB may be fragmented.
static uint32_t draw_padding_bytes(struct transaction_load *load)
{
    if (!rng_one_in(&load->rng, load->large_one_in))
        return 0;
    uint64_t bytes_max = rng_one_in(&load->rng, 3) ? 2048 : TRANSACTION_PADDING_BYTES_MAX;
    return (uint32_t)rng_below(&load->rng, bytes_max);
}

static void add_write(struct transaction_load *load, struct transaction_call *call,
                      struct transaction_key *key, enum transaction_write_kind kind)
{
    struct transaction_write write = {
        .kind = kind, .element = ++load->last_element, .padding_bytes = draw_padding_bytes(load)};
    if (kind == TRANSACTION_CREATE && !rng_one_in(&load->rng, 4))
        write.ttl_ms = 1 + rng_below(&load->rng, rng_one_in(&load->rng, 4) ? SHORT_TTL_MS_MAX
                                                                           : LONG_TTL_MS_MAX);
    call->steps[call->step_count++] =
        (struct transaction_step){.key = key, .is_write = true, .write = write};
}

static void plan_transaction(struct transaction_load *load, struct transaction_call *call)
{
    uint64_t steps_max = rng_one_in(&load->rng, 2) ? 2 : TRANSACTION_STEPS_MAX;
    call->kind = TRANSACTION_CALL_MULTI;
    for (uint64_t left = 1 + rng_below(&load->rng, steps_max); left > 0; left--) {
        if (rng_one_in(&load->rng, 2))
            add_read(call, draw_any_key(load));
        else
            add_write(load, call, draw_list(load, false), TRANSACTION_APPEND);
    }
}

// Writes a temporary key (a key that is written at most twice), either alone or in a transaction
// with an append.
static void plan_temporary_write(struct transaction_load *load, struct transaction_call *call,
                                 struct transaction_key *key, enum transaction_write_kind kind)
{
    bool is_multi = kind == TRANSACTION_OVERWRITE || rng_one_in(&load->rng, 3);
    if (is_multi && call->watch_count == 0) {
        call->kind = TRANSACTION_CALL_MULTI;
        add_write(load, call, draw_list(load, rng_one_in(&load->rng, 2)), TRANSACTION_APPEND);
    }
    add_write(load, call, key, kind);
}

static void plan_request(struct txn_client *client)
{
    struct transaction_load *load = client->load;
    struct transaction_call *call = &client->call;
    bool is_watching = call->watch_count > 0;
    bool ends_watch = call->watch_count >= load->watches_max;
    uint64_t choice = rng_below(&load->rng, 10);
    call->kind = TRANSACTION_CALL_PLAIN;
    call->step_count = 0;
    if (client->created != NULL) {
        plan_temporary_write(load, call, client->created,
                             rng_one_in(&load->rng, 2) ? TRANSACTION_OVERWRITE
                                                       : TRANSACTION_DELETE);
        client->created = NULL;
    } else if (client->chased_input != NULL &&
               client->chased_input->write_count < APPENDS_PER_LIST) {
        add_write(load, call, client->chased_input, TRANSACTION_APPEND);
        client->chased_input = NULL;
    } else if (client->chased_output != NULL) {
        add_read(call, client->chased_output);
    } else if (choice < 2 ||
               (is_watching && ((choice < 4 && ends_watch) || client->requests_left == 0))) {
        plan_transaction(load, call);
    } else if (choice < 4 || (is_watching && !ends_watch)) {
        call->kind = TRANSACTION_CALL_WATCH;
        add_read(call, rng_one_in(&load->rng, 3) ? next_temporary(load) : draw_any_key(load));
    } else if (choice < 6) {
        plan_temporary_write(load, call, next_temporary(load), TRANSACTION_CREATE);
    } else if (choice < 7) {
        add_write(load, call, draw_list(load, false), TRANSACTION_APPEND);
    } else {
        add_read(call, draw_any_key(load));
    }
}

// --- clients

static void chase(struct transaction_load *load, const struct transaction_call *call);

static void send_txn_request(void *context, void *argument)
{
    struct txn_client *client = context;
    struct transaction_load *load = client->load;
    struct cluster_sim *cluster = load->cluster;
    struct sim_node *node = &cluster->nodes[rng_below(&load->rng, cluster->node_count)];
    (void)argument;
    client->event = TIMELINE_NO_EVENT;
    client->requests_left -= client->requests_left > 0;
    load->request_count++;
    // Pub/sub messages share the network with transactions. They may be lost, so none is checked.
    if (rng_one_in(&load->rng, 30))
        cluster_sim_request(node,
                            &(struct request){.kind = REQUEST_POST, .key = slice_of_text("news")},
                            host_ignore_reply, NULL);
    plan_request(client);
    if (client->call.kind == TRANSACTION_CALL_MULTI)
        chase(load, &client->call);
    transaction_call_send(&client->call, node);
}

static void schedule_request(struct txn_client *client, uint64_t at_us)
{
    client->event =
        timeline_add(client->load->cluster->timeline, at_us, send_txn_request, client, NULL);
}

static void remove_client(struct txn_client *client)
{
    list_remove(&client->link);
    free(client);
}

static void on_client_reply(void *context, enum serial_outcome outcome)
{
    struct txn_client *client = context;
    struct transaction_load *load = client->load;
    const struct transaction_step *last = &client->call.steps[client->call.step_count - 1];
    if (client->requests_left == 0) {
        remove_client(client);
        return;
    }
    if (outcome == SERIAL_COMMITTED && last->is_write && last->write.kind == TRANSACTION_CREATE &&
        !rng_one_in(&load->rng, 8))
        client->created = last->key;
    schedule_request(client, txn_now_us(load) + rng_below(&load->rng, TXN_THINK_US_MAX));
}

static struct txn_client *add_client(struct transaction_load *load, unsigned requests,
                                     uint64_t at_us)
{
    struct txn_client *client = memory_zeroed(1, sizeof *client);
    client->load = load;
    client->call = (struct transaction_call){.cluster = load->cluster,
                                             .history = load->history,
                                             .on_end = on_client_reply,
                                             .context = client};
    client->requests_left = requests;
    list_append(&load->clients, &client->link);
    schedule_request(client, at_us);
    return client;
}

// Starts a client that races with another client's transaction. The new client appends to a key
// that the transaction reads, and then reads a key that the transaction writes. If the transaction
// committed without seeing the append, the client's reads must see the transaction's write at every
// node.
static void chase(struct transaction_load *load, const struct transaction_call *call)
{
    struct transaction_key *input =
        call->watch_count > 0 ? call->watches[call->watch_count - 1].key : NULL;
    struct transaction_key *output = NULL;
    for (unsigned i = 0; i < call->step_count; i++)
        *(call->steps[i].is_write ? &output : &input) = call->steps[i].key;
    if (input == NULL || output == NULL || input == output || input->is_temporary)
        return;
    struct txn_client *chaser =
        add_client(load, CHASER_REQUESTS, txn_now_us(load) + rng_below(&load->rng, CHASE_US_MAX));
    chaser->chased_input = input;
    chaser->chased_output = output;
}

static void schedule_burst(struct transaction_load *load, uint64_t at_us)
{
    uint64_t spread_us = 1 + rng_below(&load->rng, BURST_SPREAD_US_MAX);
    for (uint64_t left = 2 + rng_below(&load->rng, BURST_CLIENTS_MAX - 1); left > 0; left--) {
        unsigned requests = 1 + (unsigned)rng_below(&load->rng, CLIENT_REQUESTS_MAX);
        add_client(load, requests, at_us + rng_below(&load->rng, spread_us));
    }
}

void transaction_load_start(struct transaction_load *load, const struct fault_plan *plan,
                            unsigned round, unsigned burst_count)
{
    for (unsigned i = 0; i < burst_count; i++)
        schedule_burst(load, txn_now_us(load) + bursts_draw_start_us(&load->rng, plan, round));
}

void transaction_load_stop(struct transaction_load *load)
{
    struct list *next;
    for (struct list *link = load->clients.next; link != &load->clients; link = next) {
        struct txn_client *client = LIST_ITEM(link, struct txn_client, link);
        next = link->next;
        client->requests_left = 0;
        if (client->event != TIMELINE_NO_EVENT) {
            timeline_cancel(load->cluster->timeline, client->event);
            remove_client(client);
        }
    }
}

bool transaction_load_ended(const struct transaction_load *load)
{
    return list_empty(&load->clients);
}

uint64_t transaction_load_requests(const struct transaction_load *load)
{
    return load->request_count;
}

// --- the final checks

enum final_state { FINAL_WAITING, FINAL_SUCCEEDED, FINAL_FAILED };

static void on_txn_final_call(void *context, enum serial_outcome outcome)
{
    *(enum final_state *)context = outcome == SERIAL_COMMITTED ? FINAL_SUCCEEDED : FINAL_FAILED;
}

static void on_final_delete(void *context, const struct reply *reply)
{
    bool is_gone = reply->error == ERR_OK || reply->error == ERR_NOT_FOUND;
    *(enum final_state *)context = is_gone ? FINAL_SUCCEEDED : FINAL_FAILED;
}

// Runs the cluster until the request is answered or times out, and returns whether it succeeded.
// Pauses after a failure, because the caller will retry.
static bool await_txn_success(struct transaction_load *load, const enum final_state *state)
{
    while (*state == FINAL_WAITING)
        CHECK(timeline_step(load->cluster->timeline));
    if (*state == FINAL_FAILED)
        timeline_run_until(load->cluster->timeline,
                           txn_now_us(load) + environment_scaled_us(load->cluster, FINAL_PAUSE_US));
    return *state == FINAL_SUCCEEDED;
}

static bool call_succeeds(struct transaction_load *load, struct transaction_call call,
                          struct sim_node *node)
{
    enum final_state state = FINAL_WAITING;
    call.cluster = load->cluster;
    call.history = load->history;
    call.on_end = on_txn_final_call;
    call.context = &state;
    transaction_call_send(&call, node);
    return await_txn_success(load, &state);
}

static void check_transaction_commits(struct transaction_load *load)
{
    for (unsigned attempt = 0; attempt < FINAL_ATTEMPTS_MAX; attempt++) {
        struct transaction_call call = {.kind = TRANSACTION_CALL_MULTI};
        add_write(load, &call, new_key(load, false), TRANSACTION_APPEND);
        add_write(load, &call, new_key(load, false), TRANSACTION_APPEND);
        if (call_succeeds(load, call, &load->cluster->nodes[0]))
            return;
    }
    cluster_sim_violation(load->cluster, "no transaction commits after the faults have ended");
}

static void read_through(struct transaction_load *load, struct transaction_key *key,
                         struct sim_node *node)
{
    struct transaction_call call = {.kind = TRANSACTION_CALL_PLAIN};
    add_read(&call, key);
    for (unsigned attempt = 0; attempt < FINAL_ATTEMPTS_MAX; attempt++)
        if (call_succeeds(load, call, node) || ledger_excuses_key(load->cluster, key->name))
            return;
    cluster_sim_violation(load->cluster, "%s cannot be read at node %u", key->name,
                          node->index + 1);
}

static void read_everywhere(struct transaction_load *load, struct transaction_key *key)
{
    for (unsigned i = 0; i < load->cluster->node_count; i++)
        read_through(load, key, &load->cluster->nodes[i]);
}

static void delete_key(struct transaction_load *load, struct transaction_key *key)
{
    const struct request request = {.kind = REQUEST_DELETE, .key = slice_of_text(key->name)};
    for (unsigned attempt = 0; attempt < FINAL_ATTEMPTS_MAX; attempt++) {
        enum final_state state = FINAL_WAITING;
        cluster_sim_request(&load->cluster->nodes[0], &request, on_final_delete, &state);
        if (await_txn_success(load, &state))
            return;
    }
    cluster_sim_violation(load->cluster, "%s cannot be deleted", key->name);
}

static void excuse_if_reverted(struct transaction_load *load, struct transaction_key *key)
{
    if (!ledger_excuses_reversion(&load->cluster->ledger, key->name))
        return;
    serial_excuse_key(load->history, key->list);
    if (key->is_temporary) {
        serial_excuse_key(load->history, key->overwrite_list);
        serial_excuse_key(load->history, key->delete_list);
    }
}

// Calls `visit` for each key that the workload has used in this run, and stops once a violation has
// been reported.
static void for_each_key(struct transaction_load *load,
                         void (*visit)(struct transaction_load *load, struct transaction_key *key))
{
    for (struct list *link = load->keys.next;
         link != &load->keys && load->cluster->violation == NULL; link = link->next)
        visit(load, &LIST_ITEM(link, struct owned_key, link)->key);
}

void transaction_load_check(struct transaction_load *load, FILE *out)
{
    struct serial_verdict verdict;
    check_transaction_commits(load);
    for_each_key(load, read_everywhere);
    serial_check(load->history, NULL, &verdict);
    if (verdict.anomaly != SERIAL_NO_ANOMALY)
        for_each_key(load, excuse_if_reverted);
    serial_check(load->history, out, &verdict);
    if (verdict.anomaly != SERIAL_NO_ANOMALY)
        cluster_sim_loss(load->cluster, "not strictly serializable: %s", verdict.summary);
    for_each_key(load, delete_key);
}
