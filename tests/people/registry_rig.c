#include "registry_rig.h"

#include "base/check.h"
#include "testing.h"

#include <stdlib.h>

enum { WAIT_STEPS_MAX = 60 * RIG_SECOND_STEPS };

static void open_registry(struct rig *rig, unsigned member)
{
    const struct sim_node *node = &rig->cluster.nodes[member];
    struct clock clock = clock_sim_port(node->clock);
    rig->registries[member] = registry_open(node->host, clock);
    rig->repairs[member] = repair_open(rig->registries[member], node->host, clock, NULL);
}

static void close_registry(struct rig *rig, unsigned member)
{
    if (rig->registries[member] == NULL)
        return;
    registry_close(rig->registries[member]);
    repair_close(rig->repairs[member]);
    rig->registries[member] = NULL;
}

static bool is_formed(const struct rig *rig)
{
    const struct cluster_map *map = cluster_sim_map(&rig->cluster);
    bool formed = map != NULL && node_set_count(map->voters) == rig->cluster.node_count;
    for (unsigned i = 0; i < rig->cluster.node_count; i++)
        formed = formed && sim_node_status(&rig->cluster.nodes[i]).serving;
    return formed;
}

struct rig *rig_new(unsigned members, uint64_t seed)
{
    const struct net_sim_faults faults = {.delay = {.us_min = 50, .us_max = 8000}};
    struct rig *rig = memory_zeroed(1, sizeof *rig);
    cluster_sim_init(&rig->cluster, seed, &faults);
    for (unsigned i = 0; i < members; i++)
        cluster_sim_add_node(&rig->cluster);
    for (unsigned i = 0; i < WAIT_STEPS_MAX && !is_formed(rig); i++)
        rig_pass(rig);
    assert_true(is_formed(rig));
    for (unsigned i = 0; i < members; i++)
        open_registry(rig, i);
    return rig;
}

void rig_free(struct rig *rig)
{
    for (unsigned i = 0; i < rig->cluster.node_count; i++)
        close_registry(rig, i);
    assert_null(rig->cluster.violation);
    cluster_sim_release(&rig->cluster);
    free(rig);
}

void rig_pass(struct rig *rig)
{
    struct timeline *timeline = rig->cluster.timeline;
    timeline_run_until(timeline, timeline_now_us(timeline) + RIG_STEP_US);
}

void rig_run(struct rig *rig, unsigned steps)
{
    for (unsigned step = 0; step < steps; step++) {
        for (unsigned i = 0; i < rig->cluster.node_count; i++) {
            if (rig->registries[i] == NULL)
                continue;
            repair_run(rig->repairs[i]);
            registry_run(rig->registries[i]);
            host_turn_end(rig->cluster.nodes[i].host);
        }
        rig_pass(rig);
    }
}

void rig_crash(struct rig *rig, unsigned member)
{
    close_registry(rig, member);
    sim_node_crash(&rig->cluster.nodes[member]);
}

void rig_start(struct rig *rig, unsigned member)
{
    assert_true(sim_node_start(&rig->cluster.nodes[member]));
    open_registry(rig, member);
}

static void on_done(void *context, enum err error, const struct errmsg *detail)
{
    struct rig_job *job = context;
    assert_int_equal(job->error, ERR_COUNT);
    assert_true(error == ERR_OK || detail->text[0] != '\0');
    job->error = error;
}

void rig_submit(struct rig *rig, unsigned member, registry_change *change, void *argument,
                struct rig_job *job)
{
    job->error = ERR_COUNT;
    assert_int_equal(registry_submit(rig->registries[member], change, argument, on_done, job),
                     ERR_OK);
}

enum err rig_change(struct rig *rig, unsigned member, registry_change *change, void *argument)
{
    struct rig_job job;
    rig_submit(rig, member, change, argument, &job);
    for (unsigned i = 0; i < WAIT_STEPS_MAX && job.error == ERR_COUNT; i++)
        rig_run(rig, 1);
    assert_int_not_equal(job.error, ERR_COUNT);
    return job.error;
}

void rig_invite(struct rig *rig, uint8_t secret, uint64_t lifetime_ms, const uint8_t *person)
{
    const uint8_t bytes[INVITATION_SECRET_BYTES] = {secret};
    struct invitation invitation = {.hash = sha256_of(slice_of(bytes, sizeof bytes)),
                                    .expires_ms =
                                        sim_node_wall_ms(&rig->cluster.nodes[0]) + lifetime_ms,
                                    .role = CHANNEL_ROLE_WRITE,
                                    .channel_count = 1,
                                    .channels = {{.name = "films"}},
                                    .has_person = person != NULL};
    if (person != NULL)
        memcpy(invitation.person, person, PERSON_ID_BYTES);
    assert_int_equal(rig_change(rig, 0, change_invite, &invitation), ERR_OK);
}

struct redemption rig_redemption(uint8_t secret, uint8_t device)
{
    return (struct redemption){
        .secret = {secret},
        .credential = {.kind = CREDENTIAL_DEVICE, .id = device, .hash = {{device}}},
        .author = {{secret, device}}};
}

struct replica *rig_control(struct rig *rig, unsigned member)
{
    return control_find(host_gossip(rig->cluster.nodes[member].host), slice_of_text("films"));
}
