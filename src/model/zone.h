// Names of zones. A zone is a group of nodes that can fail together, such as a rack or a cloud
// provider's availability zone.
#ifndef BRUSIO_MODEL_ZONE_H
#define BRUSIO_MODEL_ZONE_H

#include "base/slice.h"

#define ZONE_BYTES_MAX 63

// Copies a zone name, which consists of up to ZONE_BYTES_MAX ASCII letters, digits, '.', '_' and
// '-'. The empty name stands for no zone. Returns false and copies nothing if `from` is invalid.
bool zone_copy(char to[ZONE_BYTES_MAX + 1], struct slice from);

#endif
