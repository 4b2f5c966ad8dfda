// The faulty guest of a simulation. It has a valid certificate and write access to one channel, it
// can read the state of every machine, and it sends what an honest guest never would.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_FORGER_H
#define BRUSIO_SIM_GOSSIP_GUEST_FORGER_H

#include "sim/gossip/guest_world.h"

// Sends one random forgery to `target`, with the identity of the guest `forger`. Reports a
// violation if the reply or the target's state shows that it had a forbidden effect. Other effects
// are left to the oracle.
void guest_forger_act(struct guest_world *world, const struct guest_machine *forger,
                      struct guest_machine *target);

#endif
