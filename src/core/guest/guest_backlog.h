// Holds the queued writes that devices have sent ahead of their turn, and applies them as their
// keys get room (rule R49). A chain of writes then advances once per decision, and not once per
// round trip to the device.
//
// Invariants
//  1. A write passes the same checks and quotas as in a PUSH, at the time when it is applied.
//  2. A device has at most one backlog per keyspace, of at most GUEST_BACKLOG_BYTES_MAX.
//
// A backlog is only in memory, and can be dropped at any time. The device keeps each write until
// the member's version vector lists it.
#ifndef BRUSIO_CORE_GUEST_GUEST_BACKLOG_H
#define BRUSIO_CORE_GUEST_GUEST_BACKLOG_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

#define GUEST_BACKLOG_BYTES_MAX (1u << 20)
#define GUEST_BACKLOGS_MAX 64u
// A backlog is dropped if none of its writes has been applied for this long.
#define GUEST_BACKLOG_IDLE_US (UINT64_C(60) * 1000 * 1000)

// A zeroed struct is ready for use.
struct guest_backlogs {
    struct guest_backlog *items[GUEST_BACKLOGS_MAX]; // owned
    uint32_t count;
};

void guest_backlogs_release(struct guest_backlogs *backlogs);

// Appends a copy of `operations` to the device's backlog, and returns the reply's outcome.
enum guest_outcome guest_backlogs_append(struct guest_backlogs *backlogs, struct guest_local *local,
                                         const struct guest_identity *device,
                                         const struct guest_access *access,
                                         struct slice operations);

// Adds the dot of the next write in the device's backlog to `out`, if there is one.
WARN_UNUSED enum err guest_backlogs_find_next(const struct guest_backlogs *backlogs,
                                              uint64_t device, uint64_t space,
                                              struct knowledge *out);

// Applies the writes whose turn has come. Returns the time of the next call, which is also due
// whenever a replica has changed.
uint64_t guest_backlogs_tick(struct guest_backlogs *backlogs, struct guest_local *local);

#endif
