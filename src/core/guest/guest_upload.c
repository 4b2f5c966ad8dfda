#include "core/guest/guest_upload.h"

#include "base/rule.h"
#include "core/causal/origin_range.h"
#include "core/space/forecast.h"
#include "core/space/space_change.h"

// How far the logical clock of a device may be ahead of a member's. Each offline write adds one.
#define CLOCK_LEAD_MAX UINT32_MAX

bool guest_upload_is_present(struct space *space, struct slice key, struct stamp version)
{
    struct write_outcome stored;
    for (uint32_t i = 0; i < space->versions.count; i++)
        if (version_is_live(&space->versions.list[i]) &&
            stamp_compare(space->versions.list[i].header.version, version) == 0)
            return true;
    return stamp_is_zero(version) || write_queue_find_part(&space->queue, key, version) != NULL ||
           (outcome_find(space, (struct write_id){key, version}, &stored) == ERR_OK &&
            outcome_check_forgotten(space, version, &stored.outcome) == ERR_OK &&
            stored.outcome != OUTCOME_TENTATIVE);
}

// Only a write that is issued again has a context, which names its earlier copy (rule R1).
static bool supersedes_only_itself(const struct versions *versions, const struct operation *write)
{
    for (uint32_t i = 0; i < write->context.count; i++)
        if (origin_person(write->context.entries[i].origin) != origin_person(write->dot.origin))
            return false;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *version = &versions->list[i];
        if (version_is_live(version) && operation_covers(write, version->header.dot) &&
            stamp_compare(version->header.version, write->version) != 0)
            return false;
    }
    return true;
}

static bool is_tentative_allowed(struct space *space, const struct operation *write)
{
    if (!outcome_key_is_writable(write->key) || space_hand_load(space, write->key) != ERR_OK)
        return false;
    bool has_own_version = origin_person(write->version.id) == origin_person(write->dot.origin) &&
                           write->version.counter <= write->counter;
    bool is_decidable = guest_upload_is_present(space, write->key, write->parent) &&
                        guest_upload_is_present(space, write->key, write->previous);
    return (has_own_version || !RULE(DEVICE_VERSION)) && (is_decidable || !RULE(DEVICE_PARENT)) &&
           (supersedes_only_itself(&space->versions, write) || !RULE(DEVICE_CONTEXT));
}

static bool is_dismissal(const struct operation *operation)
{
    enum outcome_record kind;
    struct write_id write;
    return operation->dead && outcome_key_parse(operation->key, &kind, &write) &&
           kind == RECORD_REJECTED;
}

bool guest_upload_is_allowed(struct space *space, const struct operation *operation,
                             enum operation_form form)
{
    if (operation->counter > space->clock + CLOCK_LEAD_MAX && RULE(DEVICE_CLOCK))
        return false;
    if (operation->awaits_checkpoint && RULE(DEVICE_TENTATIVE))
        return false;
    if (!space->setting.is_first_wins)
        return true;
    if (operation->role == OPERATION_TENTATIVE)
        return form == OPERATION_PUT && is_tentative_allowed(space, operation);
    return is_dismissal(operation) || !RULE(DEVICE_TENTATIVE);
}

void guest_upload_unlink(struct space *space, struct operation *operation)
{
    struct context *context = &operation->context;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < context->count; i++) {
        struct dot dot = context->entries[i];
        uint64_t greatest = knowledge_greatest(&space->known, dot.origin);
        if (origin_person(dot.origin) != space->setting.person && dot.sequence > greatest)
            dot.sequence = greatest;
        if (dot.sequence > 0)
            context->entries[kept++] = dot;
    }
    context->count = kept;
    if (operation->role != OPERATION_TENTATIVE || space_hand_load(space, operation->key) != ERR_OK)
        return;
    // The base stays, so a write that was built on a lost value is rejected.
    if (!guest_upload_is_present(space, operation->key, operation->parent))
        operation->parent = (struct stamp){0};
    if (!guest_upload_is_present(space, operation->key, operation->previous))
        operation->previous = (struct stamp){0};
}
