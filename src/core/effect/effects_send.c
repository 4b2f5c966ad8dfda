// Sends a message whole or in fragments. Drops the message if its kind requires a higher cluster
// version than the one in effect.
#include "core/effect/effects.h"

size_t effects_send(struct effects *effects, uint64_t peer, uint64_t to_incarnation,
                    struct message *message)
{
    enum level needed = message_level(message->kind);
    if (needed > LEVEL_OLDEST && (uint32_t)needed > effects->level)
        return 0;
    effects_fill_head(effects, to_incarnation, message);
    if (parcels_takes(effects->parcels, peer, message))
        return parcels_give(effects->parcels, effects, peer, message);
    size_t before = effects->bytes.length;
    effects_add_message(effects, peer, message);
    return effects->bytes.length - before;
}
