// Measures what one author stores in a signed space, whose keys begin with their author's ID.
#ifndef BRUSIO_CORE_SPACE_SPACE_USAGE_H
#define BRUSIO_CORE_SPACE_SPACE_USAGE_H

#include "core/space/space.h"

struct space_usage {
    uint64_t versions;
    uint64_t value_bytes;
};

// Counts the live versions of the keys that begin with `prefix`. It seeks once in each slot, so its
// cost does not depend on the other keys. Returns the errors of the store.
WARN_UNUSED enum err space_usage_of_prefix(struct space *space, struct slice prefix,
                                           struct space_usage *out);

#endif
