// The primaries that a watch polls under consistent hashing (core/strong/feed_page.h), and the
// watch's position in each primary's change feed.
//
// The positions are valid for one layout, in which the primaries and their processes stay the same.
// An event id has the form "<cluster>.<layout>-<position>.<position>...", so every node accepts it.
#ifndef BRUSIO_FRONT_HTTP_KEYS_WATCH_SOURCES_H
#define BRUSIO_FRONT_HTTP_KEYS_WATCH_SOURCES_H

#include "model/cluster_map.h"

struct watch_source {
    uint16_t slot; // the primary's first slot, by which requests are routed
    uint64_t position;
};

struct watch_sources {
    uint64_t cluster;
    uint64_t layout;
    unsigned count;
    struct watch_source all[NODES_MAX + 1]; // slots without a primary count as one source
};

// Finds the keyspace's primaries, and sets each position to FEED_NEWEST.
void watch_sources_find(struct watch_sources *sources, const struct cluster_map *map,
                        const struct map_keyspace *keyspace);

// Appends the "id:" line of an event.
void watch_sources_append_id(struct buf *out, const struct watch_sources *sources);

// Takes the positions from an event id. Returns false, and changes nothing, if the id is malformed
// or comes from another cluster or layout.
bool watch_sources_resume(struct watch_sources *sources, struct slice id);

#endif
