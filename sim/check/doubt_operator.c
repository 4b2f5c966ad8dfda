#include "sim/check/doubt_operator.h"

#include "core/space/space_doubts.h"

static bool take_first_doubt(void *context, struct doubt_id id, const struct operation *put)
{
    (void)put;
    *(struct doubt_id *)context = id;
    return false;
}

bool doubt_operator_discard_all(struct space *space, struct effects *effects)
{
    struct doubt_id id = {0};
    bool had_doubts = false;
    while (space_doubts_walk(space, take_first_doubt, &id) == ERR_OK &&
           space_doubts_discard(space, effects, id))
        had_doubts = true;
    return had_doubts;
}
