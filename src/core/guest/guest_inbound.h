// The connections that guests have made to this node. This module limits their number, notifies
// the clients of changes, and closes the connections of clients that are idle or have no access.
#ifndef BRUSIO_CORE_GUEST_GUEST_INBOUND_H
#define BRUSIO_CORE_GUEST_GUEST_INBOUND_H

#include "core/guest/guest_outbox.h"
#include "core/guest/guest_server.h"

#define GUEST_INBOUND_MAX 512u
// Above this many connections, the server asks clients that are up to date to disconnect and poll.
#define GUEST_INBOUND_STAY_MAX 384u
// The limit on connections from one person's devices. A further connection closes the oldest one.
#define GUEST_INBOUND_PER_PERSON_MAX 8u
#define GUEST_INBOUND_IDLE_US (UINT64_C(180) * 1000 * 1000)
// How long a client that has access to no channel stays connected. In that time, it can fetch the
// records that say why its access ended. Each of its first inquiries restarts the time.
#define GUEST_INBOUND_DENIED_US (UINT64_C(5) * 1000 * 1000)

struct guest_inbound {
    struct guest_local *local;   // borrowed
    struct guest_outbox *outbox; // borrowed
    struct guest_server server;
    struct list connections; // oldest first
    uint64_t next_refusal_report_us;
    uint32_t count;
};

void guest_inbound_init(struct guest_inbound *inbound, struct guest_local *local,
                        struct guest_outbox *outbox);
void guest_inbound_release(struct guest_inbound *inbound);

void guest_inbound_on_opened(struct guest_inbound *inbound, uint64_t connection,
                             const struct guest_identity *identity, const char *host);
void guest_inbound_on_message(struct guest_inbound *inbound, uint64_t connection,
                              struct slice message);
void guest_inbound_on_active(struct guest_inbound *inbound, uint64_t connection);
void guest_inbound_on_closed(struct guest_inbound *inbound, uint64_t connection);

// Advances the backlogs, notifies clients of changes and closes idle connections. Returns the time
// of the next call. Also call it whenever a replica has changed.
uint64_t guest_inbound_tick(struct guest_inbound *inbound);

#endif
