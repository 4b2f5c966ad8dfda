// Sends a message whole or in fragments. Drops the message if its kind requires a higher cluster
// version than the one in effect.
#include "core/effect/effects.h"

size_t effects_send_body(struct effects *effects, uint64_t peer, uint64_t to_incarnation,
                         struct message *message, struct rope_view body)
{
    enum level needed = message_level(message->kind);
    if (needed > LEVEL_OLDEST && (uint32_t)needed > effects->level)
        return 0;
    effects_fill_head(effects, to_incarnation, message);
    if (parcels_takes(effects->parcels, peer, message, body.length))
        return parcels_give(effects->parcels, effects, peer, message, body);
    effects_add_message(effects, peer, message, body);
    return effects->sends[effects->send_count - 1].length;
}

size_t effects_send(struct effects *effects, uint64_t peer, uint64_t to_incarnation,
                    struct message *message)
{
    return effects_send_body(effects, peer, to_incarnation, message, (struct rope_view){0});
}
