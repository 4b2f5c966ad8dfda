#include "wire/slot_set.h"

void slot_set_clear(struct slot_set *set)
{
    memset(set, 0, sizeof *set);
}

// Most sets are sparse or full, and without a POPCNT instruction each count is a call.
unsigned slot_set_count(const struct slot_set *set)
{
    unsigned count = 0;
    for (unsigned i = 0; i < SLOTS / 64; i++) {
        if (set->words[i] == UINT64_MAX)
            count += 64;
        else if (set->words[i] != 0)
            count += (unsigned)__builtin_popcountll(set->words[i]);
    }
    return count;
}

// Returns the lowest slot from `from` on whose membership is `is_member`, or SLOTS.
static unsigned find_slot(const struct slot_set *set, unsigned from, bool is_member)
{
    const uint64_t inversion = is_member ? 0 : UINT64_MAX;
    unsigned word = from / 64;
    if (from >= SLOTS)
        return SLOTS;
    uint64_t bits = (set->words[word] ^ inversion) & UINT64_MAX << (from % 64);
    while (bits == 0 && ++word < SLOTS / 64)
        bits = set->words[word] ^ inversion;
    return bits != 0 ? word * 64 + (unsigned)__builtin_ctzll(bits) : SLOTS;
}

unsigned slot_set_next(const struct slot_set *set, unsigned from)
{
    return find_slot(set, from, true);
}

void slot_set_add_range(struct slot_set *set, unsigned first, unsigned end)
{
    for (; first < end && first % 64 != 0; first++)
        slot_set_add(set, first);
    for (; end > first && end % 64 != 0; end--)
        slot_set_add(set, end - 1);
    if (first < end)
        memset(set->words + first / 64, UINT8_MAX, (end - first) / 8);
}

void slot_set_fill(struct slot_set *set)
{
    memset(set, UINT8_MAX, sizeof *set);
}

bool slot_set_is_empty(const struct slot_set *set)
{
    static const struct slot_set empty;
    return memcmp(set, &empty, sizeof empty) == 0;
}

bool slot_set_overlaps(const struct slot_set *set, const struct slot_set *other)
{
    uint64_t common = 0;
    for (unsigned i = 0; i < SLOTS / 64; i++)
        common |= set->words[i] & other->words[i];
    return common != 0;
}

void slot_set_unite(struct slot_set *set, const struct slot_set *other)
{
    for (unsigned i = 0; i < SLOTS / 64; i++)
        set->words[i] |= other->words[i];
}

void slot_set_intersect(struct slot_set *set, const struct slot_set *other)
{
    for (unsigned i = 0; i < SLOTS / 64; i++)
        set->words[i] &= other->words[i];
}

void slot_set_subtract(struct slot_set *set, const struct slot_set *other)
{
    for (unsigned i = 0; i < SLOTS / 64; i++)
        set->words[i] &= ~other->words[i];
}

static unsigned run_end(const struct slot_set *set, unsigned slot)
{
    return find_slot(set, slot, false);
}

void slot_set_encode(struct buf *out, const struct slot_set *set)
{
    unsigned runs = 0;
    for (unsigned slot = slot_set_next(set, 0); slot < SLOTS;
         slot = slot_set_next(set, run_end(set, slot)))
        runs++;
    buf_append_varint(out, runs);
    unsigned end = 0;
    for (unsigned slot = slot_set_next(set, 0); slot < SLOTS; slot = slot_set_next(set, end)) {
        // Most runs are one slot long: their length takes no byte of its own.
        unsigned gap = slot - end;
        end = run_end(set, slot);
        bool is_long = end - slot > 1;
        buf_append_varint(out, gap << 1 | is_long);
        if (is_long)
            buf_append_varint(out, end - slot);
    }
}

void slot_set_decode(struct cursor *in, struct slot_set *out)
{
    slot_set_clear(out);
    unsigned runs = (unsigned)cursor_varint_max(in, SLOTS / 2);
    unsigned slot = 0;
    for (unsigned run = 0; run < runs && !in->failed; run++) {
        unsigned head = (unsigned)cursor_varint_max(in, 2 * SLOTS);
        bool is_long = (head & 1) != 0;
        unsigned gap = head >> 1;
        slot += gap;
        unsigned length = is_long ? (unsigned)cursor_varint_max(in, SLOTS) : 1;
        if ((is_long && length < 2) || slot > SLOTS || length > SLOTS - slot ||
            (run > 0 && gap == 0))
            in->failed = true;
        if (!in->failed)
            slot_set_add_range(out, slot, slot + length);
        slot += length;
    }
}
