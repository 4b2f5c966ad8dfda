#include "core/space/space_usage.h"

#include "core/space/space_change.h"
#include "core/space/space_store.h"

struct prefix_scan {
    struct slice prefix;
    struct buf keys; // length-prefixed
};

static bool collect_prefixed_key(void *context, struct slice name, struct slice value)
{
    struct prefix_scan *scan = context;
    struct slice key;
    uint16_t slot;
    (void)value;
    if (!space_key_read_versions(name, &slot, &key) || !slice_begins(key, scan->prefix))
        return false;
    buf_append_counted(&scan->keys, key);
    return !scan->keys.overflown;
}

static enum err add_usage_of_keys(struct space *space, struct cursor keys, struct space_usage *out)
{
    const struct versions *versions = &space->versions;
    while (cursor_left(&keys) > 0) {
        enum err error = space_hand_load(space, cursor_counted(&keys));
        if (error != ERR_OK)
            return error;
        for (uint32_t i = 0; i < versions->count; i++) {
            if (!version_is_live(&versions->list[i]))
                continue;
            out->versions++;
            out->value_bytes += versions->list[i].header.value_bytes;
        }
    }
    return ERR_OK;
}

enum err space_usage_of_prefix(struct space *space, struct slice prefix, struct space_usage *out)
{
    struct prefix_scan scan = {.prefix = prefix};
    enum err error = ERR_OK;
    *out = (struct space_usage){0};
    buf_init(&scan.keys, VALUE_BYTES_MAX);
    for (unsigned slot = 0; slot < SLOTS && error == ERR_OK; slot++) {
        struct space_key first;
        struct space_key end;
        space_key_versions(&first, space->id, slot, prefix);
        space_key_versions(&end, space->id, slot + 1, slice_of(NULL, 0));
        buf_clear(&scan.keys);
        error = overlay_scan(space->store, STORE_VERSIONS, space_key_slice(&first),
                             space_key_slice(&end), collect_prefixed_key, &scan);
        if (error == ERR_OK && scan.keys.overflown)
            error = ERR_TOO_LARGE;
        if (error == ERR_OK)
            error = add_usage_of_keys(space, cursor_of(buf_slice(&scan.keys)), out);
    }
    buf_release(&scan.keys);
    return error;
}
