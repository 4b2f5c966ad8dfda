#include "core/strong/cleanup/leftovers.h"

#include "base/check.h"
#include "base/limit.h"
#include "core/strong/storage/local_write.h"

enum { FOUND_BYTES = 32 << 10, PENDING_REMOVALS_MAX = 16384 };

struct leftovers_step {
    struct cleanup *cleanup;
    struct buf found; // the length-prefixed store keys to remove
};

// A damaged record becomes a placeholder, which no scan can remove before the store has it. A moved
// slot therefore leaves this sweep, and stays due for the next one.
static void postpone_slot(void *context, struct slice name)
{
    const struct leftovers_step *step = context;
    if (!local_holds(step->cleanup->local, store_key_keyspace(name), store_key_slot(name)))
        slot_set_remove(&step->cleanup->swept.slots, store_key_slot(name));
}

static bool visit(void *context, struct slice name, const struct record *record, struct slice bytes)
{
    struct leftovers_step *step = context;
    (void)bytes;
    bool is_held =
        local_holds(step->cleanup->local, store_key_keyspace(name), store_key_slot(name));
    if (LIMIT_REACHED(LEFTOVER_BYTES, step->found.length, FOUND_BYTES))
        return false;
    if (!is_held && tail_find(&step->cleanup->storage->tail, name) == NULL) {
        buf_append_counted(&step->found, name);
    } else if (version_is_lost(record->stamp)) {
        postpone_slot(step, name);
    }
    return true;
}

static void remove_found(struct cleanup *cleanup, struct effects *effects, struct slice found)
{
    for (struct cursor in = cursor_of(found); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        CHECK(!local_holds(cleanup->local, store_key_keyspace(name), store_key_slot(name)));
        local_write_committed(cleanup->storage, effects, name, &(struct record){.dead = true});
    }
    if (found.length > 0)
        (void)effects_token(effects, EFFECT_DATA);
}

bool leftovers_remove(struct cleanup *cleanup, struct effects *effects)
{
    const struct tail *tail = &cleanup->storage->tail;
    struct leftovers_step step = {.cleanup = cleanup};
    const struct record_visitor visitor = {.slots = &cleanup->swept.slots,
                                           .stored = visit,
                                           .damaged = postpone_slot,
                                           .context = &step};
    size_t pending_writes = tail->entries.count - tail->uncommitted; // these wait for the disk
    if (pending_writes >= PENDING_REMOVALS_MAX)
        return false;
    struct budget budget = budget_begin(cleanup->local->progress);
    buf_init(&step.found, (size_t)2 * FOUND_BYTES);
    enum scan_result result =
        record_scan_step(&cleanup->sweep_scan, cleanup->storage, &visitor, &budget);
    remove_found(cleanup, effects, buf_slice(&step.found));
    buf_release(&step.found);
    return result == SCAN_FINISHED;
}
