#include "core/strong/execution/throttle.h"

#include "base/limit.h"

enum {
    SMALL_WRITE_BYTES = 512,
    // Each connection can thus still write 10 KB or 1 KB per second, so that none starves.
    MILD_DELAY_US_PER_BYTE = 100,
    SEVERE_DELAY_US_PER_BYTE = 1000,
    DELAY_US_MAX = 10 * 1000 * 1000,
    MILD_DEBT_BYTES = 2 << 20,
    SEVERE_DEBT_BYTES = 4 << 20,
    POLL_US = STORE_CONGESTION_POLL_US,
    GRACE_US = 25 * POLL_US, // a postponed write is tried again within this time
    REPEAT_US = 200 * 1000,
    EXPIRY_US = 3 * REPEAT_US
};

static uint64_t delay_us_per_byte(const struct throttle *throttle, const struct shard *shard)
{
    const struct garbage_debt *debt = expiries_debt(&throttle->storage->expiries, shard->keyspace);
    int64_t debt_bytes = debt != NULL ? debt->bytes : 0;
    if ((throttle->severe & shard->set->in_sync) != 0 || debt_bytes >= SEVERE_DEBT_BYTES)
        return SEVERE_DELAY_US_PER_BYTE;
    return throttle_is_congested(throttle, shard) || debt_bytes >= MILD_DEBT_BYTES
               ? MILD_DELAY_US_PER_BYTE
               : 0;
}

bool throttle_is_active(const struct throttle *throttle, const struct shard *shard)
{
    return delay_us_per_byte(throttle, shard) != 0;
}

bool throttle_delays(struct throttle *throttle, struct effects *effects, const struct shard *shard,
                     const struct request *request, uint64_t waited_us)
{
    size_t bytes = request->key.length + request->value.length;
    if (bytes < LIMIT(SMALL_WRITE_BYTES, SMALL_WRITE_BYTES))
        return false; // the delays exist so that small writes need not wait
    if (waited_us >= DELAY_US_MAX)
        return false;
    if (waited_us >= bytes * delay_us_per_byte(throttle, shard))
        return false; // it has served its delay, or the congestion has ended
    uint64_t arrived_us = effects->now_us - waited_us;
    if (throttle->delayed_since_us == 0 || arrived_us < throttle->delayed_since_us)
        throttle->delayed_since_us = arrived_us;
    throttle->delayed_us = effects->now_us;
    bool is_first_attempt = waited_us == 0;
    if (is_first_attempt)
        throttle->delayed_writes++;
    effects_wake(effects, effects->now_us + POLL_US);
    return true;
}

static enum store_congestion level_of(const struct throttle *throttle, node_id node)
{
    if (node_set_has(throttle->severe, node))
        return CONGESTION_SEVERE;
    return node_set_has(throttle->congested, node) ? CONGESTION_MILD : CONGESTION_NONE;
}

static void set_congestion(struct throttle *throttle, node_id node, uint64_t level, uint64_t now_us)
{
    node_set bit = node_bit(node);
    throttle->congested = (throttle->congested & ~bit) | (level >= CONGESTION_MILD ? bit : 0);
    throttle->severe = (throttle->severe & ~bit) | (level >= CONGESTION_SEVERE ? bit : 0);
    throttle->heard_us[node] = now_us;
}

static void announce(struct throttle *throttle, struct effects *effects,
                     enum store_congestion level)
{
    const struct local_node *local = throttle->storage->local;
    const struct cluster_map *map = &local->agreement->map;
    struct message message = {.kind = MESSAGE_CONGESTION, .congestion.level = level};
    set_congestion(throttle, local->self, level, effects->now_us);
    agreement_send_all(local->agreement, effects, cluster_map_live(map) & ~node_bit(local->self),
                       &message);
}

// A congested member repeats its announcement, so a lost withdrawal or a crash cannot delay writes
// for ever.
static void forget_silent(struct throttle *throttle, uint64_t now_us)
{
    for (node_id node = 1; node <= NODES_MAX; node++)
        if (now_us >= throttle->heard_us[node] + EXPIRY_US)
            set_congestion(throttle, node, CONGESTION_NONE, now_us);
}

void throttle_end_turn(struct throttle *throttle, struct effects *effects)
{
    node_id self = throttle->storage->local->self;
    enum store_congestion level = store_congestion(throttle->storage->data);
    bool is_congested = level != CONGESTION_NONE;
    if (effects->now_us > throttle->delayed_us + GRACE_US)
        throttle->delayed_since_us = 0;
    if ((!is_congested && throttle->congested == 0) || self == NODE_NONE)
        return;
    bool must_repeat = is_congested && effects->now_us >= throttle->heard_us[self] + REPEAT_US;
    if (level != level_of(throttle, self) || must_repeat)
        announce(throttle, effects, level);
    forget_silent(throttle, effects->now_us);
    effects_wake(effects, effects->now_us + (is_congested ? POLL_US : REPEAT_US));
}

void throttle_on_message(struct throttle *throttle, struct effects *effects, node_id from,
                         const struct message_congestion *message)
{
    set_congestion(throttle, from, message->level, effects->now_us);
}
