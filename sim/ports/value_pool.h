// Keeps one copy of each distinct value for all simulated stores of the process.
//
// Thousands of peers that replicate large values would otherwise need more memory than one machine
// has. The pool is not thread-safe.
#ifndef BRUSIO_SIM_PORTS_VALUE_POOL_H
#define BRUSIO_SIM_PORTS_VALUE_POOL_H

#include "base/slice.h"

// Returns a copy of `value`, which is valid until the caller releases it.
struct slice value_pool_retain(struct slice value);
void value_pool_release(struct slice copy);

#endif
