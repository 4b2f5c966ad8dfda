// The steps of a catch-up or a repair, and what each may change in this node's copy (rule 64).
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_FETCH_MODE_H
#define BRUSIO_CORE_STRONG_CATCH_UP_FETCH_MODE_H

#include <stdbool.h>

enum fetch_mode {
    FETCH_JOURNALED,
    FETCH_UNCOMMITTED,
    FETCH_NEWER,
    FETCH_SYSTEM_DELETES,
    FETCH_DELETES,
    FETCH_READABLE,
    FETCH_EXACT,
    FETCH_MODE_COUNT
};

// How a step finds the records that may differ.
enum fetch_search {
    SEARCH_PEER_JOURNAL, // a record is taken only in the version that the journal lists
    SEARCH_OWN_JOURNAL,  // the records that this node had not seen committed when it left
    SEARCH_RECONCILIATION
};

// Every step takes missing records and newer versions.
struct fetch_step {
    enum fetch_search search;
    bool deletes_system_records;
    bool deletes_other_records;
    bool takes_older_versions;
    bool takes_placeholders; // even of records that this node has
    // A learner's next step if the primary's slot is damaged, and the digests still differ.
    enum fetch_mode fallback;
};

extern const struct fetch_step fetch_steps[FETCH_MODE_COUNT];

static inline bool fetch_mode_reconciles(enum fetch_mode mode)
{
    return fetch_steps[mode].search == SEARCH_RECONCILIATION;
}

#endif
