#include "sim/runs/group_load.h"

#include "model/group.h"

#include <stdlib.h>

enum {
    CLIENTS = 4,
    KEYS = GROUP_LOAD_ACCOUNTS + 1,
    JOURNAL = GROUP_LOAD_ACCOUNTS,
    NUMBER_BYTES = 4,
    AMOUNT_MOST = 100,
    LOOKS_IN_TEN = 3,
    GUARDED_ONE_IN = 8,
    BYTES_MAX = 1 << 20,
    CHECK_US_MAX = 10 * 1000 * 1000,
    CHECK_STEP_US = 10 * 1000,
    LAST_GROUPS = 20
};

static const char *const keys[KEYS] = {"account-0", "account-1", "account-2", "account-3",
                                       "journal"};

struct attempt {
    struct group_load *load;
    bool looks;
    uint32_t transfer;
    uint32_t acked; // before it began
};

// What somebody found.
struct sight {
    struct slice values[KEYS]; // empty: there is none
    uint32_t acked;            // so many transfers were acknowledged before
};

void group_load_init(struct group_load *load, struct cluster_sim *cluster, uint64_t seed)
{
    *load = (struct group_load){.cluster = cluster};
    rng_init(&load->rng, seed);
    for (unsigned i = 0; i < KEYS; i++)
        buf_init(&load->reads[i].value, BYTES_MAX);
}

void group_load_release(struct group_load *load)
{
    for (unsigned i = 0; i < KEYS; i++)
        buf_release(&load->reads[i].value);
}

// --- what must hold

static bool note_journal(const struct group_load *load, struct slice journal, bool *seen,
                         int64_t *balances)
{
    struct cursor in = cursor_of(journal);
    while (cursor_left(&in) > 0) {
        uint32_t number = cursor_u32_be(&in);
        if (in.failed || number >= load->count || seen[number]) {
            cluster_sim_violation(load->cluster, "transfer %u was done twice", number);
            return false;
        }
        const struct transfer *transfer = &load->transfers[number];
        if (transfer->refused)
            cluster_sim_violation(load->cluster, "transfer %u was refused, and done", number);
        seen[number] = true;
        balances[transfer->from] -= transfer->amount;
        balances[transfer->to] += transfer->amount;
    }
    return true;
}

static void judge(const struct group_load *load, const struct sight *sight)
{
    int64_t balances[GROUP_LOAD_ACCOUNTS] = {0};
    bool seen[GROUP_LOAD_TRANSFERS_MAX] = {false};
    if (!note_journal(load, sight->values[JOURNAL], seen, balances))
        return;
    for (uint32_t i = 0; i < load->count; i++)
        if (!seen[i] && load->transfers[i].acked != 0 && load->transfers[i].acked <= sight->acked)
            cluster_sim_violation(load->cluster, "transfer %u was acknowledged, and is lost", i);
    for (unsigned i = 0; i < GROUP_LOAD_ACCOUNTS; i++) {
        int64_t found = 0;
        if (sight->values[i].length > 0)
            (void)integer_read(sight->values[i], &found);
        if (found != balances[i])
            cluster_sim_violation(load->cluster,
                                  "a torn group: %s has %lld, and %lld by the journal", keys[i],
                                  (long long)found, (long long)balances[i]);
    }
}

// --- clients

static void client_thinks(struct group_load *load);

static void take_sight(const struct attempt *attempt, const struct reply *reply)
{
    struct sight sight = {.acked = attempt->acked};
    struct cursor replies = cursor_of(reply->value);
    struct reply found;
    for (unsigned i = 0; i < KEYS; i++)
        if (group_reply_next(&replies, &found) && found.error == ERR_OK)
            sight.values[i] = found.value;
    if (replies.failed)
        cluster_sim_violation(attempt->load->cluster, "a group's answer is malformed");
    else
        judge(attempt->load, &sight);
}

static bool is_refusal(enum err error)
{
    return error == ERR_UNAVAILABLE || error == ERR_BUSY || error == ERR_NETWORK ||
           error == ERR_MISMATCH || error == ERR_ILLEGAL || error == ERR_NOT_YET;
}

static void on_reply(void *context, const struct reply *reply)
{
    struct attempt *attempt = context;
    struct group_load *load = attempt->load;
    struct transfer *transfer = &load->transfers[attempt->transfer];
    cluster_sim_trace(load->cluster, "group %s %u: %s", attempt->looks ? "look" : "transfer",
                      attempt->transfer, err_name(reply->error));
    if (attempt->looks && reply->error == ERR_OK)
        take_sight(attempt, reply);
    else if (!attempt->looks && reply->error == ERR_OK)
        transfer->acked = ++load->acked;
    else if (!attempt->looks)
        transfer->refused = is_refusal(reply->error);
    load->in_progress--;
    client_thinks(load);
    free(attempt);
}

static void append_part(struct buf *parts, const struct request *request, const char *key)
{
    struct group_part part = {.request = *request};
    part.kind = request->kind == REQUEST_READ && request->condition != CONDITION_NONE
                    ? GROUP_GUARD
                    : GROUP_REQUEST;
    part.request.key = slice_of_text(key);
    group_part_append(parts, &part);
}

static void append_add(struct buf *parts, const char *key, int64_t amount)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    const struct request add = {.kind = REQUEST_PUT,
                                .edit = EDIT_ADD,
                                .value = slice_of(text, integer_write(amount, text))};
    append_part(parts, &add, key);
}

static void append_transfer(struct group_load *load, struct buf *parts, uint32_t number)
{
    struct transfer *transfer = &load->transfers[number];
    uint8_t name[NUMBER_BYTES];
    for (unsigned i = 0; i < NUMBER_BYTES; i++)
        name[i] = (uint8_t)(number >> (8 * (NUMBER_BYTES - 1 - i)));
    transfer->from = (uint8_t)rng_below(&load->rng, GROUP_LOAD_ACCOUNTS);
    transfer->to = (uint8_t)rng_below(&load->rng, GROUP_LOAD_ACCOUNTS);
    transfer->amount = 1 + (int64_t)rng_below(&load->rng, AMOUNT_MOST);
    // Holds for the very first transfer only.
    if (rng_one_in(&load->rng, GUARDED_ONE_IN))
        append_part(parts, &(struct request){.kind = REQUEST_READ, .condition = CONDITION_ABSENT},
                    keys[JOURNAL]);
    append_add(parts, keys[transfer->from], -transfer->amount);
    append_add(parts, keys[transfer->to], transfer->amount);
    append_part(parts,
                &(struct request){
                    .kind = REQUEST_PUT, .edit = EDIT_APPEND, .value = slice_of(name, sizeof name)},
                keys[JOURNAL]);
}

static void on_posted(void *context, const struct reply *reply)
{
    (void)context;
    (void)reply; // at most once: nothing rests on it
}

static void client_acts(void *context, void *argument)
{
    struct group_load *load = context;
    struct cluster_sim *cluster = load->cluster;
    struct attempt *attempt = memory_zeroed(1, sizeof *attempt);
    struct buf parts;
    (void)argument;
    buf_init(&parts, BYTES_MAX);
    attempt->load = load;
    attempt->acked = load->acked;
    attempt->looks =
        load->count == GROUP_LOAD_TRANSFERS_MAX || rng_below(&load->rng, 10) < LOOKS_IN_TEN;
    if (attempt->looks)
        for (unsigned i = 0; i < KEYS; i++)
            append_part(&parts, &(struct request){.kind = REQUEST_READ}, keys[i]);
    else
        append_transfer(load, &parts, attempt->transfer = load->count++);
    struct request request = {
        .kind = REQUEST_GROUP, .key = slice_of_text(keys[0]), .value = buf_slice(&parts)};
    const struct request post = {.kind = REQUEST_POST, .key = slice_of_text("looks")};
    struct sim_node *node = &cluster->nodes[rng_below(&load->rng, cluster->node_count)];
    if (attempt->looks)
        cluster_sim_request(node, &post, on_posted, NULL);
    cluster_sim_request(node, &request, on_reply, attempt);
    buf_release(&parts);
}

static void client_thinks(struct group_load *load)
{
    struct timeline *timeline = load->cluster->timeline;
    if (load->left == 0)
        return;
    load->left--;
    load->in_progress++;
    timeline_add(timeline, timeline_now_us(timeline) + rng_below(&load->rng, load->think_us_max),
                 client_acts, load, NULL);
}

void group_load_start(struct group_load *load, unsigned groups, uint64_t think_us_max)
{
    load->left = groups;
    load->think_us_max = think_us_max;
    for (unsigned i = 0; i < CLIENTS; i++)
        client_thinks(load);
}

void group_load_stop(struct group_load *load)
{
    load->left = 0;
}

bool group_load_ended(const struct group_load *load)
{
    return load->left == 0 && load->in_progress == 0;
}

// --- in the end

static void on_last_read(void *context, const struct reply *reply)
{
    struct last_read *read = context;
    read->is_open = false;
    read->failed = reply->error != ERR_OK && reply->error != ERR_NOT_FOUND;
    buf_append_slice(&read->value, reply->value);
}

static bool await_reads(struct group_load *load)
{
    struct timeline *timeline = load->cluster->timeline;
    uint64_t end_us = timeline_now_us(timeline) + CHECK_US_MAX;
    bool is_open = true;
    while (is_open && timeline_now_us(timeline) < end_us) {
        is_open = false;
        for (unsigned i = 0; i < KEYS; i++)
            is_open |= load->reads[i].is_open;
        if (is_open)
            timeline_run_until(timeline, timeline_now_us(timeline) + CHECK_STEP_US);
    }
    return !is_open;
}

// Asks for each key by itself.
static bool ask_each(struct group_load *load, struct sim_node *node, enum request_kind kind)
{
    for (unsigned i = 0; i < KEYS; i++) {
        const struct request request = {.kind = kind, .key = slice_of_text(keys[i])};
        load->reads[i].is_open = true;
        buf_clear(&load->reads[i].value);
        cluster_sim_request(node, &request, on_last_read, &load->reads[i]);
    }
    bool is_told = await_reads(load);
    for (unsigned i = 0; i < KEYS; i++)
        is_told &= !load->reads[i].failed;
    return is_told;
}

static void look_through(struct group_load *load, struct sim_node *node)
{
    struct sight sight = {.acked = load->acked};
    bool is_told = ask_each(load, node, REQUEST_READ);
    for (unsigned i = 0; i < KEYS; i++)
        sight.values[i] = buf_slice(&load->reads[i].value);
    if (is_told)
        judge(load, &sight);
    else
        cluster_sim_violation(load->cluster, "node %u does not tell the accounts", node->index + 1);
}

// Some transfer must be done in the end.
static void check_service(struct group_load *load)
{
    struct timeline *timeline = load->cluster->timeline;
    const struct cluster_map *map = cluster_sim_map(load->cluster);
    uint32_t acked = load->acked;
    if (map == NULL || !map->keyspaces[0].keyspace.together ||
        !keyspace_has_one_primary(&map->keyspaces[0].keyspace) ||
        load->count == GROUP_LOAD_TRANSFERS_MAX)
        return;
    uint64_t end_us = timeline_now_us(timeline) + CHECK_US_MAX;
    group_load_start(load, LAST_GROUPS, CHECK_STEP_US);
    while (!group_load_ended(load) && timeline_now_us(timeline) < end_us)
        timeline_run_until(timeline, timeline_now_us(timeline) + CHECK_STEP_US);
    if (load->acked == acked)
        cluster_sim_violation(load->cluster, "no transfer is done any more");
}

void group_load_check(struct group_load *load)
{
    check_service(load);
    for (unsigned i = 0; i < load->cluster->node_count && load->cluster->violation == NULL; i++)
        if (load->cluster->nodes[i].host != NULL)
            look_through(load, &load->cluster->nodes[i]);
    for (unsigned i = 0; i < load->cluster->node_count; i++)
        if (load->cluster->nodes[i].host != NULL &&
            ask_each(load, &load->cluster->nodes[i], REQUEST_DELETE))
            break;
}
