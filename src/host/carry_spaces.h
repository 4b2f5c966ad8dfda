// Carries the optimistic keyspaces of a damaged store over to a new one.
//
// Intact tables are copied as they are, and damaged lists of versions are derived from the
// operations. After any other damage, the version vectors are derived too. Every keyspace is then
// marked as damaged, so that its node computes the digests again and repairs it in an audit (rule
// R17).
#ifndef BRUSIO_HOST_CARRY_SPACES_H
#define BRUSIO_HOST_CARRY_SPACES_H

#include "port/rebuild.h"

// Returns false if operations may be lost. Both arguments are borrowed.
bool carry_spaces(const struct rebuild_source *source, const struct rebuild_target *target);

#endif
