// What the cluster has told a running guest peer about its access, as the peer's metrics report it.
#ifndef BRUSIO_PROG_BRUSIO_JOIN_ACCESS_H
#define BRUSIO_PROG_BRUSIO_JOIN_ACCESS_H

#include "cli/client/client.h"

struct join_access {
    bool is_connected;
    bool is_denied; // a member grants the peer no channel
    json_t *lost;   // owned; an array of {"name", "reason"} for the channels that it has lost
};

// Updates `access`, whose `lost` must be an array, from the peer's answer.
void join_access_fetch(struct join_access *access, struct client *client);

// Appends a paragraph for each loss that says what happened and what to do.
void join_access_explain(const struct join_access *access, struct buf *out);

#endif
