// The outline of a batch of decisions (rule R31) has only the headers of its large puts.
//
// A decision copies the value of a write that most members already have. They can restore the batch
// from its outline, because each header has the SHA-256 hash of its value.
//
// The input of both functions is borrowed, and must consist of valid encoded operations.
#ifndef BRUSIO_CORE_SPACE_DECISION_OUTLINE_H
#define BRUSIO_CORE_SPACE_DECISION_OUTLINE_H

#include "core/space/space.h"

void decision_outline_make(struct slice batch, struct buf *out);

// Appends the batch. Returns ERR_NOT_FOUND if the replica lacks one of the values.
WARN_UNUSED enum err decision_outline_restore(struct space *space, struct slice outline,
                                              struct buf *out);

#endif
