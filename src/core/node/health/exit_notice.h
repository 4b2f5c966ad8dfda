// The notice that a member's process has died, which ends its lease at once (rule 65).
//
// A node prepares its own notice while it runs. Another process on its machine sends it.
//
// Invariants
//  1. A notice is sent only after the process that it names has stopped for good.
//  2. A notice applies only while the receiver's map records that process, so it may be lost,
//     repeated or delayed without limit.
#ifndef BRUSIO_CORE_NODE_HEALTH_EXIT_NOTICE_H
#define BRUSIO_CORE_NODE_HEALTH_EXIT_NOTICE_H

#include "core/map/coordinator.h"
#include "model/request.h"

// Contains no pointers, so it can be copied to another process.
struct exit_notice {
    uint64_t store_id;
    uint64_t incarnation;
    struct write_identity fatal_write; // that was running at a crash; its number is 0 if none was
    uint64_t used_notes;               // the delivery notes whose replies the process has sent
    uint32_t level;
    uint32_t lease_ms;    // the notice gains nothing after this time
    uint64_t voter_count; // 0 if there is nothing to send
    struct {
        uint64_t store_id;
        char address[ADDRESS_BYTES_MAX + 1];
    } voters[VOTERS_MAX];
};

// Describes what to send if this process dies under its current map.
void exit_notice_prepare(const struct agreement *agreement, struct exit_notice *out);
void exit_notice_encode(const struct exit_notice *notice, struct buf *out);

void exit_notice_receive(struct agreement *agreement, struct coordinator *coordinator,
                         struct effects *effects, const struct message_exited *exited);

#endif
