// Remembers how many of this node's subscribers have received each committed message record, until
// the publisher's node asks for that number (rule 86). Each operation costs O(1) per record.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_DELIVERIES_H
#define BRUSIO_FRONT_RESP_PUBSUB_DELIVERIES_H

#include "base/list.h"
#include "base/table.h"
#include "model/stamp.h"

struct deliveries {
    struct table by_stamp;
    struct list by_age;
};

void deliveries_init(struct deliveries *deliveries);
void deliveries_release(struct deliveries *deliveries);

void deliveries_add(struct deliveries *deliveries, struct stamp stamp, uint64_t receivers,
                    uint64_t now_us);
// Removes the record with this version. Returns its receivers, or 0 if it is unknown.
uint64_t deliveries_take(struct deliveries *deliveries, struct stamp stamp);
// Forgets old records, whose publishers have probably disconnected. Call it periodically.
void deliveries_expire(struct deliveries *deliveries, uint64_t now_us);

#endif
