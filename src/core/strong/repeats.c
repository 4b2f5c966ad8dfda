// Remembers idempotency keys after their record has been deleted.
//
// A record carries its key's most recent idempotent operations (model/done_operation.h). When a
// replica removes a tombstone, it saves these operations as notes in the same batch. Each slot has
// REPEATS_PER_SLOT places for notes, chosen by operation id, and a new note overwrites the old one
// without reading it. A note never becomes false, so none has to be revoked. A joining replica
// receives the notes of the slots that differ.

#include "base/hash.h"
#include "core/strong/strong_parts.h"
#include "model/done_operation.h"

enum { REPEATS_PER_SLOT = 64, NOTE_BYTES = 8 + DONE_OPERATION_BYTES, TOLD_BYTES_MAX = 4 << 20 };

static const char prefix[] = NOTE_DONE;

enum { PREFIX_BYTES = sizeof prefix - 1, NAME_BYTES = PREFIX_BYTES + 7 };

struct name {
    uint8_t bytes[NAME_BYTES];
};

static struct name name_of(uint32_t keyspace, uint16_t slot, unsigned place)
{
    struct name name;
    uint8_t *at = name.bytes + PREFIX_BYTES;
    memcpy(name.bytes, prefix, PREFIX_BYTES);
    for (unsigned i = 0; i < 4; i++)
        *at++ = (uint8_t)(keyspace >> (8 * (3 - i)));
    *at++ = (uint8_t)(slot >> 8);
    *at++ = (uint8_t)slot;
    *at = (uint8_t)place;
    return name;
}

static void put(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice note)
{
    struct cursor in = cursor_of(note);
    (void)cursor_u64_be(&in);
    unsigned place = (unsigned)(done_operation_decode(&in).id.low % REPEATS_PER_SLOT);
    struct name name = name_of(keyspace, slot, place);
    effects_put(effects, EFFECT_DATA, STORE_META, slice_of(name.bytes, NAME_BYTES), note);
}

void repeats_on_retired(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice key,
                        const struct record *record)
{
    struct buf note;
    struct cursor in = cursor_of(record->done);
    buf_init(&note, NOTE_BYTES);
    while (cursor_left(&in) > 0 || record->repeatable) {
        bool own = cursor_left(&in) == 0;
        struct done_operation done = own ? done_operation_of(record) : done_operation_decode(&in);
        buf_clear(&note);
        buf_append_u64_be(&note, hash64(key, 0));
        done_operation_encode(&note, &done);
        put(effects, keyspace, slot, buf_slice(&note));
        if (own)
            break;
    }
    buf_release(&note);
}

bool repeats_find(const struct store *store, uint32_t keyspace, uint16_t slot,
                  const struct request *request, struct done_operation *out)
{
    struct slice note;
    struct name name =
        name_of(keyspace, slot, (unsigned)(request->operation.low % REPEATS_PER_SLOT));
    if (store->ops->get(store->self, STORE_META, slice_of(name.bytes, NAME_BYTES), &note) !=
            ERR_OK ||
        note.length != NOTE_BYTES)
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
    if (note.length == NOTE_BYTES)
        buf_append_slice(context, note);
    return true;
}

void repeats_tell(const struct store *store, uint32_t keyspace, uint16_t slot, struct buf *out)
{
    struct buf notes;
    struct name first = name_of(keyspace, slot, 0);
    struct name end = name_of(keyspace, slot, REPEATS_PER_SLOT);
    buf_init(&notes, REPEATS_PER_SLOT * NOTE_BYTES);
    if (out->length < TOLD_BYTES_MAX &&
        store->ops->scan(store->self, STORE_META, slice_of(first.bytes, NAME_BYTES),
                         slice_of(end.bytes, NAME_BYTES), tell, &notes) != ERR_OK)
        buf_clear(&notes);
    buf_append_counted(out, buf_slice(&notes));
    buf_release(&notes);
}

void repeats_learn(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice notes)
{
    struct cursor in = cursor_of(notes);
    while (cursor_left(&in) >= NOTE_BYTES)
        put(effects, keyspace, slot, cursor_bytes(&in, NOTE_BYTES));
}
