// Limits what one person's devices can upload to one channel (rule R27).
//
// The limits apply to the operations in the person's origin range. Each receiver checks its own
// replica, so concurrent uploads to several members can exceed a limit by the number of members.
#ifndef BRUSIO_CORE_GUEST_GUEST_QUOTA_H
#define BRUSIO_CORE_GUEST_GUEST_QUOTA_H

#include "core/space/space.h"

// The highest sequence number that a guest may use. It bounds the encoded size of an interval.
#define GUEST_SEQUENCE_MAX UINT32_MAX
#define GUEST_USAGES_MAX 1024u

struct guest_limits {
    // The stored operations and their size. Deletes may use twice as much, so that a person who
    // has reached a limit can still delete notes.
    uint64_t operations;
    uint64_t bytes;
    uint32_t headers_per_key;
    uint32_t origins;
    uint32_t intervals;         // of the person's dots in the version vector K
    uint32_t channel_intervals; // of all persons together
};

struct guest_limits guest_limits_default(void);

// What one person stores in one space.
struct guest_usage {
    uint64_t space;
    uint32_t person;
    uint64_t expires_us; // when the store must be counted again
    uint64_t operations;
    uint64_t bytes;
};

struct guest_quotas {
    struct guest_limits limits;
    uint64_t hash_seed;
    struct guest_usage usages[GUEST_USAGES_MAX]; // a direct-mapped cache
};

// The accounting of one upload. It is valid for one step.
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

// Returns whether the operation fits within the limits, and if so adds it to the usage. The
// operation must be in the person's range, and its dot must not be known yet.
bool guest_quota_charge(struct guest_quota *quota, const struct operation *operation,
                        enum operation_form form);

// Returns whether the person's dots in `claim` may be added to the version vector K.
bool guest_quota_allows_claim(const struct guest_quota *quota, const struct knowledge *claim);

#endif
