// Receipts: the stored replies that let a gateway retry a write without applying it twice (rule
// 26).
//
// A receipt is replicated and persisted with the batch that holds its write. Each replica removes
// it independently, once the gateway reports that the request is finished. Removing receipts is
// therefore not a write, and needs neither a primary nor the other replicas.
//
// Invariants
//  1. Every in-sync replica has the receipt of every committed write whose gateway still waits.
//  2. A request is never executed after this node has learned that it is finished.
#ifndef BRUSIO_CORE_STRONG_RECEIPTS_H
#define BRUSIO_CORE_STRONG_RECEIPTS_H

#include "core/map/agreement.h"
#include "core/strong/intents.h"

struct receipt_data {
    struct gateway gateway;
    uint64_t number;
    uint32_t keyspace;
    uint16_t slot;
    struct slice reply; // the output of reply_encode
};

struct receipt {
    struct table_node node;
    struct list link; // in a shard's `receipts`, ordered by batch, or in `unplaced`
    struct list gateway_link;
    struct receipt_note *note; // NULL if the receipt is not persisted
    uint64_t batch;
    uint64_t epoch; // in which this process received it; 0 after a restart
    struct receipt_data data;
    uint8_t bytes[];
};

struct receipts {
    struct table table;
    struct list gateways;
    struct list unplaced;
    uint64_t ask_us; // when to ask the gateways next; 0 if no question is scheduled
};

void receipts_init(struct receipts *receipts);
void receipts_release(struct receipts *receipts);

// Returns NULL if there is no such receipt.
const struct receipt *receipts_find(const struct receipts *receipts, struct gateway gateway,
                                    uint64_t number);

// Returns whether the gateway has reported the request as finished.
bool receipts_is_finished(const struct receipts *receipts, struct gateway gateway, uint64_t number);

// Adds a copy to the end of `list`. Returns NULL if the receipt is known or no longer needed.
struct receipt *receipts_add(struct receipts *receipts, struct list *list,
                             const struct receipt_data *data);

// Writes one note with the receipts of `list` from `first` on. The receipts of this process's own
// requests are skipped, because a restart ends those requests.
void receipts_persist(struct intents *intents, struct effects *effects, struct gateway self,
                      struct list *list, struct list *first);

// Removes the receipts in `dropped`, and rewrites the notes so that a restart does not revive them.
void receipts_drop(struct receipts *receipts, struct intents *intents, struct effects *effects,
                   struct list *dropped);

// The intents_visit function that restores receipts at startup. Its context is the struct receipts.
bool receipts_load(void *context, struct stored_note note, struct slice bytes);

// Removes the receipts of processes that the cluster map no longer lists.
void receipts_on_map(struct receipts *receipts, struct effects *effects,
                     const struct cluster_map *map);

// Periodically asks the gateways that have receipts here which of their requests are open.
void receipts_tick(struct receipts *receipts, struct effects *effects,
                   const struct agreement *agreement);
void receipts_on_report(struct receipts *receipts, struct effects *effects, struct gateway gateway,
                        const struct message_requests_open *report);

void receipt_encode(struct buf *out, const struct receipt_data *data);
// The result points into the input.
bool receipt_decode(struct cursor *in, struct receipt_data *out);

#endif
