// What signed keyspaces hold: annotations, found by what their links name.
#ifndef BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H
#define BRUSIO_PROG_BRUSIOD_ANNOTATION_RULES_H

#include "core/space/space.h"

// As far as a header tells.
bool annotation_rules_fit(const struct operation *header);

// A label for each key of the link (link.h); what is no annotation has none.
extern const struct space_labelling annotation_rules_labelling;

#endif
