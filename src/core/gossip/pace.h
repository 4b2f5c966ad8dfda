// Timers with jitter, and the token bucket that limits outgoing gossip traffic.
#ifndef BRUSIO_CORE_GOSSIP_PACE_H
#define BRUSIO_CORE_GOSSIP_PACE_H

#include "core/gossip/state.h"

// Records the current time and refills the rate limiter's token bucket. Call it at the start of
// every event.
void pace_begin_step(struct gossip *gossip, struct effects *effects);

// Sends a message that is not part of an anti-entropy session, and counts it as control traffic.
void pace_send(struct gossip *gossip, struct effects *effects, uint64_t peer,
               struct message *message);

void pace_count_control(struct gossip *gossip, size_t bytes);

// Returns a time between 0.75 and 1.25 times `ms` from now, so that peers do not synchronize.
uint64_t pace_jittered_us(struct gossip *gossip, uint64_t ms);

// Returns the UTC time that reads use to hide expired versions, or 0 if it is not known yet.
uint64_t pace_utc_ms(const struct gossip *gossip);

// Like pace_send, but drops a large message while another of its kind is in transit to the peer. On
// a slow link, the retries would otherwise queue up faster than they arrive.
void pace_send_repeatable(struct gossip *gossip, struct effects *effects, uint64_t peer,
                          struct message *message);

#endif
