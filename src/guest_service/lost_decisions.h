// The file in which a device lists the first-wins decisions that its cluster has lost (rule R45).
#ifndef BRUSIO_GUEST_SERVICE_LOST_DECISIONS_H
#define BRUSIO_GUEST_SERVICE_LOST_DECISIONS_H

#include "core/guest/recovery/guest_former.h"

// Compares a former replica in `store` with its successor. If decisions are lost, durably writes
// them to a file in `directory`, and logs a warning. Also sets `former->upload.list`.
WARN_UNUSED enum err lost_decisions_save(const char *directory, const struct store *store,
                                         struct guest_former *former, struct replica *successor);

#endif
