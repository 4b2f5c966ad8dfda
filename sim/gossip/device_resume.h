// Plays the operator who resumes DEVICE_SEATS after a restore, and checks that the decisions that
// the writing devices had come back (rule R45).
#ifndef BRUSIO_SIM_GOSSIP_DEVICE_RESUME_H
#define BRUSIO_SIM_GOSSIP_DEVICE_RESUME_H

#include "sim/gossip/device_oracle.h"

// What the devices showed before the loss. A zeroed struct is ready for use.
struct device_resume {
    enum outcome outcomes[DEVICE_WRITES_MAX];
    uint32_t seats[DEVICE_MOVE_KEY + 2]; // the final values on the device that knew the most
    struct knowledge decisions;          // all that any device had
    bool has_seats;                      // one device had them all
};

void device_resume_observe(struct device_resume *resume, const struct device_oracle *oracle,
                           const struct guest_machine *device);

enum device_recovery_stage {
    DEVICE_RECOVERY_NONE,
    DEVICE_RECOVERY_NOTICED, // the device has not set its store aside yet
    DEVICE_RECOVERY_DOWNLOADING,
    DEVICE_RECOVERY_MOVING,    // its own writes
    DEVICE_RECOVERY_UPLOADING, // its list
    DEVICE_RECOVERY_WAITING,   // for the operator
    DEVICE_RECOVERY_RESUMING,  // the device downloads the result of the resume
    DEVICE_RECOVERY_FINISHED
};

enum device_recovery_stage device_resume_stage(const struct guest_machine *device);
const char *device_resume_stage_name(enum device_recovery_stage stage);

// Returns the number of devices whose lists the member has.
uint32_t device_resume_count_devices(const struct guest_machine *member);

// Applies the lists on a member, but gives up after `steps`. Returns whether it has finished.
bool device_resume_replay(struct device_oracle *oracle, struct guest_machine *member,
                          unsigned steps);

// Checks every member, resumes the keyspace, and releases `resume`.
void device_resume_finish(struct device_resume *resume, struct device_oracle *oracle);

#endif
