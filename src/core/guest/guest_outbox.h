// The output of the guest protocol: a queue of actions, such as sending a message, that the caller
// performs in order.
//
// An action waits until everything that the node had written when the action was added is durable.
// A member therefore never acknowledges an upload, or passes on an operation, that a crash can
// lose.
#ifndef BRUSIO_CORE_GUEST_GUEST_OUTBOX_H
#define BRUSIO_CORE_GUEST_GUEST_OUTBOX_H

#include "core/guest/guest_local.h"

enum guest_action_kind {
    GUEST_ACTION_CONNECT, // `bytes` is the address of a member
    GUEST_ACTION_CONNECT_GUEST,
    GUEST_ACTION_SEND,
    GUEST_ACTION_CLOSE,
    // The remaining kinds only report an event to the log. `bytes` is a member's address unless
    // stated otherwise.
    GUEST_REPORT_CONNECTED,
    GUEST_REPORT_OFFLINE,    // `bytes` is the last reason why no member could be reached
    GUEST_REPORT_NO_ACCESS,  // the member grants this device no channel
    GUEST_REPORT_OVER_QUOTA, // `bytes` is the channel's name
    GUEST_REPORT_SLOW,       // `bytes` describes a transfer that takes long
    GUEST_REPORT_DELETED,    // `bytes` is the channel's name
    GUEST_REPORT_KEPT,       // `bytes` is the name of a deleted keyspace whose copy stays
    GUEST_REPORT_OUTDATED,   // `bytes` is the host of a guest whose protocol is too old
};

struct guest_action {
    struct list link;
    enum guest_action_kind kind;
    uint64_t connection;
    uint64_t token; // the action waits until the store write with this number is durable
    size_t length;
    char bytes[]; // followed by a NUL
};

struct guest_outbox {
    struct list actions;
    uint64_t added; // the number of actions that have been added
    uint64_t taken;
};

void guest_outbox_init(struct guest_outbox *outbox);
void guest_outbox_release(struct guest_outbox *outbox);

// Queues an action with a copy of `bytes`.
void guest_outbox_add(struct guest_outbox *outbox, struct guest_local *local,
                      enum guest_action_kind kind, uint64_t connection, struct slice bytes);

// Removes and returns the first action if the store writes that it waits for are durable, that is,
// if its `token` is at most `durable`. Otherwise returns NULL. The caller frees the action.
struct guest_action *guest_outbox_take(struct guest_outbox *outbox, uint64_t durable);

#endif
