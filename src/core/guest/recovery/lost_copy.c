#include "core/guest/recovery/lost_copy.h"

#include "core/guest/guest_dots.h"
#include "core/guest/recovery/lost_list.h"
#include "core/space/space_load.h"

// A hidden decision counts too (rule R42), because the member had the whole batch.
static bool append_copy_entry(void *entries, const struct operation *operation,
                              enum operation_form form, uint64_t id_head)
{
    struct lost_decision decision = lost_decision_of(operation);
    enum outcome_record record;
    (void)id_head;
    if (form != OPERATION_PUT)
        return true;
    if (outcome_key_parse(operation->key, &record, &decision.write))
        decision.kind = record == RECORD_REJECTED ? LOST_REJECTION : LOST_OUTCOME;
    else if (operation->role != OPERATION_FINAL)
        return true;
    lost_list_append_entry(entries, &decision);
    return true;
}

static enum err append_key_entries(struct space *space, struct slice key, struct buf *entries)
{
    enum err error = key_is_valid(key) ? space_load(space, key, &space->versions) : ERR_INVALID;
    for (uint32_t i = 0; error == ERR_OK && i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        struct operation stored;
        enum operation_form form;
        if (!version_is_live(version))
            continue;
        error = space_find(space, version->header.dot, sha256_head(&version->id), &stored, &form);
        if (error == ERR_OK)
            (void)append_copy_entry(entries, &stored, form, 0);
    }
    return error;
}

// Makes the list from `entries`, unless collecting them has failed with `error`, and releases them.
static enum err finish_copy_list(struct space *space, struct buf *entries, enum err error,
                                 struct buf *out)
{
    struct knowledge seen = {0};
    buf_release(out);
    // In a damaged replica, a missing value does not prove that it was replaced or deleted.
    if (!space->damaged)
        guest_dots_of_person(&space->known, PERSON_MEMBERS, &seen);
    if (error == ERR_OK && !lost_list_make(out, &seen, entries))
        error = ERR_TOO_LARGE;
    knowledge_release(&seen);
    buf_release(entries);
    return error;
}

enum err lost_copy_list(struct space *space, struct slice keys, struct buf *out)
{
    struct buf entries;
    enum err error = ERR_OK;
    buf_init(&entries, LOST_LIST_BYTES_MAX);
    for (struct cursor in = cursor_of(keys); error == ERR_OK && cursor_left(&in) > 0;)
        error = append_key_entries(space, cursor_counted(&in), &entries);
    return finish_copy_list(space, &entries, error, out);
}

enum err lost_copy_list_all(struct space *space, struct buf *out)
{
    struct buf entries;
    buf_init(&entries, LOST_LIST_BYTES_MAX);
    enum err error = guest_dots_walk_all(space, append_copy_entry, &entries);
    return finish_copy_list(space, &entries, error, out);
}
