#include "core/command/events.h"

static const struct event_description descriptions[EVENT_END] = {
    [KEY_EVENT_EXPIRED] = {"expired", 'x'},
#define X(code, name, class) [EVENT_##code] = {name, class},
    EVENT_TABLE(X)
#undef X
};

struct event_description event_describe(uint8_t code)
{
    return descriptions[code < EVENT_END ? code : KEY_EVENT_NONE];
}
