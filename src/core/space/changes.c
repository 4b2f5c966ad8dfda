#include "core/space/changes.h"

#include "core/space/space_store.h"

struct walk {
    space_walk *visit;
    void *context;
    uint64_t stopped_at; // a sequence number, or 0
};

static bool visit_changed_operation(void *context, const struct operation *operation,
                                    enum operation_form form, uint64_t id_head)
{
    struct walk *walk = context;
    if (!walk->visit(walk->context, operation, form, id_head))
        walk->stopped_at = operation->dot.sequence;
    return walk->stopped_at == 0;
}

static enum err walk_unseen(struct space *space, const struct knowledge *all,
                            struct knowledge *seen, struct walk *walk)
{
    struct knowledge unseen = {0};
    enum err error = ERR_OK;
    knowledge_missing(all, seen, &unseen);
    knowledge_missing(&unseen, &space->hidden, &unseen);
    for (uint32_t i = 0; i < unseen.count; i++) {
        const struct intervals *origin = &unseen.origins[i];
        for (uint32_t j = 0; j < origin->count && error == ERR_OK && walk->stopped_at == 0; j++) {
            struct interval interval = origin->list[j];
            error =
                space_walk_origin(space, origin->origin, interval, visit_changed_operation, walk);
            if (walk->stopped_at != 0)
                interval.last = walk->stopped_at;
            if (error == ERR_OK)
                error = knowledge_add_interval(seen, origin->origin, interval);
        }
    }
    knowledge_release(&unseen);
    return error;
}

// Takes one baseline after the other, so that `seen` is short wherever the walk stops.
enum err changes_walk(struct space *space, const struct knowledge *all, struct knowledge *seen,
                      space_walk *visit, void *context)
{
    struct walk walk = {.visit = visit, .context = context};
    uint32_t depth = baseline_depth(baseline_common(all->baseline, seen->baseline));
    while (depth < baseline_depth(all->baseline)) {
        const struct knowledge part = {.baseline = baseline_ancestor(all->baseline, ++depth)};
        enum err error = walk_unseen(space, &part, seen, &walk);
        knowledge_rebase(seen, all->baseline);
        if (error != ERR_OK || walk.stopped_at != 0)
            return error;
    }
    return walk_unseen(space, all, seen, &walk);
}

bool changes_examine(struct space *space, const struct knowledge *dots, space_walk *visit,
                     void *context)
{
    struct knowledge seen = {0};
    bool is_complete = knowledge_dots(dots) <= CHANGES_EXAMINED_MAX &&
                       changes_walk(space, dots, &seen, visit, context) == ERR_OK;
    knowledge_release(&seen);
    return is_complete;
}

static bool count_changed_operation(void *count, const struct operation *operation,
                                    enum operation_form form, uint64_t id_head)
{
    (void)operation;
    (void)form;
    (void)id_head;
    ++*(uint64_t *)count;
    return true;
}

bool changes_cursor_is_ahead(const struct space *space, struct change_cursor *cursor)
{
    struct knowledge visible = {0};
    struct knowledge dequeued = {0};
    knowledge_missing(&cursor->queue.dots, &space->queue.dots, &dequeued);
    knowledge_copy(&visible, &space->known);
    knowledge_subtract(&visible, &space->hidden);
    bool is_ahead = !change_cursor_resolve(cursor, space->baseline) ||
                    !knowledge_contains(&visible, &cursor->seen) ||
                    !knowledge_contains(&visible, &dequeued) ||
                    (knowledge_contains(&cursor->seen, &visible) &&
                     !knowledge_contains(&visible, &cursor->tentative));
    knowledge_release(&visible);
    knowledge_release(&dequeued);
    return is_ahead;
}

bool changes_may_miss_deletion(struct space *space, const struct change_cursor *cursor)
{
    struct knowledge old = {0};
    uint64_t stored = 0;
    if (knowledge_contains(&cursor->floor, &space->horizon))
        return false;
    knowledge_missing(&space->horizon, &cursor->seen, &old);
    knowledge_missing(&old, &cursor->floor, &old);
    knowledge_missing(&old, &space->hidden, &old);
    bool may_miss = !changes_examine(space, &old, count_changed_operation, &stored) ||
                    stored < knowledge_dots(&old);
    knowledge_release(&old);
    return may_miss;
}

bool changes_miss_repair(const struct space *space, const struct change_cursor *cursor)
{
    return cursor->digest != 0 && cursor->digest != digest_fold(&space->digests.total, 0) &&
           knowledge_equal(&space->known, &cursor->seen);
}

void changes_restart(const struct space *space, struct change_cursor *cursor)
{
    knowledge_clear(&cursor->seen);
    knowledge_clear(&cursor->tentative);
    knowledge_clear(&cursor->queue.dots);
    cursor->queue.position = 0;
    knowledge_copy(&cursor->floor, &space->horizon);
    cursor->seen_baseline = cursor->floor_baseline = (struct baseline_name){0};
    cursor->space = space->id;
}

void changes_forget_confirmed(const struct space *space, struct change_cursor *cursor)
{
    struct knowledge dots = {0};
    knowledge_missing(&cursor->tentative, &space->stable, &dots);
    knowledge_missing(&cursor->tentative, &dots, &dots);
    knowledge_subtract(&cursor->seen, &dots);
    knowledge_release(&dots);
}

bool changes_finish(const struct space *space, struct change_cursor *cursor)
{
    struct knowledge unseen = {0};
    knowledge_missing(&space->known, &cursor->seen, &unseen);
    bool has_more = !knowledge_contains(&space->hidden, &unseen);
    bool has_seen_all = knowledge_is_empty(&unseen);
    knowledge_release(&unseen);
    // In a first-wins keyspace, a decision is an operation of its own.
    if (!space->setting.is_first_wins)
        knowledge_missing(&cursor->seen, &space->stable, &cursor->tentative);
    cursor->digest = has_seen_all ? digest_fold(&space->digests.total, 0) : 0;
    if (!has_more)
        knowledge_clear(&cursor->floor);
    return has_more;
}

// The operations in the replica's baseline are not awaited, because they could make the cursor very
// long. The primary has confirmed them, so they are never lost.
bool changes_finish_exactly(const struct space *space, struct change_cursor *cursor)
{
    const struct knowledge confirmed = {.baseline = space->known.baseline};
    struct knowledge awaited = {0};
    struct knowledge unseen = {0};
    knowledge_missing(&cursor->tentative, &cursor->seen, &awaited);
    knowledge_missing(&space->known, &confirmed, &unseen);
    knowledge_missing(&unseen, &cursor->seen, &unseen);
    knowledge_missing(&unseen, &space->hidden, &unseen);
    knowledge_clear(&cursor->tentative);
    bool has_more = changes_finish(space, cursor) || !knowledge_is_empty(&awaited);
    // A cursor that is too large fails when it is formatted.
    (void)(knowledge_merge(&cursor->tentative, &awaited) == ERR_OK &&
           knowledge_merge(&cursor->tentative, &unseen) == ERR_OK);
    knowledge_release(&awaited);
    knowledge_release(&unseen);
    return has_more;
}

bool changes_will_reach(struct space *space, const struct change_cursor *cursor, struct slice key)
{
    struct space_key name;
    struct space_entry entry;
    struct slice entries;
    space_key_versions(&name, space->id, slot_of_key(key), key);
    if (overlay_get(space->store, STORE_VERSIONS, space_key_slice(&name), &entries) != ERR_OK)
        return false;
    for (struct cursor in = cursor_of(entries); space_entry_next(&in, &entry);)
        if (entry.state == VERSION_LIVE && !knowledge_has(&cursor->seen, entry.dot) &&
            !knowledge_has(&space->hidden, entry.dot))
            return true;
    return false;
}
