#include "core/strong/storage/digest_notes.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    PREFIX_BYTES = sizeof NOTE_DIGESTS - 1,
    CHUNK_SLOTS = SLOTS / DIGEST_NOTES,
    SLOT_BYTES = 10,
    IS_UNCONFIRMED = SLOTS,
    IS_DAMAGED = 2 * SLOTS
};

struct note_name {
    uint8_t bytes[PREFIX_BYTES + 6];
};

static struct slice note_name_make(struct note_name *out, uint32_t keyspace, unsigned chunk)
{
    memcpy(out->bytes, NOTE_DIGESTS, PREFIX_BYTES);
    put_be(out->bytes + PREFIX_BYTES, 4, keyspace);
    put_be(out->bytes + PREFIX_BYTES + 4, 2, chunk);
    return slice_of(out->bytes, sizeof out->bytes);
}

static unsigned count_notes(const struct digests *digests)
{
    unsigned count = 0;
    for (unsigned chunk = 0; chunk < DIGEST_NOTES; chunk++)
        count += digests->has_note[chunk];
    return count;
}

// --- saving

static unsigned flags_of(const struct digests *digests, unsigned slot)
{
    return (slot_set_has(&digests->unconfirmed, slot) ? IS_UNCONFIRMED : 0u) |
           (slot_set_has(&digests->health.damaged, slot) ? IS_DAMAGED : 0u);
}

static void append_slot(struct buf *note, const struct digests *digests, unsigned slot)
{
    uint8_t *bytes = buf_extend(note, SLOT_BYTES);
    put_be(bytes, 2, slot | flags_of(digests, slot));
    put_be(bytes + 2, 8, digests->sums[slot]);
    buf_append_varint(note, (uint64_t)digests->sizes[slot]);
}

static void save(struct buf *note, struct effects *effects, struct digests *digests)
{
    struct note_name name;
    unsigned first = digests->next_note;
    unsigned last = first + slot_set_count(&digests->changed) / CHUNK_SLOTS;
    last = last < DIGEST_NOTES ? last : DIGEST_NOTES - 1;
    for (unsigned chunk = first; chunk < last; chunk++) {
        if (digests->has_note[chunk])
            effects_remove(effects, EFFECT_DATA, STORE_META,
                           note_name_make(&name, digests->keyspace, chunk));
        digests->has_note[chunk] = false;
    }
    digests->has_note[last] = true;
    digests->next_note = (last + 1) % DIGEST_NOTES;
    // The only note of a ring has no older entries to override, so it omits the empty slots.
    if (first == 0 && last == DIGEST_NOTES - 1)
        slot_set_clear(&digests->changed);
    for (unsigned slot = first * CHUNK_SLOTS; slot < (last + 1) * CHUNK_SLOTS; slot++)
        if (digests->sums[slot] != 0 || digests->sizes[slot] != 0 || flags_of(digests, slot) != 0)
            slot_set_add(&digests->changed, slot);
    for (unsigned slot = 0; slot_set_find(&digests->changed, &slot); slot++)
        __builtin_prefetch(&digests->sums[slot]);
    buf_clear(note);
    buf_append_varint(note, ++digests->sequence);
    buf_append_varint(note, count_notes(digests));
    buf_append_varint(note, digests->built);
    buf_append_varint(note, digests->generation);
    for (unsigned slot = 0; slot_set_find(&digests->changed, &slot); slot++)
        append_slot(note, digests, slot);
    effects_put(effects, EFFECT_DATA, STORE_META, note_name_make(&name, digests->keyspace, last),
                buf_slice(note));
    slot_set_clear(&digests->changed);
    digests->is_changed = false;
}

void digest_notes_save(struct storage *storage, struct effects *effects)
{
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
        if (digests->is_changed)
            save(&storage->note, effects, digests);
}

static void rewrite(struct digests *digests)
{
    for (unsigned chunk = 0; chunk < DIGEST_NOTES; chunk++)
        digests->has_note[chunk] = true;
    slot_set_fill(&digests->changed);
    digests->next_note = 0;
    digests->is_changed = true;
}

void digest_notes_rewrite(struct storage *storage, uint32_t keyspace)
{
    struct digests *digests = digests_find(storage, keyspace);
    if (digests != NULL)
        rewrite(digests);
}

// --- loading

// The notes arrive in the order of their keys, so each slot keeps the entry of the newest note.
struct loader {
    struct storage *storage;
    struct digests *digests; // of the keyspace that is being loaded, or NULL
    uint64_t oldest;         // the lowest sequence number
    uint64_t count;          // the number of notes, according to the newest one
    bool is_malformed;
    uint64_t sequences[SLOTS];
};

static void finish_keyspace(struct loader *loader)
{
    struct digests *digests = loader->digests;
    if (digests != NULL && (loader->is_malformed || loader->count != count_notes(digests) ||
                            digests->sequence - loader->oldest + 1 != loader->count)) {
        digests->built = 0;
        rewrite(digests);
    }
    loader->oldest = UINT64_MAX;
    loader->is_malformed = false;
    memset(loader->sequences, 0, sizeof loader->sequences);
}

static void load_slot(struct loader *loader, uint64_t sequence, struct cursor *in)
{
    unsigned head = cursor_u16_be(in);
    uint64_t sum = cursor_u64_be(in);
    int64_t size = (int64_t)cursor_varint(in);
    unsigned slot = head % SLOTS;
    if (sequence < loader->sequences[slot])
        return;
    loader->sequences[slot] = sequence;
    loader->digests->sums[slot] = sum;
    loader->digests->sizes[slot] = size;
    slot_set_put(&loader->digests->unconfirmed, slot, (head & IS_UNCONFIRMED) != 0);
    slot_health_move(&loader->digests->health, slot,
                     (head & IS_DAMAGED) != 0 ? SLOT_REPAIRING : SLOT_INTACT);
}

static bool load_note(void *context, struct slice name, struct slice value)
{
    struct loader *loader = context;
    struct cursor key = cursor_of(name);
    struct cursor in = cursor_of(value);
    (void)cursor_bytes(&key, PREFIX_BYTES);
    uint32_t keyspace = cursor_u32_be(&key);
    unsigned chunk = cursor_u16_be(&key);
    if (cursor_finish(&key) != ERR_OK || chunk >= DIGEST_NOTES)
        return true;
    if (loader->digests == NULL || loader->digests->keyspace != keyspace) {
        finish_keyspace(loader);
        loader->digests = digests_add(loader->storage, keyspace);
    }
    struct digests *digests = loader->digests;
    uint64_t sequence = cursor_varint(&in);
    uint64_t count = cursor_varint(&in);
    unsigned built = (unsigned)cursor_varint_max(&in, SLOTS);
    uint64_t generation = cursor_varint(&in);
    if (sequence > digests->sequence) {
        loader->count = count;
        digests->sequence = sequence;
        digests->built = built;
        digests->generation = generation;
        digests->next_note = (chunk + 1) % DIGEST_NOTES;
    }
    digests->has_note[chunk] = true;
    loader->oldest = sequence < loader->oldest ? sequence : loader->oldest;
    while (cursor_left(&in) > 0)
        load_slot(loader, sequence, &in);
    loader->is_malformed |= in.failed;
    return true;
}

enum err digest_notes_load(struct storage *storage)
{
    struct loader *loader = memory_zeroed(1, sizeof *loader);
    struct note_name first;
    struct note_name end;
    loader->storage = storage;
    store_on_damaged(storage->data, scan_skip_damaged);
    enum err error =
        storage->data->ops->scan(storage->data->self, STORE_META, note_name_make(&first, 0, 0),
                                 note_name_make(&end, UINT32_MAX, 0), load_note, loader);
    store_on_damaged(storage->data, NULL);
    finish_keyspace(loader);
    free(loader);
    return error;
}

// --- rebuilding

void digest_notes_restrict(struct slice note, const struct slot_set *slots, const uint64_t *sums,
                           struct buf *out)
{
    enum { HEADER_FIELDS = 4 };
    struct cursor in = cursor_of(note);
    for (unsigned i = 0; i < HEADER_FIELDS; i++)
        buf_append_varint(out, cursor_varint(&in));
    while (cursor_left(&in) > 0) {
        unsigned head = cursor_u16_be(&in);
        uint64_t sum = cursor_u64_be(&in);
        uint64_t size = cursor_varint(&in);
        if (!slot_set_has(slots, head % SLOTS))
            continue;
        buf_append_u16_be(out, (uint16_t)(sum == sums[head % SLOTS] ? head : head | IS_DAMAGED));
        buf_append_u64_be(out, sum);
        buf_append_varint(out, size);
    }
}
