// Predicts whether a read of LMDB would wait for the disk.
//
// LMDB does not reveal which pages a lookup needs, and asking the kernel about a page costs more
// than the lookup. The predictor therefore counts the page faults that have waited for the disk.
// Each one pays for a number of fetches on worker threads. While fetches are paid for, every span
// counts as a miss unless it was fetched recently. Without faults, every span counts as cached.
//
// All functions must be called on the event loop's thread, whose own faults they count.
#ifndef BRUSIO_STORE_ENGINE_MISS_PREDICTOR_H
#define BRUSIO_STORE_ENGINE_MISS_PREDICTOR_H

#include "port/store.h"

// A zeroed struct is a predictor that has seen no fault.
struct miss_predictor {
    uint64_t credit;      // the number of fetches that faults have paid for
    uint64_t loop_faults; // the event loop's faults at the last sample
    uint64_t sampled_ns;
    uint64_t recent_fetches; // this count and the next one are halved together
    uint64_t recent_faults;
    uint32_t *fetched; // the hashes of recently fetched spans; NULL before the first fetch
};

void miss_predictor_release(struct miss_predictor *predictor);

// `span` is as for `is_cached` in port/store.h.
bool miss_predictor_expects_miss(struct miss_predictor *predictor, const struct store_span *span);
void miss_predictor_on_fetched(struct miss_predictor *predictor, const struct store_span *span,
                               uint64_t faults);

// Returns how many fetches are expected to cause one fault between them. A single thread finishes
// that many about as soon as several would, and costs only one wake-up.
size_t miss_predictor_batch_size(const struct miss_predictor *predictor);

#endif
