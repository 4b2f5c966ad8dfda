// The fibers of port/fiber.h. A switch makes no system call.
#ifndef BRUSIO_ADAPTER_OS_FIBER_OS_H
#define BRUSIO_ADAPTER_OS_FIBER_OS_H

#include "port/fiber.h"

extern const struct fiber_ops fiber_os_ops;

#endif
