// Derives the typical duration of a WAL fsync from the store's counters, so that the members can
// compare their disks. disk_monitor.h cannot provide it: with `--durability interval`, the writes
// that it times wait for no fsync.
//
// The result is the median of the recent samples, so a brief stall does not change it.
#ifndef BRUSIO_CORE_NODE_SYNC_TIMES_H
#define BRUSIO_CORE_NODE_SYNC_TIMES_H

#include <stdint.h>

#define SYNC_TIMES_SAMPLES_MIN 10
#define SYNC_TIMES_SAMPLES_MAX 60
// The samples are discarded after this long without an fsync.
#define SYNC_TIMES_IDLE_MS (5 * 60 * UINT64_C(1000))

// A zeroed struct has no samples.
struct sync_times {
    uint64_t syncs; // the counters at the last sample
    uint64_t total_us;
    uint64_t sampled_ms;
    uint64_t count;
    uint64_t samples_us[SYNC_TIMES_SAMPLES_MAX]; // a ring
};

// Call it periodically with the number and the total duration of all fsyncs so far. The mean of
// those since the last call becomes one sample.
void sync_times_sample(struct sync_times *times, uint64_t syncs, uint64_t total_us,
                       uint64_t now_ms);

// Returns 0 if there are too few samples.
uint64_t sync_times_median_us(const struct sync_times *times);

#endif
