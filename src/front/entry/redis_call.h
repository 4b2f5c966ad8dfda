// Redis commands that the HTTP server passes to the Redis server of the same process.
#ifndef BRUSIO_FRONT_ENTRY_REDIS_CALL_H
#define BRUSIO_FRONT_ENTRY_REDIS_CALL_H

#include "front/entry/access.h"
#include "front/entry/ip_address.h"
#include "front/entry/survey.h"

// The caller owns the struct and its buffers, and keeps them until `finish` is called.
struct redis_call {
    struct access access;
    union ip_address address; // of the HTTP client
    uint32_t database;
    enum survey_topic survey; // runs instead of `commands`, unless it is SURVEY_NONE
    bool is_unrecorded;       // the statistics omit the call, and the slow log its reads
    struct buf commands;      // RESP arrays or inline commands
    uint64_t work_us;         // grows by the time that this node spends on the commands
    size_t count;             // of the commands; set when the call starts
    // One reply for each command. There are fewer if the buffer has overflowed, or if the server
    // has disconnected its clients.
    struct buf replies;
    void (*finish)(struct redis_call *call);
    void *context;
};

// Starts a call, which finishes after this function has returned. After an error, no command runs
// and `finish` is not called. ERR_INVALID comes with a `problem`.
typedef enum err redis_call_start(void *context, struct redis_call *call, struct errmsg *problem);

#endif
