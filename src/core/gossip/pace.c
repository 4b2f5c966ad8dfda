#include "core/gossip/pace.h"

enum {
    JITTER_SHARE = 4,
    // Burst size of the token bucket, as milliseconds of traffic at the configured rate.
    BURST_MS = 500,
    BYTE_US = 1000 * 1000, // microseconds per second, the unit of `refill_rest`
};

// Caps the elapsed time in a refill, so that rate * time cannot overflow.
#define EARNED_US_MAX (UINT64_C(1) << 31)

uint64_t pace_jittered_us(struct gossip *gossip, uint64_t ms)
{
    uint64_t us = ms * 1000;
    uint64_t quarter = us / JITTER_SHARE;
    return gossip->now_us + us - quarter + rng_below(&gossip->rng, 2 * quarter + 1);
}

uint64_t pace_utc_ms(const struct gossip *gossip)
{
    return clocks_now_ms(&gossip->clocks, gossip->now_us);
}

void pace_count_control(struct gossip *gossip, size_t bytes)
{
    gossip->counts.control_bytes += bytes;
    gossip->world.allowance_bytes -= (int64_t)bytes;
}

void pace_send(struct gossip *gossip, struct effects *effects, uint64_t peer,
               struct message *message)
{
    pace_count_control(gossip, effects_send(effects, peer, 0, message));
}

void pace_send_repeatable(struct gossip *gossip, struct effects *effects, uint64_t peer,
                          struct message *message)
{
    if (message_slices_length(message) < PARCEL_BYTES_MIN ||
        !parcels_has_kind(effects->parcels, peer, message->kind))
        pace_send(gossip, effects, peer, message);
}

static void refill(struct gossip *gossip)
{
    uint64_t rate = gossip->config.bytes_per_s;
    int64_t *allowance = &gossip->world.allowance_bytes;
    if (rate == 0) {
        *allowance = INT64_MAX;
        return;
    }
    int64_t burst = (int64_t)(rate * BURST_MS / 1000) + 1;
    uint64_t elapsed_us = gossip->now_us - gossip->refilled_us;
    if (elapsed_us > EARNED_US_MAX)
        elapsed_us = EARNED_US_MAX;
    uint64_t earned = rate * elapsed_us + gossip->refill_rest;
    gossip->refilled_us = gossip->now_us;
    gossip->refill_rest = earned % BYTE_US;
    if (*allowance > burst)
        *allowance = burst;
    *allowance += (int64_t)(earned / BYTE_US);
    if (*allowance > burst)
        *allowance = burst;
}

void pace_begin_step(struct gossip *gossip, struct effects *effects)
{
    gossip->effects = effects;
    gossip->now_us = effects->now_us;
    refill(gossip);
}
