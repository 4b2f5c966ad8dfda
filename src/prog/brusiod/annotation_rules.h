// Validation and indexing rules for signed keyspaces, which hold annotations.
#ifndef BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H
#define BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H

#include "core/space/space.h"

// Whether the operation's key and value sizes are possible for an annotation.
bool annotation_rules_fit(const struct operation *header);

// Produces a secondary index key for each key of the annotation's link (link.h). A value that is
// not an annotation is not indexed.
extern const struct space_labelling annotation_rules_labelling;

#endif
