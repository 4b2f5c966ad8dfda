// Writes several keys of a first-wins keyspace as one tentative write (rule R41).
#ifndef BRUSIO_CORE_SPACE_TRANSACTION_H
#define BRUSIO_CORE_SPACE_TRANSACTION_H

#include "core/space/outcome.h"

enum part_kind { PART_CONDITION, PART_PUT, PART_DELETE };

// Every part requires that its key has, at the decision, the value that it now has on this peer.
struct transaction_part {
    enum part_kind kind;
    struct slice key;   // borrowed
    struct slice value; // borrowed; empty unless the part is a put
    uint64_t expiry_ms;
};

// The keys must be distinct and writable. Returns ERR_NOT_FOUND if the transaction would change
// nothing, and otherwise the errors of space_write.
WARN_UNUSED enum err transaction_write(struct space *space, struct effects *effects,
                                       const struct transaction_part *parts, uint32_t count,
                                       struct space_written *out);

#endif
