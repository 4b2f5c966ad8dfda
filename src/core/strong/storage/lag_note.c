#include "core/strong/storage/lag_note.h"

#include "base/check.h"
#include "wire/slot_set.h"

enum err lag_note_load(struct lag_note *note, const struct store *data)
{
    struct slice bytes;
    uint8_t limits[SLOTS];
    *note = (struct lag_note){.token = 0};
    buf_init(&note->bytes, STORE_VALUE_BYTES_MAX);
    enum err error =
        data->ops->get(data->self, STORE_META, slice_of_text(NOTE_LAG), &bytes, STORE_PLAIN);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    buf_append_slice(&note->bytes, bytes);
    // The result of decoding one keyspace is unused, but the decoder validates the whole note.
    return lag_note_decode(bytes, 0, limits) ? ERR_OK : ERR_CORRUPT;
}

void lag_note_release(struct lag_note *note)
{
    buf_release(&note->bytes);
}

// Appends one entry for each lag limit: the keyspace's ID, the limit and the slots.
static void encode_keyspace(struct buf *out, const struct cluster_map *map,
                            const struct map_keyspace *keyspace, node_id self)
{
    uint8_t limits[SLOTS]; // by replica set
    unsigned highest = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        limits[i] =
            node_set_has(set->in_sync, self) ? cluster_map_lag_limit(map, keyspace, set) : 0;
        highest = limits[i] > highest ? limits[i] : highest;
    }
    for (unsigned limit = 1; limit <= highest; limit++) {
        struct slot_set slots;
        slot_set_clear(&slots);
        for (unsigned slot = 0; slot < SLOTS; slot++)
            if (limits[keyspace->set_of_slot[slot]] == limit)
                slot_set_add(&slots, slot);
        buf_append_varint(out, keyspace->keyspace.id);
        buf_append_varint(out, limit);
        slot_set_encode(out, &slots);
    }
}

void lag_note_update(struct lag_note *note, struct effects *effects, const struct cluster_map *map,
                     node_id self)
{
    struct buf bytes;
    buf_init(&bytes, STORE_VALUE_BYTES_MAX);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        encode_keyspace(&bytes, map, &map->keyspaces[i], self);
    CHECK(!bytes.overflown);
    // Early acknowledgments stop until `token` is synced, so an unchanged note is not written
    // again.
    if (!slice_equal(buf_slice(&bytes), buf_slice(&note->bytes))) {
        if (bytes.length > 0)
            effects_put(effects, EFFECT_DATA, STORE_META, slice_of_text(NOTE_LAG),
                        buf_slice(&bytes));
        else
            effects_remove(effects, EFFECT_DATA, STORE_META, slice_of_text(NOTE_LAG));
        note->token = effects_token(effects, EFFECT_DATA);
    }
    buf_release(&note->bytes);
    note->bytes = bytes;
}

bool lag_note_decode(struct slice bytes, uint32_t keyspace, uint8_t out[SLOTS])
{
    struct cursor in = cursor_of(bytes);
    memset(out, 0, SLOTS);
    while (cursor_left(&in) > 0) {
        struct slot_set slots;
        uint64_t id = cursor_varint(&in);
        uint8_t limit = (uint8_t)cursor_varint_max(&in, NODES_MAX);
        slot_set_decode(&in, &slots);
        for (unsigned slot = 0; !in.failed && id == keyspace && slot_set_find(&slots, &slot);
             slot++)
            out[slot] = limit;
    }
    return cursor_finish(&in) == ERR_OK;
}
