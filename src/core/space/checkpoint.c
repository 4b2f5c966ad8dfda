#include "core/space/checkpoint.h"

#include "base/rule.h"
#include "core/space/outcome.h"
#include "core/space/space_load.h"
#include "core/space/space_records.h"

// --- the record

void checkpoint_release(struct checkpoint *checkpoint)
{
    knowledge_release(&checkpoint->decisions);
    knowledge_release(&checkpoint->lost);
}

void checkpoint_encode(struct buf *out, const struct checkpoint *checkpoint)
{
    knowledge_encode(out, &checkpoint->decisions);
    knowledge_encode(out, &checkpoint->lost);
}

enum err checkpoint_decode(struct slice bytes, struct checkpoint *out)
{
    struct cursor in = cursor_of(bytes);
    *out = (struct checkpoint){0};
    knowledge_decode(&in, &out->decisions);
    knowledge_decode(&in, &out->lost);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

static bool is_complete(const struct space *space, const struct checkpoint *checkpoint)
{
    struct knowledge missing = {0};
    knowledge_missing(&checkpoint->decisions, &space->known, &missing);
    bool has_all = knowledge_contains(&checkpoint->lost, &missing);
    knowledge_release(&missing);
    return has_all;
}

// Adds the decisions that the live checkpoints name. There are several only after a restart of the
// log (rule R32).
static enum err merge_stored(struct space *space, bool only_complete, struct knowledge *out)
{
    struct versions versions = {0};
    enum err error = space_load(space, slice_of_text(CHECKPOINT_KEY), &versions);
    for (uint32_t i = 0; i < versions.count && error == ERR_OK; i++) {
        const struct version *version = &versions.list[i];
        struct checkpoint checkpoint = {0};
        struct operation stored;
        enum operation_form form;
        if (!version_is_live(version))
            continue;
        error = space_find(space, version->header.dot, sha256_head(&version->id), &stored, &form);
        if (error == ERR_OK && checkpoint_decode(stored.value, &checkpoint) == ERR_OK &&
            (!only_complete || is_complete(space, &checkpoint)))
            error = knowledge_merge(out, &checkpoint.decisions);
        checkpoint_release(&checkpoint);
    }
    versions_release(&versions);
    return error;
}

enum err checkpoint_make(struct space *space, struct checkpoint *out)
{
    *out = (struct checkpoint){0};
    knowledge_copy(&out->decisions, &space->visible);
    enum err error = knowledge_merge(&out->decisions, &space->hidden);
    if (error == ERR_OK)
        error = merge_stored(space, false, &out->decisions);
    knowledge_missing(&out->decisions, &space->known, &out->lost);
    return error;
}

// --- hiding and showing

enum err checkpoint_hide(struct space *space, struct effects *effects,
                         const struct operation *operation)
{
    if (!operation->awaits_checkpoint || !RULE(FINAL_CHECKPOINT))
        return ERR_OK;
    struct dot dot = operation->dot;
    struct interval later = {knowledge_greatest(&space->visible, dot.origin) + 1, dot.sequence};
    if (later.first > later.last)
        return ERR_OK;
    enum err error = knowledge_add_interval(&space->hidden, dot.origin, later);
    if (error == ERR_OK)
        space_put_origin(space, effects, RECORD_HIDDEN, &space->hidden, dot.origin);
    return error;
}

void checkpoint_require_first(struct space *space, struct effects *effects)
{
    if (space->lacks_view || !checkpoint_is_awaited(space) || !knowledge_is_empty(&space->visible))
        return;
    space->lacks_view = true;
    space->revision++;
    space_put_state(space, effects);
}

void checkpoint_advance(struct space *space, struct effects *effects)
{
    struct knowledge added = {0};
    if (!checkpoint_is_awaited(space))
        return;
    enum err error = merge_stored(space, true, &added);
    bool names_all = error == ERR_OK && knowledge_contains(&added, &space->hidden);
    knowledge_missing(&added, &space->visible, &added);
    if (names_all && knowledge_merge(&space->visible, &added) == ERR_OK) {
        knowledge_clear(&space->hidden);
        space->lacks_view = false;
        space->revision++;
        for (uint32_t i = 0; i < added.count; i++) {
            uint64_t origin = added.origins[i].origin;
            space_put_origin(space, effects, RECORD_VISIBLE, &space->visible, origin);
            space_put_origin(space, effects, RECORD_HIDDEN, &space->hidden, origin);
        }
        space_put_state(space, effects);
    }
    knowledge_release(&added);
}

// --- versions

static bool is_hidden(const struct space *space, const struct version *version)
{
    return knowledge_has(&space->hidden, version->header.dot);
}

static bool is_visible_write(const struct space *space, const struct version *version)
{
    return version->header.role != OPERATION_PLAIN && !is_hidden(space, version);
}

// A flagged decision is visible only together with its checkpoint, so its successor has arrived.
static bool is_header_only(const struct version *version)
{
    return version->header.role == OPERATION_FINAL && !version->header.awaits_checkpoint &&
           version->state == VERSION_BARE && !version_has_stored_value(version);
}

// Returns whether only the header of a final value has arrived, and reads cannot show its successor
// yet. The successor is hidden, or arrives before the session ends and adds the header's dot to K.
static bool is_skipped_final(const struct space *space, const struct versions *versions,
                             const struct version *version)
{
    if (!is_header_only(version))
        return false;
    bool awaits_successor = !knowledge_has(&space->known, version->header.dot);
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *later = &versions->list[i];
        if (later->header.role == OPERATION_TENTATIVE ||
            later->header.counter <= version->header.counter)
            continue;
        if (is_hidden(space, later))
            awaits_successor |= operation_covers(&later->header, version->header.dot);
        else if (!is_header_only(later))
            return false;
    }
    return awaits_successor;
}

// Returns whether the store has the version's value, and only hidden decisions or skipped final
// values supersede it.
static bool is_retained(const struct space *space, const struct versions *versions,
                        const struct version *version)
{
    bool is_superseded = false;
    if (version_is_live(version) || !version_has_stored_value(version) ||
        !is_visible_write(space, version))
        return false;
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct version *later = &versions->list[i];
        if (!operation_covers(&later->header, version->header.dot))
            continue;
        bool is_skipped =
            version->header.role == OPERATION_FINAL && is_skipped_final(space, versions, later);
        if (!is_hidden(space, later) && !is_skipped)
            return false;
        is_superseded = true;
    }
    return is_superseded;
}

void checkpoint_retain(struct space *space)
{
    struct versions *versions = &space->versions;
    for (uint32_t i = 0; i < versions->count; i++)
        if (versions->list[i].state == VERSION_KEPT)
            versions->list[i].state = VERSION_BARE;
    versions_tidy(versions);
    for (uint32_t i = 0; i < versions->count; i++) {
        struct version *version = &versions->list[i];
        if (!is_retained(space, versions, version))
            continue;
        if (versions->count > VERSIONS_MAX) {
            checkpoint_note_loss(space, version);
        } else {
            version->state = VERSION_KEPT;
            version->is_gone = false;
        }
    }
}

void checkpoint_note_loss(struct space *space, const struct version *version)
{
    space->lacks_view |= checkpoint_is_awaited(space) && is_visible_write(space, version);
}

enum err checkpoint_load_visible(struct space *space, struct slice key, struct versions *out)
{
    enum err error = space_load(space, key, out);
    uint32_t count = 0;
    if (error != ERR_OK)
        return error;
    for (uint32_t i = 0; i < out->count; i++)
        if (is_retained(space, out, &out->list[i]))
            out->list[i].state = VERSION_LIVE;
    if (!checkpoint_is_awaited(space))
        return ERR_OK;
    for (uint32_t i = 0; i < out->count; i++)
        if (!is_hidden(space, &out->list[i]))
            out->list[count++] = out->list[i];
    out->count = count;
    return space->lacks_view ? ERR_UNAVAILABLE : ERR_OK;
}
