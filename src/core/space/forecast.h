// Applies the decision rule of a first-wins keyspace (rules R30 and R41) to a key, and to the keys
// that tentative transactions link to it. The cost is that of loading all their versions.
//
// The primary proposes the result as its decisions. Every peer shows the result as the key's latest
// value, and builds new writes on it. This module writes nothing.
#ifndef BRUSIO_CORE_SPACE_FORECAST_H
#define BRUSIO_CORE_SPACE_FORECAST_H

#include "base/table.h"
#include "core/space/outcome.h"

struct forecast_key {
    struct table_node node;
    struct slice name;
    struct versions versions;     // the visible ones (rule R42)
    const struct version *final;  // NULL if the key has no final value
    const struct version *latest; // the result of the key's last step, or else `final`
    struct candidate *candidates; // its tentative writes, in the order of their arrival
    uint32_t candidate_count;
    bool is_linked;
    struct forecast_key *next; // among the linked keys
    uint32_t index;            // in that list
};

struct forecast_step {
    const struct forecast_key *key;
    const struct version *write;
    enum outcome outcome;
    bool is_repeat;               // a copy of a write that already has an outcome (rule R1)
    bool continues;               // a further part of the previous step's transaction
    const struct version *result; // the write that gives the key its state after this step, or NULL
};

// A forecast owns everything that it points to, except for the name of its first key.
struct forecast {
    struct table loaded;        // the linked keys, and those of incomplete transactions
    struct forecast_key *first; // the requested key, which starts the list of linked keys
    struct forecast_key *last;
    uint32_t key_count;
    // In the order of decision. The writes that wait for a missing one are omitted.
    struct forecast_step *steps;
    uint32_t count;
};

static inline bool version_is_tentative(const struct version *version)
{
    return version_is_live(version) && version->header.role == OPERATION_TENTATIVE;
}

// An expiry marker is what remains of an expired final value: a final put with the same version, an
// empty value and this expiry time.
#define EXPIRY_MARKER_MS 1u

static inline bool version_is_expiry_marker(const struct version *version)
{
    return version->header.expiry_ms == EXPIRY_MARKER_MS && version->header.value_bytes == 0;
}

// Only a primary is sure to have the final value of every write whose outcome it has.
enum forecast_purpose { FORECAST_TO_READ, FORECAST_TO_DECIDE };

// The caller releases `out`, also after an error.
WARN_UNUSED enum err forecast_make(struct space *space, struct slice key,
                                   enum forecast_purpose purpose, struct forecast *out);
void forecast_release(struct forecast *forecast);

// Loads the key's visible versions into `space->versions`, and returns the one that gives the key
// its latest state, or NULL. Successive reads of linked keys share one forecast.
WARN_UNUSED enum err forecast_latest(struct space *space, struct slice key,
                                     const struct version **out);

// Adds the dots of the key's tentative writes to `out`.
WARN_UNUSED enum err forecast_add_tentative(const struct forecast_key *key, struct knowledge *out);

// Returns the next time at which a version of the linked keys expires, or UINT64_MAX.
uint64_t forecast_next_expiry_ms(const struct space *space, const struct forecast *forecast);

// Finds the known or expected outcome of a write to a linked key. It is OUTCOME_TENTATIVE if the
// write is missing, or waits for one that is.
WARN_UNUSED enum err forecast_find_outcome(struct space *space, struct forecast_key *key,
                                           struct stamp version, enum outcome *out);

// Returns the key's final value or expiry marker, or NULL.
const struct version *forecast_newest_final(const struct versions *versions);

// Returns `version`, or NULL if it is NULL, is a delete or has expired.
const struct version *forecast_visible(const struct space *space, const struct version *version);

// Sets the base and the parent of a write that follows `latest`, and returns the value that it
// replaces. Both may be NULL.
const struct version *forecast_build_on(const struct space *space, const struct version *latest,
                                        struct operation *write);

// Sets the role and the dependencies of a new write, and returns the value that it replaces, or
// NULL, like forecast_latest. Adds the tentative writes of the linked keys to `linked`, unless that
// is NULL. Returns ERR_TOO_LARGE if the key has too many tentative writes.
WARN_UNUSED enum err forecast_link_write(struct space *space, struct operation *write,
                                         const struct version **replaced, struct knowledge *linked);

// Returns the version of a new write whose first part has its dot. The version differs from that of
// any other write, even by a clone of this process, but still identifies the writer.
struct stamp forecast_new_version(const struct operation *parts, uint32_t count);
bool forecast_version_is_of(struct stamp version, uint64_t origin);

#endif
