#include "core/map/prefix_runs.h"

#include "base/check.h"
#include "model/node_set.h"

#include <stdlib.h>

// The flags of a run.
enum { EXISTS = 1, IS_INTACT = 2, HAS_DIGEST = 4, IS_ESTIMATE = 8, FLAGS_END = 16 };

void prefix_runs_release(struct prefix_runs *runs)
{
    free(runs->runs);
    *runs = (struct prefix_runs){0};
}

static uint8_t flags_of(const struct prefix *prefix)
{
    return (prefix->exists ? EXISTS : 0) | (prefix->is_intact ? IS_INTACT : 0) |
           (prefix->has_digest ? HAS_DIGEST : 0) | (prefix->is_estimate ? IS_ESTIMATE : 0);
}

static bool are_equal(const struct prefix *a, const struct prefix *b)
{
    return a->digest == b->digest && stamp_compare(a->greatest, b->greatest) == 0 &&
           flags_of(a) == flags_of(b) && a->lag_limit == b->lag_limit;
}

void prefix_runs_append(struct prefix_runs *runs, const struct prefix *prefix, unsigned slots)
{
    unsigned end = prefix_runs_end(runs) + slots;
    CHECK(slots > 0 && end <= SLOTS);
    if (runs->count > 0 && are_equal(&runs->runs[runs->count - 1].prefix, prefix)) {
        runs->runs[runs->count - 1].end = end;
        return;
    }
    if (runs->count == runs->capacity) {
        runs->capacity = runs->capacity > 0 ? 2 * runs->capacity : 1;
        runs->runs = memory_resize(runs->runs, runs->capacity * sizeof *runs->runs);
    }
    runs->runs[runs->count++] = (struct prefix_run){*prefix, end};
}

const struct prefix_run *prefix_runs_find(const struct prefix_runs *runs, unsigned slot)
{
    if (slot >= prefix_runs_end(runs))
        return NULL;
    // Every run has at least one slot, so the index of the slot's run is at most `slot`. It is
    // lower by at most `merged`, the number of slots that share a run with their predecessor.
    unsigned merged = prefix_runs_end(runs) - runs->count;
    unsigned low = slot > merged ? slot - merged : 0;
    unsigned high = slot < runs->count ? slot : runs->count - 1;
    while (low < high) {
        unsigned middle = (low + high) / 2;
        if (runs->runs[middle].end > slot)
            high = middle;
        else
            low = middle + 1;
    }
    return &runs->runs[low];
}

void prefix_runs_encode(struct buf *out, const struct prefix_runs *runs)
{
    CHECK(prefix_runs_end(runs) == SLOTS);
    for (unsigned i = 0; i < runs->count; i++) {
        const struct prefix *prefix = &runs->runs[i].prefix;
        buf_append_varint(out, runs->runs[i].end - (i > 0 ? runs->runs[i - 1].end : 0));
        buf_append_u8(out, flags_of(prefix));
        if (prefix->exists)
            stamp_encode(out, prefix->greatest);
        if (prefix->is_intact)
            buf_append_u8(out, prefix->lag_limit);
        if (prefix->has_digest)
            buf_append_u64_be(out, prefix->digest);
    }
}

static struct prefix decode_prefix(struct cursor *in)
{
    uint8_t flags = cursor_u8(in);
    struct prefix prefix = {.exists = (flags & EXISTS) != 0,
                            .is_intact = (flags & IS_INTACT) != 0,
                            .has_digest = (flags & HAS_DIGEST) != 0,
                            .is_estimate = (flags & IS_ESTIMATE) != 0};
    if (prefix.exists)
        prefix.greatest = stamp_decode(in);
    if (prefix.is_intact)
        prefix.lag_limit = cursor_u8(in);
    if (prefix.has_digest)
        prefix.digest = cursor_u64_be(in);
    bool has_unknown_flags = flags >= FLAGS_END;
    bool has_stray_flags = flags != 0 && !prefix.exists;
    in->failed |= has_unknown_flags || has_stray_flags || prefix.lag_limit > NODES_MAX;
    return prefix;
}

enum err prefix_runs_decode(struct slice bytes, struct prefix_runs *out)
{
    struct prefix_runs runs = {0};
    struct cursor in = cursor_of(bytes);
    while (!in.failed && prefix_runs_end(&runs) < SLOTS) {
        unsigned slots = (unsigned)cursor_varint_max(&in, SLOTS - prefix_runs_end(&runs));
        struct prefix prefix = decode_prefix(&in);
        in.failed |= slots == 0;
        if (!in.failed)
            prefix_runs_append(&runs, &prefix, slots);
    }
    enum err error = cursor_finish(&in);
    if (error != ERR_OK) {
        prefix_runs_release(&runs);
        return error;
    }
    prefix_runs_release(out);
    *out = runs;
    return ERR_OK;
}
