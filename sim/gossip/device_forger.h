// A simulated device with modified software, which sends what rules R44 and R45 forbid.
#ifndef BRUSIO_SIM_GOSSIP_DEVICE_FORGER_H
#define BRUSIO_SIM_GOSSIP_DEVICE_FORGER_H

#include "sim/gossip/device_oracle.h"

// Sends forbidden requests to `server` with the identity of `stolen`, and reports a violation if
// one succeeds. Unless `may_write` is set, even an ordinary write is forbidden.
void device_forger_act(struct guest_world *world, const struct guest_machine *stolen,
                       bool may_write, const struct guest_machine *server);

#endif
