#include "core/space/space_damage.h"

#include "core/space/key_list.h"
#include "core/space/outcome.h"
#include "core/space/space_doubts.h"
#include "core/space/space_load.h"
#include "core/space/space_records.h"

#define RECORD_PREFIX "space-loss/"

enum {
    SPACE_DAMAGE_PREFIX_BYTES = sizeof RECORD_PREFIX - 1,
    NAME_BYTES = SPACE_DAMAGE_PREFIX_BYTES + 8
};

static struct slice record_name(const struct space *space, uint8_t room[NAME_BYTES])
{
    memcpy(room, RECORD_PREFIX, sizeof RECORD_PREFIX);
    put_be(room + SPACE_DAMAGE_PREFIX_BYTES, 8, space->id);
    return slice_of(room, NAME_BYTES);
}

struct slice space_damage_keys(const struct space *space)
{
    uint8_t name[NAME_BYTES];
    struct slice keys;
    if (!space->damaged ||
        overlay_get(space->store, STORE_META, record_name(space, name), &keys) != ERR_OK)
        return slice_of(NULL, 0);
    return keys;
}

static void remove_list(struct space *space, struct effects *effects)
{
    uint8_t name[NAME_BYTES];
    if (space_damage_keys(space).length > 0)
        overlay_remove(space->store, effects, STORE_META, record_name(space, name));
}

// The caller releases the result.
static struct buf copy_list(const struct space *space)
{
    struct buf keys;
    buf_init(&keys, SPACE_LOST_KEYS_BYTES_MAX);
    buf_append_slice(&keys, space_damage_keys(space));
    return keys;
}

void space_damage_note(struct space *space, struct effects *effects, struct slice key)
{
    uint8_t name[NAME_BYTES];
    struct buf keys = copy_list(space);
    bool is_confined = key.length > 0 && (!space->damaged || keys.length > 0);
    space->damaged = true;
    space->change_count++;
    if (!key_list_has(buf_slice(&keys), key))
        buf_append_counted(&keys, key);
    if (is_confined && !keys.overflown)
        overlay_put(space->store, effects, STORE_META, record_name(space, name), buf_slice(&keys));
    else
        remove_list(space, effects);
    buf_release(&keys);
}

void space_mark_repaired(struct space *space, struct effects *effects)
{
    if (!space->damaged)
        return;
    remove_list(space, effects);
    space_doubts_clear(space, effects);
    space->damaged = false;
    space_put_state(space, effects);
}

bool space_damage_affects(struct space *space, struct slice key)
{
    struct slice keys = space_damage_keys(space);
    if (!space->damaged || (keys.length > 0 && !key_list_has(keys, key)))
        return false;
    if (!key_is_valid(key) || space_load(space, key, &space->versions) != ERR_OK)
        return true;
    // A tentative write does not replace a lost final value.
    for (uint32_t i = 0; i < space->versions.count; i++)
        if (space->versions.list[i].header.role != OPERATION_TENTATIVE)
            return false;
    return true;
}

// The records of a write's outcome belong to the written key.
static struct slice client_key_of(const struct space *space, struct slice key)
{
    enum outcome_record record;
    struct write_id write;
    return space->setting.is_first_wins && outcome_key_parse(key, &record, &write) ? write.key
                                                                                   : key;
}

bool space_damage_affects_prefix(struct space *space, struct slice prefix)
{
    if (!space->damaged)
        return false;
    struct buf keys = copy_list(space);
    bool affects = keys.length == 0;
    for (struct cursor in = cursor_of(buf_slice(&keys)); !affects && cursor_left(&in) > 0;) {
        struct slice key = cursor_counted(&in);
        affects =
            slice_begins(client_key_of(space, key), prefix) && space_damage_affects(space, key);
    }
    buf_release(&keys);
    return affects;
}

bool space_damage_is_overwritten(struct space *space)
{
    return space->damaged && !space_damage_affects_prefix(space, slice_of(NULL, 0));
}
