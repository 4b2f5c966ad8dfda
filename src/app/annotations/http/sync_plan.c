#include "app/annotations/http/sync_plan.h"

// With more operations to examine than this, a pass is started instead.
enum { EXAMINED_MAX = 2000 };

// Each value includes the work of those before it.
enum pass { PASS_NONE, PASS_OF_IDS, PASS_OF_ANNOTATIONS };

struct planner {
    struct space *notes;
    struct replica *control;
    struct sync_cursor *cursor;
    struct sync_plan *plan;
    enum pass pass;
    uint64_t last_sequence; // of the last operation that was added to the plan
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

static bool append_key(void *keys, const struct operation *operation, enum operation_form form,
                       uint64_t id_head)
{
    (void)form;
    (void)id_head;
    buf_append_counted(keys, operation->key);
    return true;
}

static bool count_operation(void *count, const struct operation *operation,
                            enum operation_form form, uint64_t id_head)
{
    (void)operation;
    (void)form;
    (void)id_head;
    ++*(uint64_t *)count;
    return true;
}

// Visits the stored operations among `dots`. Returns false if they are too many or unreadable.
static bool examine(struct space *space, const struct knowledge *dots, space_walk *visit,
                    void *context)
{
    if (knowledge_dots(dots) > EXAMINED_MAX)
        return false;
    for (uint32_t i = 0; i < dots->count; i++) {
        const struct intervals *origin = &dots->origins[i];
        for (uint32_t j = 0; j < origin->count; j++)
            if (space_walk_origin(space, origin->origin, origin->list[j], visit, context) != ERR_OK)
                return false;
    }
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
        knowledge_missing(&cursor->seen, &cursor->tentative, &cursor->seen);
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
    buf_init(&keys, (size_t)EXAMINED_MAX * KEY_BYTES_MAX);
    knowledge_missing(known, &planner->cursor->control, &added);
    if (!examine(space, &added, append_key, &keys))
        require_pass(planner, PASS_OF_ANNOTATIONS);
    struct cursor in = cursor_of(buf_slice(&keys));
    while (cursor_left(&in) > 0 && planner->pass != PASS_OF_ANNOTATIONS)
        apply_control_record(planner, cursor_counted(&in));
    knowledge_copy(&planner->cursor->control, known);
    knowledge_release(&added);
    buf_release(&keys);
}

// --- annotations

// Returns whether a tombstone that the client has not seen may have been garbage-collected.
static bool may_miss_deletion(struct space *notes, const struct sync_cursor *cursor)
{
    struct knowledge old = {0};
    uint64_t stored = 0;
    knowledge_missing(&notes->horizon, &cursor->seen, &old);
    knowledge_missing(&old, &cursor->floor, &old);
    bool may_miss =
        !examine(notes, &old, count_operation, &stored) || stored < knowledge_dots(&old);
    knowledge_release(&old);
    return may_miss;
}

// Has the operations that became stable reported again, with their new state.
static void forget_confirmed(const struct space *notes, struct sync_cursor *cursor)
{
    struct knowledge dots = {0};
    knowledge_missing(&cursor->tentative, &notes->stable, &dots);
    knowledge_missing(&cursor->tentative, &dots, &dots);
    knowledge_missing(&cursor->seen, &dots, &cursor->seen);
    knowledge_release(&dots);
}

static void start_pass(struct planner *planner)
{
    struct sync_cursor *cursor = planner->cursor;
    knowledge_clear(&cursor->held);
    if (planner->pass == PASS_OF_IDS)
        knowledge_missing(&cursor->seen, &cursor->tentative, &cursor->held);
    knowledge_clear(&cursor->seen);
    knowledge_copy(&cursor->floor, &planner->notes->horizon);
    cursor->space = planner->notes->id;
}

static bool add_operation(void *context, const struct operation *operation,
                          enum operation_form form, uint64_t id_head)
{
    struct planner *planner = context;
    (void)form;
    (void)id_head;
    add_item(planner->plan, operation->key, knowledge_has(&planner->cursor->held, operation->dot));
    planner->last_sequence = operation->dot.sequence;
    return planner->plan->budget > 0;
}

static enum err add_interval(struct planner *planner, uint64_t origin, struct interval interval)
{
    enum err error = space_walk_origin(planner->notes, origin, interval, add_operation, planner);
    if (error != ERR_OK)
        return error;
    if (planner->plan->budget <= 0)
        interval.last = planner->last_sequence;
    return knowledge_add_interval(&planner->cursor->seen, origin, interval);
}

static enum err add_unseen(struct planner *planner)
{
    struct knowledge unseen = {0};
    enum err error = ERR_OK;
    knowledge_missing(&planner->notes->known, &planner->cursor->seen, &unseen);
    for (uint32_t i = 0; i < unseen.count; i++) {
        const struct intervals *origin = &unseen.origins[i];
        for (uint32_t j = 0; j < origin->count && error == ERR_OK && planner->plan->budget > 0; j++)
            error = add_interval(planner, origin->origin, origin->list[j]);
    }
    knowledge_release(&unseen);
    return error;
}

enum err sync_plan_make(struct space *notes, struct replica *control, struct sync_cursor *cursor,
                        struct sync_plan *plan)
{
    struct planner planner = {.notes = notes, .control = control, .cursor = cursor, .plan = plan};
    struct space_summary summary;
    space_summarise(notes, 0, &summary);
    plan->count = 0;
    plan->is_expired = cursor->space != 0 && may_miss_deletion(notes, cursor);
    // A repair changes the live versions without adding an operation.
    bool is_repaired = cursor->digest != 0 && cursor->digest != summary.live &&
                       knowledge_equal(&notes->known, &cursor->seen);
    if (cursor->space != notes->id || plan->is_behind || is_repaired)
        require_pass(&planner, PASS_OF_ANNOTATIONS);
    else if (plan->is_expired)
        require_pass(&planner, PASS_OF_IDS);
    apply_control_records(&planner);
    forget_confirmed(notes, cursor);
    plan->starts_pass = planner.pass != PASS_NONE;
    if (plan->starts_pass)
        start_pass(&planner);
    enum err error = add_unseen(&planner);
    knowledge_missing(&cursor->seen, &notes->stable, &cursor->tentative);
    plan->has_more = !knowledge_contains(&cursor->seen, &notes->known);
    cursor->digest = plan->has_more ? 0 : summary.live;
    if (!plan->has_more) {
        knowledge_clear(&cursor->held);
        knowledge_clear(&cursor->floor);
    }
    return error;
}
