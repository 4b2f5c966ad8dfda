// Receipts are stored replies to writes. They let the node that received a write from a client (the
// gateway) retry it without applying it twice (rule 26).
//
// A receipt is replicated and persisted with the batch that holds its write. Each replica removes
// it independently, once the gateway reports that the request is finished. Removing receipts is
// therefore not a write, and needs neither a primary nor the other replicas.
//
// Invariants
//  1. Every in-sync replica has the receipt of every committed write whose gateway still waits.
//  2. A request is never executed after this node has learned that it is finished.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_RECEIPTS_H
#define BRUSIO_CORE_STRONG_REPLICATION_RECEIPTS_H

#include "core/map/agreement.h"
#include "core/strong/replication/intents.h"

struct receipt_data {
    struct gateway gateway;
    uint64_t number;
    uint32_t keyspace;
    uint16_t slot;
    struct slice slots; // all slots of the request, if it has several (model/slot_list.h)
    struct slice reply; // the output of reply_encode
};

struct receipt {
    struct table_node node;
    // In a shard's `receipts` list, which is ordered by batch, or in the `unplaced` list.
    struct list link;
    struct list gateway_link;
    struct receipt_note *note; // the store entry that holds this reply; NULL if not persisted
    uint64_t batch;
    uint64_t epoch; // the epoch in which this process received the reply; 0 after a restart
    struct receipt_data data;
    uint8_t bytes[];
};

// Above this total, a node keeps receipts without their large replies. Such a write is still not
// executed twice, but its retry is answered with ERR_UNKNOWN. The limit ensures that all receipts
// fit into one message or store entry.
#define RECEIPTS_BYTES_MAX (128u << 20)

struct receipts {
    size_t bytes; // the total size of the replies
    size_t bytes_max;
    struct table table;
    struct list gateways;
    struct list unplaced;
    // When to ask the nodes that sent the writes which replies they still need. 0 if not scheduled.
    uint64_t ask_us;
};

void receipts_init(struct receipts *receipts);
void receipts_release(struct receipts *receipts);

// Returns the receipt in `slot` of write `number` of the forwarding node `gateway`, or NULL.
const struct receipt *receipts_find(const struct receipts *receipts, struct gateway gateway,
                                    uint64_t number, uint16_t slot);

// Finds the receipt of an earlier attempt of the request. Returns ERR_NOT_FOUND if there is none,
// and ERR_UNKNOWN if only some of the request's slots have one. `out` is borrowed.
WARN_UNUSED enum err receipts_look_up(const struct receipts *receipts,
                                      const struct request *request, const struct receipt **out);

// Returns whether the node that forwarded the request (the gateway) has reported that it no longer
// waits for the reply.
bool receipts_is_finished(const struct receipts *receipts, struct gateway gateway, uint64_t number);

// Saves a copy of a write's reply at the end of `list`. Returns NULL if the reply is already saved
// or its request is finished.
struct receipt *receipts_add(struct receipts *receipts, struct list *list,
                             const struct receipt_data *data);

// Writes the saved replies in `list`, from `first` on, to the store as one entry. Replies to this
// process's own requests are skipped, because those requests are not retried after a restart.
void receipts_persist(struct intents *intents, struct effects *effects, struct gateway self,
                      struct list *list, struct list *first);

// Removes the saved replies in `dropped`. Rewrites the remaining ones in the store, so that a
// restart does not bring the dropped ones back.
void receipts_drop(struct receipts *receipts, struct intents *intents, struct effects *effects,
                   struct list *dropped);

// Restores saved replies from the store at startup. This is a callback for intents_load, and
// `context` is the struct receipts.
WARN_UNUSED enum err receipts_load(void *context, struct stored_note note, struct slice bytes);

// Removes the saved replies for nodes that have restarted or left the cluster, because those nodes
// will not retry their requests. Divides each unplaced receipt whose slots no longer form one shard
// into a receipt for each slot (rule 72).
void receipts_on_map(struct receipts *receipts, struct effects *effects,
                     const struct cluster_map *map);

// Periodically asks each node for which replies are saved here which of its requests are still
// open. The replies to all other requests can then be removed.
void receipts_tick(struct receipts *receipts, struct effects *effects,
                   const struct agreement *agreement);
void receipts_on_report(struct receipts *receipts, struct effects *effects, struct gateway gateway,
                        const struct message_requests_open *report);

void receipt_encode(struct buf *out, const struct receipt_data *data);
// Decodes a saved reply. Returns false if it is malformed. `out` points into the input.
bool receipt_decode(struct cursor *in, struct receipt_data *out);

#endif
