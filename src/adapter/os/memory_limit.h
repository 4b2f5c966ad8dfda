// Finds out how much memory the process may use.
#ifndef BRUSIO_ADAPTER_OS_MEMORY_LIMIT_H
#define BRUSIO_ADAPTER_OS_MEMORY_LIMIT_H

#include <stdint.h>

// Returns the machine's memory in bytes, or the limit of the process's cgroup if that is lower.
uint64_t memory_limit(void);

// Returns the lowest memory limit of the cgroups (version 1 or 2) in the file `membership` and of
// their ancestors, or UINT64_MAX. The file has the format of /proc/self/cgroup, and the cgroups are
// mounted at `mount`.
uint64_t memory_limit_of_cgroups(const char *membership, const char *mount);

#endif
