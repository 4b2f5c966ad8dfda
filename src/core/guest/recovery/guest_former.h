// What a guest had of a channel before the cluster was restored or rolled back. It is read from a
// store that was set aside, and is the input of guest_recovery.h.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_FORMER_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_FORMER_H

#include "core/gossip/history.h"
#include "core/guest/guest_local.h"
#include "core/guest/recovery/lost_list.h"

// A current version or a tombstone.
struct guest_former_version {
    uint8_t key[CONTROL_NOTE_BYTES]; // a note's key, or the start of a control record's
    struct dot dot;
    uint64_t counter; // orders the writes of a keyspace; 0 in a channel
    bool is_put;
    bool is_due; // it must be compared with the channel, and offered if the channel lacks it
    bool is_denied;
    uint8_t *operation; // owned; encoded
    size_t operation_bytes;
};

// One former replica: of a channel's notes, or of its control records.
struct guest_former {
    struct list link;
    void *store; // the `context` that guest_formers_load was given
    struct cluster_id cluster;
    uint32_t families[2]; // the keyspaces of notes and of control records in that cluster
    struct buf view;
    uint64_t space;
    uint32_t person; // the guest's; of a keyspace, only that person's writes are loaded
    struct knowledge known;
    struct knowledge horizon;
    struct guest_former_version *versions; // owned; sorted by counter, then by key
    size_t version_count;
    size_t version_capacity;
    bool was_recovered; // by an earlier process; `versions` is then empty
    // The remaining fields are the progress of the recovery.
    uint64_t successor; // the ID of the channel's new replica, once it has been downloaded; else 0
    uint64_t control_revision; // of the control channel when `history` was read
    struct history history;
    struct knowledge seen; // the new replica's operations that have been examined
    size_t next;           // no version before this one is due
    bool is_waiting;       // an OFFER for the versions from `next` to `offer_end` is pending
    size_t offer_end;
    uint32_t offer_count;
    struct dot last_tombstone; // the last one that the recovery has created itself
    uint64_t recovered;        // the number of operations that members have accepted
    bool has_moved;            // the successor has all of the device's own writes
    uint64_t moved_token;      // they are durable with this store write
    bool awaits_resume;        // the successor was paused at its last synchronization
    bool is_ahead;             // it has decisions that its paused successor lacks
    struct lost_upload upload; // of its lost decisions
    bool has_denied;
    bool is_finished; // nothing is due
    enum guest_former_report {
        GUEST_FORMER_UNREPORTED,
        GUEST_FORMER_PARTIAL,
        GUEST_FORMER_COMPLETE,
        GUEST_FORMER_LIST_ANSWERED,
        GUEST_FORMER_RECOVERED
    } report;
    bool must_repeat; // the caller has failed to list its lost decisions
};

struct guest_formers {
    struct list channels;
};

void guest_formers_init(struct guest_formers *formers);
void guest_formers_release(struct guest_formers *formers);

// Returns whether the former channel with this ID still has to be recovered.
typedef bool guest_former_filter(void *context, uint64_t space);

// Copies the channels of a guest's former data store. `store` is not used after the call. After an
// error, the channels that could be read remain in `formers`.
WARN_UNUSED enum err guest_formers_load(struct guest_formers *formers, const struct store *store,
                                        const struct guest_config *config,
                                        guest_former_filter *is_wanted, void *context);

// Returns whether a former replica of `space` had received the operation. `formers` may be NULL.
bool guest_formers_know(const struct guest_formers *formers, uint64_t space, struct dot dot);

// Returns the index of the first version of `key`, or of the first greater key.
size_t guest_former_find(const struct guest_former *former, const uint8_t key[CONTROL_NOTE_BYTES]);

// Inserts a copy of a put or delete as the due version with the index `at`.
void guest_former_insert(struct guest_former *former, size_t at, const struct operation *operation);
// Decodes the version with the index `at`. `out` borrows from `former`.
void guest_former_decode(const struct guest_former *former, size_t at, struct operation *out);

#endif
