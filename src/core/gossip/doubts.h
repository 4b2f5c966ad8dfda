// An audit must not bring a deleted value back to a damaged replica (rule R17). This module sets
// such values aside (core/space/space_doubts.h), and restores those that an operator chooses.
#ifndef BRUSIO_CORE_GOSSIP_DOUBTS_H
#define BRUSIO_CORE_GOSSIP_DOUBTS_H

#include "core/space/space_doubts.h"

// Takes an operation that an outdated peer has sent in an audit. Returns false if it is not in
// doubt, and must be applied as usual.
bool doubts_set_aside(struct space *space, struct effects *effects,
                      const struct operation *operation, enum operation_form form);

// Makes a version in doubt live again. Returns ERR_NOT_FOUND if it is not in doubt, and ERR_BUSY or
// ERR_FULL if there is no room for it now.
WARN_UNUSED enum err doubts_restore(struct space *space, struct effects *effects,
                                    struct doubt_id id);

#endif
