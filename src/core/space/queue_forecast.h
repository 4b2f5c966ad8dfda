// Extends the forecast of a replica (forecast.h) to the device's queued writes, which follow all
// others in the order of the queue (rule R49).
//
// The result is kept, so a new write costs only its own evaluation. After the replica has changed
// the state of a queued key, the next read repeats the evaluation of the whole queue, in memory.
#ifndef BRUSIO_CORE_SPACE_QUEUE_FORECAST_H
#define BRUSIO_CORE_SPACE_QUEUE_FORECAST_H

#include "core/space/forecast.h"

// Returns whether the time alone may have changed the forecast since its last update.
bool queue_forecast_is_due(const struct space *space);
WARN_UNUSED enum err queue_forecast_update(struct space *space);

// These are like forecast_latest and forecast_link_write. If a queued write gives the key its
// state, they add its header to `space->versions`, which the caller must not store.
WARN_UNUSED enum err queue_forecast_latest(struct space *space, struct slice key,
                                           const struct version **out);
WARN_UNUSED enum err queue_forecast_link_write(struct space *space, struct operation *write,
                                               const struct version **replaced,
                                               struct knowledge *linked);

#endif
