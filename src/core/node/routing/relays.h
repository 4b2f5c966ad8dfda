// The table of client requests that this node is handling or has forwarded, in arrival order and
// indexed in three ways.
#ifndef BRUSIO_CORE_NODE_ROUTING_RELAYS_H
#define BRUSIO_CORE_NODE_ROUTING_RELAYS_H

#include "base/list.h"
#include "base/table.h"
#include "model/request.h"

// Size limit of the entries in one reply to a key listing.
#define LIST_BYTES_MAX (4 << 20)

// Every attempt starts in RELAY_WAITING, and its reply leads back there. Only a forwarded request
// may be attempted again without a reply, because messages can be lost.
enum relay_state {
    RELAY_WAITING, // not submitted anywhere; retried at retry_us or on a new cluster map
    RELAY_HERE,    // submitted to the local replica
    RELAY_SENT,    // forwarded to another node
    RELAY_CHANGE   // a requested change of the cluster map
};

// What the client still wants. It only moves down this list.
enum relay_demand {
    DEMAND_RESULT,
    // One member of a write group has cancelled, and others still wait. The request must not run,
    // but its lookups continue until they find the outcome (rule 100).
    DEMAND_OUTCOME,
    // The client has cancelled. It wants the result only if the request has already run.
    DEMAND_CANCELLED,
    // The same, because the process has paused since it received this write (rule 37).
    DEMAND_OUTDATED
};

struct relay {
    struct table_node node;
    struct table_node origin_node;
    struct table_node number_node;
    struct list link; // links the request into `relays->all`, oldest first
    uint64_t id;
    uint64_t origin_peer; // store id of the forwarding node; 0 for a local client
    uint64_t origin_id;   // the local client's handle, or the forwarding node's request id
    uint64_t since_us;
    uint64_t wait_end_us; // when a blocking command stops waiting; not after `since_us` for others
    uint64_t retry_us;    // when to retry, or to poll the primary about a large write
    enum relay_state state; // changed only by relay_move
    enum relay_demand demand;
    node_id sent_to;
    uint64_t sent_incarnation;   // of `sent_to`
    bool was_holder_up;          // the map listed `sent_to` as up when the request was sent
    node_id undecided_at;        // the last primary that replied ERR_UNDECIDED
    unsigned crashes;            // of the primaries that had this write
    unsigned late_confirmations; // those after `wait_end_us`
    bool for_primary;            // a replica could not serve this read, so it goes to the primary
    // this node is repairing its copy, so the next attempt goes to another replica
    bool avoids_self;
    uint64_t sent_sequence; // sequence number of the FORWARD message
    uint64_t heard_us;      // when the primary last confirmed that it has the request
    // cluster map epoch of the last attempt; 0 once that attempt is answered
    uint64_t sent_epoch;
    struct buf entries; // the entries of a key listing collected so far
    struct buf cursor_key;
    struct split_write *split; // owned; NULL unless the request has become a probe
    struct request request;    // its slices point into `bytes`, `cursor_key` and `split`
    _Alignas(max_align_t) uint8_t bytes[];
};

struct relays {
    struct table by_id;
    // Forwarded requests by their gateway's request id, and local requests by their tag.
    struct table by_origin;
    struct table by_number; // forwarded writes by their identity (rule 26)
    struct list all;        // all requests (struct relay), oldest first
    size_t change_count;    // requests of the kind REQUEST_CHANGE
    uint64_t next_id;
};

// Changes the state, and aborts if that transition is illegal.
void relay_move(struct relay *relay, enum relay_state to);

void relays_init(struct relays *relays, uint64_t first_id);
void relays_release(struct relays *relays);

// Adds a copy of the request, including the bytes that its slices point to.
struct relay *relays_add(struct relays *relays, uint64_t now_us, uint64_t origin_peer,
                         uint64_t origin_id, const struct request *request);
struct relay *relays_find(const struct relays *relays, uint64_t id);
// Finds a request that `peer` has forwarded under this id. If `peer` is 0, `id` is the tag of a
// local client's request.
struct relay *relays_find_origin(const struct relays *relays, uint64_t peer, uint64_t id);
// Finds a write that another gateway has forwarded.
struct relay *relays_find_write(const struct relays *relays, const struct write_identity *identity);
void relays_set_origin_id(struct relays *relays, struct relay *relay, uint64_t origin_id);
void relays_renew_id(struct relays *relays, struct relay *relay);
void relays_remove(struct relays *relays, struct relay *relay);

#endif
