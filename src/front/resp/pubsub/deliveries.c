#include "front/resp/pubsub/deliveries.h"

#include "base/check.h"

#include <stdlib.h>

enum { DELIVERIES_MAX = 1 << 17, KEPT_US = 60 * 1000 * 1000 };

struct pending_delivery {
    struct table_node node; // must be the first member
    struct list by_age;
    struct stamp stamp;
    uint64_t receivers;
    uint64_t expiry_us;
};

void deliveries_init(struct deliveries *deliveries)
{
    table_init(&deliveries->by_stamp);
    list_init(&deliveries->by_age);
}

void deliveries_release(struct deliveries *deliveries)
{
    deliveries_expire(deliveries, UINT64_MAX);
    table_release(&deliveries->by_stamp);
}

static void forget(struct deliveries *deliveries, struct pending_delivery *delivery)
{
    table_remove(&deliveries->by_stamp, &delivery->node);
    list_remove(&delivery->by_age);
    free(delivery);
}

void deliveries_add(struct deliveries *deliveries, struct stamp stamp, uint64_t receivers,
                    uint64_t now_us)
{
    if (receivers == 0)
        return;
    struct pending_delivery *delivery = memory_new(sizeof *delivery);
    *delivery = (struct pending_delivery){
        .stamp = stamp, .receivers = receivers, .expiry_us = now_us + KEPT_US};
    table_add(&deliveries->by_stamp, &delivery->node, table_hash_number(stamp.counter));
    list_append(&deliveries->by_age, &delivery->by_age);
    if (deliveries->by_stamp.count > DELIVERIES_MAX)
        forget(deliveries, LIST_ITEM(deliveries->by_age.next, struct pending_delivery, by_age));
}

static bool has_stamp(const struct table_node *node, const void *stamp)
{
    const struct pending_delivery *delivery = (const void *)node;
    return stamp_compare(delivery->stamp, *(const struct stamp *)stamp) == 0;
}

uint64_t deliveries_take(struct deliveries *deliveries, struct stamp stamp)
{
    struct pending_delivery *delivery = (void *)table_find(
        &deliveries->by_stamp, table_hash_number(stamp.counter), has_stamp, &stamp);
    if (delivery == NULL)
        return 0;
    uint64_t receivers = delivery->receivers;
    forget(deliveries, delivery);
    return receivers;
}

void deliveries_expire(struct deliveries *deliveries, uint64_t now_us)
{
    for (struct list *at = deliveries->by_age.next, *next; at != &deliveries->by_age; at = next) {
        struct pending_delivery *delivery = LIST_ITEM(at, struct pending_delivery, by_age);
        if (delivery->expiry_us > now_us)
            return;
        next = at->next;
        forget(deliveries, delivery);
    }
}
