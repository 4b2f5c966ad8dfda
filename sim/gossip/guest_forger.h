// Simulates a faulty guest (an untrusted peer), which sends forged and malformed messages. It has a
// valid certificate and write access to one channel, and can read the state of every machine.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_FORGER_H
#define BRUSIO_SIM_GOSSIP_GUEST_FORGER_H

#include "sim/gossip/guest_world.h"

// Persons without a machine, whose signing keys the faulty guest has. All three have the role
// "write". The first is banned, and the second has a revoked device.
enum { GUEST_FORGER_BANNED = 6, GUEST_FORGER_REVOKED, GUEST_FORGER_ACCOMPLICE };

// Sends one random forgery to `target`, with the identity of the guest `forger`. Reports a
// violation if the reply or the target's state shows that the forgery had a forbidden effect.
// guest_oracle.h detects effects that appear only later.
void guest_forger_act(struct guest_world *world, const struct guest_machine *forger,
                      struct guest_machine *target);

#endif
