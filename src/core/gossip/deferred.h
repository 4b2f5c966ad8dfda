// A queue of client replies and rumors (announcements of new writes to peers). Each entry waits
// until the writes that it reports are durable.
#ifndef BRUSIO_CORE_GOSSIP_DEFERRED_H
#define BRUSIO_CORE_GOSSIP_DEFERRED_H

#include "core/gossip/replica.h"

// Returns whether a new write must be refused because too many writes or replies are pending.
bool deferred_is_busy(const struct gossip *gossip);

// Starts spreading the local operation `news` to other peers once all writes so far are durable.
void deferred_news(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                   struct dot news);

// Acknowledges a WRITE_COPY of `peer` once all writes so far are durable.
void deferred_copy_ack(struct gossip *gossip, struct effects *effects, uint64_t peer,
                       uint64_t number);

// Calls deferred_news for every operation of a write.
void deferred_written(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                      const struct space_written *written);

// Sends `reply` once all writes so far are durable. The struct is copied shallowly, so it must not
// point to memory that the caller may free.
void deferred_reply(struct gossip *gossip, struct effects *effects, uint64_t handle,
                    const struct reply *reply);

// Like deferred_reply, but copies the reply's value. Returns ERR_BUSY if the queued values would
// exceed GOSSIP_LATE_BYTES_MAX.
WARN_UNUSED enum err deferred_value(struct gossip *gossip, struct effects *effects, uint64_t handle,
                                    const struct reply *reply);

void deferred_on_durable(struct gossip *gossip, struct effects *effects, uint64_t token);

void deferred_release(struct gossip *gossip);

#endif
