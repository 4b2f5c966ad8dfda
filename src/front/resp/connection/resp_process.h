// What the Redis server asks of the process around it, so that it needs no system calls itself.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_RESP_PROCESS_H
#define BRUSIO_FRONT_RESP_CONNECTION_RESP_PROCESS_H

#include "front/resp/connection/resp_settings.h"

// An RDB file that is written for one client.
struct resp_export;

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
    // Begins an export. After ERR_OK, the caller ends it, which also cancels it.
    enum err (*start_export)(void *self, bool omits_keys, struct resp_export **out,
                             struct errmsg *detail);
    // Returns ERR_BUSY until the file is complete, and then its size or an error.
    enum err (*poll_export)(struct resp_export *export, uint64_t *bytes, struct errmsg *detail);
    // Reads exactly the next `length` bytes of a complete file.
    bool (*read_export)(struct resp_export *export, uint8_t *out, size_t length);
    void (*end_export)(struct resp_export *export);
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
