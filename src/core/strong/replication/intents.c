#include "core/strong/replication/intents.h"

#include "base/limit.h"
#include "base/rule.h"
#include "core/strong/storage/lost_table.h"

enum {
    NOTE_PREFIX_BYTES = 4,
    NOTE_KEY_BYTES = NOTE_PREFIX_BYTES + 8 + 1 + 4, // prefix, sequence, kind and chunk number
    CHUNK_BYTES = 1 << 20
};

// Each primary limits only its own uncommitted writes, so a replica must load any amount of them.
#define LOADED_BYTES_MAX (SIZE_MAX / 2)

static const uint8_t note_prefix[NOTE_PREFIX_BYTES] = {0xff, 0xff, 0xff, 0xff};

struct note_key {
    uint8_t bytes[NOTE_KEY_BYTES];
};

static struct slice note_key_make(struct note_key *out, struct stored_note note, uint32_t chunk)
{
    uint8_t *at = out->bytes;
    (void)slice_copy_to(&at, slice_of(note_prefix, sizeof note_prefix));
    put_be(at, 8, note.sequence);
    at[8] = (uint8_t)note.kind;
    put_be(at + 9, 4, chunk);
    return slice_of(out->bytes, sizeof out->bytes);
}

void intents_init(struct intents *intents)
{
    intents->sequence = 0;
    buf_init(&intents->stale, LOADED_BYTES_MAX);
}

void intents_release(struct intents *intents)
{
    buf_release(&intents->stale);
}

static struct stored_note write_chunks(struct effects *effects, struct stored_note note,
                                       struct slice bytes)
{
    struct note_key key;
    for (size_t at = 0, length = 0; at < bytes.length; at += length) {
        length = bytes.length - at;
        if (LIMIT_REACHED(INTENT_CHUNK_BYTES, length, CHUNK_BYTES))
            length = LIMIT(INTENT_CHUNK_BYTES, CHUNK_BYTES);
        effects_put(effects, EFFECT_DATA, STORE_MARKS, note_key_make(&key, note, note.chunks++),
                    slice_of(bytes.bytes + at, length));
    }
    return note;
}

struct stored_note intents_write(struct intents *intents, struct effects *effects,
                                 enum note_kind kind, struct slice bytes)
{
    return write_chunks(effects,
                        (struct stored_note){.kind = kind, .sequence = ++intents->sequence}, bytes);
}

struct slice intents_key_prefix(void)
{
    return slice_of(note_prefix, sizeof note_prefix);
}

void intents_write_first(struct effects *effects, struct slice intent)
{
    (void)write_chunks(effects, (struct stored_note){.kind = NOTE_INTENT, .sequence = 0}, intent);
}

void intents_remove(struct effects *effects, struct stored_note note)
{
    struct note_key key;
    for (uint32_t chunk = 0; chunk < note.chunks; chunk++)
        effects_remove(effects, EFFECT_DATA, STORE_MARKS, note_key_make(&key, note, chunk));
}

void intents_add_stale(struct intents *intents, struct stored_note note)
{
    struct note_key key;
    for (uint32_t chunk = 0; chunk < note.chunks; chunk++)
        buf_append_counted(&intents->stale, note_key_make(&key, note, chunk));
}

void intents_remove_stale(struct intents *intents, struct effects *effects)
{
    for (struct cursor in = cursor_of(buf_slice(&intents->stale)); cursor_left(&in) > 0;)
        effects_remove(effects, EFFECT_DATA, STORE_MARKS, cursor_counted(&in));
    buf_release(&intents->stale);
}

void intents_append(struct buf *intent, const struct txn_write *write)
{
    buf_append_counted(intent, write->name);
    buf_append_u8(intent, write->record.dead);
    if (write->record.dead)
        stamp_encode(intent, write->record.stamp);
    if (message_record_is_name(write->name))
        buf_append_counted(intent, write->long_key);
}

// --- startup

// Loads one key that a write intent lists into `tail`, the table of uncommitted records.
// `tombstone` is the version of the delete if the batch deleted the key, and otherwise zero.
// A placeholder is not a write, and must never reach another replica as one.
static enum err load_name(struct intents *intents, struct tail *tail, struct slice name,
                          struct stamp tombstone, struct slice messages)
{
    struct txn_write write = {
        .name = name, .record = {.dead = true, .stamp = tombstone}, .long_key = messages};
    struct slice bytes;
    if (!store_key_is_valid(name))
        return ERR_CORRUPT;
    enum err error =
        tail->store->ops->get(tail->store->self, STORE_RECORDS, name, &bytes, STORE_PLAIN);
    if (error == ERR_OK && record_decode(bytes, &write.record) != ERR_OK)
        error = ERR_CORRUPT;
    // A damaged record does not stop the start: the node becomes a suspect, and another replica
    // repairs it (rule 20). A full store cannot be repaired.
    if (error == ERR_CORRUPT && tail->store->ops->room(tail->store->self) != STORE_ROOM_NONE) {
        intents->names_damaged_record = true;
        tail->on_damage(tail->damage_context, name, false);
        return ERR_OK;
    }
    // A missing record is normal, because a delete removes it. `write` then remains the tombstone.
    if ((error != ERR_OK && error != ERR_NOT_FOUND) || version_is_lost(write.record.stamp))
        return error;
    // Several write intents can list one key, and the tail keeps its newest version.
    struct tail_entry *old = tail_find(tail, name);
    struct stamp known = old != NULL ? old->write.record.stamp : (struct stamp){0};
    if (RULE(KEEP_MARKS) && stamp_compare(write.record.stamp, known) > 0)
        (void)tail_put(tail, old, &write);
    return ERR_OK;
}

static enum err load_intent(struct intents *intents, struct tail *tail, struct slice intent)
{
    struct cursor in = cursor_of(intent);
    enum err error = ERR_OK;
    while (error == ERR_OK && cursor_left(&in) > 0) {
        struct slice name = cursor_counted(&in);
        struct stamp tombstone = cursor_u8(&in) != 0 ? stamp_decode(&in) : (struct stamp){0};
        struct slice messages =
            message_record_is_name(name) ? cursor_counted(&in) : slice_of(NULL, 0);
        error = in.failed ? ERR_CORRUPT : load_name(intents, tail, name, tombstone, messages);
    }
    return error;
}

struct loader {
    struct intents *intents;
    struct tail *tail;
    intents_visit *visit;
    void *context;
    // The write intent or set of replies whose chunks are being joined in `bytes`.
    struct stored_note note;
    struct buf bytes;
};

static enum err finish_note(struct loader *loader)
{
    enum err error = ERR_OK;
    if (loader->note.chunks > 0 && loader->note.kind == NOTE_INTENT) {
        // The next map writes a new intent for the loaded records, and then removes this one.
        intents_add_stale(loader->intents, loader->note);
        error = load_intent(loader->intents, loader->tail, buf_slice(&loader->bytes));
    } else if (loader->note.chunks > 0) {
        error = loader->visit(loader->context, loader->note, buf_slice(&loader->bytes));
    }
    // The visitor returns ERR_EXISTS for a note whose replies are all stored in other notes.
    if (error == ERR_EXISTS) {
        intents_add_stale(loader->intents, loader->note);
        error = ERR_OK;
    }
    buf_clear(&loader->bytes);
    loader->note.chunks = 0;
    return error;
}

static enum err load_chunk(struct loader *loader, struct slice key, struct slice value)
{
    struct cursor in = cursor_of(key);
    (void)cursor_bytes(&in, NOTE_PREFIX_BYTES);
    uint64_t sequence = cursor_u64_be(&in);
    uint8_t kind = cursor_u8(&in);
    uint32_t chunk = cursor_u32_be(&in);
    enum err error = sequence != loader->note.sequence ? finish_note(loader) : ERR_OK;
    if (cursor_finish(&in) != ERR_OK || kind > NOTE_RECEIPTS || chunk != loader->note.chunks)
        return ERR_CORRUPT;
    loader->note = (struct stored_note){(enum note_kind)kind, sequence, chunk + 1};
    loader->intents->sequence = sequence;
    buf_append_slice(&loader->bytes, value);
    return error;
}

static bool copy_pair(void *context, struct slice key, struct slice value)
{
    buf_append_counted(context, key);
    buf_append_counted(context, value);
    return true;
}

enum err intents_load(struct intents *intents, struct tail *tail, intents_visit *visit,
                      void *context)
{
    struct loader loader = {.intents = intents, .tail = tail, .visit = visit, .context = context};
    struct slice none = slice_of(NULL, 0);
    // A copy of the scan's results, because the store must not be read during a scan.
    struct buf pairs;
    buf_init(&pairs, LOADED_BYTES_MAX);
    buf_init(&loader.bytes, LOADED_BYTES_MAX);
    enum err error = tail->store->ops->scan(tail->store->self, STORE_MARKS, none, none, copy_pair,
                                            &pairs, STORE_PLAIN);
    struct cursor in = cursor_of(buf_slice(&pairs));
    while (error == ERR_OK && cursor_left(&in) > 0) {
        struct slice key = cursor_counted(&in);
        struct slice value = cursor_counted(&in);
        error =
            slice_begins(key, intents_key_prefix()) ? load_chunk(&loader, key, value) : ERR_CORRUPT;
    }
    if (error == ERR_OK)
        error = finish_note(&loader);
    buf_release(&pairs);
    buf_release(&loader.bytes);
    return error;
}
