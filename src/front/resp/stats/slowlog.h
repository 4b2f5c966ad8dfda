// The slow log: the most recent commands that took longer than a threshold on this node.
#ifndef BRUSIO_FRONT_RESP_STATS_SLOWLOG_H
#define BRUSIO_FRONT_RESP_STATS_SLOWLOG_H

#include "base/list.h"
#include "core/command/call.h"

#define SLOWLOG_LENGTH_MAX 1000000

struct client;

struct slowlog {
    struct list entries; // the oldest first
    int64_t length;
    int64_t length_max;   // the setting slowlog-max-len
    int64_t threshold_us; // the setting slowlog-log-slower-than; a negative value disables the log
    int64_t next_id;
};

void slowlog_init(struct slowlog *slowlog);
// Removes the oldest entries until at most `length` remain.
void slowlog_trim(struct slowlog *slowlog, int64_t length);

static inline bool slowlog_is_slow(const struct slowlog *slowlog, uint64_t duration_us)
{
    return slowlog->threshold_us >= 0 && duration_us >= (uint64_t)slowlog->threshold_us;
}

// Records a command, unless the client is unrecorded. Long arguments are truncated as in Redis.
void slowlog_add(struct client *client, struct arguments arguments, uint64_t duration_us);

// Writes an array of at most `count` entries, as SLOWLOG GET does.
void slowlog_write_newest(const struct slowlog *slowlog, int64_t count, struct writer *out);

#endif
