#include "core/guest/recovery/lost_store.h"

#include "base/hash.h"
#include "core/gossip/upkeep.h"
#include "core/guest/recovery/lost_list.h"
#include "core/space/space_damage.h"

// A list that has several pieces has this in place of its number.
enum { NUMBER_OF_PIECES = 0xff };

struct list_name {
    uint32_t keyspace;
    uint64_t log_epoch;
    uint64_t device;
    uint8_t number;
    // With NUMBER_OF_PIECES:
    uint64_t list_hash;
    uint32_t offset;
    uint64_t damage; // omitted if it is 0
};

uint64_t lost_store_damage(const struct replica *replica)
{
    const struct space *space = &replica->space;
    if (!space->setting.is_first_wins || !upkeep_has_loss(replica) ||
        replica->primary.keyspace->is_paused)
        return 0;
    return hash64(space_damage_keys(space), space->id) >> 1 | 1;
}

// The keys have the kind CONTROL_NONE, so readers of access records ignore them.
static struct buf prefix_of(const struct space *catalog)
{
    struct buf key;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    control_key_encode(&key, &catalog->setting.owner, CONTROL_NONE, slice_of_text("lost/"));
    return key;
}

static struct buf key_of(const struct space *catalog, struct list_name name)
{
    struct buf key = prefix_of(catalog);
    buf_append_u32_be(&key, name.keyspace);
    buf_append_u64_be(&key, name.log_epoch);
    buf_append_u64_be(&key, name.device);
    buf_append_u8(&key, name.number);
    if (name.number == NUMBER_OF_PIECES) {
        buf_append_u64_be(&key, name.list_hash);
        buf_append_u32_be(&key, name.offset);
    }
    if (name.damage != 0)
        buf_append_u64_be(&key, name.damage);
    return key;
}

static struct list_name name_of(struct slice key)
{
    struct list_name name = {0};
    struct cursor in = cursor_of(key);
    (void)cursor_bytes(&in, SPACE_FINGERPRINT_BYTES + 1 + strlen("lost/"));
    name.keyspace = cursor_u32_be(&in);
    name.log_epoch = cursor_u64_be(&in);
    name.device = cursor_u64_be(&in);
    name.number = cursor_u8(&in);
    if (name.number == NUMBER_OF_PIECES) {
        name.list_hash = cursor_u64_be(&in);
        name.offset = cursor_u32_be(&in);
    }
    if (cursor_left(&in) > 0)
        name.damage = cursor_u64_be(&in);
    return name;
}

// Initializes `out` with the list entries of all stored lists.
static enum err list_keys(struct space *catalog, struct buf *out)
{
    struct buf prefix = prefix_of(catalog);
    struct list_cursor cursor = {0};
    uint8_t last[KEY_BYTES_MAX];
    enum err error = ERR_OK;
    buf_init(out, SIZE_MAX / 2);
    while (cursor.slot < SLOTS && error == ERR_OK) {
        error = space_list(catalog, buf_slice(&prefix), &cursor, LIST_LIMIT_MAX, out);
        if (cursor.key.length > 0)
            cursor.key.bytes = memmove(last, cursor.key.bytes, cursor.key.length);
    }
    buf_release(&prefix);
    return error;
}

// An empty list deletes the key.
static enum err write_list(struct guest_local *local, struct replica *catalog, struct slice key,
                           struct slice list)
{
    const struct space_write write = {.key = key,
                                      .value = list,
                                      .dead = list.length == 0,
                                      .author = &local->config.control_secret};
    struct space_written written;
    enum err error = deferred_is_busy(local->gossip)
                         ? ERR_BUSY
                         : space_write(&catalog->space, local->effects, &write, &written);
    if (error == ERR_OK)
        deferred_written(local->gossip, local->effects, catalog, &written);
    return error;
}

// --- uploads

struct search {
    struct slice list;
    bool is_stored;
};

static bool compare_stored(void *context, const struct space_version *version)
{
    struct search *search = context;
    search->is_stored |= slice_equal(version->value, search->list);
    return true;
}

static enum guest_outcome store_list(struct guest_local *local, struct replica *catalog,
                                     struct list_name name, struct slice list)
{
    struct search search = {.list = list};
    enum err error = ERR_OK;
    if (!lost_list_is_valid(list))
        return GUEST_DENIED;
    for (; name.number < LOST_STORE_DEVICE_LISTS_MAX && error == ERR_OK && !search.is_stored;
         name.number++) {
        struct buf key = key_of(&catalog->space, name);
        error = space_read(&catalog->space, buf_slice(&key), SPACE_LATEST, compare_stored, &search);
        if (error == ERR_NOT_FOUND) {
            error = write_list(local, catalog, buf_slice(&key), list);
            search.is_stored = true;
        }
        buf_release(&key);
    }
    if (error != ERR_OK)
        return GUEST_REFUSED;
    return search.is_stored ? GUEST_ACCEPTED : GUEST_OVER_QUOTA;
}

static bool is_of_device(struct list_name name, struct list_name other)
{
    return name.keyspace == other.keyspace && name.log_epoch == other.log_epoch &&
           name.device == other.device && name.damage == other.damage;
}

static enum guest_outcome store_piece(struct guest_local *local, struct replica *catalog,
                                      struct list_name name, struct slice piece)
{
    struct buf keys, key = key_of(&catalog->space, name);
    struct list_entry entry;
    uint32_t count = 0;
    bool is_stored = false;
    enum err error = list_keys(&catalog->space, &keys);
    for (struct cursor in = cursor_of(buf_slice(&keys)); list_entry_next(&in, &entry);) {
        if (is_of_device(name_of(entry.key), name))
            count++;
        is_stored |= slice_equal(entry.key, buf_slice(&key));
    }
    bool has_room = count < LOST_STORE_DEVICE_PIECES_MAX;
    if (error == ERR_OK && !is_stored && has_room)
        error = write_list(local, catalog, buf_slice(&key), piece);
    buf_release(&keys);
    buf_release(&key);
    if (error != ERR_OK)
        return GUEST_REFUSED;
    return is_stored || has_room ? GUEST_ACCEPTED : GUEST_OVER_QUOTA;
}

static enum guest_outcome store_upload(struct guest_local *local, struct list_name name,
                                       struct slice upload)
{
    struct replica *catalog = control_find(local->gossip, slice_of_text(CONTROL_CATALOG));
    struct lost_piece piece;
    if (catalog == NULL || local->gossip->parts_for_good)
        return GUEST_REFUSED;
    if (!lost_list_decode_piece(upload, &piece))
        return store_list(local, catalog, name, upload);
    name.number = NUMBER_OF_PIECES;
    name.list_hash = piece.list_hash;
    name.offset = piece.offset;
    return store_piece(local, catalog, name, upload);
}

struct guest_message lost_store_take(struct guest_local *local, uint64_t device,
                                     const struct guest_access *access,
                                     const struct guest_message_lost *request)
{
    const struct optimistic_keyspace *keyspace = access->replica->primary.keyspace;
    struct guest_message reply = {.kind = GUEST_DONE, .done = {GUEST_DENIED}};
    struct buf list;
    uint64_t damage = lost_store_damage(access->replica);
    if (access->replica->space.damaged && damage == 0)
        return (struct guest_message){.kind = GUEST_DONE, .done = {GUEST_REFUSED}};
    bool is_wanted = request->damage == damage && (keyspace->is_paused || damage != 0);
    if (!is_wanted || access->grant.role < CHANNEL_ROLE_WRITE ||
        request->total > LOST_PIECE_BYTES_MAX)
        return reply;
    // The ID of the control channel keeps these parts apart from those of a large write.
    const struct guest_parts_key key = {
        device, keyspace_grant_control(local->gossip, access->replica)->space.id};
    const struct guest_message_part part = {key.space, request->id, request->total, request->offset,
                                            request->bytes};
    uint64_t held_bytes = guest_parts_add(&local->parts, device, &part, local->effects->now_us);
    if (!guest_parts_take(&local->parts, key, request->id, &list))
        return (struct guest_message){.kind = GUEST_HELD, .held = {held_bytes}};
    const struct list_name name = {.keyspace = keyspace->id,
                                   .log_epoch = keyspace->log_epoch,
                                   .device = device,
                                   .damage = damage};
    reply.done.outcome = store_upload(local, name, buf_slice(&list));
    buf_release(&list);
    return reply;
}

// --- reading and deleting

static bool is_obsolete(const struct guest_local *local, struct list_name name)
{
    const struct cluster_map *map = &local->node.agreement->map;
    const struct optimistic_keyspace *keyspace = cluster_map_optimistic(map, name.keyspace);
    const struct replica *replica =
        replica_find_named(local->gossip, name.keyspace, slice_of(NULL, 0));
    if (name.damage != 0 && replica != NULL && !replica->space.damaged)
        return true;
    return keyspace != NULL ? name.log_epoch < keyspace->log_epoch
                            : name.keyspace < map->next_keyspace_id;
}

void lost_store_sweep(struct guest_local *local)
{
    const struct cluster_map *map = &local->node.agreement->map;
    struct list_entry entry;
    struct buf keys;
    if (local->swept_epoch == map->epoch || lineage_is_restoring(&map->lineage))
        return;
    struct replica *catalog = control_find(local->gossip, slice_of_text(CONTROL_CATALOG));
    if (catalog == NULL)
        return;
    // After an error, the next map is soon enough.
    local->swept_epoch = map->epoch;
    enum err error = list_keys(&catalog->space, &keys);
    for (struct cursor in = cursor_of(buf_slice(&keys));
         error == ERR_OK && list_entry_next(&in, &entry);)
        if (is_obsolete(local, name_of(entry.key)))
            error = write_list(local, catalog, entry.key, slice_of(NULL, 0));
    buf_release(&keys);
}

struct loading {
    uint64_t device;
    struct buf *out;
};

static bool append_list(void *context, const struct space_version *version)
{
    const struct loading *loading = context;
    if (!version->is_repeated) {
        buf_append_u64_be(loading->out, loading->device);
        buf_append_counted(loading->out, version->value);
    }
    return true;
}

struct assembly {
    struct buf list;
    uint32_t list_bytes;
};

static bool append_piece(void *context, const struct space_version *version)
{
    struct assembly *assembly = context;
    struct lost_piece piece;
    if (lost_list_decode_piece(version->value, &piece)) {
        assembly->list_bytes = piece.list_bytes;
        buf_append_slice(&assembly->list, piece.bytes);
    }
    return false;
}

// Only a whole list proves what its device has not listed, so one that lacks a piece is left out.
static enum err load_pieces(struct space *catalog, struct list_name name, struct buf *out)
{
    struct assembly assembly = {.list_bytes = 0};
    enum err error;
    buf_init(&assembly.list, LOST_LIST_BYTES_MAX);
    do {
        name.offset = (uint32_t)assembly.list.length;
        struct buf key = key_of(catalog, name);
        error = space_read(catalog, buf_slice(&key), SPACE_LATEST, append_piece, &assembly);
        buf_release(&key);
    } while (name.offset < assembly.list.length && assembly.list.length < assembly.list_bytes);
    struct slice list = buf_slice(&assembly.list);
    if (error == ERR_OK && hash64(list, 0) == name.list_hash && lost_list_is_valid(list)) {
        buf_append_u64_be(out, name.device);
        buf_append_counted(out, list);
    }
    buf_release(&assembly.list);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

enum err lost_store_load(const struct gossip *gossip, const struct replica *replica,
                         struct buf *out)
{
    struct replica *catalog = control_find(gossip, slice_of_text(CONTROL_CATALOG));
    struct replica *control = keyspace_grant_control(gossip, replica);
    const struct optimistic_keyspace *keyspace = replica->primary.keyspace;
    struct list_entry entry;
    struct buf keys;
    uint64_t damage = lost_store_damage(replica);
    if (catalog == NULL || (!keyspace->is_paused && damage == 0))
        return ERR_OK;
    enum err error = list_keys(&catalog->space, &keys);
    for (struct cursor in = cursor_of(buf_slice(&keys));
         error == ERR_OK && list_entry_next(&in, &entry);) {
        struct list_name name = name_of(entry.key);
        if (name.keyspace != keyspace->id || name.log_epoch != keyspace->log_epoch ||
            name.damage != damage ||
            control_access_of_device(control, name.device).role < CHANNEL_ROLE_WRITE)
            continue;
        if (name.number != NUMBER_OF_PIECES)
            error = space_read(&catalog->space, entry.key, SPACE_LATEST, append_list,
                               &(struct loading){name.device, out});
        else if (name.offset == 0)
            error = load_pieces(&catalog->space, name, out);
    }
    buf_release(&keys);
    return out->overflown ? ERR_TOO_LARGE : error;
}
