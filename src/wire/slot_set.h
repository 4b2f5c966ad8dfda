// A set of slots, and its bytes: runs of (gap, length).
#ifndef BRUSIO_WIRE_SLOT_SET_H
#define BRUSIO_WIRE_SLOT_SET_H

#include "base/buf.h"
#include "model/slot.h"

struct slot_set {
    uint64_t words[SLOTS / 64];
};

static inline bool slot_set_has(const struct slot_set *set, unsigned slot)
{
    return (set->words[slot / 64] >> (slot % 64) & 1) != 0;
}

static inline void slot_set_add(struct slot_set *set, unsigned slot)
{
    set->words[slot / 64] |= UINT64_C(1) << (slot % 64);
}

static inline void slot_set_remove(struct slot_set *set, unsigned slot)
{
    set->words[slot / 64] &= ~(UINT64_C(1) << (slot % 64));
}

void slot_set_clear(struct slot_set *set);
unsigned slot_set_count(const struct slot_set *set);

// The lowest slot of the set that is at least `from`; SLOTS when there is none.
unsigned slot_set_next(const struct slot_set *set, unsigned from);

// Advances `*slot` to slot_set_next, and returns whether there is such a slot.
static inline bool slot_set_find(const struct slot_set *set, unsigned *slot)
{
    *slot = slot_set_next(set, *slot);
    return *slot < SLOTS;
}

static inline void slot_set_put(struct slot_set *set, unsigned slot, bool is_member)
{
    if (is_member)
        slot_set_add(set, slot);
    else
        slot_set_remove(set, slot);
}

// Adds the slots with first <= slot < end.
void slot_set_add_range(struct slot_set *set, unsigned first, unsigned end);
void slot_set_fill(struct slot_set *set);
bool slot_set_is_empty(const struct slot_set *set);
bool slot_set_overlaps(const struct slot_set *set, const struct slot_set *other);
void slot_set_unite(struct slot_set *set, const struct slot_set *other);
void slot_set_intersect(struct slot_set *set, const struct slot_set *other);
void slot_set_subtract(struct slot_set *set, const struct slot_set *other);

void slot_set_encode(struct buf *out, const struct slot_set *set);
// A bad encoding fails the cursor and leaves some set.
void slot_set_decode(struct cursor *in, struct slot_set *out);

#endif
