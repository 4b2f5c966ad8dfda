// The error text for a full store.
#ifndef BRUSIO_HOST_LACK_H
#define BRUSIO_HOST_LACK_H

#include "port/store.h"

#define LACK_TEXT_BYTES_MAX 192

// Writes a message that says whether the disk is full or the store has reached its size limit, and
// how much space is needed. `out` has LACK_TEXT_BYTES_MAX bytes. `lack` must not be
// STORE_LACK_NOTHING.
void lack_text(struct store_lack lack, char *out);

#endif
