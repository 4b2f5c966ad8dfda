// What the members know about the last synchronization of a device or roaming peer (sync_table.h).
#ifndef BRUSIO_CORE_GOSSIP_SYNC_RECORD_H
#define BRUSIO_CORE_GOSSIP_SYNC_RECORD_H

#include "base/buf.h"

#define SYNC_RELEASE_BYTES_MAX 31u
#define SYNC_RECORD_BYTES_MAX (48u + SYNC_RELEASE_BYTES_MAX)

struct sync_record {
    uint64_t peer;  // a device ID or a store ID
    uint64_t space; // 0 in the record that has the peer's release
    uint64_t time_ms;
    uint64_t received; // how many of the member's operations the peer had
    uint64_t unsent;   // how many operations the peer had that the member lacked
    bool is_device;
    char release[SYNC_RELEASE_BYTES_MAX + 1];
};

// Returns false, and changes nothing, unless `release` is short and printable ASCII.
bool sync_record_set_release(struct sync_record *record, struct slice release);

void sync_record_encode(struct buf *out, const struct sync_record *record);
// Returns false at the end of the input. For malformed input, it also sets `in->failed`.
bool sync_record_next(struct cursor *in, struct sync_record *out);

#endif
