// Real spill files in a temporary directory, on a disk whose free space the test chooses.
#ifndef BRUSIO_TESTS_HOST_SPILL_DISK_H
#define BRUSIO_TESTS_HOST_SPILL_DISK_H

#include "port/spill.h"

extern uint64_t spill_disk_free_bytes;
extern unsigned spill_disk_checks; // how often the free space was read

struct spill spill_disk_open(void);
// Fails the test if a file has remained in the directory.
void spill_disk_close(void);

#endif
