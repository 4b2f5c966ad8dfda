// Publishes in the background the control records that no change has published.
//
// The repair runs on the primary of the control family, and has two passes. The first lists the
// registry, and covers a member that crashed between a commit and its publication. The second
// covers authors who are not in the registry, such as the cluster's owner: guests do not replicate
// the cluster-wide display names, so the name of each author of a shared channel is copied to that
// channel's control channel. A pass runs only after its input has changed.
#ifndef BRUSIO_REGISTRY_REPAIR_H
#define BRUSIO_REGISTRY_REPAIR_H

#include "registry/registry.h"

// Reads the display name that an author has chosen, as a CONTROL_NAME record. Returns false if the
// author has none. `family` is the id of the annotations keyspace.
typedef bool repair_name_reader(struct host *host, uint32_t family,
                                const uint8_t author[CONTROL_AUTHOR_BYTES],
                                struct control_record *out);

struct repair;

// Borrows `registry` and `host`. `read_name` may be NULL.
struct repair *repair_open(struct registry *registry, struct host *host, struct clock clock,
                           repair_name_reader *read_name);
// Call this after registry_close. The memory is freed after the host's last reply.
void repair_close(struct repair *repair);

// Does a bounded amount of work if it is due. Must not be called from within a reply of the host.
void repair_run(struct repair *repair);
// Returns the time by the clock's now_us at which repair_run must be called, or UINT64_MAX.
uint64_t repair_due_us(const struct repair *repair);

#endif
