#include "core/strong/cleanup/migration.h"

#include "core/strong/replication/intents.h"
#include "core/strong/storage/prefix.h"

// The store key prefix of a slot with tombstones follows this.
#define NOTE_TOMBSTONES "unswept:"
#define NOTE_IDEMPOTENCY_KEY "done:"

struct migration {
    const struct store *data;
    struct effects *effects;
    struct buf names; // length-prefixed, because the store must not be read during a scan
    struct stamp newest_tombstone;
    enum err error;
};

static void scan_old_pairs(struct migration *migration, enum store_table table, struct slice first,
                           struct slice end, store_visit *on_pair)
{
    const struct store *data = migration->data;
    enum err error =
        data->ops->scan(data->self, table, first, end, on_pair, migration, &scan_skipping_damaged);
    if (error != ERR_OK && error != ERR_CORRUPT)
        migration->error = error;
}

static bool collect_old_name(void *context, struct slice name, struct slice value)
{
    struct migration *migration = context;
    (void)value;
    buf_append_counted(&migration->names, name);
    return true;
}

static bool remove_if_tombstone(void *context, struct slice name, struct slice value)
{
    struct migration *migration = context;
    struct record record;
    if (record_decode(value, &record) != ERR_OK || !record.dead)
        return true;
    effects_remove(migration->effects, EFFECT_DATA, STORE_RECORDS, name);
    if (stamp_compare(record.stamp, migration->newest_tombstone) > 0)
        migration->newest_tombstone = record.stamp;
    return true;
}

static void remove_tombstones(struct migration *migration, uint32_t keyspace, uint16_t slot)
{
    struct store_key first;
    struct store_key end;
    migration->newest_tombstone = (struct stamp){0};
    for (enum store_kind kind = 0; kind < RECORD_KIND_COUNT; kind++) {
        store_key_of(&first, keyspace, kind, slot, slice_of(NULL, 0));
        store_key_of(&end, keyspace, kind, slot + 1u, slice_of(NULL, 0));
        scan_old_pairs(migration, STORE_RECORDS, store_key_slice(&first), store_key_slice(&end),
                       remove_if_tombstone);
    }
    prefix_raise_swept(migration->data, migration->effects, keyspace, slot,
                       migration->newest_tombstone);
}

// Leaves the names of the removed notes in `names`.
static void remove_notes(struct migration *migration, const char *prefix, const char *end)
{
    buf_clear(&migration->names);
    scan_old_pairs(migration, STORE_META, slice_of_text(prefix), slice_of_text(end),
                   collect_old_name);
    for (struct cursor in = cursor_of(buf_slice(&migration->names)); cursor_left(&in) > 0;)
        effects_remove(migration->effects, EFFECT_DATA, STORE_META, cursor_counted(&in));
}

static void migrate_noted_slots(struct migration *migration)
{
    remove_notes(migration, NOTE_TOMBSTONES, "unswept;");
    for (struct cursor in = cursor_of(buf_slice(&migration->names)); cursor_left(&in) > 0;) {
        struct cursor note = cursor_of(cursor_counted(&in));
        (void)cursor_bytes(&note, strlen(NOTE_TOMBSTONES));
        uint32_t keyspace = cursor_u32_be(&note);
        uint16_t slot = cursor_u16_be(&note);
        if (cursor_finish(&note) == ERR_OK && slot < SLOTS)
            remove_tombstones(migration, keyspace, slot);
    }
}

// The intent of a delete gets the version of its tombstone. The core reads any other record itself.
static void append_old_intent(const struct migration *migration, struct slice name,
                              struct buf *intent)
{
    const struct store *data = migration->data;
    struct txn_write write = {.name = name};
    struct slice value;
    if (data->ops->get(data->self, STORE_RECORDS, name, &value, STORE_PLAIN) != ERR_OK ||
        record_decode(value, &write.record) != ERR_OK)
        write.record = (struct record){.dead = false};
    intents_append(intent, &write);
}

static void migrate_intents(struct migration *migration)
{
    struct slice previous = slice_of(NULL, 0);
    struct buf intent;
    buf_init(&intent, migration->names.max);
    buf_clear(&migration->names);
    scan_old_pairs(migration, STORE_MARKS, slice_of(NULL, 0), intents_key_prefix(),
                   collect_old_name);
    for (struct cursor in = cursor_of(buf_slice(&migration->names)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        if (!store_key_is_valid(name))
            continue;
        struct slice slot_prefix = slice_of(name.bytes, STORE_KEY_PREFIX_BYTES);
        append_old_intent(migration, name, &intent);
        effects_remove(migration->effects, EFFECT_DATA, STORE_MARKS, name);
        if (!slice_equal(slot_prefix, previous))
            remove_tombstones(migration, store_key_keyspace(name), store_key_slot(name));
        previous = slot_prefix;
    }
    intents_write_first(migration->effects, buf_slice(&intent));
    buf_release(&intent);
}

enum err migration_run(const struct store *data, struct effects *effects)
{
    struct migration migration = {.data = data, .effects = effects};
    size_t earlier_writes = effects->write_count;
    buf_init(&migration.names, SIZE_MAX / 2);
    migrate_intents(&migration);
    migrate_noted_slots(&migration);
    remove_notes(&migration, NOTE_IDEMPOTENCY_KEY, "done;");
    buf_release(&migration.names);
    if (effects->write_count > earlier_writes)
        (void)effects_token(effects, EFFECT_DATA);
    return migration.error;
}
