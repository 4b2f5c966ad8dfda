#include "core/strong/storage/digests.h"

#include "base/check.h"
#include "core/strong/storage/storage.h"

#include <stdlib.h>

// The finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
static uint64_t mix(uint64_t value)
{
    value = (value ^ value >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    value = (value ^ value >> 27) * UINT64_C(0x94d049bb133111eb);
    return value ^ value >> 31;
}

uint64_t digest_term(uint64_t name_hash, struct stamp version)
{
    return mix(mix(name_hash ^ version.counter) + version.id);
}

struct digests *digests_next(const struct storage *storage, const struct digests *digests)
{
    struct list *link = digests != NULL ? digests->link.next : storage->digests.next;
    return link != &storage->digests ? LIST_ITEM(link, struct digests, link) : NULL;
}

struct digests *digests_find(const struct storage *storage, uint32_t keyspace)
{
    struct digests *digests = digests_next(storage, NULL);
    while (digests != NULL && digests->keyspace != keyspace)
        digests = digests_next(storage, digests);
    return digests;
}

struct digests *digests_add(struct storage *storage, uint32_t keyspace)
{
    struct digests *digests = memory_zeroed(1, sizeof *digests);
    digests->keyspace = keyspace;
    list_append(&storage->digests, &digests->link);
    return digests;
}

void digests_release(struct storage *storage)
{
    for (struct list *link; (link = list_take_first(&storage->digests)) != NULL;)
        free(LIST_ITEM(link, struct digests, link));
}

void digests_note_catch_up(struct digests *digests, unsigned slot, struct stamp version)
{
    // From now on, the version in prefix.h stands for the slot. An empty slot needs none.
    bool has_later_write = digests->newest[slot] > version.counter;
    bool was_never_written = digests->newest[slot] == 0 && digests->sums[slot] == 0;
    if (has_later_write || was_never_written)
        return;
    digests->newest[slot] = NEWEST_CAUGHT_UP;
    digests_touch(digests, slot);
}

void digests_confirm(struct digests *digests, const struct slot_set *slots)
{
    struct slot_set confirmed = digests->unconfirmed;
    slot_set_intersect(&confirmed, slots);
    // The records of a damaged slot do not match its sum, so agreeing sums prove nothing.
    slot_set_subtract(&confirmed, &digests->health.damaged);
    slot_set_subtract(&digests->unconfirmed, &confirmed);
    slot_set_unite(&digests->changed, &confirmed);
    digests->is_changed |= !slot_set_is_empty(&confirmed);
}

void digests_unconfirm(struct digests *digests, unsigned slot)
{
    slot_set_add(&digests->unconfirmed, slot);
    digests_touch(digests, slot);
}

// --- a new cluster map

static bool note_record(void *context, struct slice name, const struct record *record)
{
    (void)name;
    (void)record;
    *(bool *)context = true;
    return false;
}

static bool has_records(const struct storage *storage, uint32_t keyspace)
{
    struct store_key first;
    struct store_key end;
    bool is_found = false;
    store_key_make(&first, keyspace, 0, slice_of(NULL, 0));
    store_key_of(&end, keyspace, RECORD_KIND_COUNT - 1, SLOTS, slice_of(NULL, 0));
    enum err error = tail_scan(&storage->tail, store_key_slice(&first), store_key_slice(&end),
                               note_record, &is_found, STORE_PLAIN);
    return error != ERR_OK || is_found;
}

// A replica that a recovery did not choose may have other values under the same versions (rule 53).
static void begin_generation(const struct storage *storage, struct digests *digests)
{
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if (!local_is_in_sync(storage->local, digests->keyspace, slot))
            digests_unconfirm(digests, slot);
    digests->generation = storage->local->agreement->map.generation;
    digests->is_changed = true;
}

void digests_on_map(struct storage *storage)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        uint32_t keyspace = map->keyspaces[i].keyspace.id;
        if (digests_find(storage, keyspace) != NULL)
            continue;
        struct digests *digests = digests_add(storage, keyspace);
        digests->built = has_records(storage, keyspace) ? 0 : SLOTS;
        digests->generation = map->generation;
        digests->is_changed = true;
    }
    struct digests *next;
    for (struct digests *digests = digests_next(storage, NULL); digests != NULL; digests = next) {
        next = digests_next(storage, digests);
        if (cluster_map_keyspace(map, digests->keyspace) == NULL) {
            list_remove(&digests->link);
            free(digests);
        } else if (digests->generation != map->generation) {
            begin_generation(storage, digests);
        }
    }
}

// --- comparing replicas

// Returns the sum of the next `width` members of `slots`, and advances `*slot` behind them.
static uint64_t sum_group(const struct digests *digests, const struct slot_set *slots,
                          uint64_t width, unsigned *slot)
{
    uint64_t sum = 0;
    CHECK(width > 0);
    for (; width > 0 && *slot < SLOTS; width--, *slot = slot_set_next(slots, *slot + 1))
        sum += digests->sums[*slot];
    return sum;
}

void digests_encode_groups(const struct digests *digests, const struct slot_set *slots,
                           uint64_t width, struct buf *out)
{
    for (unsigned slot = slot_set_next(slots, 0); slot < SLOTS;)
        buf_append_varint(out, sum_group(digests, slots, width, &slot));
}

void digests_find_differing(const struct digests *digests, const struct slot_set *slots,
                            uint64_t width, struct slice sums, struct slot_set *out)
{
    struct cursor in = cursor_of(sums);
    slot_set_clear(out);
    for (unsigned end = slot_set_next(slots, 0); end < SLOTS;) {
        unsigned slot = end;
        if (sum_group(digests, slots, width, &end) == cursor_varint(&in) && !in.failed)
            continue;
        for (; slot < end; slot = slot_set_next(slots, slot + 1))
            slot_set_add(out, slot);
    }
}
