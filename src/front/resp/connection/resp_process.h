// What the Redis server asks of the process around it, so that it needs no system calls itself.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_RESP_PROCESS_H
#define BRUSIO_FRONT_RESP_CONNECTION_RESP_PROCESS_H

#include "front/resp/connection/resp_settings.h"

struct resp_process_ops {
    // Begins to replace the snapshot file with one that has every write acknowledged so far.
    enum err (*start_save)(void *self, struct errmsg *detail);
    // Returns ERR_BUSY until that has ended, and then its result.
    enum err (*poll_save)(void *self, struct errmsg *detail);
    // Returns the Unix time at which the snapshot file was written, or 0 if there is none.
    uint64_t (*snapshot_time_s)(void *self);
    // Replaces the snapshot file with one that Redis refuses to load, until a save succeeds.
    void (*retire_snapshot)(void *self);
    bool (*is_snapshot_retired)(void *self);
    // Stores `applied` for the settings of the next start, or logs why it cannot.
    void (*keep_defaults)(void *self, const struct applied_defaults *applied);
    // Makes the node stop as after SIGTERM, once control has returned to the event loop.
    void (*request_stop)(void *self);
};

struct resp_process {
    const struct resp_process_ops *ops; // NULL in the simulator
    void *self;
};

#endif
