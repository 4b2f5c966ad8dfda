// How long a replica has recently needed to acknowledge this primary's batches. The time runs from
// the sealing of a batch until the primary knows that the replica has made it durable.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_ACK_TIME_H
#define BRUSIO_CORE_STRONG_REPLICATION_ACK_TIME_H

#include <stdint.h>

#define ACK_TIME_AGE_MAX_US (30000 * UINT64_C(1000))

struct ack_time {
    uint64_t mean_us;
    uint64_t measured_us;
};

// Returns 0 if there is no recent measurement.
static inline uint64_t ack_time_us(const struct ack_time *time, uint64_t now_us)
{
    return now_us < time->measured_us + ACK_TIME_AGE_MAX_US ? time->mean_us : 0;
}

// Updates a moving average, with the weight that TCP uses for round trips (RFC 6298).
static inline void ack_time_add(struct ack_time *time, uint64_t sample_us, uint64_t now_us)
{
    uint64_t mean_us = ack_time_us(time, now_us);
    *time = (struct ack_time){mean_us == 0 ? sample_us : (7 * mean_us + sample_us) / 8, now_us};
}

#endif
