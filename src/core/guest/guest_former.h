// What a guest knew about its own notes in a channel before the cluster was restored from a backup.
// It is read from a store that was set aside, and is the input of guest_recovery.h.
#ifndef BRUSIO_CORE_GUEST_GUEST_FORMER_H
#define BRUSIO_CORE_GUEST_GUEST_FORMER_H

#include "core/gossip/control_record.h"
#include "core/guest/guest_local.h"

struct guest_recovery_rules;

// A current version or a tombstone of one of the person's notes.
struct guest_former_version {
    uint8_t key[CONTROL_NOTE_BYTES];
    struct dot dot;
    bool is_put;
    uint8_t *operation; // owned; encoded
    size_t operation_bytes;
};

struct guest_former {
    struct list link;
    struct cluster_id cluster;
    uint32_t family;
    uint64_t space;
    struct knowledge horizon;
    struct guest_former_version *versions; // owned; sorted by key
    size_t version_count;
    // The remaining fields are the progress of the recovery.
    uint64_t successor;    // the restored channel's ID, once it has been downloaded; else 0
    size_t next;           // the first of `versions` that has not been recovered yet
    struct knowledge seen; // the restored channel's operations that have been examined
    uint64_t rewritten;    // the number of notes that were written or deleted again
    bool is_finished;      // all of `versions` are recovered, in store writes up to `token`
    uint64_t token;
    bool is_taken;
};

struct guest_formers {
    const struct guest_recovery_rules *rules; // borrowed
    struct list channels;
};

void guest_formers_init(struct guest_formers *formers, const struct guest_recovery_rules *rules);
void guest_formers_release(struct guest_formers *formers);

// Returns whether the former channel with this ID still has to be recovered.
typedef bool guest_former_filter(void *context, uint64_t space);

// Copies the channels of a guest's former data store. `store` is not used after the call. After an
// error, the channels that could be read remain in `formers`.
WARN_UNUSED enum err guest_formers_load(struct guest_formers *formers, const struct store *store,
                                        const struct guest_config *config,
                                        guest_former_filter *is_wanted, void *context);

// Returns the index of the first version of `key`, or of the first greater key.
size_t guest_former_find(const struct guest_former *former, const uint8_t key[CONTROL_NOTE_BYTES]);

#endif
