// A Redis workload of the common run. It owns the keys with its prefix, and never injects a fault.
//
// To add one, define a workload_kind in a new file, and list it in workloads.c and in choices.h.
#ifndef BRUSIO_SIM_WORKLOADS_WORKLOAD_H
#define BRUSIO_SIM_WORKLOADS_WORKLOAD_H

#include "sim/cluster/choices.h"
#include "sim/workloads/redis_client.h"

// The most calls of `act` in one run.
#define WORKLOAD_ACTS_MAX 1000u
#define PIPELINE_ITEMS_MAX 8u
// The memory account is this many times the bystander's value, which is then just medium.
#define BYSTANDER_ACCOUNT_FACTOR 128u

struct workload {
    const struct workload_kind *kind;
    struct cluster_sim *cluster;
    struct rng rng;
    void *state;      // owned; zeroed at first
    unsigned pending; // acts that are scheduled, and pipelines without a reply
    unsigned acts;
    uint64_t operations;
    uint64_t progress_us; // when an operation of unbounded length last advanced; 0: never
    struct list timers;
    struct buf reply; // of workload_ask
    char key[32];     // of workload_key
};

struct workload_kind {
    enum choice choice;
    size_t state_bytes;
    // Runs after any script and before the random faults. May be NULL.
    void (*prepare)(struct workload *workload);
    void (*act)(struct workload *workload); // starts one operation
    // Runs after the cluster has healed. Afterwards, no key without a TTL remains. May be NULL.
    void (*check)(struct workload *workload);
    // Runs whenever the cluster has healed and the workloads are idle, and so before `check`. May
    // be NULL.
    void (*review)(struct workload *workload);
    // Runs after all checks of the keyspace's contents, so it may destroy any key. May be NULL.
    void (*conclude)(struct workload *workload);
    // These are as in struct cluster_observer, and must not change the cluster.
    void (*on_step)(struct workload *workload, const struct sim_node *node);
    void (*on_map)(struct workload *workload, const struct cluster_map *next);
    // Frees what the state owns. May be NULL.
    void (*release)(struct workload *workload);
};

// Commands that share a new connection to a random node.
struct pipeline {
    struct workload *workload;
    struct redis_client *client;
    void (*on_replies)(const struct pipeline *pipeline, struct cursor replies); // may be NULL
    uint64_t sent_us;
    uint64_t hang_up;                   // a timeline event
    unsigned items[PIPELINE_ITEMS_MAX]; // for the workload's own use
};

typedef void workload_step(struct workload *workload, unsigned item);

extern const struct workload_kind backup_workload;
extern const struct workload_kind restore_workload;
extern const struct workload_kind crowd_workload;
extern const struct workload_kind bystander_workload;
extern const struct workload_kind sentinel_workload;
extern const struct workload_kind lifetime_workload;
extern const struct workload_kind listing_workload;
extern const struct workload_kind pipeline_workload;
extern const struct workload_kind group_workload;
extern const struct workload_kind pubsub_workload;
extern const struct workload_kind worker_workload;
extern const struct workload_kind counter_workload;
extern const struct workload_kind edit_workload;
extern const struct workload_kind expiry_workload;
extern const struct workload_kind job_workload;
extern const struct workload_kind rename_workload;
extern const struct workload_kind retry_workload;
extern const struct workload_kind seat_workload;

static inline unsigned workload_draw(struct workload *workload, uint64_t limit)
{
    return (unsigned)rng_below(&workload->rng, limit);
}

static inline uint64_t workload_now_us(const struct workload *workload)
{
    return timeline_now_us(workload->cluster->timeline);
}

// Returns whether a long operation still advances, so that a deadline must not end it.
static inline bool workload_is_advancing(const struct workload *workload)
{
    enum { SILENCE_US_MAX = 20 * 1000 * 1000 };
    return workload->pending > 0 && workload->progress_us != 0 &&
           workload_now_us(workload) < workload->progress_us + SILENCE_US_MAX;
}

// Formats the name of a key, which is valid until the next call.
const char *workload_key(struct workload *workload, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

struct sim_node *workload_any_node(struct workload *workload);

// Schedules a step. The workload is not idle before it has run.
void workload_after(struct workload *workload, uint64_t after_us, workload_step *step,
                    unsigned item);
void workload_release_timers(struct workload *workload);

// Runs the cluster. `act` and the callbacks must not call it.
void workload_wait(struct workload *workload, uint64_t duration_us);

// The caller adds commands to the pipeline's client and sends them. The replies free the pipeline.
struct pipeline *workload_open_pipeline(struct workload *workload,
                                        void (*on_replies)(const struct pipeline *, struct cursor));

// Repeats a command on the healed cluster until it succeeds. Returns its reply, which is valid
// until the next call. Returns an empty slice after a violation, or if the ledger excuses the
// damage of one of its keys.
struct slice workload_ask(struct workload *workload, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
