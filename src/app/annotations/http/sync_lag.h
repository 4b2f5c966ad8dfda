// Decides why this node lacks operations that a client has seen.
//
// Another member may have them, and then this node only *lags*. They are *lost*, as after a restore
// or a rollback, if they are still missing after this node has synchronized with every other
// member. While a member is unreachable, nothing counts as lost.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_SYNC_LAG_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_SYNC_LAG_H

#include "app/annotations/sync_cursor.h"
#include "core/gossip/replica.h"
#include "host/host.h"

enum sync_lag { SYNC_CURRENT, SYNC_LAGGING, SYNC_LOST };

// Moves the missing operations to `cursor->awaited`, so that they are reported again when they
// arrive, and starts the sessions that a decision needs. `control` may be NULL.
enum sync_lag sync_lag_check(struct host *host, const struct replica *notes,
                             const struct replica *control, struct sync_cursor *cursor);

#endif
