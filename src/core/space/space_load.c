#include "core/space/space_load.h"

#include "core/space/space_store.h"

static enum err load_header(struct space *space, struct slice key, const struct space_entry *entry,
                            struct versions *out)
{
    struct space_key name;
    struct slice value;
    struct stored stored;
    space_key_operation(&name, space->id, entry->dot, entry->id_head);
    enum err error = overlay_get(space->store, STORE_OPERATIONS, space_key_slice(&name), &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_CORRUPT : error;
    if (stored_decode(value, space->id, &stored) != ERR_OK || stored.state != entry->state ||
        (stored.operation.expiry_ms != 0) != entry->expires ||
        !dot_equal(stored.operation.dot, entry->dot) || !slice_equal(stored.operation.key, key))
        return ERR_CORRUPT;
    stored.operation.key = key;
    stored.operation.value = slice_of(NULL, 0);
    struct sha256 id = operation_id_of(&stored.operation);
    if (sha256_head(&id) != entry->id_head ||
        versions_load(out, &stored.operation, &id, stored.state) != ERR_OK)
        return ERR_CORRUPT;
    return ERR_OK;
}

enum err space_load(struct space *space, struct slice key, struct versions *out)
{
    struct space_key name;
    struct slice value;
    struct space_entry entry;
    versions_clear(out);
    space_key_versions(&name, space->id, slot_of_key(key), key);
    enum err error = overlay_get(space->store, STORE_VERSIONS, space_key_slice(&name), &value);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    buf_clear(&space->entries);
    buf_append_slice(&space->entries, value);
    struct cursor in = cursor_of(buf_slice(&space->entries));
    while (error == ERR_OK && space_entry_next(&in, &entry))
        error = load_header(space, key, &entry, out);
    if (error == ERR_OK && (in.failed || out->count == 0))
        error = ERR_CORRUPT;
    if (error != ERR_OK)
        versions_clear(out);
    return error;
}
