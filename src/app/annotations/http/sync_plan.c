#include "app/annotations/http/sync_plan.h"
#include "core/space/changes.h"

// Each value includes the work of those before it.
enum pass { PASS_NONE, PASS_OF_IDS, PASS_OF_ANNOTATIONS };

struct planner {
    struct space *notes;
    struct replica *control;
    struct sync_cursor *cursor;
    struct sync_plan *plan;
    enum pass pass;
};

static void require_pass(struct planner *planner, enum pass pass)
{
    planner->pass = pass > planner->pass ? pass : planner->pass;
}

static void add_item(struct sync_plan *plan, struct slice key, bool is_held)
{
    struct sync_item *item = &plan->items[plan->count];
    item->is_held = is_held;
    plan->count += annotation_key_decode(key, &item->id) == ERR_OK;
    plan->budget -= is_held ? 1 : SYNC_ANNOTATION_COST;
}

static bool append_planned_key(void *keys, const struct operation *operation,
                               enum operation_form form, uint64_t id_head)
{
    (void)form;
    (void)id_head;
    buf_append_counted(keys, operation->key);
    return true;
}

// --- moderation

// Returns whether the channel may have imported copies of an author's notes. Hiding a note also
// hides its copies, which have other keys.
static bool may_have_copies(struct space *notes, struct slice key)
{
    struct list_cursor start = {0};
    struct buf found;
    uint64_t label = annotation_author_head(slice_of(key.bytes, ANNOTATION_AUTHOR_BYTES));
    buf_init(&found, 2 * (size_t)KEY_BYTES_MAX);
    bool may_have =
        space_list_labelled(notes, label, slice_of(NULL, 0), &start, 1, &found) != ERR_OK ||
        found.length > 0;
    buf_release(&found);
    return may_have;
}

static void apply_control_record(struct planner *planner, struct slice key)
{
    struct sync_cursor *cursor = planner->cursor;
    enum control_kind kind = control_key_kind(key);
    // A grant decides whether its author's tentative notes are shown.
    if (kind == CONTROL_GRANT)
        knowledge_missing(&cursor->notes.seen, &cursor->notes.tentative, &cursor->notes.seen);
    if (kind != CONTROL_BAN && kind != CONTROL_HIDE)
        return;
    struct slice subject = control_key_subject(key);
    if (kind == CONTROL_HIDE && planner->plan->budget > 0 &&
        !may_have_copies(planner->notes, subject))
        add_item(planner->plan, subject, false);
    else if (control_is_active(planner->control, kind, subject))
        require_pass(planner, PASS_OF_IDS);
    else
        require_pass(planner, PASS_OF_ANNOTATIONS);
}

static void apply_control_records(struct planner *planner)
{
    static const struct knowledge none;
    struct space *space = planner->control != NULL ? &planner->control->space : NULL;
    const struct knowledge *known = space != NULL ? &space->known : &none;
    struct knowledge added = {0};
    struct buf keys;
    buf_init(&keys, (size_t)CHANGES_EXAMINED_MAX * KEY_BYTES_MAX);
    knowledge_missing(known, &planner->cursor->control, &added);
    if (space != NULL && !changes_examine(space, &added, append_planned_key, &keys))
        require_pass(planner, PASS_OF_ANNOTATIONS);
    struct cursor in = cursor_of(buf_slice(&keys));
    while (cursor_left(&in) > 0 && planner->pass != PASS_OF_ANNOTATIONS)
        apply_control_record(planner, cursor_counted(&in));
    knowledge_copy(&planner->cursor->control, known);
    knowledge_release(&added);
    buf_release(&keys);
}

// --- annotations

static void start_pass(struct planner *planner)
{
    struct sync_cursor *cursor = planner->cursor;
    knowledge_clear(&cursor->held);
    if (planner->pass == PASS_OF_IDS)
        knowledge_missing(&cursor->notes.seen, &cursor->notes.tentative, &cursor->held);
    changes_restart(planner->notes, &cursor->notes);
}

static bool add_operation(void *context, const struct operation *operation,
                          enum operation_form form, uint64_t id_head)
{
    struct planner *planner = context;
    (void)form;
    (void)id_head;
    add_item(planner->plan, operation->key, knowledge_has(&planner->cursor->held, operation->dot));
    return planner->plan->budget > 0;
}

enum err sync_plan_make(struct space *notes, struct replica *control, struct sync_cursor *cursor,
                        struct sync_plan *plan)
{
    struct planner planner = {.notes = notes, .control = control, .cursor = cursor, .plan = plan};
    plan->count = 0;
    plan->is_expired = cursor->notes.space != 0 && changes_may_miss_deletion(notes, &cursor->notes);
    if (cursor->notes.space != notes->id || plan->is_behind ||
        changes_miss_repair(notes, &cursor->notes))
        require_pass(&planner, PASS_OF_ANNOTATIONS);
    else if (plan->is_expired)
        require_pass(&planner, PASS_OF_IDS);
    apply_control_records(&planner);
    changes_forget_confirmed(notes, &cursor->notes);
    plan->starts_pass = planner.pass != PASS_NONE;
    if (plan->starts_pass)
        start_pass(&planner);
    enum err error = ERR_OK;
    if (plan->budget > 0)
        error = changes_walk(notes, &notes->known, &cursor->notes.seen, add_operation, &planner);
    plan->has_more = changes_finish(notes, &cursor->notes);
    if (!plan->has_more)
        knowledge_clear(&cursor->held);
    return error;
}
