#include "sim/runs/keyspace_churn.h"

#include "base/check.h"

#include <stdio.h>

enum {
    CHURN_KEYS = 24,
    WRITES_AT_ONCE = 8,
    DELETES_IN = 5,
    CHURN_LOOK_US = 20000,
    LOOKS_MAX = 1500
};

enum { LOOKS_PER_ATTEMPT = 100 };

static const char keyspace_name[] = "temporary";

void keyspace_churn_init(struct keyspace_churn *load, struct faults *faults, uint64_t seed)
{
    *load = (struct keyspace_churn){.faults = faults};
    rng_init(&load->rng, seed);
}

static const struct keyspace *find(const struct keyspace_churn *load)
{
    const struct cluster_map *map = cluster_sim_map(load->faults->cluster);
    const struct map_keyspace *keyspace =
        map == NULL ? NULL : cluster_map_keyspace_named(map, slice_of_text(keyspace_name));
    return keyspace == NULL ? NULL : &keyspace->keyspace;
}

static struct change draw_creation(struct keyspace_churn *load)
{
    struct change change = {.kind = CHANGE_KEYSPACE_CREATE,
                            .strategy = (enum strategy)rng_below(&load->rng, STRATEGY_COUNT),
                            .replication_factor = 2,
                            .min_in_sync = MIN_IN_SYNC_AUTO};
    memcpy(change.name, keyspace_name, sizeof keyspace_name);
    return change;
}

static void on_churn_written(void *context, const struct reply *reply)
{
    struct keyspace_churn *load = context;
    (void)reply;
    load->waiting--;
}

static void send_churn_request(struct keyspace_churn *load, struct sim_node *node,
                               enum request_kind kind, uint32_t keyspace, unsigned key,
                               host_reply *reply)
{
    char name[16];
    snprintf(name, sizeof name, "p%u", key);
    struct request request = {.kind = kind,
                              .keyspace = keyspace,
                              .key = slice_of_text(name),
                              .value = slice_of_text(kind == REQUEST_PUT ? name : "")};
    load->waiting++;
    cluster_sim_request(node, &request, reply, load);
}

void keyspace_churn_act(struct keyspace_churn *load)
{
    struct cluster_sim *cluster = load->faults->cluster;
    const struct keyspace *keyspace = find(load);
    if (keyspace == NULL) {
        struct change change = draw_creation(load);
        faults_change(load->faults, &load->rng, &change);
    } else if (rng_one_in(&load->rng, DELETES_IN)) {
        faults_change(load->faults, &load->rng,
                      &(struct change){.kind = CHANGE_KEYSPACE_DELETE, .keyspace = keyspace->id});
    } else {
        for (unsigned i = 0; i < WRITES_AT_ONCE; i++)
            send_churn_request(load, &cluster->nodes[rng_below(&load->rng, cluster->node_count)],
                               REQUEST_PUT, keyspace->id,
                               (unsigned)rng_below(&load->rng, CHURN_KEYS), on_churn_written);
    }
}

static node_set members_with_stores(const struct cluster_sim *cluster)
{
    node_set members = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct map_node *member =
            cluster_map_node_of_store(cluster_sim_map(cluster), cluster->nodes[i].store_id);
        members |= member != NULL ? node_bit(member->id) : 0;
    }
    return members;
}

void keyspace_churn_delete_if_lost(struct keyspace_churn *load)
{
    const struct cluster_sim *cluster = load->faults->cluster;
    const struct map_keyspace *keyspace =
        cluster_map_keyspace_named(cluster_sim_map(cluster), slice_of_text(keyspace_name));
    node_set survivors = members_with_stores(cluster);
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++) {
        if ((keyspace->sets[i].in_sync & survivors) != 0)
            continue;
        const struct change change = {.kind = CHANGE_KEYSPACE_DELETE,
                                      .keyspace = keyspace->keyspace.id};
        faults_change_surely(load->faults, &load->rng, &change);
        return;
    }
}

// --- final checks

static void run_briefly(const struct keyspace_churn *load)
{
    struct timeline *timeline = load->faults->cluster->timeline;
    timeline_run_until(timeline, timeline_now_us(timeline) + CHURN_LOOK_US);
}

// Requests `change`, and waits until the latest cluster map contains this workload's keyspace
// (`is_there`) or no longer contains it. Returns the keyspace, or NULL if it does not exist.
static const struct keyspace *await(struct keyspace_churn *load, const struct change *change,
                                    bool is_there)
{
    for (unsigned looks = 0; looks < LOOKS_MAX && (find(load) != NULL) != is_there; looks++) {
        // A distant node may not know the keyspace yet, and then refuses its deletion.
        if (looks == 0 || (load->faults->changes_waiting == 0 && looks % LOOKS_PER_ATTEMPT == 0))
            faults_change_surely(load->faults, &load->rng, change);
        run_briefly(load);
    }
    if ((find(load) != NULL) != is_there)
        cluster_sim_violation(load->faults->cluster, "the keyspace \"%s\" %s", keyspace_name,
                              is_there ? "was not created" : "was not deleted");
    return find(load);
}

static void delete_keyspace(struct keyspace_churn *load)
{
    const struct keyspace *keyspace = find(load);
    if (keyspace != NULL)
        await(load, &(struct change){.kind = CHANGE_KEYSPACE_DELETE, .keyspace = keyspace->id},
              false);
}

static void on_churn_read(void *context, const struct reply *reply)
{
    struct keyspace_churn *load = context;
    load->waiting--;
    load->found |= reply->error == ERR_OK;
}

void keyspace_churn_check(struct keyspace_churn *load)
{
    struct cluster_sim *cluster = load->faults->cluster;
    delete_keyspace(load);
    struct change change = draw_creation(load);
    const struct keyspace *made = cluster->violation == NULL ? await(load, &change, true) : NULL;
    for (unsigned i = 0; made != NULL && i < cluster->node_count; i++)
        for (unsigned key = 0; key < CHURN_KEYS; key++)
            send_churn_request(load, &cluster->nodes[i], REQUEST_READ, made->id, key,
                               on_churn_read);
    for (unsigned looks = 0; looks < LOOKS_MAX && load->waiting > 0; looks++)
        run_briefly(load);
    if (load->found)
        cluster_sim_violation(cluster, "the re-created keyspace \"%s\" is not empty",
                              keyspace_name);
    if (made != NULL)
        delete_keyspace(load);
}
