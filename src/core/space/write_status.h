// What a peer knows about one write of a first-wins keyspace (rule R30).
#ifndef BRUSIO_CORE_SPACE_WRITE_STATUS_H
#define BRUSIO_CORE_SPACE_WRITE_STATUS_H

#include "core/space/outcome.h"

struct write_status {
    struct write_outcome result;
    bool has_value;     // the write is tentative, or is rejected and not dismissed
    struct slice value; // borrowed until the next call of the space
};

// Returns ERR_NOT_FOUND if this peer has received neither the write nor its outcome.
WARN_UNUSED enum err write_status_find(struct space *space, struct write_id write,
                                       struct write_status *out);

#endif
