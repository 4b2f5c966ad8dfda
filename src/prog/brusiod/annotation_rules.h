// Validation and indexing rules for signed keyspaces, which hold annotations. A signed keyspace is
// optimistic (eventually consistent), and each write to it carries its author's signature.
#ifndef BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H
#define BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H

#include "core/space/space.h"

// Returns true if the operation's key length and value size are valid for an annotation.
bool annotation_rules_fit(const struct operation *header);

// Computes an annotation's secondary index keys. The annotated URL, magnet link or ed2k link has
// lookup keys (link.h), and each yields one index key. A value that is not an annotation is not
// indexed.
extern const struct space_labelling annotation_rules_labelling;

#endif
