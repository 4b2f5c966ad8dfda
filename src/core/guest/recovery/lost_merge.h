// Merges the devices' lists of lost decisions, and compares them with a replica (rule R45).
//
// Each list describes one moment of the same history. A device that had seen a decision but does
// not list it has also seen a later one, so no clock is needed. Each step visits every list once,
// and once more for each listed value that differs from the chosen one.
//
// The lists of a damaged replica have the devices' copies of its lost keys (rule R51). They change
// no other key.
//
// This module writes nothing. A result that has been applied does not appear again.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_LOST_MERGE_H
#define BRUSIO_CORE_GUEST_RECOVERY_LOST_MERGE_H

#include "core/gossip/replica.h"
#include "core/guest/recovery/lost_list.h"

#define LOST_MERGE_BYTES_MAX (2 * LOST_LIST_BYTES_MAX)

struct lost_source {
    uint64_t device;
    uint32_t person;
    struct knowledge seen;
    bool is_behind; // it lacks a stable decision of the damaged replica
    struct cursor rest;
    bool has_next;
    struct lost_decision next;
    // What the list says about the subject of the last step.
    bool has_claim;
    struct lost_decision claim;
    bool is_overruled;
};

struct lost_merge {
    struct buf lists;
    struct lost_source *sources; // owned
    uint32_t count;
    uint64_t damage;  // that the lists are for (lost_store.h), or 0
    struct slice key; // of the last step
};

struct lost_step {
    enum {
        LOST_KEEP,         // the replica stays as it is
        LOST_PUT_VALUE,    // the decision becomes the key's final value
        LOST_DELETE_VALUE, // the key's final value is deleted
        LOST_PUT_RECORD    // an outcome or a rejected value is stored
    } action;
    struct lost_decision decision; // borrows from the merge
    uint64_t device;               // the source of a change
    bool is_disputed;              // a source `is_overruled`
};

// Copies the replica's lists. The caller releases `merge`, also after an error.
WARN_UNUSED enum err lost_merge_open(struct lost_merge *merge, const struct gossip *gossip,
                                     const struct replica *replica);
void lost_merge_release(struct lost_merge *merge);

// Examines the next key or record. Returns ERR_NOT_FOUND after the last one.
WARN_UNUSED enum err lost_merge_next(struct lost_merge *merge, struct space *space,
                                     struct lost_step *out);
// Replaces that function if the lists are discarded. Its steps store only the outcomes and values
// of writes that the caller then rejects. Nobody has approved the lists, so each counts only for
// the writes of its own device.
WARN_UNUSED enum err lost_merge_next_discarded(struct lost_merge *merge, struct space *space,
                                               struct lost_step *out);

#endif
