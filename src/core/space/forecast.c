#include "core/space/forecast.h"

#include "base/check.h"
#include "base/rule.h"

#include <stdlib.h>

enum { VERSION_HASH_BITS = 32 };

// Where a write's outcome is found: in another candidate, or else in `stored`.
struct dependency {
    const struct candidate *candidate;
    enum outcome stored;
};

struct candidate {
    const struct version *write;
    enum outcome outcome;
    struct dependency own;
    struct dependency parent;
    struct dependency previous;
};

struct candidates {
    struct candidate *list; // in the order of their arrival
    uint32_t count;
};

const struct version *forecast_visible(const struct space *space, const struct version *version)
{
    bool is_hidden = version == NULL || version->header.is_delete ||
                     version_is_expiry_marker(version) ||
                     version_is_expired(version, space->utc_ms);
    return is_hidden ? NULL : version;
}

// A peer that missed a garbage-collected tombstone can have an older final value too (rule R12).
const struct version *forecast_newest_final(const struct versions *versions)
{
    const struct version *newest = NULL;
    struct stamp greatest = {0};
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        struct stamp decided = {version->header.counter, version->header.dot.origin};
        if (version_is_live(version) && version->header.role == OPERATION_FINAL &&
            stamp_compare(decided, greatest) > 0) {
            newest = version;
            greatest = decided;
        }
    }
    return newest;
}

static enum err find_dependency(struct space *space, struct candidates among,
                                const struct version *final, struct write_id write,
                                struct dependency *out)
{
    struct write_outcome stored;
    out->stored = OUTCOME_FINAL;
    for (uint32_t i = 0; i < among.count && out->candidate == NULL; i++)
        if (stamp_compare(among.list[i].write->header.version, write.version) == 0)
            out->candidate = &among.list[i];
    if (out->candidate != NULL || stamp_is_zero(write.version) ||
        (final != NULL && stamp_compare(final->header.version, write.version) == 0))
        return ERR_OK;
    enum err error = outcome_find(space, write, &stored);
    out->stored = stored.outcome;
    return error;
}

static enum err find_dependencies(struct space *space, struct candidates all, uint32_t index,
                                  const struct version *final)
{
    struct candidate *candidate = &all.list[index];
    const struct operation *write = &candidate->write->header;
    enum err error =
        find_dependency(space, (struct candidates){all.list, index}, final,
                        (struct write_id){write->key, write->version}, &candidate->own);
    if (error == ERR_OK)
        error = find_dependency(space, all, final, (struct write_id){write->key, write->parent},
                                &candidate->parent);
    if (error == ERR_OK)
        error = find_dependency(space, all, final, (struct write_id){write->key, write->previous},
                                &candidate->previous);
    return error;
}

static enum outcome outcome_of(const struct dependency *dependency)
{
    return dependency->candidate != NULL ? dependency->candidate->outcome : dependency->stored;
}

static bool has_seen(const struct space *space, const struct operation *write,
                     const struct version *current)
{
    if (stamp_is_zero(write->base))
        return forecast_visible(space, current) == NULL;
    return current != NULL && stamp_compare(write->base, current->header.version) == 0;
}

static void try_to_decide(const struct space *space, enum forecast_purpose purpose,
                          struct candidate *candidate, struct forecast *forecast)
{
    enum outcome parent = outcome_of(&candidate->parent);
    bool is_repeat = candidate->own.candidate != NULL || candidate->own.stored != OUTCOME_TENTATIVE;
    if (candidate->outcome != OUTCOME_TENTATIVE || parent == OUTCOME_TENTATIVE ||
        outcome_of(&candidate->previous) == OUTCOME_TENTATIVE)
        return;
    const struct operation *write = &candidate->write->header;
    bool applies = has_seen(space, write, forecast->latest) || !RULE(FINAL_BASE);
    bool is_redundant = write->is_delete && forecast_visible(space, forecast->latest) == NULL;
    if (is_repeat)
        candidate->outcome = outcome_of(&candidate->own);
    else if (outcome_is_rejection(parent))
        candidate->outcome = OUTCOME_DEPENDENT;
    else if (applies || is_redundant)
        candidate->outcome = OUTCOME_FINAL;
    else
        candidate->outcome = OUTCOME_CONFLICT;
    if (candidate->outcome == OUTCOME_TENTATIVE)
        return;
    // An outcome can reach a peer before the final value does. The write stays visible meanwhile.
    if (candidate->outcome == OUTCOME_FINAL && applies &&
        (!is_repeat || purpose == FORECAST_TO_READ))
        forecast->latest = candidate->write;
    forecast->steps[forecast->count++] = (struct forecast_step){.write = candidate->write,
                                                                .outcome = candidate->outcome,
                                                                .is_repeat = is_repeat,
                                                                .result = forecast->latest};
}

enum err forecast_make(struct space *space, enum forecast_purpose purpose, struct forecast *out)
{
    const struct versions *versions = &space->versions;
    const struct version *final = forecast_newest_final(versions);
    struct candidates all = {.list = memory_zeroed(versions->count + 1, sizeof *all.list)};
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < versions->count; i++)
        if (version_is_tentative(&versions->list[i]))
            all.list[all.count++].write = &versions->list[i];
    *out = (struct forecast){
        .final = final, .latest = final, .steps = memory_zeroed(all.count + 1, sizeof *out->steps)};
    for (uint32_t i = 0; i < all.count && error == ERR_OK; i++)
        error = find_dependencies(space, all, i, final);
    for (uint32_t before = UINT32_MAX; error == ERR_OK && before != out->count;) {
        before = out->count;
        for (uint32_t i = 0; i < all.count; i++)
            try_to_decide(space, purpose, &all.list[i], out);
    }
    free(all.list);
    return error;
}

void forecast_release(struct forecast *forecast)
{
    free(forecast->steps);
    forecast->steps = NULL;
}

enum err forecast_link_write(struct space *space, struct operation *write,
                             const struct version **replaced)
{
    struct forecast forecast;
    uint32_t tentative = 0;
    enum err error = forecast_make(space, FORECAST_TO_READ, &forecast);
    *replaced = forecast_visible(space, forecast.latest);
    write->role = OPERATION_TENTATIVE;
    if (*replaced != NULL)
        write->base = (*replaced)->header.version;
    if (forecast.latest != NULL && version_is_tentative(forecast.latest))
        write->parent = forecast.latest->header.version;
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        tentative += version_is_tentative(version);
        if (version_is_tentative(version) && version->header.dot.origin == space->origin)
            write->previous = version->header.version;
    }
    forecast_release(&forecast);
    return tentative >= FIRST_WINS_TENTATIVE_MAX ? ERR_TOO_LARGE : error;
}

struct stamp forecast_new_version(const struct operation *write)
{
    struct sha256 id = operation_id_of(write);
    return (struct stamp){.counter = write->counter,
                          .id = write->dot.origin ^ (sha256_head(&id) >> (64 - VERSION_HASH_BITS))};
}

bool forecast_version_is_of(struct stamp version, uint64_t origin)
{
    return (version.id ^ origin) >> VERSION_HASH_BITS == 0;
}
