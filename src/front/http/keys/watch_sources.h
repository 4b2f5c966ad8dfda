// The primaries that a watch polls under consistent hashing (core/strong/listing/feed_page.h), and
// the watch's position in each primary's change feed.
//
// The positions are valid only while the keyspace's layout stays the same, that is, while no
// primary changes or restarts. An event ID has the form
// "<cluster>.<layout>-<position>.<position>...", so a client can resume with it on any node.
#ifndef BRUSIO_FRONT_HTTP_KEYS_WATCH_SOURCES_H
#define BRUSIO_FRONT_HTTP_KEYS_WATCH_SOURCES_H

#include "model/cluster_map.h"

struct watch_source {
    // The first hash slot of this primary; polls for that slot are routed to the primary.
    uint16_t slot;
    uint64_t position;
};

struct watch_sources {
    uint64_t cluster;
    uint64_t layout;
    unsigned count;
    // One per primary, plus one for all hash slots that have no primary.
    struct watch_source all[NODES_MAX + 1];
};

// Finds the keyspace's primaries, and sets the watch to start at the newest position of each
// primary's change feed.
void watch_sources_find(struct watch_sources *sources, const struct cluster_map *map,
                        const struct map_keyspace *keyspace);

// Appends the "id:" line of an event.
void watch_sources_append_id(struct buf *out, const struct watch_sources *sources);

// Restores the watch's change feed positions from the last event ID that a reconnecting client
// received. Returns false, and changes nothing, if the ID is malformed, comes from another cluster,
// or was issued before a primary changed or restarted.
bool watch_sources_resume(struct watch_sources *sources, struct slice id);

#endif
