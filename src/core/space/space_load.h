// Reads the headers of a key's versions from the store.
#ifndef BRUSIO_CORE_SPACE_SPACE_LOAD_H
#define BRUSIO_CORE_SPACE_SPACE_LOAD_H

#include "core/space/space.h"

// Replaces the contents of `out`. The headers point into `key`, which must stay valid. Returns
// ERR_CORRUPT if the stored headers are inconsistent.
WARN_UNUSED enum err space_load(struct space *space, struct slice key, struct versions *out);

#endif
