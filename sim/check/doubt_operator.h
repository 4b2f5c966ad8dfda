// Acts as the operator of a replica that has values in doubt (rule R17). It discards them all, so
// the oracles can insist that no deleted value returns.
#ifndef BRUSIO_SIM_CHECK_DOUBT_OPERATOR_H
#define BRUSIO_SIM_CHECK_DOUBT_OPERATOR_H

#include "core/space/space.h"

// Returns whether there was any doubt.
bool doubt_operator_discard_all(struct space *space, struct effects *effects);

#endif
