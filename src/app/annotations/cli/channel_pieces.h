// A channel of annotations on its way from a server, and to one: both take it in pieces.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_CHANNEL_PIECES_H
#define BRUSIO_APP_ANNOTATIONS_CLI_CHANNEL_PIECES_H

#include "cli/client/client.h"

// Gives the whole channel as one collection, whose items say what proves them.
WARN_UNUSED enum err channel_fetch(struct client *client, const char *channel, json_t **document,
                                   struct errmsg *detail);

// What becomes of items that a server is sent, as it counts them.
enum channel_sum {
    CHANNEL_ITEMS,
    CHANNEL_CREATED,
    CHANNEL_REPLACED,
    CHANNEL_UNCHANGED,
    CHANNEL_FOREIGN,
    CHANNEL_UNPROVEN,
    CHANNEL_SUMS
};
extern const char *const channel_sum_names[CHANNEL_SUMS];

// Sends items to a channel (NULL: each to its own), and adds to `sums`.
WARN_UNUSED enum err channel_send(struct client *client, const char *channel, const json_t *items,
                                  long long sums[CHANNEL_SUMS], struct errmsg *detail);

#endif
