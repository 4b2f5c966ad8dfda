// Transactions increment two counters and extend a list together, while a client reads snapshots
// page by page, as `brusio backup` does. A snapshot has all three at one value, which includes the
// transactions that were acknowledged before it began and none that was sent later. The collections
// of all other workloads must be complete in it too. At the end of the run, snapshots race with
// FLUSHDB.

#include "sim/workloads/snapshot_client.h"
#include "sim/workloads/workload.h"
#include <inttypes.h>

enum { PAGE_GAP_US_MAX = 20 * 1000 };

enum part { FIRST_COUNTER, LIST, LAST_COUNTER, PART_COUNT };

struct backup {
    struct cluster_sim *cluster;
    struct snapshot_client snapshot;
    bool has_slot;
    uint64_t least;
    uint64_t most;
    uint64_t values[PART_COUNT];
    uint64_t position; // at which the next chunk must begin
};

struct backups {
    uint64_t attempts;
    uint64_t acknowledged;
    unsigned completed;
    struct backup current;
};

static void on_backup_key_written(const struct pipeline *pipeline, struct cursor replies)
{
    struct backups *backups = pipeline->workload->state;
    for (unsigned i = 0; i <= PART_COUNT; i++)
        (void)redis_reply_next(&replies);
    enum err error = redis_reply_error(redis_reply_next(&replies));
    backups->acknowledged += error == ERR_OK;
    backups->attempts -= error == ERR_RETRY;
}

// Returns the number of elements in a chunk, or the value of a counter.
static uint64_t measure_entry(struct backup *backup, const struct snapshot_entry *entry)
{
    struct cursor in = cursor_of(entry->value);
    struct chunk_header header = {.is_last = true};
    uint64_t value = 0;
    if (value_type_has_chunks(entry->type))
        header = chunk_read_header(&in);
    else
        while (cursor_left(&in) > 0)
            value = 10 * value + cursor_u8(&in) - '0';
    if (header.position != backup->position)
        cluster_sim_violation(backup->cluster, "a snapshot lacks a part of a collection");
    for (struct chunk_item item; chunk_next_item(&in, &item); backup->position++)
        value += item.part != CHUNK_METADATA;
    if (header.is_last)
        backup->position = 0;
    return value;
}

static void take_backup_entry(void *context, const struct snapshot_entry *entry)
{
    struct workload *workload = context;
    struct backups *backups = workload->state;
    struct backup *backup = &backups->current;
    workload->progress_us = workload_now_us(workload);
    uint64_t value = measure_entry(backup, entry);
    if (slice_begins(entry->key, slice_of_text("{b}")))
        backup->values[entry->key.bytes[3] - '0'] += value;
}

static void check_values(const struct backup *backup)
{
    const uint64_t *values = backup->values;
    if (values[FIRST_COUNTER] != values[LIST] || values[LAST_COUNTER] != values[LIST] ||
        (backup->has_slot && values[LIST] < backup->least &&
         !ledger_excuses_reversion(&backup->cluster->ledger, "{b}")) ||
        values[LIST] > backup->most || backup->position != 0)
        cluster_sim_loss(backup->cluster,
                         "a snapshot has the values %" PRIu64 ", %" PRIu64 " and %" PRIu64
                         " after %" PRIu64 " to %" PRIu64 " transactions",
                         values[FIRST_COUNTER], values[LIST], values[LAST_COUNTER], backup->least,
                         backup->most);
}

static void continue_backup(struct workload *workload, unsigned item)
{
    struct backups *backups = workload->state;
    struct backup *backup = &backups->current;
    enum err error = snapshot_client_read(&backup->snapshot, take_backup_entry, workload);
    if (error == ERR_BUSY)
        workload_after(workload, workload_draw(workload, PAGE_GAP_US_MAX), continue_backup, item);
    if (error == ERR_OK) {
        check_values(backup);
        backups->completed++;
    }
}

static void begin_backup(struct workload *workload)
{
    struct backups *backups = workload->state;
    struct sim_node *node = workload_any_node(workload);
    struct snapshot_client snapshot = {.node = NULL};
    if (backups->current.snapshot.node != NULL || !snapshot_client_begin(&snapshot, node))
        return;
    backups->current = (struct backup){.cluster = workload->cluster,
                                       .snapshot = snapshot,
                                       .has_slot = snapshot_client_covers(&snapshot, "b"),
                                       .least = backups->acknowledged,
                                       .most = backups->attempts};
    workload_after(workload, workload_draw(workload, PAGE_GAP_US_MAX), continue_backup, 0);
}

static void backups_act(struct workload *workload)
{
    struct backups *backups = workload->state;
    if (workload_draw(workload, 8) == 0)
        begin_backup(workload);
    struct redis_client *client = workload_open_pipeline(workload, on_backup_key_written)->client;
    backups->attempts++;
    redis_client_add(client, "multi;incr {b}0;rpush {b}1 x;incr {b}2;exec");
    redis_client_send(client);
}

static void backups_check(struct workload *workload)
{
    enum { POLLS_MAX = 1000, POLL_US = 100 * 1000 };
    struct backups *backups = workload->state;
    if (workload->cluster->violation != NULL)
        return;
    bool may_fail = snapshot_client_may_fail(workload->cluster);
    backups->completed = 0;
    for (unsigned i = 0; i < POLLS_MAX && backups->completed == 0 && !may_fail; i++) {
        begin_backup(workload);
        workload_wait(workload, POLL_US);
    }
    while (workload_is_advancing(workload) && workload->cluster->violation == NULL)
        workload_wait(workload, POLL_US);
    if (backups->completed == 0 && !may_fail)
        cluster_sim_violation(workload->cluster, "no backup of the healed cluster succeeds");
    (void)workload_ask(workload, "del {b}0 {b}1 {b}2");
}

static void flush_and_refill(struct workload *workload, unsigned number)
{
    struct redis_client *client = workload_open_pipeline(workload, NULL)->client;
    redis_client_add(client, "flushdb;set f %u;set f%u 1;rpush fl a b c d %u", number, number,
                     number);
    redis_client_send(client);
}

static void backups_conclude(struct workload *workload)
{
    enum { FLUSHES = 12, RACE_US = 10 * 1000, POLLS_MAX = 3000 };
    struct backups *backups = workload->state;
    backups->acknowledged = 0;
    for (unsigned i = 0; i < FLUSHES; i++) {
        workload_after(workload, workload_draw(workload, RACE_US / 2), flush_and_refill, i);
        workload_wait(workload, workload_draw(workload, RACE_US));
        begin_backup(workload);
        for (unsigned polls = 0; polls < POLLS_MAX && workload->pending > 0; polls++)
            workload_wait(workload, RACE_US);
    }
}

const struct workload_kind backup_workload = {.choice = CHOICE_BACKUPS,
                                              .state_bytes = sizeof(struct backups),
                                              .act = backups_act,
                                              .check = backups_check,
                                              .conclude = backups_conclude};
