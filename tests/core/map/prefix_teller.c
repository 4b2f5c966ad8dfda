#include "prefix_teller.h"
#include "testing.h"

enum { WRITER = 1 };

void teller_fill(struct teller *teller, uint64_t counter)
{
    teller->lag_limit = 0;
    teller->digest = 0;
    teller->is_estimate = false;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        teller->counters[slot] = counter;
}

static struct prefix prefix_of(const struct teller *teller, unsigned slot)
{
    uint64_t counter = teller->counters[slot];
    if (counter == TELLER_NO_PREFIX)
        return (struct prefix){.exists = false};
    return (struct prefix){.greatest = {.counter = counter, .id = counter != 0 ? WRITER : 0},
                           .digest = teller->digest,
                           .exists = true,
                           .is_intact = teller->lag_limit != 0,
                           .lag_limit = teller->lag_limit,
                           .has_digest = teller->digest != 0,
                           .is_estimate = teller->is_estimate};
}

void teller_runs(const struct teller *teller, struct buf *out)
{
    struct prefix_runs runs = {0};
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        struct prefix prefix = prefix_of(teller, slot);
        prefix_runs_append(&runs, &prefix, 1);
    }
    buf_init(out, 1 << 20);
    prefix_runs_encode(out, &runs);
    prefix_runs_release(&runs);
}

bool teller_tell(const struct teller *teller, struct prefixes *prefixes, struct effects *effects,
                 uint64_t store_id, uint64_t incarnation, uint32_t keyspace)
{
    struct buf bytes;
    teller_runs(teller, &bytes);
    struct message message = {.kind = MESSAGE_SLOT_PREFIXES,
                              .from_incarnation = incarnation,
                              .slot_prefixes = {keyspace, buf_slice(&bytes)}};
    bool all = prefixes_on_told(prefixes, effects_at(effects, 0), store_id, &message);
    buf_release(&bytes);
    return all;
}

void teller_tell_all(const struct teller *teller, struct prefixes *prefixes,
                     const struct cluster_map *map, node_id node, uint64_t incarnation)
{
    struct effects effects;
    effects_init(&effects);
    bool all = false;
    prefixes_pull(prefixes, effects_at(&effects, 0), map, node, incarnation);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        assert_false(all);
        all = teller_tell(teller, prefixes, &effects, cluster_map_node(map, node)->store_id,
                          incarnation, map->keyspaces[i].keyspace.id);
    }
    assert_true(all);
    effects_release(&effects);
}
