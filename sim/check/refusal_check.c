#include "sim/check/refusal_check.h"

#include "core/space/checkpoint.h"
#include "core/space/space_load.h"

static bool is_visible(const struct space *space, const struct version *version)
{
    return !knowledge_has(&space->hidden, version->header.dot);
}

static bool is_replaced(const struct space *space, const struct versions *versions, struct dot dot)
{
    for (uint32_t i = 0; i < versions->count; i++)
        if (is_visible(space, &versions->list[i]) &&
            operation_covers(&versions->list[i].header, dot))
            return true;
    return false;
}

static bool lacks_value(struct space *space, struct slice key, enum operation_role role)
{
    struct versions versions = {0};
    bool is_found = false;
    enum err error = space_load(space, key, &versions);
    for (uint32_t i = 0; i < versions.count && error == ERR_OK && !is_found; i++) {
        const struct version *version = &versions.list[i];
        is_found = version->header.role == role && version->state == VERSION_BARE &&
                   is_visible(space, version) &&
                   !is_replaced(space, &versions, version->header.dot);
    }
    versions_release(&versions);
    return is_found;
}

bool refusal_excuses_key(struct space *space, struct slice key)
{
    return lacks_value(space, key, OPERATION_FINAL);
}

bool refusal_excuses_replica(struct space *space, struct slice key)
{
    return checkpoint_is_awaited(space) && (lacks_value(space, key, OPERATION_FINAL) ||
                                            lacks_value(space, key, OPERATION_TENTATIVE));
}
