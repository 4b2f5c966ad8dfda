// Validation and indexing rules for signed keyspaces. These are the optimistic keyspaces whose
// writes carry their author's signature, and they hold annotations.
#ifndef BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H
#define BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H

#include "core/space/space.h"

// Returns true if the operation's key length and value size are valid for an annotation.
bool annotation_rules_fit(const struct operation *header);

// Computes an annotation's secondary index keys: one for each lookup key of the URL, magnet link or
// ed2k link that it annotates (link.h). A value that is not an annotation is not indexed.
extern const struct space_labelling annotation_rules_labelling;

#endif
