// What a store that lost its end still has of each slot: a prefix of what was reported there.
//
// A mark names the slots in which the node was listed, and so had everything. It is written when a
// catch-up ends, behind the copied records. It is taken back when the node leaves the slot, before
// the records of another catch-up. A store loses only its last writes, so a marked slot is complete
// up to some write.
//
// A store that was last written before a keyspace was created has no mark for that keyspace. It has
// no records of it either, so every slot holds the empty prefix.
//
// A certificate that goes takes its stamp away; the greatest one stays noted, so that who has
// swept a delete does not seem to have less than who never heard of it. A joiner is told the note
// of the primary that it syncs with, and writes it before it reports: by then it has everything
// that was written up to there.

#include "core/strong/storage/prefix.h"

#include "base/check.h"
#include "base/rule.h"

enum { NAME_BYTES_MAX = 16 };

struct name {
    uint8_t bytes[NAME_BYTES_MAX];
    size_t length;
};

static struct name name_of(const char *what, uint32_t keyspace)
{
    struct name name = {.length = strlen(what)};
    CHECK(name.length + 6 <= NAME_BYTES_MAX);
    memcpy(name.bytes, what, name.length);
    for (unsigned i = 0; i < 4; i++)
        name.bytes[name.length++] = (uint8_t)(keyspace >> (8 * (3 - i)));
    return name;
}

static struct name mark_name(uint32_t keyspace)
{
    return name_of(NOTE_LISTED, keyspace);
}

static struct name swept_name(uint32_t keyspace, uint16_t slot)
{
    struct name name = name_of(NOTE_SWEPT, keyspace);
    name.bytes[name.length++] = (uint8_t)(slot >> 8);
    name.bytes[name.length++] = (uint8_t)slot;
    return name;
}

static struct slice slice_of_name(const struct name *name)
{
    return slice_of(name->bytes, name->length);
}

// --- what was swept

static struct stamp swept_at(const struct store *store, uint32_t keyspace, uint16_t slot)
{
    struct slice bytes;
    struct name name = swept_name(keyspace, slot);
    if (store->ops->get(store->self, STORE_META, slice_of_name(&name), &bytes, STORE_PLAIN) !=
        ERR_OK)
        return (struct stamp){0};
    struct cursor in = cursor_of(bytes);
    struct stamp stamp = stamp_decode(&in);
    return cursor_finish(&in) == ERR_OK ? stamp : (struct stamp){0};
}

static void write_swept(struct effects *effects, uint32_t keyspace, uint16_t slot,
                        struct stamp greatest)
{
    struct name name = swept_name(keyspace, slot);
    struct buf bytes;
    buf_init(&bytes, STORE_VALUE_BYTES_MAX);
    stamp_encode(&bytes, greatest);
    effects_put(effects, EFFECT_DATA, STORE_META, slice_of_name(&name), buf_slice(&bytes));
    buf_release(&bytes);
}

void prefix_raise_swept(const struct store *data, struct effects *effects, uint32_t keyspace,
                        uint16_t slot, struct stamp greatest)
{
    if (stamp_compare(greatest, swept_at(data, keyspace, slot)) > 0)
        write_swept(effects, keyspace, slot, greatest);
}

void prefix_on_swept(const struct storage *storage, struct effects *effects, uint32_t keyspace,
                     uint16_t slot, struct stamp greatest)
{
    // What this process noted may not be in the store yet, and the store has what others did.
    if (!RULE(PREFIX_SWEPT) ||
        greatest.counter < slot_pasts_deleted(&storage->pasts, keyspace, slot))
        return;
    // Batches arrive in order, so a version of this epoch is above everything noted so far.
    if (stamp_epoch(greatest) == local_epoch(storage->local))
        write_swept(effects, keyspace, slot, greatest);
    else
        prefix_raise_swept(storage->data, effects, keyspace, slot, greatest);
}

void prefix_forget(struct storage *storage, struct effects *effects, uint32_t keyspace,
                   uint16_t slot)
{
    struct name name = swept_name(keyspace, slot);
    slot_set_remove(&storage->swept_slots, slot);
    effects_remove(effects, EFFECT_DATA, STORE_META, slice_of_name(&name));
}

// --- marks

static struct prefix_mark *mark_of(struct storage *storage, uint32_t keyspace)
{
    for (unsigned i = 0; i < storage->mark_count; i++)
        if (storage->marks[i].keyspace == keyspace)
            return &storage->marks[i];
    return NULL;
}

static void put_mark(struct effects *effects, const struct prefix_mark *mark)
{
    struct name name = mark_name(mark->keyspace);
    struct buf bytes;
    buf_init(&bytes, STORE_VALUE_BYTES_MAX);
    slot_set_encode(&bytes, &mark->slots);
    effects_put(effects, EFFECT_DATA, STORE_META, slice_of_name(&name), buf_slice(&bytes));
    buf_release(&bytes);
}

static bool write_mark(struct storage *storage, struct effects *effects,
                       const struct map_keyspace *keyspace, node_id self)
{
    struct prefix_mark *mark = mark_of(storage, keyspace->keyspace.id);
    bool is_new = mark == NULL;
    if (is_new) {
        CHECK(storage->mark_count < KEYSPACES_MAX);
        mark = &storage->marks[storage->mark_count++];
        *mark = (struct prefix_mark){.keyspace = keyspace->keyspace.id};
    }
    const struct slot_set before = mark->slots;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        if (node_set_has(set->in_sync | set->aside, self) || !RULE(PREFIX_MARKS))
            slot_set_add(&mark->slots, slot);
        else if (!node_set_has(set->joining, self) || set->join_epoch > mark->epoch)
            slot_set_remove(&mark->slots, slot);
    }
    mark->epoch = local_epoch(storage->local);
    if (!is_new && memcmp(&mark->slots, &before, sizeof before) == 0)
        return false;
    put_mark(effects, mark);
    // After a power loss, a store without any mark needs an operator.
    if (is_new && mark->keyspace == 0)
        (void)effects_barrier(effects);
    return true;
}

void prefix_on_caught_up(struct storage *storage, struct effects *effects, uint32_t keyspace,
                         const struct slot_set *slots)
{
    struct prefix_mark *mark = mark_of(storage, keyspace);
    CHECK(mark != NULL);
    slot_set_unite(&mark->slots, slots);
    put_mark(effects, mark);
}

bool prefix_on_map(struct storage *storage, struct effects *effects, node_id self)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    bool written = false;
    unsigned kept = 0;
    for (unsigned i = 0; i < storage->mark_count; i++)
        if (cluster_map_keyspace(map, storage->marks[i].keyspace) != NULL)
            storage->marks[kept++] = storage->marks[i];
    bool has_deleted = kept < storage->mark_count;
    storage->mark_count = kept;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        written |= write_mark(storage, effects, &map->keyspaces[i], self);
    if (written)
        effects_token(effects, EFFECT_DATA);
    return has_deleted;
}

// --- of keyspaces that were deleted

struct search {
    const struct cluster_map *map;
    uint32_t keyspace;
    bool found;
};

// A map from before a keyspace was made does not have it either.
static bool see_mark(void *context, struct slice name, struct slice value)
{
    struct search *search = context;
    struct cursor in = cursor_of(name);
    (void)value;
    cursor_bytes(&in, strlen(NOTE_LISTED));
    search->keyspace = cursor_u32_be(&in);
    search->found = cursor_finish(&in) == ERR_OK &&
                    search->keyspace < search->map->next_keyspace_id &&
                    cluster_map_keyspace(search->map, search->keyspace) == NULL;
    return !search->found;
}

bool prefix_find_deleted(const struct storage *storage, uint32_t *keyspace)
{
    struct search search = {.map = &storage->local->agreement->map};
    struct name first = mark_name(0);
    struct name end = mark_name(search.map->next_keyspace_id);
    bool read =
        storage->data->ops->scan(storage->data->self, STORE_META, slice_of_name(&first),
                                 slice_of_name(&end), see_mark, &search, STORE_PLAIN) == ERR_OK;
    *keyspace = search.keyspace;
    return read && search.found;
}

void prefix_forget_keyspace(struct effects *effects, uint32_t keyspace)
{
    struct name name = mark_name(keyspace);
    effects_remove(effects, EFFECT_DATA, STORE_META, slice_of_name(&name));
}

// --- telling

enum err prefix_read_mark(const struct storage *storage, uint32_t keyspace, struct slot_set *out)
{
    struct slice bytes;
    struct name name = mark_name(keyspace);
    slot_set_clear(out);
    enum err error = storage->data->ops->get(storage->data->self, STORE_META, slice_of_name(&name),
                                             &bytes, STORE_PLAIN);
    if (error != ERR_OK)
        return error;
    struct cursor in = cursor_of(bytes);
    slot_set_decode(&in, out);
    error = cursor_finish(&in);
    if (error != ERR_OK)
        slot_set_clear(out);
    return error;
}

static bool see_swept(void *context, struct slice name, struct slice value)
{
    struct stamp *swept = context;
    struct cursor key = cursor_of(name);
    struct cursor in = cursor_of(value);
    (void)cursor_bytes(&key, strlen(NOTE_SWEPT) + sizeof(uint32_t));
    uint16_t slot = cursor_u16_be(&key);
    struct stamp stamp = stamp_decode(&in);
    if (cursor_finish(&key) == ERR_OK && cursor_finish(&in) == ERR_OK && slot < SLOTS)
        swept[slot] = stamp;
    return true;
}

void prefix_read_swept(const struct storage *storage, uint32_t keyspace, struct stamp out[SLOTS])
{
    struct name first_name = swept_name(keyspace, 0);
    struct name end_name = swept_name(keyspace, SLOTS);
    enum err error =
        storage->data->ops->scan(storage->data->self, STORE_META, slice_of_name(&first_name),
                                 slice_of_name(&end_name), see_swept, out, &scan_skipping_damaged);
    // A scan stops at a damaged page, but the notes on other pages can still be read.
    for (unsigned slot = 0; error != ERR_OK && slot < SLOTS; slot++)
        out[slot] = swept_at(storage->data, keyspace, (uint16_t)slot);
}
