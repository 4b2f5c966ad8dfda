// The digest of each slot, which says what the store should contain (rule 60).
//
// A digest is the sum of the hashes of the names and versions of the slot's live records. It covers
// records of all kinds, including those that have expired or that FLUSHDB hides.
//
// Invariants
//  1. Every write changes the digest in the same store batch, except the write of a repair. On an
//     intact disk, the digest therefore equals the sum over the stored records.
//  2. A digest that was computed from the stored records is *unconfirmed* until another replica has
//     the same one.
//  3. A follower that cannot read the version that a write replaces takes the primary's digest
//     (replication/batch_digests.h).
#ifndef BRUSIO_CORE_STRONG_STORAGE_DIGESTS_H
#define BRUSIO_CORE_STRONG_STORAGE_DIGESTS_H

#include "base/list.h"
#include "core/strong/storage/local_node.h"
#include "core/strong/storage/slot_health.h"
#include "wire/slot_set.h"

// The number of notes in which a keyspace's digests are stored at most (digest_notes.h).
#define DIGEST_NOTES (SLOTS / 32u)

// Below the counter of every write, but not 0, which means unknown.
#define NEWEST_CAUGHT_UP 1u

struct storage;

// The digests of one keyspace.
struct digests {
    struct list link;
    uint32_t keyspace;

    // These fields are stored.
    uint64_t sums[SLOTS];
    int64_t sizes[SLOTS]; // slot_sizes.h
    // The counter of the newest version that was written to each slot (rule 28). It is 0 if that is
    // unknown, and NEWEST_CAUGHT_UP if no write has followed the slot's catch-up.
    uint64_t newest[SLOTS];
    uint64_t newest_max;
    unsigned built;      // the slots from this one on have no digest yet
    uint64_t generation; // of the newest cluster map
    struct slot_set unconfirmed;
    struct slot_states health; // after a restart, every damaged slot is SLOT_REPAIRING

    uint64_t total_bytes; // the sum of the positive `sizes`, which digests_set_size maintains

    // The work queues.
    struct slot_set to_check;   // slot_check.h
    struct slot_set to_compare; // repair/comparison.h
    struct slot_set to_retry;   // stalled slots that are due for another repair

    // The state of the notes.
    bool is_changed;
    struct slot_set changed;
    uint64_t sequence;
    unsigned next_note;
    bool has_note[DIGEST_NOTES];
};

// Returns a record's term of the sum. `name_hash` is hash64 of its store key, with the seed 0.
uint64_t digest_term(uint64_t name_hash, struct stamp version);

// Return borrowed pointers, or NULL. digests_next returns the first keyspace's for NULL.
struct digests *digests_find(const struct storage *storage, uint32_t keyspace);
struct digests *digests_next(const struct storage *storage, const struct digests *digests);

struct digests *digests_add(struct storage *storage, uint32_t keyspace);
void digests_release(struct storage *storage);

// Must be called before anything is written under a new cluster map.
void digests_on_map(struct storage *storage);

// The size of a damaged slot can be negative until the slot is repaired. It then counts as 0.
static inline uint64_t digests_slot_bytes(const struct digests *digests, unsigned slot)
{
    return digests->sizes[slot] > 0 ? (uint64_t)digests->sizes[slot] : 0;
}

static inline void digests_set_size(struct digests *digests, unsigned slot, int64_t size)
{
    digests->total_bytes -= digests_slot_bytes(digests, slot);
    digests->sizes[slot] = size;
    digests->total_bytes += digests_slot_bytes(digests, slot);
}

// Marks a slot's stored fields as changed.
static inline void digests_touch(struct digests *digests, unsigned slot)
{
    slot_set_add(&digests->changed, slot);
    digests->is_changed = true;
}

// Returns whether `newest` is valid for the slot. That of an empty slot can be 0.
static inline bool digests_know_newest(const struct digests *digests, unsigned slot)
{
    return digests->newest[slot] != 0 || (slot < digests->built && digests->sums[slot] == 0);
}

// Call this before a write of `version` changes the slot's sum. A version of the current `epoch` is
// above all stored ones.
static inline void digests_note_write(struct digests *digests, unsigned slot, struct stamp version,
                                      uint64_t epoch)
{
    if (version.counter > digests->newest[slot] &&
        (digests_know_newest(digests, slot) || stamp_epoch(version) == epoch))
        digests->newest[slot] = version.counter;
    if (version.counter > digests->newest_max)
        digests->newest_max = version.counter;
}

// Call this when a catch-up has given the slot all writes up to `version`, which prefix.h stores.
void digests_note_catch_up(struct digests *digests, unsigned slot, struct stamp version);

// Returns whether the slot's sum is confirmed, and describes its records as far as this node knows.
static inline bool digests_are_certain(const struct digests *digests, unsigned slot)
{
    return slot < digests->built && !slot_set_has(&digests->unconfirmed, slot) &&
           !slot_set_has(&digests->health.damaged, slot);
}

void digests_confirm(struct digests *digests, const struct slot_set *slots);
void digests_unconfirm(struct digests *digests, unsigned slot);

// Returns the width of the groups with which a comparison of these slots begins.
static inline uint64_t digests_coarse_width(const struct slot_set *slots)
{
    enum { GROUPS_MAX = 128 };
    return slot_set_count(slots) / GROUPS_MAX + 1;
}

// Appends one sum for every `width` consecutive members of `slots`.
void digests_encode_groups(const struct digests *digests, const struct slot_set *slots,
                           uint64_t width, struct buf *out);

// Sets `out` to the members of the groups whose sums differ from another replica's `sums`.
void digests_find_differing(const struct digests *digests, const struct slot_set *slots,
                            uint64_t width, struct slice sums, struct slot_set *out);

#endif
