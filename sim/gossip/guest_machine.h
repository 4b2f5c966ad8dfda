// One simulated machine that runs a cluster member or a guest (an untrusted peer). It runs the
// daemon's real code (host/host.h, host/guest_host.h) on simulated stores, clocks and networks.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_MACHINE_H
#define BRUSIO_SIM_GOSSIP_GUEST_MACHINE_H

#include "core/guest/recovery/guest_decisions.h"
#include "host/guest_host.h"
#include "sim/gossip/guest_links.h"
#include "sim/ports/clock_sim.h"
#include "sim/ports/disk_copy.h"
#include "sim/ports/net_sim.h"
#include "sim/ports/store_sim.h"

// Must not be moved after guest_machine_init.
struct guest_machine {
    struct timeline *timeline;
    struct net_sim *net; // the network between cluster members, which guests do not use
    struct rng rng;
    // The caller fills in both configurations before the first start.
    struct node_config node_config;
    struct guest_config guest_config;
    char peer_address[NET_SIM_ADDRESS_BYTES_MAX];
    struct guest_endpoint endpoint;
    struct guest_formers formers; // in use once `guest_config.formers` points here
    enum durability durability;   // of the data stores that guest_machine_wipe creates
    bool is_leaving;              // its removal from the cluster is no failure
    struct store_sim *data;
    struct store_sim *voter;
    struct store_sim *former_data;   // the last one that was set aside, or NULL
    struct store_sim **earlier_data; // owned; those that were set aside before that one
    size_t earlier_count;
    lost_decision_visit *on_lost_decision; // stands for the file lost-KEYSPACE.jsonl; may be NULL
    void *lost_decision_context;
    struct clock_sim *clock;
    struct host *host; // NULL while the process is down
    struct guest_host *guests;
    struct guest_net_events guest_events;
    uint64_t turn; // the timeline event that ends the current event loop iteration
    uint64_t wake; // the timeline event for the next timer of the guest protocol
    uint64_t wake_us;
};

// Borrows the networks. `name` is the machine's host name.
void guest_machine_init(struct guest_machine *machine, const char *name, struct net_sim *net,
                        struct guest_links *links, uint64_t seed);
void guest_machine_release(struct guest_machine *machine);

// Starting a running machine, or crashing a stopped one, does nothing.
void guest_machine_start(struct guest_machine *machine);
void guest_machine_crash(struct guest_machine *machine);
void guest_machine_lose_power(struct guest_machine *machine);

// Crashes the machine and replaces its stores with empty ones.
void guest_machine_wipe(struct guest_machine *machine);
// Like guest_machine_wipe, but first reads the guest's channels for a recovery (guest_recovery.h).
void guest_machine_set_aside(struct guest_machine *guest);
// Reads them again, as a new process does. The guest must be down, and have set one store aside.
void guest_machine_forget_recovery(struct guest_machine *guest);

// Runs `call` as one step of a running node.
void guest_machine_call(struct guest_machine *machine, node_call *call, void *context);

// Sends a request and runs the simulation until the reply arrives. Returns the reply's error.
// `on_reply` may be NULL.
enum err guest_machine_ask(struct guest_machine *machine, const struct request *request,
                           host_reply *on_reply, void *context);

// Returns the machine's replica of `channel` in the keyspace named `family`, or NULL if there is
// none or the process is down. The pointer is borrowed until the simulation continues.
struct replica *guest_machine_replica(const struct guest_machine *machine, const char *family,
                                      const char *channel);

// Returns the ID of the keyspace named `family`, or 0 if the machine does not know it.
uint32_t guest_machine_family(const struct guest_machine *machine, const char *family);

#endif
