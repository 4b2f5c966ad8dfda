// Assigns dots under this process's origin (rule R1). This module writes nothing to the store.
#ifndef BRUSIO_CORE_SPACE_SPACE_ORIGIN_H
#define BRUSIO_CORE_SPACE_SPACE_ORIGIN_H

#include "core/space/space.h"

// Gives the operation the next dot and clock value, which stay free until they are consumed. A
// tentative write without a version also gets one.
void space_take_dot(struct space *space, struct operation *operation);
void space_consume_dot(struct space *space, const struct operation *operation);
// Does both for each part.
void space_reserve_dots(struct space *space, struct operation *parts, uint32_t count);

// Returns whether `named` is a dot of this process's origin that it has not used yet. It then
// abandons the origin, and leaves its writes to space_reissue.
bool space_lose_origin(struct space *space, struct dot named);

#endif
