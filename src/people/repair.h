// A background task that publishes missing access and name records (control records) to the
// channels' peers. It runs on the primary of the keyspace that holds these records, and has three
// passes. A pass runs only after its input has changed.
//
// The first pass lists the registry. It publishes the changes of a member that crashed after a
// commit but before publishing.
//
// The second pass copies the display name of each author in a shared channel to that channel's
// control records. Guests do not replicate the cluster-wide display names, so they could not
// otherwise name authors who are not in the registry, such as the cluster's owner.
//
// The third pass works in the other direction (adoption.h).
#ifndef BRUSIO_PEOPLE_REPAIR_H
#define BRUSIO_PEOPLE_REPAIR_H

#include "people/registry.h"

// Reads the display name that an author has chosen, as a CONTROL_NAME record. Returns false if the
// author has none. `family` is the id of the annotations keyspace.
typedef bool repair_name_reader(struct host *host, uint32_t family,
                                const uint8_t author[CONTROL_AUTHOR_BYTES],
                                struct control_record *out);

struct repair;

// Borrows `registry` and `host`. `read_name` may be NULL.
struct repair *repair_open(struct registry *registry, struct host *host, struct clock clock,
                           repair_name_reader *read_name);
// Stops the background task. Call it after registry_close. The memory is freed once the local node
// has answered all pending writes.
void repair_close(struct repair *repair);

// Does a bounded amount of work if any is due. It must not be called from a reply callback of
// host_request.
void repair_run(struct repair *repair);
// Returns the monotonic time at which repair_run must be called next, or UINT64_MAX if there is
// none.
uint64_t repair_due_us(const struct repair *repair);

#endif
