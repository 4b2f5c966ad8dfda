// A client of the simulated guest port that has any identity and sends any message. The simulator's
// faulty guest and the tests of the dispatcher use it. A world has one probe at a time.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_PROBE_H
#define BRUSIO_SIM_GOSSIP_GUEST_PROBE_H

#include "sim/gossip/guest_world.h"

// Must not be moved while it is open.
struct guest_probe {
    struct guest_world *world;
    bool is_open;
    bool is_waiting;
    struct buf reply;
};

// Connects to `server`, whichever side of a partition it is on. The probe must be closed even if
// the connection fails.
void guest_probe_open(struct guest_probe *probe, struct guest_world *world,
                      const struct guest_identity *identity, const struct guest_machine *server);
void guest_probe_close(struct guest_probe *probe);

// Sends a message and runs the simulation until the reply arrives. Returns false if the connection
// closes instead. `reply` points into the probe until the next call.
bool guest_probe_send(struct guest_probe *probe, struct slice message, struct guest_message *reply);
bool guest_probe_ask(struct guest_probe *probe, const struct guest_message *request,
                     struct guest_message *reply);

// Returns a PULL request for everything in the space.
struct guest_message guest_probe_pull_all(uint64_t space);

// Signs a put, or a delete if `value` is empty, and appends its encoding. `operation` supplies the
// space, the dot, the key and the context.
void guest_probe_append_operation(struct buf *out, struct operation operation, struct slice value,
                                  const struct signing_secret *author);

#endif
