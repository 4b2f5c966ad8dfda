// Follows the change feeds of other primaries, for tracked keys that this node does not store. Like
// an HTTP watch, it polls each primary (core/strong/listing/feed_page.h).
#ifndef BRUSIO_FRONT_RESP_PUBSUB_REMOTE_FEEDS_H
#define BRUSIO_FRONT_RESP_PUBSUB_REMOTE_FEEDS_H

#include "core/strong/replication/commits.h"
#include "front/resp/connection/resp.h"

// The owner sets the callbacks and initializes the list.
struct remote_feeds {
    void (*on_commit)(struct resp *resp, const struct commit *commit);
    void (*on_gap)(struct resp *resp); // a feed has ended, and commits may be missing
    struct list all;
    bool is_due; // remote_feeds_poll should be called at once
};

// Returns whether every later commit of the slot is reported. If not, starts to follow its primary.
bool remote_feeds_cover(struct remote_feeds *feeds, struct resp *resp, uint32_t keyspace,
                        uint16_t slot);
// Asks the primaries for their next commits. Call it periodically and for each new cluster map.
void remote_feeds_poll(struct remote_feeds *feeds);
// Stops following, without a call of `on_gap`.
void remote_feeds_close(struct remote_feeds *feeds);

#endif
