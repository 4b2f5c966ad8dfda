#include "core/guest/guest_decisions.h"

#include "core/guest/guest_dots.h"
#include "core/space/forecast.h"
#include "core/space/space_load.h"

struct comparison {
    struct space former;
    const struct space *current;
    lost_decision_visit *visit;
    void *context;
    enum err error;
};

static bool is_final_value(const struct operation *operation)
{
    return operation->role == OPERATION_FINAL && operation->expiry_ms != EXPIRY_MARKER_MS;
}

static struct lost_decision decision_of(const struct operation *operation)
{
    return (struct lost_decision){.kind = LOST_PUT,
                                  .write = {operation->key, operation->version},
                                  .value = operation->value,
                                  .expiry_ms = operation->expiry_ms};
}

static bool examine_former(void *context, const struct operation *operation,
                           enum operation_form form, uint64_t id_head)
{
    const struct comparison *comparison = context;
    struct lost_decision decision = decision_of(operation);
    enum outcome_record record;
    (void)id_head;
    if (form != OPERATION_PUT || knowledge_has(&comparison->current->known, operation->dot))
        return true;
    if (outcome_key_parse(operation->key, &record, &decision.write) && record == RECORD_REJECTED)
        decision.kind = LOST_REJECTION;
    if (decision.kind == LOST_REJECTION || is_final_value(operation))
        comparison->visit(comparison->context, &decision);
    return true;
}

// A lost delete is found by the value that has returned, because its tombstone may have been
// garbage-collected.
static bool examine_current(void *context, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    struct comparison *comparison = context;
    struct space *former = &comparison->former;
    struct lost_decision decision = decision_of(operation);
    (void)id_head;
    if (form != OPERATION_PUT || !is_final_value(operation) ||
        !knowledge_has(&former->known, operation->dot))
        return true;
    decision.kind = LOST_DELETE;
    enum err error = space_load(former, operation->key, &former->versions);
    if (error != ERR_OK)
        comparison->error = error;
    else if (forecast_newest_final(&former->versions) == NULL)
        comparison->visit(comparison->context, &decision);
    return error == ERR_OK;
}

enum err guest_decisions_find_lost(const struct store *store, uint64_t former_id,
                                   struct space *current, lost_decision_visit *visit, void *context)
{
    struct comparison comparison = {.current = current, .visit = visit, .context = context};
    struct overlay overlay;
    overlay_init(&overlay, store);
    enum err error = space_open(&comparison.former, former_id, &current->setting, &overlay, 0);
    if (error == ERR_OK) {
        error = guest_dots_walk_all(&comparison.former, examine_former, &comparison);
        // In a damaged replica, a missing version does not prove a deletion.
        if (error == ERR_OK && !comparison.former.damaged)
            error = guest_dots_walk_all(current, examine_current, &comparison);
        space_release(&comparison.former);
    }
    overlay_release(&overlay);
    return error != ERR_OK ? error : comparison.error;
}
