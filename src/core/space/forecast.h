// Applies the decision rule of a first-wins keyspace (rule R30) to the loaded key.
//
// The primary proposes the result as its decisions. Every peer shows the result as the key's latest
// value, and builds new writes on it. This module writes nothing.
#ifndef BRUSIO_CORE_SPACE_FORECAST_H
#define BRUSIO_CORE_SPACE_FORECAST_H

#include "core/space/outcome.h"

struct forecast_step {
    const struct version *write;
    enum outcome outcome;
    bool is_repeat;               // a copy of a write that already has an outcome (rule R1)
    const struct version *result; // the write that gives the key its state after this step, or NULL
};

// All versions are borrowed from the loaded key.
struct forecast {
    const struct version *final;  // NULL if the key has no final value
    const struct version *latest; // the result of the last step, or else `final`
    // Owned, in the order of decision. It omits the writes that wait for a missing one.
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
WARN_UNUSED enum err forecast_make(struct space *space, enum forecast_purpose purpose,
                                   struct forecast *out);
void forecast_release(struct forecast *forecast);

// Returns the key's final value or expiry marker, or NULL.
const struct version *forecast_newest_final(const struct versions *versions);

// Returns `version`, or NULL if it is NULL, is a delete or has expired.
const struct version *forecast_visible(const struct space *space, const struct version *version);

// Sets the role and the dependencies of a new write to the loaded key, and returns the value that
// the write replaces, or NULL. Returns ERR_TOO_LARGE if the key has too many tentative writes.
WARN_UNUSED enum err forecast_link_write(struct space *space, struct operation *write,
                                         const struct version **replaced);

// Returns the version of a new write that has its dot. The version differs from that of any other
// write, even by a clone of this process, but still identifies the origin.
struct stamp forecast_new_version(const struct operation *write);
bool forecast_version_is_of(struct stamp version, uint64_t origin);

#endif
