// Makes the pub/sub messages of a transaction part of its commit (core/txn/message_record.h).
#ifndef BRUSIO_CORE_COMMAND_PUBLISHED_H
#define BRUSIO_CORE_COMMAND_PUBLISHED_H

#include "core/command/call.h"
#include "core/command/subscribers.h"

// In a result, the text of a message on this channel is the ID of the transaction's message record.
#define PUBLISHED_ID_CHANNEL "__brusio__:committed"
// The channels of keyspace notifications start with this.
#define NOTICE_START "__key"

struct published_message {
    enum topic_kind kind;
    struct slice channel;
    struct slice text;
};

bool published_is_sentinel_channel(struct slice channel);
bool published_is_in_scope(const struct caller *caller, struct slice channel);
// Returns whether every channel that the pattern can match is in the scope.
bool published_is_pattern_in_scope(const struct caller *caller, struct slice pattern);
// Nobody may publish Sentinel's events, because they would send other clients and their tokens to
// an address of the publisher's choice. A scoped token may not imitate keyspace notifications.
bool published_is_allowed(const struct caller *caller, struct slice channel);

// Moves the messages of `call->effects` into the transaction, if it can commit messages. It leaves
// the record's ID for the client's node, and the channels that this node must handle or report.
void published_commit(struct call *call);

// Reads a message of a message record. `out` points into the input. Returns false at the end, or if
// the input is malformed.
bool published_next(struct cursor *in, struct published_message *out);

#endif
