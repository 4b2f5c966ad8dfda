// Copies control records into the registry if they are newer than its entries. Guests bring such
// records back after a restore or a rollback (rule R28). The registry would otherwise keep granting
// access that had been revoked, and could neither lift a recovered ban nor back it up.
//
// Each process examines every control record once. repair.h schedules the work.
#ifndef BRUSIO_PEOPLE_ADOPTION_H
#define BRUSIO_PEOPLE_ADOPTION_H

#include "people/registry.h"

// A zeroed struct is ready for use.
struct adoption {
    struct knowledge seen; // the examined dots of all control channels, whose origins all differ
    bool is_waiting;       // the registry is adopting `published`, which `dot` wrote
    struct moderation published;
    struct dot dot;
    bool has_failed;
};

// Call it after registry_close.
void adoption_release(struct adoption *adoption);

// Examines a bounded number of records. Returns whether it should be called again soon.
bool adoption_step(struct adoption *adoption, struct registry *registry,
                   const struct gossip *gossip);

#endif
