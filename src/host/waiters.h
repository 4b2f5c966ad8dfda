// The requests that the host has passed to its node, and that have no reply yet.
//
// A handle identifies one request. It is never valid for a later one that reuses the same entry.
#ifndef BRUSIO_HOST_WAITERS_H
#define BRUSIO_HOST_WAITERS_H

#include "host/host.h"

struct waiter {
    host_reply *reply; // NULL if the entry is free
    void *context;
    uint64_t asked_us;
    enum request_kind kind;
    enum operation_class class; // CLASS_COUNT for a part of an operation
    bool blocks;
};

// A zeroed struct is empty.
struct waiters {
    struct waiter_entry *entries; // owned
    unsigned capacity;
    unsigned count;
    unsigned first_free; // an index plus 1, or 0
};

// Answers the remaining requests with ERR_UNKNOWN.
void waiters_release(struct waiters *waiters);

// Returns false if HOST_REQUESTS_MAX requests are waiting.
bool waiters_add(struct waiters *waiters, const struct waiter *waiter, uint64_t *handle);

// Removes a request, and returns it.
struct waiter waiters_take(struct waiters *waiters, uint64_t handle);

#endif
