// Removes the outcomes that are older than the keyspace's retention period for them (rule R43).
//
// The records of one origin are in the order of their decision, so a primary visits each operation
// once, and needs no index by time.
#ifndef BRUSIO_CORE_SPACE_OUTCOME_RETENTION_H
#define BRUSIO_CORE_SPACE_OUTCOME_RETENTION_H

#include "core/space/decision_builder.h"

// Appends tombstones for some outcomes that are due, and the watermarks that replace them.
// `examined` has the operations that need no further visit, and grows.
WARN_UNUSED enum err outcome_retention_forget(struct decision_builder *builder,
                                              struct knowledge *examined);

#endif
