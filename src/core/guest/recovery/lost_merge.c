#include "core/guest/recovery/lost_merge.h"

#include "base/check.h"
#include "core/causal/origin_range.h"
#include "core/guest/guest_dots.h"
#include "core/guest/recovery/lost_store.h"
#include "core/space/forecast.h"
#include "core/space/space_damage.h"
#include "core/space/space_load.h"

#include <stdlib.h>

static void advance(struct lost_source *source)
{
    source->has_next = lost_list_next(&source->rest, &source->next);
}

enum err lost_merge_open(struct lost_merge *merge, const struct gossip *gossip,
                         const struct replica *replica)
{
    struct knowledge decisions = {0};
    *merge = (struct lost_merge){.damage = lost_store_damage(replica)};
    if (merge->damage != 0)
        guest_dots_of_person(&replica->space.stable, PERSON_MEMBERS, &decisions);
    buf_init(&merge->lists, LOST_MERGE_BYTES_MAX);
    enum err error = lost_store_load(gossip, replica, &merge->lists);
    for (struct cursor in = cursor_of(buf_slice(&merge->lists));
         error == ERR_OK && cursor_left(&in) > 0;) {
        merge->sources = memory_resize(merge->sources, (merge->count + 1) * sizeof *merge->sources);
        struct lost_source *source = &merge->sources[merge->count++];
        *source = (struct lost_source){.device = cursor_u64_be(&in)};
        source->person =
            control_access_of_device(keyspace_grant_control(gossip, replica), source->device)
                .number;
        source->rest = lost_list_open(cursor_counted(&in), &source->seen);
        source->is_behind = !knowledge_contains(&source->seen, &decisions);
        advance(source);
        // The member that stored the list has validated it.
        error = source->rest.failed ? ERR_VERSION : ERR_OK;
    }
    knowledge_release(&decisions);
    return error;
}

void lost_merge_release(struct lost_merge *merge)
{
    for (uint32_t i = 0; i < merge->count; i++)
        knowledge_release(&merge->sources[i].seen);
    free(merge->sources);
    buf_release(&merge->lists);
}

// Returns a source that had seen the decision `dot`, and no longer had its write, or NULL.
static const struct lost_source *find_later(const struct lost_merge *merge, struct dot dot,
                                            struct stamp version)
{
    for (uint32_t i = 0; i < merge->count; i++) {
        const struct lost_source *source = &merge->sources[i];
        bool agrees = source->has_claim && source->claim.kind != LOST_DELETE &&
                      stamp_compare(source->claim.write.version, version) == 0;
        if (!agrees && knowledge_has(&source->seen, dot))
            return source;
    }
    return NULL;
}

// --- values

// Takes each list's entries about the key's value. Returns a source that names `held` as deleted or
// replaced, or NULL.
static const struct lost_source *take_values(struct lost_merge *merge, struct stamp held)
{
    const struct lost_source *remover = NULL;
    for (uint32_t i = 0; i < merge->count; i++) {
        struct lost_source *source = &merge->sources[i];
        const struct lost_decision *next = &source->next;
        for (; source->has_next && next->kind <= LOST_REPLACED &&
               slice_equal(next->write.key, merge->key);
             advance(source)) {
            if (next->kind != LOST_PUT && stamp_compare(next->write.version, held) == 0)
                remover = source;
            if (next->kind != LOST_REPLACED && !source->has_claim) {
                source->has_claim = true;
                source->claim = *next;
            }
        }
    }
    return remover;
}

static bool claims_put(const struct lost_source *source)
{
    return source->has_claim && source->claim.kind == LOST_PUT;
}

// If neither of two devices had seen the other's value, the higher logical clock wins.
static const struct lost_source *choose_put(const struct lost_merge *merge,
                                            const struct space *space)
{
    const struct lost_source *chosen = NULL;
    for (uint32_t i = 0; i < merge->count; i++) {
        const struct lost_source *source = &merge->sources[i];
        const struct lost_decision *claim = &source->claim;
        // Damage leaves the dots of the lost operations in K.
        bool is_lost = merge->damage != 0 || !knowledge_has(&space->known, claim->dot);
        if (claims_put(source) && is_lost &&
            (chosen == NULL ||
             stamp_compare(claim->write.version, chosen->claim.write.version) > 0) &&
            find_later(merge, claim->dot, claim->write.version) == NULL)
            chosen = source;
    }
    return chosen;
}

// The replica's value may have come from a roaming peer, or from the list of another device.
static const struct lost_source *find_remover(const struct lost_merge *merge,
                                              const struct operation *held)
{
    const struct lost_source *remover = find_later(merge, held->dot, held->version);
    for (uint32_t i = 0; i < merge->count && remover == NULL; i++) {
        const struct lost_source *source = &merge->sources[i];
        if (claims_put(source) && stamp_compare(source->claim.write.version, held->version) == 0)
            remover = find_later(merge, source->claim.dot, held->version);
    }
    return remover;
}

// `result` is the key's version after the step, or zero.
static void find_disputes(struct lost_merge *merge, struct stamp result, struct lost_step *step)
{
    for (uint32_t i = 0; i < merge->count; i++) {
        struct lost_source *source = &merge->sources[i];
        const struct lost_decision *claim = &source->claim;
        if (!claims_put(source))
            source->is_overruled = source->has_claim && !stamp_is_zero(result);
        else
            source->is_overruled = claim->expiry_ms != EXPIRY_MARKER_MS &&
                                   (stamp_compare(claim->write.version, result) != 0 ||
                                    (step->action == LOST_PUT_VALUE &&
                                     !slice_equal(claim->value, step->decision.value)));
        step->is_disputed |= source->is_overruled;
    }
}

// An interrupted attempt to discard the lists may have rejected the write.
static bool is_rejected(struct space *space, struct write_id write)
{
    struct write_outcome found;
    return outcome_find(space, write, &found) == ERR_OK && outcome_is_rejection(found.outcome);
}

// A final value that no device had seen stays.
static enum err merge_value(struct lost_merge *merge, struct space *space, struct lost_step *out)
{
    if (merge->damage != 0 && !space_damage_affects(space, merge->key)) {
        (void)take_values(merge, (struct stamp){0});
        return ERR_OK;
    }
    enum err error = space_load(space, merge->key, &space->versions);
    const struct version *final = forecast_newest_final(&space->versions);
    struct stamp result = final != NULL ? final->header.version : (struct stamp){0};
    const struct lost_source *remover = take_values(merge, result);
    const struct lost_source *chosen = choose_put(merge, space);
    if (remover == NULL && final != NULL)
        remover = find_remover(merge, &final->header);
    if (chosen == NULL && remover != NULL) {
        out->action = LOST_DELETE_VALUE;
        out->device = remover->device;
        result = (struct stamp){0};
    } else if (chosen != NULL && !chosen->claim.is_settled &&
               !is_rejected(space, chosen->claim.write) && (final == NULL || remover != NULL) &&
               stamp_compare(chosen->claim.write.version, result) != 0) {
        *out = (struct lost_step){
            .action = LOST_PUT_VALUE, .decision = chosen->claim, .device = chosen->device};
        result = chosen->claim.write.version;
    }
    find_disputes(merge, result, out);
    return error;
}

// --- outcomes and rejected values

static enum err check_absent(struct space *space, enum outcome_record record, struct write_id write)
{
    uint8_t room[KEY_BYTES_MAX];
    enum err error = space_load(space, outcome_key(record, write, room), &space->versions);
    return error == ERR_OK && space->versions.count > 0 ? ERR_EXISTS : error;
}

static bool is_record_damaged(struct space *space, const struct lost_decision *record)
{
    uint8_t room[KEY_BYTES_MAX];
    enum outcome_record kind = record->kind == LOST_REJECTION ? RECORD_REJECTED : RECORD_OUTCOME;
    return space_damage_affects(space, outcome_key(kind, record->write, room));
}

static enum err merge_record(struct lost_merge *merge, struct space *space, struct lost_step *out)
{
    const struct lost_decision *record = &out->decision;
    for (uint32_t i = 0; i < merge->count; i++) {
        struct lost_source *source = &merge->sources[i];
        source->has_claim = source->has_next && lost_list_compare(&source->next, record) == 0;
        source->claim = source->next;
        if (source->has_claim)
            advance(source);
    }
    bool is_dismissed = record->kind == LOST_REJECTION &&
                        find_later(merge, record->dot, record->write.version) != NULL;
    if (merge->damage != 0 && !is_dismissed && is_record_damaged(space, record))
        out->action = LOST_PUT_RECORD;
    if (merge->damage != 0 || is_dismissed || knowledge_has(&space->known, record->dot))
        return ERR_OK;
    enum err error = check_absent(space, RECORD_OUTCOME, record->write);
    if (error == ERR_OK && record->kind == LOST_REJECTION)
        error = check_absent(space, RECORD_REJECTED, record->write);
    if (error == ERR_OK)
        out->action = LOST_PUT_RECORD;
    return error == ERR_EXISTS ? ERR_OK : error;
}

// Begins a step. Returns the source with the lowest entry, or NULL at the end.
static struct lost_source *begin_merge_step(struct lost_merge *merge)
{
    struct lost_source *first = NULL;
    for (uint32_t i = 0; i < merge->count; i++) {
        struct lost_source *source = &merge->sources[i];
        source->has_claim = source->is_overruled = false;
        if (source->has_next &&
            (first == NULL || lost_list_compare(&source->next, &first->next) < 0))
            first = source;
    }
    return first;
}

enum err lost_merge_next(struct lost_merge *merge, struct space *space, struct lost_step *out)
{
    const struct lost_source *first = begin_merge_step(merge);
    if (first == NULL)
        return ERR_NOT_FOUND;
    *out =
        (struct lost_step){.action = LOST_KEEP, .decision = first->next, .device = first->device};
    if (slice_equal(first->next.write.key, merge->key))
        return merge_record(merge, space, out);
    merge->key = first->next.write.key;
    return merge_value(merge, space, out);
}

// --- discarding

// A write that the replica still has is final, or will be decided again.
static enum err check_lost(struct space *space, struct write_id write)
{
    enum err error = space_load(space, write.key, &space->versions);
    for (uint32_t i = 0; i < space->versions.count && error == ERR_OK; i++) {
        const struct version *version = &space->versions.list[i];
        if (version_is_live(version) && stamp_compare(version->header.version, write.version) == 0)
            error = ERR_EXISTS;
    }
    return error == ERR_OK ? check_absent(space, RECORD_OUTCOME, write) : error;
}

enum err lost_merge_next_discarded(struct lost_merge *merge, struct space *space,
                                   struct lost_step *out)
{
    const struct lost_source *first = begin_merge_step(merge);
    if (first == NULL)
        return ERR_NOT_FOUND;
    const struct lost_decision entry = first->next;
    *out = (struct lost_step){.action = LOST_KEEP};
    for (uint32_t i = 0; i < merge->count; i++) {
        struct lost_source *source = &merge->sources[i];
        if (!source->has_next || lost_list_compare(&source->next, &entry) != 0)
            continue;
        if (source->person == origin_person(entry.write.version.id))
            *out = (struct lost_step){
                .action = LOST_PUT_RECORD, .decision = source->next, .device = source->device};
        advance(source);
    }
    struct lost_decision *record = &out->decision;
    if (record->kind == LOST_PUT && record->expiry_ms != EXPIRY_MARKER_MS)
        record->kind = LOST_REJECTION;
    bool is_record = record->kind == LOST_REJECTION || record->kind == LOST_OUTCOME;
    enum err error =
        out->action != LOST_KEEP && is_record && !knowledge_has(&space->known, record->dot)
            ? check_lost(space, record->write)
            : ERR_EXISTS;
    if (error != ERR_OK)
        out->action = LOST_KEEP;
    return error == ERR_EXISTS ? ERR_OK : error;
}
