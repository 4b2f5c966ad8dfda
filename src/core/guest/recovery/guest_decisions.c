#include "core/guest/recovery/guest_decisions.h"

#include "core/guest/guest_dots.h"
#include "core/space/checkpoint.h"
#include "core/space/forecast.h"
#include "core/space/space_load.h"

// Only the decisions that were visible count, so that the list has whole transactions (rule R42).
struct decisions_comparison {
    struct space former;
    struct space *current;
    lost_decision_visit *visit;
    void *context;
    struct buf entries;
    struct buf finals; // the key and dot of each lost final put, which is read after the walk
    struct lost_decision put; // the one that is being read
    bool has_gaps; // the former replica lacks versions, so a missing one does not prove a deletion
    enum err error;
};

static void add(struct decisions_comparison *comparison, const struct lost_decision *decision)
{
    lost_list_append_entry(&comparison->entries, decision);
    if (comparison->visit != NULL)
        comparison->visit(comparison->context, decision);
}

// Returns whether the write has got its outcome back, usually from another device's list.
static bool is_settled(const struct decisions_comparison *comparison, struct write_id write,
                       bool is_final)
{
    struct space *current = comparison->current;
    struct write_outcome found;
    uint8_t room[KEY_BYTES_MAX];
    return outcome_find(current, write, &found) == ERR_OK &&
           (is_final ? found.outcome == OUTCOME_FINAL : outcome_is_rejection(found.outcome)) &&
           space_load(current, outcome_key(RECORD_OUTCOME, write, room), &current->versions) ==
               ERR_OK &&
           current->versions.count > 0 &&
           !knowledge_has(&comparison->former.known, current->versions.list[0].header.dot);
}

static bool examine_former(void *context, const struct operation *operation,
                           enum operation_form form, uint64_t id_head)
{
    struct decisions_comparison *comparison = context;
    struct lost_decision decision = lost_decision_of(operation);
    enum outcome_record record;
    (void)id_head;
    if (knowledge_has(&comparison->current->known, operation->dot) ||
        knowledge_has(&comparison->former.hidden, operation->dot))
        return true;
    if (operation->role == OPERATION_FINAL) {
        buf_append_counted(&comparison->finals, operation->key);
        buf_append_u64_be(&comparison->finals, operation->dot.origin);
        buf_append_u64_be(&comparison->finals, operation->dot.sequence);
    } else if (form == OPERATION_PUT &&
               outcome_key_parse(operation->key, &record, &decision.write)) {
        decision.kind = record == RECORD_REJECTED ? LOST_REJECTION : LOST_OUTCOME;
        decision.is_settled =
            record == RECORD_REJECTED && is_settled(comparison, decision.write, false);
        add(comparison, &decision);
    }
    return true;
}

// The outcome of a final value may have been forgotten, or may not have arrived.
static enum err add_missing_outcome(struct decisions_comparison *comparison,
                                    struct lost_decision decision)
{
    struct write_outcome outcome;
    struct buf bytes;
    enum err error = outcome_find(&comparison->former, decision.write, &outcome);
    if (error != ERR_OK || outcome.outcome != OUTCOME_TENTATIVE)
        return error;
    buf_init(&bytes, sizeof outcome);
    outcome_encode(&bytes, &(struct write_outcome){.outcome = OUTCOME_FINAL});
    decision.kind = LOST_OUTCOME;
    decision.value = buf_slice(&bytes);
    add(comparison, &decision);
    buf_release(&bytes);
    return ERR_OK;
}

static bool add_put(void *context, const struct space_version *version)
{
    struct decisions_comparison *comparison = context;
    comparison->put.value = version->value;
    add(comparison, &comparison->put);
    return false;
}

// A device can download a new final value from a rolled-back member before it notices the rollback.
// Reads then return that value, but it has not superseded the lost one at `dot`.
static enum err add_concurrent_final(struct decisions_comparison *comparison, struct slice key,
                                     struct dot dot)
{
    struct space *former = &comparison->former;
    for (uint32_t i = 0; i < former->versions.count; i++) {
        const struct version *version = &former->versions.list[i];
        struct operation stored;
        enum operation_form form;
        if (!dot_equal(version->header.dot, dot) || !version_is_live(version))
            continue;
        enum err error = space_find(former, dot, sha256_head(&version->id), &stored, &form);
        if (error != ERR_OK || form != OPERATION_PUT)
            return error;
        struct lost_decision put = lost_decision_of(&stored);
        put.write.key = key;
        put.is_settled = is_settled(comparison, put.write, true);
        add(comparison, &put);
        return add_missing_outcome(comparison, put);
    }
    return ERR_OK;
}

static enum err examine_final(struct decisions_comparison *comparison, struct slice key,
                              struct dot dot)
{
    struct space *former = &comparison->former;
    enum err error = checkpoint_load_visible(former, key, &former->versions);
    const struct version *final = forecast_newest_final(&former->versions);
    if (error != ERR_OK)
        return error;
    // Only the header of the key's last value has arrived.
    comparison->has_gaps |= final == NULL && !versions_cover(&former->versions, dot) &&
                            !knowledge_has(&former->known, dot);
    if (final != NULL && knowledge_has(&comparison->current->known, final->header.dot))
        return add_concurrent_final(comparison, key, dot);
    if (final == NULL || !dot_equal(final->header.dot, dot))
        return ERR_OK;
    comparison->put = lost_decision_of(&final->header);
    comparison->put.is_settled = is_settled(comparison, comparison->put.write, true);
    if (version_is_expiry_marker(final))
        add(comparison, &comparison->put);
    else
        error = space_read(former, key, SPACE_STABLE, add_put, comparison);
    return error == ERR_OK ? add_missing_outcome(comparison, comparison->put) : error;
}

// A lost delete is found by the value that has returned, because its tombstone may have been
// garbage-collected.
static bool examine_current(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct decisions_comparison *comparison = context;
    struct space *former = &comparison->former;
    struct lost_decision decision = lost_decision_of(operation);
    (void)id_head;
    if (form != OPERATION_PUT || operation->role != OPERATION_FINAL ||
        !knowledge_has(&former->known, operation->dot) ||
        knowledge_has(&former->hidden, operation->dot))
        return true;
    enum err error = checkpoint_load_visible(former, operation->key, &former->versions);
    const struct version *final = forecast_newest_final(&former->versions);
    decision.kind = final == NULL ? LOST_DELETE : LOST_REPLACED;
    if (error != ERR_OK)
        comparison->error = error;
    else if (final == NULL ? !comparison->has_gaps
                           : !knowledge_has(&comparison->current->known, final->header.dot) &&
                                 stamp_compare(final->header.version, operation->version) != 0)
        add(comparison, &decision);
    return error == ERR_OK;
}

static enum err compare_decisions(struct decisions_comparison *comparison)
{
    struct space *former = &comparison->former;
    comparison->has_gaps = former->damaged || former->lacks_view;
    // Without the values of its last checkpoint, the replica can only list what it has.
    if (former->lacks_view)
        knowledge_clear(&former->hidden);
    enum err error = guest_dots_walk_all(former, examine_former, comparison);
    for (struct cursor in = cursor_of(buf_slice(&comparison->finals));
         error == ERR_OK && cursor_left(&in) > 0;) {
        struct slice key = cursor_counted(&in);
        uint64_t origin = cursor_u64_be(&in);
        error = examine_final(comparison, key, (struct dot){origin, cursor_u64_be(&in)});
    }
    if (error == ERR_OK)
        error = guest_dots_walk_all(comparison->current, examine_current, comparison);
    return error != ERR_OK ? error : comparison->error;
}

static void encode_decision_list(const struct decisions_comparison *comparison, struct buf *out)
{
    struct knowledge lost = {0}, seen = {0};
    knowledge_missing(&comparison->former.known, &comparison->current->known, &lost);
    knowledge_subtract(&lost, &comparison->former.hidden);
    if (!comparison->has_gaps)
        guest_dots_of_person(&lost, PERSON_MEMBERS, &seen);
    (void)lost_list_make(out, &seen, &comparison->entries);
    knowledge_release(&seen);
    knowledge_release(&lost);
}

enum err guest_decisions_find_lost(const struct store *store, struct guest_former *former,
                                   struct replica *current, lost_decision_visit *visit,
                                   void *context)
{
    struct decisions_comparison comparison = {
        .current = &current->space, .visit = visit, .context = context};
    struct overlay overlay;
    overlay_init(&overlay, store);
    buf_init(&comparison.entries, LOST_LIST_BYTES_MAX);
    buf_init(&comparison.finals, SIZE_MAX / 2);
    enum err error =
        space_open(&comparison.former, former->space, &current->space.setting, &overlay, 0);
    if (error == ERR_OK) {
        error = compare_decisions(&comparison);
        former->upload.space = current->space.id;
        if (error == ERR_OK && current->primary.keyspace->is_paused)
            encode_decision_list(&comparison, &former->upload.list);
        space_release(&comparison.former);
    }
    buf_release(&comparison.entries);
    buf_release(&comparison.finals);
    overlay_release(&overlay);
    return error;
}
