// Limits what one person's devices can upload to one channel (rule R27).
//
// The limits apply to the operations whose writer ID (origin) belongs to the person. Each receiver
// checks only its own replica. With concurrent uploads to N members, a person can therefore store
// up to N times a limit.
#ifndef BRUSIO_CORE_GUEST_GUEST_QUOTA_H
#define BRUSIO_CORE_GUEST_GUEST_QUOTA_H

#include "base/table.h"
#include "core/space/space.h"

// The highest sequence number that a guest may give an operation. It bounds the encoded size of a
// range of sequence numbers in a version vector.
#define GUEST_SEQUENCE_MAX UINT32_MAX
#define GUEST_USAGES_MAX 1024u
// The approximate size of a signed operation without its value and causal context.
#define GUEST_HEADER_BYTES 200u

struct guest_limits {
    // Limits on the number and total size of one person's stored operations. Deletes may use twice
    // as much, so that a person who has reached a limit can still delete notes.
    uint64_t operations;
    uint64_t bytes;
    uint32_t headers_per_key;
    uint32_t origins;
    uint32_t intervals;         // one person's sequence number ranges in the version vector
    uint32_t channel_intervals; // the same ranges, for all persons together
    bool repairs_eagerly;       // for the simulator: unsent writes also count as a difference
};

struct guest_limits guest_limits_default(void);

// How much one person stores in one channel.
struct guest_usage {
    uint64_t space;
    uint32_t person;
    uint64_t expires_us; // when these cached totals must be recounted from the store
    uint64_t operations;
    uint64_t bytes;
};

// What this process has signed again for one person in one channel (guest_copy.h).
struct guest_copies {
    struct table_node link; // must be first
    uint64_t space;
    struct signing_key author;
    uint64_t bytes;
    uint32_t operations;
    uint32_t origins;
};

struct guest_quotas {
    struct guest_limits limits;
    uint64_t hash_seed;
    struct guest_usage usages[GUEST_USAGES_MAX]; // a direct-mapped cache
    struct table copies;                         // owns its struct guest_copies
};

void guest_quotas_release(struct guest_quotas *quotas);

// The quota usage of one person during one upload. It is valid only while the current event is
// processed.
struct guest_quota {
    const struct guest_limits *limits;
    struct space *space;
    struct guest_usage *usage;
    uint64_t origins;
    uint64_t intervals;
    uint64_t channel_intervals;
};

struct guest_quota guest_quota_begin(struct guest_quotas *quotas, struct space *space,
                                     uint32_t person, uint64_t now_us);

// Returns whether the operation fits within the person's quota, and if so adds it to the usage. The
// operation's writer ID (origin) must belong to the person, and the replica must not have the
// operation yet.
bool guest_quota_charge(struct guest_quota *quota, const struct operation *operation,
                        enum operation_form form);

// Checks only the limit on the headers of the operation's key, and charges nothing.
bool guest_quota_key_has_room(const struct guest_quota *quota, const struct operation *operation,
                              enum operation_form form);

// Returns whether the person's quota allows adding the operation IDs in `claim` to the version
// vector.
bool guest_quota_allows_claim(const struct guest_quota *quota, const struct knowledge *claim);

// Like guest_quota_charge, for an operation that a member copies under its own origin. Such copies
// are not in the person's range, so they have a second quota, which lasts until the process exits.
bool guest_quota_charge_copy(struct guest_quotas *quotas, struct space *space,
                             const struct operation *operation);

// Returns the usage of that second quota, borrowed from `quotas`. The caller counts the origins.
struct guest_copies *guest_quota_copies(struct guest_quotas *quotas, const struct space *space,
                                        const struct signing_key *author);

#endif
