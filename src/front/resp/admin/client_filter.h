// Lists, closes or unblocks the connections to this node that match a filter. Filters are encoded,
// so that other nodes can apply them to their own connections (broker.h).
//
// An admin token can control every connection. Any other token can control only the connections
// that have logged in with that token, and a scoped token also sees only those.
#ifndef BRUSIO_FRONT_RESP_ADMIN_CLIENT_FILTER_H
#define BRUSIO_FRONT_RESP_ADMIN_CLIENT_FILTER_H

#include "front/resp/connection/client.h"

// The numbers of both enums are sent between nodes.
enum filter_action { ACTION_LIST, ACTION_KILL, ACTION_UNBLOCK, ACTION_UNBLOCK_WITH_ERROR };
enum client_type { TYPE_ANY, TYPE_NORMAL, TYPE_PUBSUB, TYPE_REPLICATION };

// A connection must match all fields. A field that is 0, or a slice with a NULL pointer, matches
// any connection. The slices are borrowed.
struct client_filter {
    enum filter_action action;
    enum client_type type;
    uint64_t min_age_s;
    uint64_t skipped_id;
    struct slice ids; // 8 bytes each, big-endian and sorted
    struct slice address;
    struct slice local_address;
    struct slice user;
    bool marks_anonymous; // only for client_filter_report, and not encoded
    // These two fields are set by client_filter_restrict.
    uint64_t caller_id;
    struct slice owner; // the name of the token with which the connection must have logged in
};

// Sorts a list of at least one id, as `ids` requires.
void client_filter_sort_ids(struct buf *ids);

// Restricts the filter to the connections that the caller's token may see or control.
void client_filter_restrict(struct client_filter *filter, const struct client *caller);

void client_filter_encode(struct buf *out, const struct client_filter *filter);
// Returns false if the filter is malformed. The slices of `out` point into `encoded`.
bool client_filter_decode(struct slice encoded, struct client_filter *out);

// Applies an encoded filter. Appends the lines of CLIENT LIST to `answer` for ACTION_LIST, and
// otherwise the number of affected connections as a varint. Ignores a malformed filter.
// Only a filter without `ids` examines all connections.
void client_filter_apply(struct resp *resp, struct slice encoded, struct buf *answer);

// Like client_filter_apply, for the web page. A line also has the field "token=none" if the
// connection has not logged in, which CLIENT LIST shows as the user "default".
void client_filter_report(struct resp *resp, struct slice encoded, struct buf *answer);

bool client_filter_may_control(const struct client *caller, const struct client *other);

// Appends the connection's line of CLIENT LIST.
void client_filter_describe(struct buf *out, const struct client *client);

#endif
