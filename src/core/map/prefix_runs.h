// One replica's prefixes of the slots of a keyspace (rule 28), and their encoding.
//
// Consecutive slots with equal prefixes form a run, so an empty keyspace costs a few bytes, and a
// full one about 20 bytes per slot.
#ifndef BRUSIO_CORE_MAP_PREFIX_RUNS_H
#define BRUSIO_CORE_MAP_PREFIX_RUNS_H

#include "model/slot.h"
#include "model/stamp.h"

struct prefix {
    struct stamp greatest; // the slot has exactly the writes up to this version
    uint64_t digest;       // valid if `has_digest`
    bool exists;           // false if the copy may have gaps; all other fields are then zero
    bool is_intact;        // the store has everything that it has synced (rule 83)
    uint8_t lag_limit;     // valid if `is_intact`
    bool has_digest;
    // `greatest` was noted by a catch-up, and may be above the newest write to this slot.
    bool is_estimate;
};

struct prefix_run {
    struct prefix prefix;
    unsigned end; // the slot after the last one
};

// The runs cover the slots from 0 without gaps. A zeroed struct is empty.
struct prefix_runs {
    struct prefix_run *runs; // owned
    unsigned count;
    unsigned capacity;
};

void prefix_runs_release(struct prefix_runs *runs);

// Returns the first slot that the runs do not cover.
static inline unsigned prefix_runs_end(const struct prefix_runs *runs)
{
    return runs->count > 0 ? runs->runs[runs->count - 1].end : 0;
}

void prefix_runs_append(struct prefix_runs *runs, const struct prefix *prefix, unsigned slots);

// Returns the run of a slot, which is borrowed, or NULL if the runs end before it.
const struct prefix_run *prefix_runs_find(const struct prefix_runs *runs, unsigned slot);

// The encoding of SLOT_PREFIXES, which covers all slots. A failed decoding changes nothing.
void prefix_runs_encode(struct buf *out, const struct prefix_runs *runs);
WARN_UNUSED enum err prefix_runs_decode(struct slice bytes, struct prefix_runs *out);

#endif
