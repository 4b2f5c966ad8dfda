// A test client for the guest protocol, which can assume any identity and send any message. The
// simulator's faulty guest and the tests of the protocol's server use it. Only one probe can be
// open in a simulation at a time.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_PROBE_H
#define BRUSIO_SIM_GOSSIP_GUEST_PROBE_H

#include "sim/gossip/guest_world.h"

// The struct must not be moved in memory between guest_probe_open and guest_probe_close.
struct guest_probe {
    struct guest_world *world;
    bool is_open;
    bool is_waiting;
    struct buf reply;
};

// Connects to `server`, even across a network partition. The probe must be closed even if the
// connection fails.
void guest_probe_open(struct guest_probe *probe, struct guest_world *world,
                      const struct guest_identity *identity, const struct guest_machine *server);
void guest_probe_close(struct guest_probe *probe);

// Sends a message and runs the simulation until the reply arrives. Returns false if the connection
// closes instead. `reply` points into the probe until the next call.
bool guest_probe_send(struct guest_probe *probe, struct slice message, struct guest_message *reply);
bool guest_probe_ask(struct guest_probe *probe, const struct guest_message *request,
                     struct guest_message *reply);

// Returns a PULL request for all operations in the channel or keyspace with the ID `space`.
struct guest_message guest_probe_pull_all(uint64_t space);

// Signs a put, or a delete if `value` is empty, and appends its encoding to `out`. `operation`
// supplies the channel ID, the operation ID (dot), the key and the causal context.
void guest_probe_append_operation(struct buf *out, struct operation operation, struct slice value,
                                  const struct signing_secret *author);

#endif
