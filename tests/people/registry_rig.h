// A simulated cluster whose members each run a registry and its repair.
#ifndef BRUSIO_TESTS_PEOPLE_REGISTRY_RIG_H
#define BRUSIO_TESTS_PEOPLE_REGISTRY_RIG_H

#include "core/gossip/control.h"
#include "people/repair.h"
#include "sim/cluster/cluster_sim.h"

#define RIG_MEMBERS_MAX 3u
#define RIG_STEP_US 5000u
#define RIG_SECOND_STEPS 200u

struct rig {
    struct cluster_sim cluster;
    struct registry *registries[RIG_MEMBERS_MAX]; // NULL while the member is down
    struct repair *repairs[RIG_MEMBERS_MAX];
};

// The result of a job. `error` is ERR_COUNT while the job runs.
struct rig_job {
    enum err error;
};

// Starts a cluster and waits until all members vote. Free it with rig_free.
struct rig *rig_new(unsigned members, uint64_t seed);
void rig_free(struct rig *rig);

// Advances the time by one step without running the registries.
void rig_pass(struct rig *rig);
// Runs the registries and advances the time, `steps` times.
void rig_run(struct rig *rig, unsigned steps);

void rig_crash(struct rig *rig, unsigned member);
void rig_start(struct rig *rig, unsigned member);

void rig_submit(struct rig *rig, unsigned member, registry_change *change, void *argument,
                struct rig_job *job);
// Submits a change and waits for its result.
enum err rig_change(struct rig *rig, unsigned member, registry_change *change, void *argument);

// Stores an invitation to write in "films", whose secret consists of the byte `secret` and zeros.
// `person` is the id of the person for whom it is meant, or NULL.
void rig_invite(struct rig *rig, uint8_t secret, uint64_t lifetime_ms, const uint8_t *person);
// Returns the redemption of such an invitation by a device.
struct redemption rig_redemption(uint8_t secret, uint8_t device);

// Returns the member's control channel of "films", or NULL.
struct replica *rig_control(struct rig *rig, unsigned member);

#endif
