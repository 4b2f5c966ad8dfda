#include "sim/ports/held_kinds.h"

_Static_assert(MESSAGE_KIND_COUNT <= 8 * sizeof(message_kinds), "each kind has a bit");

enum message_kind held_kinds_successor(enum message_kind kind)
{
    static const enum message_kind successors[MESSAGE_KIND_COUNT] = {
        [MESSAGE_INV] = MESSAGE_BATCH,
        [MESSAGE_INV_GROUP] = MESSAGE_BATCH,
        [MESSAGE_ACK] = MESSAGE_BATCH_ACK,
        [MESSAGE_CHECK] = MESSAGE_BATCH_ACK,
        [MESSAGE_VAL] = MESSAGE_BATCH_COMMIT,
        [MESSAGE_TAKEOVER_WANT] = MESSAGE_TAIL_WANT,
        [MESSAGE_TAKEOVER] = MESSAGE_TAIL,
        [MESSAGE_SYNC_OPEN] = MESSAGE_RANGE_OPEN,
        [MESSAGE_SYNC_SYMBOLS] = MESSAGE_RANGE_SYMBOLS,
        [MESSAGE_SYNC_MORE] = MESSAGE_RANGE_MORE,
        [MESSAGE_SYNC_FETCH] = MESSAGE_RANGE_FETCH,
        [MESSAGE_SYNC_RECORDS] = MESSAGE_RANGE_RECORDS};
    return successors[kind] != 0 ? successors[kind] : kind;
}

static uint64_t hold(void *context, struct slice bytes)
{
    struct held_kinds *held = context;
    struct message message;
    if (message_decode(bytes, &message) != ERR_OK ||
        (held->kinds & kind_bit(held_kinds_successor(message.kind))) == 0 ||
        rng_below(&held->rng, 4) >= held->in_four)
        return 0;
    return held->us_max == 0 ? NET_SIM_HOLD_FOREVER : 1 + rng_below(&held->rng, held->us_max);
}

void held_kinds_begin(struct held_kinds *held, struct net_sim *net, message_kinds kinds,
                      uint64_t us_max, uint64_t in_four, uint64_t seed)
{
    held->kinds |= kinds;
    held->us_max = us_max;
    held->in_four = in_four;
    rng_init(&held->rng, seed);
    net_sim_set_hold(net, hold, held);
}

void held_kinds_end(struct held_kinds *held, struct net_sim *net)
{
    held->kinds = 0;
    net_sim_set_hold(net, NULL, NULL);
}
