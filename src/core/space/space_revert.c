#include "core/space/space_revert.h"

#include "core/space/space_change.h"
#include "core/space/space_records.h"

void space_revert(struct space *space, struct effects *effects, struct slice key, struct dot dot)
{
    if (space_hand_load(space, key) != ERR_OK || !versions_cover(&space->versions, dot))
        return;
    for (uint32_t i = 0; i < space->versions.count; i++) {
        struct version *version = &space->versions.list[i];
        if (operation_covers(&version->header, dot))
            version->is_gone = true;
        // Drop the values of the removed versions, and of superseded versions that were retained
        // for reads. A repair restores a version only if its value is missing here.
        if (state_has_value(version->state) && (version->is_gone || version->state == VERSION_KEPT))
            version->state = VERSION_BARE;
    }
    space_hand_store(space, effects, key, NULL);
    space_put_state(space, effects);
}

void space_mark_repaired(struct space *space, struct effects *effects)
{
    if (!space->damaged)
        return;
    space->damaged = false;
    space_put_state(space, effects);
}
