#include "core/gossip/doubts.h"

#include "core/space/key_list.h"
#include "core/space/space_change.h"
#include "core/space/space_damage.h"

// Returns whether the replica has the version, or an operation that supersedes it.
static bool is_accounted_for(struct space *space, const struct operation *put)
{
    struct sha256 id = operation_id_of(put);
    struct operation coverer;
    enum operation_form form;
    return space_find_coverer(space, put->key, put->dot, &coverer, &form) == ERR_OK ||
           (space_hand_load(space, put->key) == ERR_OK &&
            versions_find(&space->versions, put->dot, &id) != NULL);
}

bool doubts_set_aside(struct space *space, struct effects *effects,
                      const struct operation *operation, enum operation_form form)
{
    if (form != OPERATION_PUT || !knowledge_has(&space->horizon, operation->dot) ||
        is_accounted_for(space, operation))
        return false;
    // A later audit delivers the version again, or finds it deleted.
    if (!space->damaged || space->room_low || overlay_bytes(space->store) > OVERLAY_BYTES_MAX / 2)
        return true;
    struct slice lost_keys = space_damage_keys(space);
    bool may_be_lost = lost_keys.length == 0 || key_list_has(lost_keys, operation->key);
    space_doubts_add(space, effects, operation, may_be_lost ? DOUBT_OPEN : DOUBT_DISCARDED);
    return true;
}

enum err doubts_restore(struct space *space, struct effects *effects, struct doubt_id id)
{
    struct slice stored;
    struct operation put;
    enum operation_form form;
    struct buf encoded;
    enum err error = space->damaged ? space_doubts_read(space, id, &stored) : ERR_NOT_FOUND;
    if (error != ERR_OK)
        return error;
    buf_init(&encoded, OPERATION_BYTES_MAX);
    buf_append_slice(&encoded, stored);
    struct cursor in = cursor_of(buf_slice(&encoded));
    operation_decode(&in, space->id, &put, &form);
    enum space_outcome outcome =
        in.failed ? SPACE_BAD : space_apply(space, effects, &put, form, SPACE_FROM_AUDIT);
    buf_release(&encoded);
    if (outcome == SPACE_REFUSED)
        return space->room_low ? ERR_FULL : ERR_BUSY;
    // An audit judges only versions that are not live here, so the record does not affect this one.
    (void)space_doubts_discard(space, effects, id);
    return outcome == SPACE_BAD ? ERR_CORRUPT : ERR_OK;
}
