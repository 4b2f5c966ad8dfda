// Looks up the saved idempotency keys of deleted keys (repeats.h), and transfers them to replicas
// that are catching up.

#include "base/hash.h"
#include "core/strong/legacy/legacy_parts.h"

enum { TOLD_BYTES_MAX = 4 << 20 };

bool repeats_find(const struct store *store, uint32_t keyspace, uint16_t slot,
                  const struct request *request, struct done_operation *out)
{
    struct slice note;
    struct repeat_name name =
        repeats_name(keyspace, slot, (unsigned)(request->operation.low % REPEATS_PER_SLOT));
    if (store->ops->get(store->self, STORE_META, slice_of(name.bytes, REPEAT_NAME_BYTES), &note) !=
            ERR_OK ||
        note.length != REPEAT_BYTES)
        return false;
    struct cursor in = cursor_of(note);
    return cursor_u64_be(&in) == hash64(request->key, 0) &&
           done_operation_find(cursor_bytes(&in, DONE_OPERATION_BYTES), request->operation,
                               request->kind == REQUEST_DELETE, out);
}

// --- transfer of saved idempotency keys to replicas that are catching up

static bool tell(void *context, struct slice name, struct slice note)
{
    (void)name;
    if (note.length == REPEAT_BYTES)
        buf_append_slice(context, note);
    return true;
}

void repeats_tell(const struct store *store, uint32_t keyspace, uint16_t slot, struct buf *out)
{
    struct buf notes;
    struct repeat_name first = repeats_name(keyspace, slot, 0);
    struct repeat_name end = repeats_name(keyspace, slot, REPEATS_PER_SLOT);
    buf_init(&notes, REPEATS_PER_SLOT * REPEAT_BYTES);
    if (out->length < TOLD_BYTES_MAX &&
        store->ops->scan(store->self, STORE_META, slice_of(first.bytes, REPEAT_NAME_BYTES),
                         slice_of(end.bytes, REPEAT_NAME_BYTES), tell, &notes) != ERR_OK)
        buf_clear(&notes);
    buf_append_counted(out, buf_slice(&notes));
    buf_release(&notes);
}

void repeats_learn(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice notes)
{
    struct cursor in = cursor_of(notes);
    while (cursor_left(&in) >= REPEAT_BYTES)
        repeats_put(effects, keyspace, slot, cursor_bytes(&in, REPEAT_BYTES));
}
