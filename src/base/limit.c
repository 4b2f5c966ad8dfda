#include "base/limit.h"

#ifdef BRUSIO_MUTANTS
struct simulated_limit simulated_limits[LIMIT_COUNT];
#endif
