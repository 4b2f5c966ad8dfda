// Detects a replica that fetches the same records again and again (rule 62).
//
// A catch-up or a repair can discard an answer and ask again. If it does so whenever clients write,
// it finishes only after the load has ended, which no check at the end of a run can see.
#ifndef BRUSIO_SIM_CLUSTER_REFETCHES_H
#define BRUSIO_SIM_CLUSTER_REFETCHES_H

#include "wire/message.h"

#define REFETCHES_MAX 100
#define REFETCHES_TRACKED 256

// A zeroed struct has seen no message. An answer replaces another one with the same position.
struct refetches {
    struct refetched_answer {
        uint64_t hash;
        uint64_t request; // the number of the last request that it has answered
        unsigned count;
    } answers[REFETCHES_TRACKED];
};

// Takes a message that has arrived at the store `to`. Returns for how many requests of one epoch
// the store has received the same records, or 0 for a message without fetched records.
unsigned refetches_count(struct refetches *refetches, uint64_t to, const struct message *message);

#endif
