#include "core/first_wins/state/decision_entry.h"

#include "base/check.h"
#include "core/causal/operation.h"

void decision_entry_init(struct decision_entry *entry)
{
    *entry = (struct decision_entry){0};
    buf_init(&entry->operations, DECISION_ENTRY_BYTES_MAX);
}

void decision_entry_release(struct decision_entry *entry)
{
    knowledge_release(&entry->earlier);
    buf_release(&entry->operations);
    decision_entry_init(entry);
}

bool decision_entry_has_voter(const struct decision_entry *entry, uint64_t store_id)
{
    return store_set_has(&entry->old_voters, store_id) ||
           store_set_has(&entry->new_voters, store_id);
}

enum err decision_entry_add_dots(const struct decision_entry *entry, uint64_t space,
                                 struct knowledge *out)
{
    enum err error = ERR_OK;
    for (struct cursor in = cursor_of(buf_slice(&entry->operations));
         cursor_left(&in) > 0 && error == ERR_OK;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, space, &operation, &form);
        CHECK(!in.failed);
        error = knowledge_add(out, operation.dot);
    }
    return error;
}

void decision_entry_encode(struct buf *out, const struct decision_entry *entry)
{
    buf_append_varint(out, entry->index);
    store_set_encode(out, &entry->old_voters);
    store_set_encode(out, &entry->new_voters);
    knowledge_encode(out, &entry->earlier);
    buf_append_slice(out, buf_slice(&entry->operations));
}

enum err decision_entry_decode(struct slice bytes, struct decision_entry *out)
{
    struct cursor in = cursor_of(bytes);
    struct operation operation;
    enum operation_form form;
    decision_entry_release(out);
    in.failed = bytes.length > DECISION_ENTRY_BYTES_MAX;
    out->index = cursor_varint(&in);
    store_set_decode(&in, &out->old_voters);
    store_set_decode(&in, &out->new_voters);
    knowledge_decode(&in, &out->earlier);
    buf_append(&out->operations, in.next, cursor_left(&in));
    while (cursor_left(&in) > 0)
        operation_decode(&in, 0, &operation, &form);
    if (in.failed)
        decision_entry_release(out);
    return cursor_finish(&in);
}
