#include "core/strong/storage/lost_notes.h"

#include "base/rule.h"

enum { LOST_PREFIX_BYTES = sizeof NOTE_LOST - 1 };

struct note_key {
    uint8_t bytes[LOST_PREFIX_BYTES + STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES];
};

_Static_assert(sizeof(struct note_key) <= STORE_KEY_BYTES_MAX, "every record can have a note");

static struct slice note_key_make(struct note_key *out, struct slice name)
{
    uint8_t *at = out->bytes;
    (void)slice_copy_to(&at, slice_of_text(NOTE_LOST));
    (void)slice_copy_to(&at, name);
    return slice_of(out->bytes, LOST_PREFIX_BYTES + name.length);
}

static bool load_lost_note(void *table, struct slice key, struct slice value)
{
    if (!slice_begins(key, slice_of_text(NOTE_LOST)))
        return false;
    struct slice name = slice_of(key.bytes + LOST_PREFIX_BYTES, key.length - LOST_PREFIX_BYTES);
    if (store_key_is_valid(name))
        lost_table_put(table, name, 0)->has_copy = value.length > 0;
    return true;
}

// A stored note can outlast its placeholder, so the records decide.
enum err lost_notes_load(struct storage *storage)
{
    struct lost_table *table = &storage->integrity.lost;
    enum err error =
        storage->data->ops->scan(storage->data->self, STORE_META, slice_of_text(NOTE_LOST),
                                 slice_of(NULL, 0), load_lost_note, table, &scan_skipping_damaged);
    // The loop runs backwards because a removal shifts the later entries. An unreadable record
    // keeps its entry, because it is about to get a placeholder again.
    for (size_t i = table->count; i-- > 0;) {
        struct record record;
        enum err read = tail_read(&storage->tail, NULL, lost_name(table->records[i]), &record);
        if (read == ERR_OK && version_is_lost(record.stamp))
            table->records[i]->fingerprint = record.stamp.id;
        else if (read != ERR_CORRUPT)
            (void)lost_table_remove(table, lost_name(table->records[i]));
    }
    return error;
}

static bool read_note(const struct store *data, struct slice name, struct readable_copy *out)
{
    struct note_key key;
    struct slice value;
    if (data->ops->get(data->self, STORE_META, note_key_make(&key, name), &value, STORE_PLAIN) !=
            ERR_OK ||
        value.length == 0)
        return false;
    out->is_ambiguous = value.bytes[0] != 0;
    out->encoded = slice_of(value.bytes + 1, value.length - 1);
    return record_decode(out->encoded, &out->record) == ERR_OK;
}

bool lost_notes_read_copy(const struct storage *storage, struct slice name,
                          struct readable_copy *out)
{
    const struct digests *digests = digests_find(storage, store_key_keyspace(name));
    const struct tail_entry *entry = tail_find(&storage->tail, name);
    if (digests == NULL)
        return false;
    // After a resolved rollback, one version can stand for two values (rule 53). The version of
    // such a copy proves nothing until the slot has been compared with another replica.
    *out = (struct readable_copy){.is_ambiguous =
                                      digests->generation > 0 &&
                                      slot_set_has(&digests->unconfirmed, store_key_slot(name))};
    if (entry != NULL) {
        out->record = entry->write.record;
        out->encoded = entry->encoded.slice;
    } else if (tail_read_stored(&storage->tail, name, &out->record, &out->encoded, STORE_PLAIN) !=
               ERR_OK) {
        return false;
    }
    return version_is_lost(out->record.stamp) ? read_note(storage->data, name, out)
                                              : !out->record.dead;
}

// `copy` may be NULL.
static void write_note(struct storage *storage, struct effects *effects, struct lost_record *lost,
                       const struct readable_copy *copy)
{
    struct slice name = lost_name(lost);
    struct note_key key;
    struct buf value;
    buf_init(&value, STORE_VALUE_BYTES_MAX);
    lost->has_copy = copy != NULL;
    if (copy != NULL) {
        buf_append_u8(&value, copy->is_ambiguous);
        record_encode(&value, &copy->record);
        integrity_report(&storage->integrity, INTEGRITY_COPY_KEPT, store_key_keyspace(name),
                         store_key_slot(name));
    }
    effects_put(effects, EFFECT_DATA, STORE_META, note_key_make(&key, name), buf_slice(&value));
    buf_release(&value);
}

void lost_notes_add(struct storage *storage, struct effects *effects, struct slice name,
                    uint64_t fingerprint)
{
    struct lost_record *lost = lost_table_put(&storage->integrity.lost, name, fingerprint);
    struct readable_copy copy;
    // The note already has the readable record if one placeholder replaces another.
    if (!lost->has_copy)
        write_note(storage, effects, lost,
                   lost_notes_read_copy(storage, name, &copy) && RULE(KEEP_COPY) ? &copy : NULL);
}

void lost_notes_keep(struct storage *storage, struct effects *effects, struct slice name,
                     uint64_t fingerprint, const struct record *record)
{
    write_note(storage, effects, lost_table_put(&storage->integrity.lost, name, fingerprint),
               &(struct readable_copy){.record = *record});
}

void lost_notes_remove(struct storage *storage, struct effects *effects, struct slice name)
{
    struct note_key key;
    struct slice note = note_key_make(&key, name);
    if (lost_table_remove(&storage->integrity.lost, name))
        effects_remove(effects, EFFECT_DATA, STORE_META, note);
}
