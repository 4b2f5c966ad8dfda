#include "core/node/rollback/rollback_halt.h"

#include "base/rule.h"

enum {
    SEND_INTERVAL_US = 100 * 1000,
    // Diverging maps show which side was rolled back only through the clocks behind their
    // incarnations. Both sides therefore get this much time to find proof in their watermarks.
    DIVERGENCE_US = 1000 * 1000
};

static void begin(struct rollback_halt *halt, struct effects *effects, node_set rolled_back,
                  node_set witnesses)
{
    struct agreement *agreement = halt->agreement;
    halt->generation = agreement->map.generation;
    halt->heard.rolled_back |= rolled_back;
    halt->witnesses |= witnesses;
    lease_init(&agreement->lease);
    agreement->lease.now_us = effects->now_us;
    effects_wake(effects, halt->sent_us + SEND_INTERVAL_US);
}

static bool takes_part(const struct rollback_halt *halt)
{
    return agreement_self(halt->agreement) != NODE_NONE && RULE(HALT_ON_ROLLBACK);
}

// Halts if `map` has admitted a node without a write that this node remembers.
static void examine(struct rollback_halt *halt, struct effects *effects,
                    const struct cluster_map *map)
{
    node_set rolled_back = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = &map->nodes[i];
        struct watermark reported = watermarks_of(halt->watermarks, node);
        if (rollback_has_lost(node, watermark_position(&reported)))
            rolled_back |= node_bit(node->id);
    }
    if (rolled_back != 0)
        begin(halt, effects, rolled_back, node_bit(agreement_self(halt->agreement)));
}

static void on_divergence(struct rollback_halt *halt, struct effects *effects,
                          const struct cluster_map *map)
{
    node_set rolled_back = rollback_readmitted(&halt->agreement->map, map);
    if (halt->diverged_us == 0)
        halt->diverged_us = effects->now_us;
    if (rolled_back != 0 && effects->now_us >= halt->diverged_us + DIVERGENCE_US)
        begin(halt, effects, rolled_back, node_bit(agreement_self(halt->agreement)));
}

bool rollback_halt_permits(struct rollback_halt *halt, struct effects *effects, struct slice bytes,
                           bool *is_divergent)
{
    const struct cluster_map *own = &halt->agreement->map;
    struct cluster_map map;
    cluster_map_init(&map);
    *is_divergent = false;
    if (!takes_part(halt) || cluster_map_decode(bytes, &map) != ERR_OK)
        return true;
    bool is_of_cluster = cluster_id_equal(map.cluster, own->cluster);
    bool ends_halt = is_of_cluster && map.generation > own->generation;
    if (is_of_cluster && map.generation == own->generation) {
        examine(halt, effects, &map);
        *is_divergent = rollback_diverges(&map, own);
    }
    if (*is_divergent && !rollback_halt_is_active(halt))
        on_divergence(halt, effects, &map);
    cluster_map_release(&map);
    return ends_halt || (!rollback_halt_is_active(halt) && !*is_divergent);
}

void rollback_halt_on_map(struct rollback_halt *halt, struct effects *effects)
{
    if (rollback_halt_is_active(halt) && halt->agreement->map.generation > halt->generation) {
        *halt = (struct rollback_halt){
            .agreement = halt->agreement, .watermarks = halt->watermarks, .check = halt->check};
        effects_wake(effects, effects->now_us);
    }
    if (takes_part(halt))
        examine(halt, effects, &halt->agreement->map);
}

static void on_halt(struct rollback_halt *halt, struct effects *effects, uint64_t peer,
                    const struct message *message)
{
    const struct cluster_map *map = &halt->agreement->map;
    const struct message_halt *report = &message->halt;
    const struct map_node *from = cluster_map_node_of_store(map, peer);
    struct cluster_id cluster = {.high = report->cluster_high, .low = report->cluster_low};
    if (!cluster_id_equal(cluster, map->cluster) || report->witnesses == 0 ||
        report->next_keyspace_id > UINT32_MAX)
        return;
    if (report->generation < map->generation)
        agreement_send_map(halt->agreement, effects, peer);
    if (report->generation != map->generation)
        return;
    begin(halt, effects, report->rolled_back, report->witnesses);
    if (message->epoch > halt->heard.epoch)
        halt->heard.epoch = message->epoch;
    if (report->next_keyspace_id > halt->heard.next_keyspace_id)
        halt->heard.next_keyspace_id = (uint32_t)report->next_keyspace_id;
    if (from == NULL)
        return;
    // The sender may be a witness too, and may have newer data than the others.
    if (halt->heard.incarnations[from->id] != message->from_incarnation)
        agreement_send_map(halt->agreement, effects, peer);
    halt->heard.running |= node_bit(from->id);
    halt->heard.incarnations[from->id] = message->from_incarnation;
    halt->epochs[from->id] = message->epoch;
    halt->abstaining &= ~node_bit(from->id);
    halt->abstaining |= node_bit(from->id) & ~report->witnesses;
}

static enum err resolve(struct rollback_halt *halt, struct effects *effects)
{
    struct agreement *agreement = halt->agreement;
    struct cluster_map next;
    cluster_map_init(&next);
    halt->heard.kept = agreement_self(agreement);
    halt->heard.incarnations[halt->heard.kept] = agreement->identity.incarnation;
    enum err error = rollback_resolve(&agreement->map, &halt->heard, &next);
    // The other nodes get the map in reply to their next HALT.
    if (error == ERR_OK)
        agreement_learn(agreement, effects, &next);
    return error;
}

void rollback_halt_on_message(struct rollback_halt *halt, struct effects *effects, uint64_t peer,
                              const struct message *message)
{
    if (!takes_part(halt))
        return;
    if (message->kind == MESSAGE_HALT)
        on_halt(halt, effects, peer, message);
    else if (rollback_halt_is_active(halt) && message->halt_choice.generation == halt->generation &&
             cluster_map_node_of_store(&halt->agreement->map, peer) != NULL)
        (void)resolve(halt, effects);
}

enum err rollback_halt_choose(struct rollback_halt *halt, struct effects *effects, node_id kept)
{
    if (!rollback_halt_is_active(halt))
        return ERR_ILLEGAL;
    if (cluster_map_node(&halt->agreement->map, kept) == NULL)
        return ERR_NOT_FOUND;
    if (kept == agreement_self(halt->agreement))
        return resolve(halt, effects);
    struct message choice = {.kind = MESSAGE_HALT_CHOICE,
                             .halt_choice = {.generation = halt->generation}};
    agreement_send(halt->agreement, effects, kept, &choice);
    return ERR_OK;
}

// A copy can be new enough to prove another node's rollback, and still lack later writes. Its epoch
// does not show that, because the node may have adopted newer maps since it started.
static node_set reported_witnesses(const struct rollback_halt *halt)
{
    node_set others = halt->witnesses & ~node_bit(agreement_self(halt->agreement));
    bool is_outdated = halt->check->is_old_copy && !halt->check->ended && RULE(INTACT_WITNESS);
    return is_outdated && others != 0 ? others : halt->witnesses;
}

node_id rollback_halt_best_witness(const struct rollback_halt *halt)
{
    node_set intact = halt->witnesses & ~halt->heard.rolled_back;
    node_set preferred = intact & reported_witnesses(halt) & ~halt->abstaining;
    if (preferred != 0)
        intact = preferred;
    node_id best = node_set_first(halt->witnesses);
    uint64_t best_epoch = 0;
    for (node_id id = node_set_first(intact); id != NODE_NONE; id = node_set_after(intact, id)) {
        bool is_self = id == agreement_self(halt->agreement);
        uint64_t epoch = is_self ? halt->agreement->map.epoch : halt->epochs[id];
        if (epoch > best_epoch) {
            best = id;
            best_epoch = epoch;
        }
    }
    return best;
}

void rollback_halt_tick(struct rollback_halt *halt, struct effects *effects)
{
    const struct cluster_map *map = &halt->agreement->map;
    if (effects->now_us >= halt->sent_us + SEND_INTERVAL_US) {
        struct message report = {.kind = MESSAGE_HALT,
                                 .halt = {.cluster_high = map->cluster.high,
                                          .cluster_low = map->cluster.low,
                                          .generation = map->generation,
                                          .next_keyspace_id = map->next_keyspace_id,
                                          .rolled_back = halt->heard.rolled_back,
                                          .witnesses = reported_witnesses(halt)}};
        agreement_send_all(halt->agreement, effects, cluster_map_members(map), &report);
        halt->sent_us = effects->now_us;
    }
    effects_wake(effects, halt->sent_us + SEND_INTERVAL_US);
}
