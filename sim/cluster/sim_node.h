// One node of a simulated cluster: the daemon's own host over simulated ports, which can be killed,
// started again, stopped and continued.
//
// Promise
//  1. What survives a kill is what the stores say: of the batches that were not reported, a prefix
//     drawn from the seed, from none to all.
//  2. A stopped node does nothing while its clock goes on. What comes in meanwhile (messages,
//     wakes, completions, requests) is handed to it, in order, when it goes on.
//  3. Every request to a node is answered once: by the node, ERR_NETWORK when nobody is there, or
//     ERR_UNKNOWN when the node dies with it.
//
// Invariants
//  1. A dead node has no host, no event, nothing kept and no request.
//  2. Only a stopped node keeps what came in.
#ifndef BRUSIO_SIM_CLUSTER_SIM_NODE_H
#define BRUSIO_SIM_CLUSTER_SIM_NODE_H

#include "base/list.h"
#include "core/node/health/exit_notice.h"
#include "core/node/rollback/watermark.h"
#include "host/host.h"
#include "host/replacement.h"
#include "sim/check/decision_check.h"
#include "sim/cluster/long_step.h"
#include "sim/ports/client_net_sim.h"
#include "sim/ports/clock_sim.h"
#include "sim/ports/directory_sim.h"
#include "sim/ports/disk_copy.h"
#include "sim/ports/net_sim.h"
#include "sim/ports/note_file_sim.h"
#include "sim/ports/store_sim.h"
#include "sim/cluster/watcher_sim.h"

// What a stopped node keeps at most; messages past it are lost, as in a full socket.
#define SIM_NODE_KEPT_MAX 65536

// At time 0, the wall clocks show this time, plus an offset below the maximum.
#define SIM_NODE_UTC_START_MS UINT64_C(1700000000000)
#define SIM_NODE_WALL_OFF_MS_MAX 2000

#define SIM_NODE_TOKEN "simulated-root-token"

struct cluster_sim;

enum sim_node_state { SIM_NODE_RUNS, SIM_NODE_STOPPED, SIM_NODE_DEAD };

// The nodes to which a voter may grant no lease, by the map that it had accepted after its last
// turn.
struct accepted_fence {
    uint64_t epoch;
    struct ballot ballot;
    node_set nodes;
};

struct sim_node {
    struct cluster_sim *cluster;
    unsigned index;
    char peer_address[NET_SIM_ADDRESS_BYTES_MAX];
    uint64_t store_id;
    struct store_sim *data;
    struct store_sim *voter;
    struct directory_sim directory;
    struct replacement replacement; // of its data store, after a rebuild
    struct clock_sim *clock;
    struct script_engine script_engine;
    struct host *host;                 // NULL while dead
    struct client_net_sim *client_net; // NULL unless the cluster has Redis servers
    struct resp_server *redis;         // also NULL while dead
    struct note_file_sim note_file;
    uint64_t used_notes; // by its last Redis server
    enum sim_node_state state;
    uint64_t turn;       // the event that ends its turn, TIMELINE_NO_EVENT without one
    uint64_t epoch_seen; // since its start
    // The time on its clock since which its map has lacked a keyspace, or 0.
    uint64_t outdated_since_us;
    // The last single pause that has outlasted its lease.
    uint64_t lapsed_from_us;
    uint64_t lapsed_until_us;
    struct watcher_sim watcher;
    struct long_steps long_steps;
    struct exit_notice notice;  // of an earlier process (notifier_sim.h)
    struct watermark announced; // by its last ping
    struct proposed_entry proposed;
    struct accepted_fence fence;
    uint64_t starts;
    uint64_t traced_events; // of its damage and repairs, since its start
    bool lacks_votes;       // an old copy of its stores was restored, and it has not served since
    struct store_position rolled_back_from; // of its data store before the last rollback
    bool roams;       // a roaming peer: it is in no map, and at times starts at another address
    bool unreachable; // nobody can connect to it
    bool was_there;   // it has learned a map: from then on its stores must let it start
    bool ends;        // in good order, once others have taken over
    bool leaves;      // it may be removed from the cluster; then it starts anew, on empty stores
    bool removed;     // the same, or its disk is lost: its stores are emptied before it starts
    bool let_go;      // the cluster has let it end: nothing is lost with its disk
    bool disk_fails;  // a batch of it is to fail: a failure of the host is no violation
    bool is_trusted;  // it starts as with --trust-store
    struct list kept;
    uint32_t kept_count;
    struct list requests; // of clients, not answered yet
};

// Makes a node that is dead, with empty stores, to be ended by sim_node_release.
void sim_node_init(struct sim_node *node, struct cluster_sim *cluster, unsigned index);
void sim_node_release(struct sim_node *node);

// Starts a dead node's process over its stores. False when its stores do not let it start (they
// cannot be read). Stores that were lost before the node was ever a member are replaced.
bool sim_node_start(struct sim_node *node);

// Ends the process of a node that is not dead.
void sim_node_crash(struct sim_node *node);

// Asks a running node to end in good order; it is dead once others have taken over.
void sim_node_shut_down(struct sim_node *node);

// As a machine that loses power: like a crash, and its clock begins anew; a steady store may lose
// what it had reported since its last sync, unless it is lucky.
void sim_node_lose_power(struct sim_node *node, bool lucky);

// Stops the process of a running node, and continues that of a stopped one.
void sim_node_stop(struct sim_node *node);
void sim_node_continue(struct sim_node *node);

// Sets how long a cache miss takes in the node's current process.
void sim_node_set_fetch_delay(struct sim_node *node, const struct delay *delay);

// Ends the turn of a running node whose host was called directly, as the HTTP server does.
void sim_node_after_call(struct sim_node *node);

// Tells a running node that its data store has a write stall, and that the flush has advanced.
void sim_node_report_stall(struct sim_node *node);

// A request to a node, as host_request. Borrowed for the call.
void sim_node_request(struct sim_node *node, const struct request *request, host_reply *reply,
                      void *context);

// Replaces the stores of a dead node, and leaves `copy` empty.
void sim_node_put_back(struct sim_node *node, struct disk_copy *copy);

// The time of day by its machine's clock, dead or not.
uint64_t sim_node_wall_ms(const struct sim_node *node);

// All zero while the node is dead.
struct node_status sim_node_status(const struct sim_node *node);

#endif
