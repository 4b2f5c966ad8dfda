// What readers see of a key, by what is live and by what is stable (rule R9), and what they and
// other peers need no more (rule R10).

#include "core/causal/versions.h"

#include "base/rule.h"

static bool has_value(const struct version *version)
{
    return version->state == VERSION_LIVE || version->state == VERSION_KEPT;
}

bool versions_cover_stably(const struct versions *versions, struct dot dot,
                           const struct knowledge *stable)
{
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *by = &versions->list[i];
        if (!by->is_gone && operation_covers(&by->header, dot) &&
            knowledge_has(stable, by->header.dot))
            return true;
    }
    return false;
}

uint32_t versions_live_count(const struct versions *versions)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < versions->count; i++)
        count += !versions->list[i].is_gone && versions->list[i].state == VERSION_LIVE;
    return count;
}

uint32_t versions_hash(const struct versions *versions, uint64_t utc_ms)
{
    uint32_t hash = 0;
    for (uint32_t i = 0; i < versions->count; i++)
        if (version_is_live(&versions->list[i]) && !version_is_expired(&versions->list[i], utc_ms))
            hash ^= (uint32_t)sha256_head(&versions->list[i].id);
    return hash != 0 ? hash : 1;
}

static bool is_greater(const struct version *version, const struct version *than)
{
    if (than == NULL)
        return true;
    int order = stamp_compare(operation_stamp(&version->header), operation_stamp(&than->header));
    return order > 0 || (order == 0 && sha256_compare(&version->id, &than->id) > 0);
}

const struct version *versions_winner(const struct versions *versions, uint64_t utc_ms)
{
    const struct version *winner = NULL;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (!version->is_gone && version->state == VERSION_LIVE &&
            !version_is_expired(version, utc_ms) && is_greater(version, winner))
            winner = version;
    }
    return winner;
}

const struct version *versions_stable_winner(const struct versions *versions,
                                             const struct knowledge *stable, uint64_t utc_ms)
{
    const struct version *winner = NULL;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (!version->is_gone && has_value(version) && knowledge_has(stable, version->header.dot) &&
            !version_is_expired(version, utc_ms) &&
            !versions_cover_stably(versions, version->header.dot, stable) &&
            is_greater(version, winner))
            winner = version;
    }
    return winner;
}

bool version_is_garbage(const struct version *version, const struct knowledge *horizon)
{
    const struct context *covered = &version->header.context;
    if (!knowledge_has(horizon, version->header.dot))
        return false;
    for (uint32_t i = 0; RULE(HORIZON) && i < covered->count; i++)
        if (!knowledge_has_all_up_to(horizon, covered->entries[i]))
            return false;
    return true;
}

void versions_collect(struct versions *versions, const struct knowledge *horizon,
                      const struct knowledge *stable)
{
    // First what is kept, by headers that may be about to go: the horizon was stable once.
    for (uint32_t i = 0; i < versions->count; i++) {
        struct version *version = &versions->list[i];
        struct dot dot = version->header.dot;
        if (!version->is_gone && version->state == VERSION_KEPT &&
            (versions_cover_stably(versions, dot, stable) ||
             versions_cover_stably(versions, dot, horizon)))
            version->state = VERSION_BARE;
    }
    versions_tidy(versions);
    for (uint32_t i = 0; i < versions->count; i++) {
        struct version *version = &versions->list[i];
        if (!version->is_gone && !has_value(version) && version_is_garbage(version, horizon))
            version->is_gone = true;
    }
}

static bool has_value_of(const struct versions *versions, uint64_t origin)
{
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (version->header.dot.origin == origin &&
            (version->state == VERSION_LIVE || version->state == VERSION_KEPT))
            return true;
    }
    return false;
}

void versions_trim_context(const struct versions *versions, const struct knowledge *horizon,
                           uint64_t origin, struct context *context)
{
    // A short context stays whole, because an omitted entry keeps an older header stored (rule R8).
    enum { SHORT_ENTRIES = 8 };
    uint32_t kept = 0;
    if (context->count <= SHORT_ENTRIES)
        return;
    for (uint32_t i = 0; i < context->count; i++) {
        struct dot entry = context->entries[i];
        if (entry.origin == origin || !knowledge_has_all_up_to(horizon, entry) ||
            has_value_of(versions, entry.origin))
            context->entries[kept++] = entry;
    }
    context->count = kept;
}
