#include "core/strong/storage/repeats.h"

#include "base/hash.h"
#include "model/done_operation.h"

struct repeat_name repeats_name(uint32_t keyspace, uint16_t slot, unsigned place)
{
    struct repeat_name name;
    uint8_t *at = name.bytes + sizeof NOTE_DONE - 1;
    memcpy(name.bytes, NOTE_DONE, sizeof NOTE_DONE - 1);
    put_be(at, 4, keyspace);
    put_be(at + 4, 2, slot);
    at[6] = (uint8_t)place;
    return name;
}

void repeats_put(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice note)
{
    struct cursor in = cursor_of(note);
    // A note is the hash of the key, followed by the operation.
    (void)cursor_u64_be(&in);
    unsigned place = (unsigned)(done_operation_decode(&in).id.low % REPEATS_PER_SLOT);
    struct repeat_name name = repeats_name(keyspace, slot, place);
    effects_put(effects, EFFECT_DATA, STORE_META, slice_of(name.bytes, REPEAT_NAME_BYTES), note);
}

void repeats_on_retired(struct effects *effects, uint32_t keyspace, uint16_t slot, struct slice key,
                        const struct record *record)
{
    struct buf note;
    struct cursor in = cursor_of(record->done);
    buf_init(&note, REPEAT_BYTES);
    // `done` lists the earlier operations. The record's own comes last, if it was idempotent.
    while (cursor_left(&in) > 0 || record->repeatable) {
        bool own = cursor_left(&in) == 0;
        struct done_operation done = own ? done_operation_of(record) : done_operation_decode(&in);
        buf_clear(&note);
        buf_append_u64_be(&note, hash64(key, 0));
        done_operation_encode(&note, &done);
        repeats_put(effects, keyspace, slot, buf_slice(&note));
        if (own)
            break;
    }
    buf_release(&note);
}

enum err repeats_read(const struct store *store, struct slice name, struct record *out)
{
    struct slice tagged = store_key_name(name);
    struct repeat_name note;
    // The name of the replicated record is the tag SYSTEM_DONE and the number of the entry.
    if (tagged.length != 2 || tagged.bytes[0] != SYSTEM_DONE)
        return ERR_NOT_FOUND;
    note = repeats_name(store_key_keyspace(name), store_key_slot(name), tagged.bytes[1]);
    *out = (struct record){.dead = false};
    return store->ops->get(store->self, STORE_META, slice_of(note.bytes, sizeof note.bytes),
                           &out->value, STORE_PLAIN);
}
