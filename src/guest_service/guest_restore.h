// The daemon's part in recovering notes after a guest's cluster was restored or rolled back
// (core/guest/recovery/guest_recovery.h). It reads the stores that were set aside, and marks each
// recovered channel with a file next to its store, so that no channel is recovered twice.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_RESTORE_H
#define BRUSIO_GUEST_SERVICE_GUEST_RESTORE_H

#include "core/guest/recovery/guest_copy.h"
#include "core/guest/recovery/guest_recovery.h"
#include "guest_service/guest_options.h"

#include <glob.h>

// The rules for values that are annotations.
extern const struct guest_value_rules guest_restore_rules;

// Must not be moved after guest_restore_init.
struct guest_restore {
    struct guest_formers formers;
    const struct guest_options *options; // borrowed; set by guest_restore_load
    glob_t directories;                  // of the stores that were set aside
    bool has_reported_missing;
};

void guest_restore_init(struct guest_restore *restore);
void guest_restore_release(struct guest_restore *restore);

// Loads the channels that have not been recovered yet. A store that cannot be read is logged and
// left for the next start.
void guest_restore_load(struct guest_restore *restore, const struct guest_options *options,
                        const struct guest_config *config);

// Logs and marks the channels whose recovery has finished. `gossip` may be NULL. Returns true if
// there is a new list of lost decisions to upload.
bool guest_restore_record_finished(struct guest_restore *restore, const struct gossip *gossip);

#endif
