// The cluster map as bytes: sets once each, then runs of slots that share one.

#include "model/cluster_map.h"

#include "base/check.h"
#include "model/database.h"

// The first format knew neither keys of nodes nor optimistic keyspaces, the second one no levels.
enum { MAP_FORMAT_FIRST = 1, MAP_FORMAT_KEYS = 2, MAP_FORMAT = 3 };
enum {
    NODE_LEAVING = 1,
    NODE_REPLACED = 2,
    NODE_ON_PROBATION = 4,
    NODE_USES_QUORUM = 8,
    NODE_CRASHES_SHIFT = 4
};

static void encode_node(struct buf *out, const struct map_node *node)
{
    buf_append_u8(out, node->id);
    buf_append_u8(out, (uint8_t)node->state);
    buf_append_u8(out, (uint8_t)((node->leaving ? NODE_LEAVING : 0) |
                                 (node->replaced ? NODE_REPLACED : 0) |
                                 (node->is_on_probation ? NODE_ON_PROBATION : 0) |
                                 (node->uses_quorum ? NODE_USES_QUORUM : 0) |
                                 node->crashes << NODE_CRASHES_SHIFT));
    buf_append_u64_be(out, node->store_id);
    buf_append_varint(out, node->incarnation);
    buf_append_counted(out, slice_of_text(node->peer_address));
    buf_append_counted(out, slice_of_text(node->http_address));
    buf_append(out, node->key, NODE_KEY_BYTES);
    buf_append_varint(out, node->level);
}

static void encode_node_extension(struct buf *out, const struct map_node *node)
{
    buf_append_u8(out, (uint8_t)node->down_reason);
    buf_append_u8(out, node->awaits_zone);
    buf_append_counted(out, slice_of_text(node->zone));
}

static void encode_restarts(struct buf *out, const struct map_node *node)
{
    buf_append_varint(out, node->repaired_incarnation);
    buf_append_varint(out, node->restart_count);
    for (unsigned i = 0; i < node->restart_count; i++) {
        buf_append_varint(out, node->restarts[i].origin.incarnation);
        buf_append_varint(out, node->restarts[i].origin.token);
        buf_append_varint(out, node->restarts[i].incarnation);
    }
}

static void encode_set(struct buf *out, const struct replica_set *set)
{
    buf_append_varint(out, set->in_sync);
    buf_append_varint(out, set->joining);
    buf_append_varint(out, set->target);
    buf_append_varint(out, set->join_epoch);
    buf_append_u8(out, set->primary);
    buf_append_u8(out, set->target_primary);
}

static unsigned run_length(const struct map_keyspace *keyspace, unsigned slot)
{
    unsigned end = slot + 1;
    while (end < SLOTS && keyspace->set_of_slot[end] == keyspace->set_of_slot[slot])
        end++;
    return end - slot;
}

static void encode_keyspace(struct buf *out, const struct map_keyspace *keyspace)
{
    keyspace_encode(out, &keyspace->keyspace);
    buf_append_varint(out, keyspace->set_count);
    for (unsigned i = 0; i < keyspace->set_count; i++)
        encode_set(out, &keyspace->sets[i]);
    for (unsigned slot = 0; slot < SLOTS;) {
        unsigned length = run_length(keyspace, slot);
        buf_append_varint(out, keyspace->set_of_slot[slot]);
        buf_append_varint(out, length);
        slot += length;
    }
}

// The cluster versions from which stored maps have these fields.
enum {
    STORED_LEVEL_PERMITS = 5,
    STORED_LEVEL_ZONES = 12,    // and reasons for being down
    STORED_LEVEL_RESTARTS = 13, // and the time limit
    STORED_LEVEL_OPTIONS = 14,  // of keyspaces, and shard epochs
    STORED_LEVEL_LINEAGE = 15,
    STORED_LEVEL_ASIDE = 17,
    STORED_LEVEL_DATABASES = 19
};

static void encode_keyspace_extension(struct buf *out, uint32_t level,
                                      const struct map_keyspace *keyspace)
{
    buf_append_varint(out, keyspace->is_grouped);
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        buf_append_varint(out, keyspace->sets[i].replaced);
        buf_append_varint(out, keyspace->sets[i].stand_ins);
        buf_append_varint(out, keyspace->sets[i].unchanged_since);
        if (level >= STORED_LEVEL_ASIDE)
            buf_append_varint(out, keyspace->sets[i].aside);
        if (level >= STORED_LEVEL_ASIDE && keyspace->sets[i].aside != 0)
            buf_append_u8(out, keyspace->sets[i].aside_lag_limit);
    }
}

static void encode_database(struct buf *out, struct database_number database)
{
    buf_append_varint(out, database.is_set ? (uint64_t)database.value + 1 : 0);
}

static void encode_databases(struct buf *out, const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        encode_database(out, map->keyspaces[i].keyspace.database);
    for (unsigned i = 0; i < map->optimistic_count; i++)
        encode_database(out, map->optimistic[i].database);
}

// The map that guests receive keeps an older version (core/guest/guest_view.c).
void cluster_map_encode(struct buf *out, const struct cluster_map *map)
{
    buf_append_u8(out, MAP_FORMAT);
    buf_append_u64_be(out, map->cluster.high);
    buf_append_u64_be(out, map->cluster.low);
    buf_append_varint(out, map->generation);
    buf_append_varint(out, map->epoch);
    buf_append_varint(out, map->voters);
    buf_append_varint(out, map->lease_ms);
    buf_append_varint(out, map->next_keyspace_id);
    buf_append_varint(out, map->level);
    if (map->level >= STORED_LEVEL_RESTARTS)
        buf_append_varint(out, map->time_limit_ms);
    if (map->level >= LEVEL_0_8)
        sign_out_table_encode(out, &map->sign_outs);
    buf_append_u8(out, map->node_count);
    for (unsigned i = 0; i < map->node_count; i++) {
        encode_node(out, &map->nodes[i]);
        encode_node_extension(out, &map->nodes[i]);
        if (map->level >= STORED_LEVEL_RESTARTS)
            encode_restarts(out, &map->nodes[i]);
    }
    buf_append_u8(out, map->keyspace_count);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        encode_keyspace(out, &map->keyspaces[i]);
        if (map->level >= STORED_LEVEL_OPTIONS)
            encode_keyspace_extension(out, map->level, &map->keyspaces[i]);
    }
    buf_append_u8(out, map->optimistic_count);
    for (unsigned i = 0; i < map->optimistic_count; i++)
        optimistic_keyspace_encode(out, &map->optimistic[i]);
    buf_append_u8(out, map->permit_count);
    for (unsigned i = 0; i < map->permit_count; i++)
        permit_encode(out, &map->permits[i]);
    if (map->level >= STORED_LEVEL_DATABASES)
        encode_databases(out, map);
    if (lineage_is_restored(&map->lineage))
        lineage_encode(out, &map->lineage);
}

static void decode_node(struct cursor *in, uint8_t format, struct map_node *out)
{
    out->id = cursor_u8(in);
    uint8_t state = cursor_u8(in);
    in->failed |= state >= NODE_STATE_COUNT;
    out->state = in->failed ? NODE_UP : (enum node_state)state;
    uint8_t flags = cursor_u8(in);
    out->uses_quorum = (flags & NODE_USES_QUORUM) != 0;
    out->crashes = flags >> NODE_CRASHES_SHIFT;
    out->is_on_probation = (flags & NODE_ON_PROBATION) != 0;
    in->failed |= out->is_on_probation && out->crashes == 0;
    out->leaving = (flags & NODE_LEAVING) != 0;
    out->replaced = (flags & NODE_REPLACED) != 0;
    out->store_id = cursor_u64_be(in);
    out->incarnation = cursor_varint(in);
    in->failed |= !address_copy(out->peer_address, cursor_counted(in));
    in->failed |= !address_copy(out->http_address, cursor_counted(in));
    struct slice key = cursor_bytes(in, format >= MAP_FORMAT_KEYS ? NODE_KEY_BYTES : 0);
    if (key.length > 0)
        memcpy(out->key, key.bytes, NODE_KEY_BYTES);
    out->level = format >= MAP_FORMAT ? (uint32_t)cursor_varint_max(in, UINT32_MAX) : 0;
}

static void decode_node_extension(struct cursor *in, struct map_node *out)
{
    uint8_t reason = cursor_u8(in);
    uint8_t awaits_zone = cursor_u8(in);
    in->failed |= reason >= DOWN_REASON_COUNT || awaits_zone > 1;
    out->down_reason = in->failed ? DOWN_UNKNOWN : (enum down_reason)reason;
    out->awaits_zone = awaits_zone == 1;
    in->failed |= !zone_copy(out->zone, cursor_counted(in));
}

static void decode_restarts(struct cursor *in, struct map_node *out)
{
    out->repaired_incarnation = cursor_varint(in);
    out->restart_count = (uint8_t)cursor_varint_max(in, RESTARTS_MAX);
    for (unsigned i = 0; i < out->restart_count && !in->failed; i++) {
        out->restarts[i].origin.incarnation = cursor_varint(in);
        out->restarts[i].origin.token = cursor_varint(in);
        out->restarts[i].incarnation = cursor_varint(in);
    }
}

static void decode_set(struct cursor *in, struct replica_set *out)
{
    out->in_sync = cursor_varint(in);
    out->joining = cursor_varint(in);
    out->target = cursor_varint(in);
    out->join_epoch = cursor_varint(in);
    out->primary = cursor_u8(in);
    out->target_primary = cursor_u8(in);
}

// Sets are numbered by first use and runs are as long as can be: any other spelling is refused.
static void decode_runs(struct cursor *in, struct map_keyspace *out)
{
    unsigned used = 0;
    unsigned last = SLOTS;
    for (unsigned slot = 0; slot < SLOTS && !in->failed;) {
        unsigned set = (unsigned)cursor_varint_max(in, out->set_count - 1u);
        unsigned length = (unsigned)cursor_varint_max(in, SLOTS - slot);
        if (in->failed || length == 0 || set > used || set == last) {
            in->failed = true;
            return;
        }
        used += set == used;
        last = set;
        for (unsigned i = 0; i < length; i++)
            out->set_of_slot[slot++] = (uint16_t)set;
    }
    in->failed |= used != out->set_count;
}

static void decode_keyspace_extension(struct cursor *in, uint32_t level, struct map_keyspace *out)
{
    out->is_grouped = cursor_varint_max(in, 1) == 1;
    for (unsigned i = 0; i < out->set_count && !in->failed; i++) {
        out->sets[i].replaced = cursor_varint(in);
        out->sets[i].stand_ins = cursor_varint(in);
        out->sets[i].unchanged_since = cursor_varint(in);
        out->sets[i].aside = level >= STORED_LEVEL_ASIDE ? cursor_varint(in) : 0;
        out->sets[i].aside_lag_limit = out->sets[i].aside != 0 ? cursor_u8(in) : 0;
    }
}

static void decode_keyspace(struct cursor *in, uint32_t level, struct map_keyspace *out)
{
    keyspace_decode(in, &out->keyspace);
    out->set_count = (uint16_t)cursor_varint_max(in, SLOTS);
    if (in->failed || out->set_count == 0) {
        in->failed = true;
        return;
    }
    out->sets = memory_zeroed(out->set_count, sizeof *out->sets);
    out->set_of_slot = memory_zeroed(SLOTS, sizeof *out->set_of_slot);
    for (unsigned i = 0; i < out->set_count && !in->failed; i++)
        decode_set(in, &out->sets[i]);
    decode_runs(in, out);
    if (level >= STORED_LEVEL_OPTIONS)
        decode_keyspace_extension(in, level, out);
    in->failed = in->failed || !map_keyspace_sets_are_distinct(out);
}

static struct database_number decode_database(struct cursor *in)
{
    uint64_t stored = cursor_varint_max(in, (uint64_t)DATABASE_NUMBER_MAX + 1);
    return (struct database_number){.is_set = stored > 0,
                                    .value = stored > 0 ? (uint32_t)(stored - 1) : 0};
}

static void decode_databases(struct cursor *in, struct cluster_map *out)
{
    if (out->level < STORED_LEVEL_DATABASES) {
        database_derive_numbers(out);
        return;
    }
    for (unsigned i = 0; i < out->keyspace_count; i++)
        out->keyspaces[i].keyspace.database = decode_database(in);
    for (unsigned i = 0; i < out->optimistic_count; i++)
        out->optimistic[i].database = decode_database(in);
}

// Gives the format.
static uint8_t decode_head(struct cursor *in, struct cluster_map *out)
{
    uint8_t format = cursor_u8(in);
    in->failed |= format < MAP_FORMAT_FIRST || format > MAP_FORMAT;
    out->cluster.high = cursor_u64_be(in);
    out->cluster.low = cursor_u64_be(in);
    out->generation = cursor_varint(in);
    out->epoch = cursor_varint(in);
    out->voters = cursor_varint(in);
    out->lease_ms = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    out->next_keyspace_id = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    out->level = format >= MAP_FORMAT ? (uint32_t)cursor_varint_max(in, UINT32_MAX) : 0;
    return format;
}

// Every member reads an old map in the same way, and none of them accepts an older release as a
// peer. The version can therefore rise without a new map, even if a member never returns.
static void raise_to_oldest_level(struct cluster_map *map)
{
    if (map->level >= LEVEL_OLDEST)
        return;
    map->level = LEVEL_OLDEST;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].level < LEVEL_OLDEST)
            map->nodes[i].level = LEVEL_OLDEST;
}

enum err cluster_map_decode(struct slice bytes, struct cluster_map *out)
{
    struct cursor in = cursor_of(bytes);
    uint8_t format = decode_head(&in, out);
    if (format > MAP_FORMAT || (!in.failed && out->level > LEVEL_KNOWN)) {
        cluster_map_release(out);
        return ERR_VERSION;
    }
    in.failed |= bytes.length > CLUSTER_MAP_BYTES_MAX;
    if (out->level >= STORED_LEVEL_RESTARTS)
        out->time_limit_ms = (uint32_t)cursor_varint_max(&in, TIME_LIMIT_MS_MOST);
    if (out->level >= LEVEL_0_8)
        sign_out_table_decode(&in, &out->sign_outs);
    unsigned nodes = cursor_u8(&in);
    in.failed |= nodes > NODES_MAX;
    for (unsigned i = 0; i < nodes && !in.failed; i++) {
        decode_node(&in, format, &out->nodes[out->node_count++]);
        if (out->level >= STORED_LEVEL_ZONES)
            decode_node_extension(&in, &out->nodes[i]);
        if (out->level >= STORED_LEVEL_RESTARTS)
            decode_restarts(&in, &out->nodes[i]);
    }
    unsigned keyspaces = cursor_u8(&in);
    in.failed |= keyspaces > KEYSPACES_MAX;
    for (unsigned i = 0; i < keyspaces && !in.failed; i++)
        decode_keyspace(&in, out->level, &out->keyspaces[out->keyspace_count++]);
    unsigned optimistic = format >= MAP_FORMAT_KEYS ? cursor_u8(&in) : 0;
    in.failed |= optimistic > OPTIMISTIC_MAX;
    for (unsigned i = 0; i < optimistic && !in.failed; i++)
        optimistic_keyspace_decode(&in, &out->optimistic[out->optimistic_count++]);
    unsigned permits = out->level >= STORED_LEVEL_PERMITS ? cursor_u8(&in) : 0;
    in.failed |= permits > PERMITS_MAX;
    for (unsigned i = 0; i < permits && !in.failed; i++)
        permit_decode(&in, &out->permits[out->permit_count++]);
    decode_databases(&in, out);
    if (out->level >= STORED_LEVEL_LINEAGE && cursor_left(&in) > 0)
        lineage_decode(&in, &out->lineage);
    raise_to_oldest_level(out);
    if (cursor_finish(&in) == ERR_OK && cluster_map_check(out) == ERR_OK)
        return ERR_OK;
    cluster_map_release(out);
    return ERR_INVALID;
}
