#include "sim/cluster/environment.h"

#include <stdio.h>

enum {
    FSYNCS_PER_VOTE = 2, // LMDB syncs its pages, and then its root
    SCALE_UNIT_US = 100 * 1000,
    CREATIONS_AT_ONCE = 16,
    CREATION_US_MAX = 60 * 1000 * 1000,
    ENVIRONMENT_POLL_US = 20 * 1000
};

void environment_apply(struct cluster_sim *cluster, const struct choices *choices)
{
    uint64_t fsync_us = choices->of[CHOICE_FSYNC_US];
    if (fsync_us != 0)
        cluster->sync = (struct delay){.us_min = fsync_us * 3 / 4, .us_max = fsync_us};
    cluster->vote_sync = (struct delay){.us_min = FSYNCS_PER_VOTE * cluster->sync.us_min,
                                        .us_max = FSYNCS_PER_VOTE * cluster->sync.us_max};
    cluster->round_trip_us = choices->of[CHOICE_ROUND_TRIP_US];
    // One more keyspace may come and go (keyspace_churn.h).
    cluster->keyspace_count = choices->of[CHOICE_KEYSPACE_COUNT];
    if (cluster->keyspace_count == KEYSPACES_MAX && choices->of[CHOICE_KEYSPACES] != 0)
        cluster->keyspace_count--;
    net_sim_set_links(cluster->net, cluster->round_trip_us / 2,
                      choices->of[CHOICE_LINK_MBIT] * UINT64_C(1000000) / 8);
}

uint64_t environment_scaled_us(const struct cluster_sim *cluster, uint64_t us)
{
    return us * (1 + (cluster->sync.us_max + cluster->round_trip_us) / SCALE_UNIT_US);
}

static void on_created(void *context, const struct reply *reply)
{
    struct cluster_sim *cluster = context;
    (void)reply;
    cluster->creations_waiting--;
}

static void request_missing(struct cluster_sim *cluster)
{
    for (unsigned i = 1; i < cluster->keyspace_count; i++) {
        struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                                .strategy = STRATEGY_FULL,
                                .replication_factor = REPLICATION_FACTOR_DEFAULT,
                                .min_in_sync = i % 2 == 0 ? 1 : MIN_IN_SYNC_AUTO};
        snprintf(change.name, sizeof change.name, "idle-%u", i);
        if (cluster->creations_waiting == CREATIONS_AT_ONCE ||
            cluster_map_keyspace_named(&cluster->newest, slice_of_text(change.name)) != NULL)
            continue;
        cluster->creations_waiting++;
        cluster_sim_request(&cluster->nodes[0],
                            &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                            on_created, cluster);
    }
}

void environment_create_keyspaces(struct cluster_sim *cluster)
{
    uint64_t end_us =
        timeline_now_us(cluster->timeline) + environment_scaled_us(cluster, CREATION_US_MAX);
    while (cluster->newest.keyspace_count < cluster->keyspace_count && cluster->violation == NULL) {
        if (cluster->creations_waiting == 0)
            request_missing(cluster);
        timeline_run_until(cluster->timeline,
                           timeline_now_us(cluster->timeline) + ENVIRONMENT_POLL_US);
        if (timeline_now_us(cluster->timeline) > end_us)
            cluster_sim_violation(cluster, "the keyspaces cannot be created");
    }
}
