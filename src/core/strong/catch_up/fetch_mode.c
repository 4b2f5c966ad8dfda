#include "core/strong/catch_up/fetch_mode.h"

#define TAKES_DELETES .deletes_system_records = true, .deletes_other_records = true

// Each `fallback` replaces more of this node's copy than the step before it. A learner moves on to
// it only if the primary is damaged and the digests still differ (learner.c).
const struct fetch_step fetch_steps[FETCH_MODE_COUNT] = {
    [FETCH_JOURNALED] = {.search = SEARCH_PEER_JOURNAL},
    [FETCH_UNCOMMITTED] = {.search = SEARCH_OWN_JOURNAL,
                           TAKES_DELETES,
                           .takes_older_versions = true},
    [FETCH_NEWER] = {.search = SEARCH_RECONCILIATION, .fallback = FETCH_SYSTEM_DELETES},
    [FETCH_SYSTEM_DELETES] = {.search = SEARCH_RECONCILIATION,
                              .deletes_system_records = true,
                              .fallback = FETCH_DELETES},
    [FETCH_DELETES] = {.search = SEARCH_RECONCILIATION, TAKES_DELETES, .fallback = FETCH_READABLE},
    [FETCH_READABLE] = {.search = SEARCH_RECONCILIATION,
                        TAKES_DELETES,
                        .takes_older_versions = true,
                        .fallback = FETCH_EXACT},
    [FETCH_EXACT] = {.search = SEARCH_RECONCILIATION,
                     TAKES_DELETES,
                     .takes_older_versions = true,
                     .takes_placeholders = true},
};
