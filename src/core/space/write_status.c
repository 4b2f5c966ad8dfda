#include "core/space/write_status.h"

#include "core/space/checkpoint.h"
#include "core/space/forecast.h"
#include "core/space/space_load.h"

// The operation that supersedes a decided write can arrive before the write's outcome.
static bool may_have_superseded(const struct operation *header, struct stamp version)
{
    for (uint32_t i = 0; i < header->context.count; i++)
        if (forecast_version_is_of(version, header->context.entries[i].origin))
            return version.counter <= header->counter;
    return false;
}

// Both become stable together. If the outcome is still missing then, a restore has lost the write.
static bool has_whole_decision(const struct space *space, const struct operation *header)
{
    return knowledge_has(&space->stable, header->dot) && !checkpoint_is_awaited(space) &&
           knowledge_contains(&space->known, &space->stable);
}

static struct write_status status_of_tentative(const struct operation *header, struct slice value)
{
    return (struct write_status){.result = {.outcome = OUTCOME_TENTATIVE,
                                            .is_delete = header->is_delete,
                                            .is_condition = header->is_condition},
                                 .has_value = !header->is_condition,
                                 .value = value};
}

static enum err find_queued(struct space *space, const struct queued_part *part,
                            struct write_status *out)
{
    struct operation stored = {0};
    enum err error = write_queue_read_part(space, part, &stored);
    *out = status_of_tentative(&stored, stored.value);
    return error;
}

// A peer can receive a write only as its final value, which is hidden until a checkpoint arrives
// (rule R42). The write is then still tentative, and not unknown.
static enum err find_hidden(struct space *space, struct write_id write)
{
    if (!checkpoint_is_awaited(space))
        return ERR_NOT_FOUND;
    enum err error = space_load(space, write.key, &space->versions);
    for (uint32_t i = 0; error == ERR_OK && i < space->versions.count; i++)
        if (stamp_compare(space->versions.list[i].header.version, write.version) == 0)
            return ERR_OK;
    return error == ERR_OK ? ERR_NOT_FOUND : error;
}

static enum err find_unrecorded(struct space *space, struct write_id write,
                                struct write_status *out)
{
    bool is_known = false;
    enum outcome *outcome = &out->result.outcome;
    enum err error = checkpoint_load_visible(space, write.key, &space->versions);
    if (error == ERR_OK)
        error = outcome_check_forgotten(space, write.version, outcome);
    for (uint32_t i = 0; error == ERR_OK && i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        struct operation stored = {0};
        enum operation_form form;
        is_known |= may_have_superseded(&version->header, write.version) &&
                    !has_whole_decision(space, &version->header);
        if (!version_is_live(version) || stamp_compare(version->header.version, write.version) != 0)
            continue;
        // The final value proves the outcome if its record was removed, or lost with its disks.
        if (!version_is_tentative(version) &&
            (*outcome == OUTCOME_FORGOTTEN || has_whole_decision(space, &version->header))) {
            *outcome = OUTCOME_FINAL;
            return ERR_OK;
        }
        error = space_find(space, version->header.dot, sha256_head(&version->id), &stored, &form);
        *out = status_of_tentative(&version->header, stored.value);
        return error;
    }
    if (error != ERR_OK || is_known || *outcome == OUTCOME_FORGOTTEN)
        return error;
    return find_hidden(space, write);
}

enum err write_status_find(struct space *space, struct write_id write, struct write_status *out)
{
    *out = (struct write_status){.has_value = false};
    if (space->forgetting || !outcome_key_is_writable(write.key))
        return ERR_NOT_FOUND;
    enum err error = outcome_find(space, write, &out->result);
    if (error != ERR_OK || out->result.outcome == OUTCOME_FINAL)
        return error;
    if (out->result.outcome == OUTCOME_TENTATIVE) {
        const struct queued_part *part =
            write_queue_find_part(&space->queue, write.key, write.version);
        return part != NULL ? find_queued(space, part, out) : find_unrecorded(space, write, out);
    }
    error = outcome_find_rejected(space, write, &out->value);
    out->has_value = error == ERR_OK;
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}
