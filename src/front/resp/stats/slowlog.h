// The slow log: the most recent commands that took longer than a threshold on this node.
#ifndef BRUSIO_FRONT_RESP_STATS_SLOWLOG_H
#define BRUSIO_FRONT_RESP_STATS_SLOWLOG_H

#include "base/list.h"
#include "core/command/call.h"
#include "front/resp/connection/resp_settings.h"

struct client;

struct slowlog {
    struct list entries; // the oldest first
    int64_t length;
    const struct resp_settings *settings; // borrowed
    int64_t next_id;
};

void slowlog_init(struct slowlog *slowlog, const struct resp_settings *settings);
// Removes the oldest entries until at most `length` remain.
void slowlog_trim(struct slowlog *slowlog, int64_t length);

static inline bool slowlog_is_slow(const struct slowlog *slowlog, uint64_t duration_us)
{
    // The threshold -1 converts to a duration that no command reaches.
    return duration_us >= (uint64_t)slowlog->settings->slowlog_threshold_us &&
           slowlog->settings->slowlog_length > 0;
}

// Records a command, without its passwords. Long arguments are truncated as in Redis.
void slowlog_add(struct client *client, struct arguments arguments, uint64_t duration_us);

// Writes an array of at most `count` entries, as SLOWLOG GET does.
void slowlog_write_newest(const struct slowlog *slowlog, int64_t count, struct writer *out);

#endif
