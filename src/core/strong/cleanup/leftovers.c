#include "core/strong/cleanup/leftovers.h"

#include "core/strong/storage/local_write.h"

enum { STEP_BYTES_MAX = 32 << 20, PENDING_REMOVALS_MAX = 16384 };

struct step {
    const struct cleanup *cleanup;
    bool removes_all;
    unsigned budget;
    size_t bytes;
    // The length-prefixed store keys to remove. Each is followed by the tombstone that is stored
    // under it, or by an empty value if all records are being removed.
    struct buf found;
    struct store_key next; // the key to continue at; empty unless this step has reached its limit
};

static bool visit(void *context, struct slice name, struct slice value)
{
    struct step *step = context;
    struct record record;
    if (!store_key_is_valid(name))
        return true;
    if (step->budget == 0) {
        store_key_copy(&step->next, name);
        return false;
    }
    step->bytes += value.length;
    step->budget = step->bytes < STEP_BYTES_MAX ? step->budget - 1 : 0;
    bool is_dead = record_decode(value, &record) == ERR_OK && record.dead;
    if ((step->removes_all || is_dead) && tail_find(&step->cleanup->storage->tail, name) == NULL) {
        buf_append_counted(&step->found, name);
        buf_append_counted(&step->found, step->removes_all ? slice_of(NULL, 0) : value);
    }
    return true;
}

static void remove_found(struct cleanup *cleanup, struct effects *effects, struct slice found)
{
    struct record record;
    for (struct cursor in = cursor_of(found); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        if (record_decode(cursor_counted(&in), &record) == ERR_OK)
            local_write_remove_tombstone(cleanup->storage, effects, name, &record);
        else
            local_write_committed(cleanup->storage, effects, name, &(struct record){.dead = true});
    }
    if (found.length > 0)
        (void)effects_token(effects, EFFECT_DATA);
}

bool leftovers_remove(struct cleanup *cleanup, struct effects *effects, uint32_t keyspace,
                      uint16_t slot, bool removes_all, unsigned *budget)
{
    struct step step = {.cleanup = cleanup, .removes_all = removes_all, .budget = *budget};
    struct slice next = store_key_slice(&cleanup->sweep_next);
    bool resumes =
        next.length > 0 && store_key_keyspace(next) == keyspace && store_key_slot(next) == slot;
    enum err error = ERR_OK;
    if (cleanup->storage->tail.entries.count - cleanup->storage->tail.uncommitted >=
        PENDING_REMOVALS_MAX) {
        *budget = 0;
        return false;
    }
    buf_init(&step.found, STEP_BYTES_MAX);
    for (unsigned kind = resumes ? store_key_kind(next) : RECORD_KEY;
         kind < RECORD_KIND_COUNT && step.next.length == 0 && error == ERR_OK; kind++) {
        struct store_key first;
        struct store_key end;
        store_key_of(&first, keyspace, (enum store_kind)kind, slot, slice_of(NULL, 0));
        store_key_of(&end, keyspace, (enum store_kind)kind, slot + 1u, slice_of(NULL, 0));
        bool is_resumed = resumes && kind == store_key_kind(next);
        error = cleanup->storage->data->ops->scan(cleanup->storage->data->self, STORE_RECORDS,
                                                  is_resumed ? next : store_key_slice(&first),
                                                  store_key_slice(&end), visit, &step);
    }
    remove_found(cleanup, effects, buf_slice(&step.found));
    buf_release(&step.found);
    cleanup->sweep_next = step.next;
    *budget = step.budget;
    return error == ERR_OK && step.next.length == 0;
}
