#include "core/strong/catch_up/copy_space.h"

#include "base/check.h"
#include "core/strong/storage/slot_sizes.h"

enum {
    UNANSWERED_US = 20 * 1000,
    COPYING_US = 100 * 1000,
    WAITING_US = 1000 * 1000,
    // Records can take twice their size on disk. Only those in flight need a margin for that,
    // because the check is repeated during the copy.
    MARGIN_BYTES_MAX = 8 << 20,
    // A stand-in leaves room for its data to grow by one part in this many.
    GROWTH_SHARE = 8,
    // A full replica frees a little space by leaving, which must not let it rejoin.
    REJOIN_BYTES_MIN = 1 << 20,
    AMPLE_BYTES_MIN = 32 << 20,
    // With this much space beyond its copies, a learner asks no more often than a waiting node.
    SLACK_BYTES_MIN = 512 << 20
};

// Bounds what a peer reports, so that sums cannot overflow.
#define SIZE_BYTES_MAX (UINT64_C(1) << 52)

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

// Returns whether the store knows its free space. If it does not, every copy is assumed to fit.
static bool is_checked(const struct storage *storage)
{
    return store_spare(storage->data) != UINT64_MAX;
}

static bool is_lacked_by(const struct replica_set *set, node_id node)
{
    return set->primary != NODE_NONE && node_set_has(set->target & ~set->in_sync, node);
}

void copy_space_on_map(struct copy_space *space, const struct storage *storage)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    node_id self = storage->local->self;
    *space = (struct copy_space){.retry_us = UNANSWERED_US / 2,
                                 .was_full = space->was_full,
                                 .shortage = space->shortage,
                                 .home_hold = space->home_hold,
                                 .total_hold = space->total_hold};
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (!is_lacked_by(set, self))
                continue;
            bool stands_in = node_set_has(set->stand_ins, self);
            space->primaries |= node_bit(set->primary);
            bool learns = node_set_has(set->joining, self);
            if (stands_in) {
                space->lacks_stand_in = true;
                space->learns_stand_in |= learns;
            } else {
                space->lacks_home = true;
                space->learns_home |= learns;
            }
        }
    if (space->primaries == 0)
        space->shortage = (struct space_report){0};
}

// --- sizes

// While the digests are being built, this is a lower bound.
static uint64_t size_of(const struct storage *storage, const struct map_keyspace *keyspace,
                        const struct slot_set *slots)
{
    uint64_t bytes = 0;
    (void)slot_sizes_sum(storage, keyspace->keyspace.id, slots, &bytes);
    return bytes;
}

// Returns what this node stores of the slots that `learner` has to copy from `primaries`.
static struct copy_sizes measure(const struct storage *storage, node_id learner, node_set primaries)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    struct copy_sizes sizes = {0};
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        struct slot_set home = {0};
        struct slot_set stand_in = {0};
        bool has_slots = false;
        for (unsigned j = 0; j < keyspace->set_count; j++)
            has_slots |= is_lacked_by(&keyspace->sets[j], learner) &&
                         node_set_has(primaries, keyspace->sets[j].primary);
        if (!has_slots)
            continue;
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
            if (is_lacked_by(set, learner) && node_set_has(primaries, set->primary))
                slot_set_add(node_set_has(set->stand_ins, learner) ? &stand_in : &home, slot);
        }
        sizes.home_bytes += size_of(storage, keyspace, &home);
        sizes.stand_in_bytes += size_of(storage, keyspace, &stand_in);
    }
    return sizes;
}

static uint64_t total_size(const struct storage *storage)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        bytes += size_of(storage, &map->keyspaces[i], NULL);
    return bytes;
}

bool copy_space_is_ample(const struct storage *storage)
{
    uint64_t spare = store_spare(storage->data);
    return !is_checked(storage) ||
           (spare >= AMPLE_BYTES_MIN && spare >= total_size(storage) / GROWTH_SHARE);
}

void copy_space_on_room(struct copy_space *space, enum room room)
{
    if (room != ROOM_LOW)
        space->was_full = room == ROOM_FULL;
}

// --- the verdict

// Even a copy that adds nothing needs a store that is not full.
static uint64_t with_margin(const struct copy_space *space, uint64_t growth)
{
    return growth + least(growth, MARGIN_BYTES_MAX) + (space->was_full ? REJOIN_BYTES_MIN : 1);
}

// If all primaries are full, they refuse puts anyway, so this replica may fill its reserve. A
// replica that stores more than its primaries has missed deletes, and the catch-up frees space.
static uint64_t home_shortage(const struct copy_space *space, const struct storage *storage,
                              uint64_t wanted_bytes, uint64_t stored_bytes)
{
    uint64_t spare = store_spare(storage->data);
    if (!space->lacks_home || wanted_bytes < stored_bytes)
        return 0;
    uint64_t growth = wanted_bytes - stored_bytes;
    bool are_all_primaries_full = space->full == space->primaries;
    if (are_all_primaries_full)
        return excess(excess(growth, spare), storage_headroom(storage));
    return excess(with_margin(space, growth), spare);
}

static struct copy_sizes wanted_sizes(const struct copy_space *space)
{
    struct copy_sizes wanted = {0};
    for (node_id id = 1; id <= NODES_MAX; id++) {
        wanted.home_bytes += space->sizes[id].home_bytes;
        wanted.stand_in_bytes += space->sizes[id].stand_in_bytes;
    }
    return wanted;
}

static struct space_report find_shortage(const struct copy_space *space,
                                         const struct storage *storage)
{
    struct copy_sizes stored = measure(storage, storage->local->self, space->primaries);
    struct copy_sizes wanted = wanted_sizes(space);
    uint64_t home_bytes = home_shortage(space, storage, wanted.home_bytes, stored.home_bytes);
    if (!space->lacks_stand_in)
        return (struct space_report){home_bytes, home_bytes};
    uint64_t growth = excess(wanted.home_bytes, stored.home_bytes) +
                      excess(wanted.stand_in_bytes, stored.stand_in_bytes);
    uint64_t needed = with_margin(space, growth) + (total_size(storage) + growth) / GROWTH_SHARE;
    return (struct space_report){home_bytes, excess(needed, store_spare(storage->data))};
}

// Returns the shortage to report. Each start and end of one costs a cluster map.
static uint64_t hold_shortage(struct backoff *hold, uint64_t reported, uint64_t found,
                              uint64_t now_us)
{
    if (reported == 0 && found > 0)
        backoff_begin(hold, UNFIT_NO_SPACE, now_us);
    return found == 0 && !backoff_has_ended(hold, now_us) ? reported : found;
}

static void judge(struct copy_space *space, const struct storage *storage, struct effects *effects)
{
    CHECK(space->answered == space->primaries); // a missing size would hide a shortage
    struct space_report found = find_shortage(space, storage);
    struct space_report *shortage = &space->shortage;
    uint64_t now_us = effects->now_us;
    shortage->home_bytes =
        hold_shortage(&space->home_hold, shortage->home_bytes, found.home_bytes, now_us);
    shortage->total_bytes =
        hold_shortage(&space->total_hold, shortage->total_bytes, found.total_bytes, now_us);
    effects_wake(effects, now_us);
}

bool copy_space_suffices(const struct copy_space *space, const struct storage *storage)
{
    if (!is_checked(storage))
        return true;
    bool knows_all_sizes = space->answered == space->primaries;
    bool home_fits = !space->learns_home || space->shortage.home_bytes == 0;
    bool stand_in_fits = !space->learns_stand_in || space->shortage.total_bytes == 0;
    return knows_all_sizes && home_fits && stand_in_fits;
}

// A full in-sync replica stops all puts to its slots. That costs nothing only if its primaries are
// full too.
bool copy_space_permits_promotion(const struct copy_space *space, const struct storage *storage)
{
    bool has_room = !storage_is_full(storage) &&
                    (!space->was_full || store_spare(storage->data) >= REJOIN_BYTES_MIN);
    return copy_space_suffices(space, storage) &&
           (!is_checked(storage) || has_room || space->full == space->primaries);
}

// --- messages

// Each round of answers costs all nodes time for every keyspace, so the rounds are frequent only if
// the space could run out between them.
static bool has_slack(const struct copy_space *space, const struct storage *storage)
{
    struct copy_sizes wanted = wanted_sizes(space);
    return store_spare(storage->data) >=
           2 * (wanted.home_bytes + wanted.stand_in_bytes) + SLACK_BYTES_MIN;
}

void copy_space_continue(struct copy_space *space, const struct storage *storage,
                         struct effects *effects)
{
    if (space->primaries == 0 || !storage->local->live)
        return;
    if (!is_checked(storage)) {
        space->shortage = (struct space_report){0};
        return;
    }
    if (effects->now_us >= space->ask_us) {
        node_set unanswered = space->primaries & ~space->answered;
        bool is_learner = space->learns_home || space->learns_stand_in;
        agreement_send_all(storage->local->agreement, effects,
                           unanswered != 0 ? unanswered : space->primaries,
                           &(struct message){.kind = MESSAGE_COPY_SIZE_WANT});
        uint64_t interval_us = WAITING_US;
        // A busy primary would fall further behind with each request that is repeated too soon.
        if (is_learner && unanswered != 0)
            interval_us = space->retry_us = least(2 * space->retry_us, WAITING_US);
        else if (is_learner && !has_slack(space, storage))
            interval_us = COPYING_US;
        space->ask_us = effects->now_us + interval_us;
    }
    effects_wake(effects, space->ask_us);
}

static void send_copy_sizes(const struct storage *storage, struct effects *effects, node_id learner)
{
    struct copy_sizes sizes = measure(storage, learner, node_bit(storage->local->self));
    struct message message = {
        .kind = MESSAGE_COPY_SIZE,
        .copy_size = {sizes.home_bytes, sizes.stand_in_bytes, storage_is_full(storage)}};
    agreement_send(storage->local->agreement, effects, learner, &message);
}

void copy_space_on_message(struct copy_space *space, const struct storage *storage,
                           struct effects *effects, node_id from, const struct message *message)
{
    if (!storage->local->live)
        return;
    if (message->kind == MESSAGE_COPY_SIZE_WANT) {
        send_copy_sizes(storage, effects, from);
    } else if (node_set_has(space->primaries, from)) {
        const struct message_copy_size *size = &message->copy_size;
        // One verdict per round of answers is enough.
        bool is_due =
            space->answered != space->primaries || from == node_set_first(space->primaries);
        space->sizes[from] = (struct copy_sizes){least(size->home_bytes, SIZE_BYTES_MAX),
                                                 least(size->stand_in_bytes, SIZE_BYTES_MAX)};
        space->full = (space->full & ~node_bit(from)) | (size->is_full ? node_bit(from) : 0);
        space->answered |= node_bit(from);
        if (is_due && space->answered == space->primaries)
            judge(space, storage, effects);
    }
}
