// Keeps long work from looking like a failure (rule 56): on this node after a long turn of its
// event loop, and on the nodes that receive its BUSY messages.
//
// During a long turn, the peers' messages stay in the sockets and the lease expires. The node
// therefore *resumes* before it does anything else: it asks for a lease, and reads its sockets
// before it looks at its timeouts or runs the next request.
#ifndef BRUSIO_CORE_NODE_HEALTH_BUSY_H
#define BRUSIO_CORE_NODE_HEALTH_BUSY_H

#include "core/map/coordinator.h"

struct busy {
    struct agreement *agreement;
    uint64_t own_us;        // when the host last sent BUSY
    unsigned ticks_to_skip; // until the sockets have been read
    unsigned skipped_ticks;
    bool is_reading;          // no tick has run since the last long turn
    bool lacks_lease;         // no lease was held since the last long turn
    uint64_t backlog_sent_us; // when this node last reported a backlog
    uint64_t stall_sent_us;   // when this node last reported a write stall
};

// Call this at the start of each step, with the time at which the host last sent BUSY. Returns
// whether that BUSY is new.
bool busy_begin_step(struct busy *busy, struct effects *effects, uint64_t busy_us);

// Returns whether this tick must be skipped, because the peers' messages may still be unread.
bool busy_skips_tick(struct busy *busy, struct effects *effects);

// Returns whether requests must wait, because the node is resuming.
bool busy_is_resuming(const struct busy *busy, uint64_t now_us);

// Tells the members if requests have waited for their turn since `since_us`, which may be 0.
void busy_report_backlog(struct busy *busy, struct effects *effects, uint64_t since_us);

// Tells the members that this node's writes wait for a flush that advances.
void busy_report_stall(struct busy *busy, struct effects *effects);

void busy_on_message(struct busy *busy, struct effects *effects, uint64_t peer,
                     const struct message *message);

#endif
