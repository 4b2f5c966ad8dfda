// The clients and checks of a simulated first-wins keyspace. They take the place of those in
// epidemic_load.h and epidemic_checks.h.
#ifndef BRUSIO_SIM_GOSSIP_EPIDEMIC_BOOKINGS_H
#define BRUSIO_SIM_GOSSIP_EPIDEMIC_BOOKINGS_H

#include "sim/gossip/epidemic_world.h"

// Sends a put or delete, or a transaction in its place, and tells the oracle what its writer has
// seen.
void epidemic_bookings_write(struct epidemic_world *world, struct epidemic_peer *peer, uint32_t key,
                             const struct request *request);
// Dismisses a random write, if it was rejected.
void epidemic_bookings_dismiss(struct epidemic_world *world, struct epidemic_peer *peer);
void epidemic_bookings_on_reply(struct epidemic_world *world, uint64_t handle,
                                const struct reply *reply);

void epidemic_bookings_check_step(struct epidemic_world *world, struct epidemic_peer *peer);
// Returns whether the peers have converged, and every write that can be decided has been.
bool epidemic_bookings_are_settled(const struct epidemic_world *world);
void epidemic_bookings_check_end(struct epidemic_world *world);

#endif
