// Connects the optimistic keyspaces to the scrub, which covers the whole store (rule 63): checks
// them when the scrub asks for it, and adds their damage to its reports.
#ifndef BRUSIO_CORE_NODE_OPTIMISTIC_SCRUB_H
#define BRUSIO_CORE_NODE_OPTIMISTIC_SCRUB_H

#include "core/node/peering.h"
#include "core/strong/strong.h"

void optimistic_scrub_tick(struct strong *strong, struct peering *peering, struct effects *effects);

#endif
