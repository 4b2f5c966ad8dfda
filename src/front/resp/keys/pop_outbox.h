// Sends a node's verdicts on pending pops to their primaries, and repeats those that fail.
//
// The verdicts of one round share a request for each slot, or for each keyspace with one primary.
#ifndef BRUSIO_FRONT_RESP_KEYS_POP_OUTBOX_H
#define BRUSIO_FRONT_RESP_KEYS_POP_OUTBOX_H

#include "core/executor/pop_settlement.h"
#include "front/resp/connection/resp.h"

struct pop_report {
    struct pop_ticket ticket;
    uint32_t keyspace;
    enum pop_verdict verdict;
    uint64_t since_us;
};

struct pop_outbox {
    struct buf reports; // the struct pop_report that wait for the next round
    struct list requests;
};

void pop_outbox_init(struct pop_outbox *outbox);
// The replies to its requests may still arrive afterwards.
void pop_outbox_release(struct pop_outbox *outbox);

void pop_outbox_add(struct pop_outbox *outbox, const struct pop_report *report);
// Starts a round.
void pop_outbox_send(struct pop_outbox *outbox, struct resp *resp);
bool pop_outbox_is_empty(const struct pop_outbox *outbox);

// Visits the reports that wait for a round or for a reply. `visit` must not change the outbox.
typedef void pop_report_visit(void *context, const struct pop_report *report);
void pop_outbox_visit(const struct pop_outbox *outbox, pop_report_visit *visit, void *context);

#endif
