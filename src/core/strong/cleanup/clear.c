#include "core/strong/cleanup/clear.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/storage/prefix.h"

enum { CLEAR_AGAIN_US = 20 * 1000, BOUND_BYTES_MAX = 16, KEYSPACE_ID_BYTES = 4 };

struct place {
    enum store_table table;
    const char *before; // the prefix that precedes the keyspace id in this table's keys
};

static const struct place places[] = {
    {STORE_RECORDS, ""},        {STORE_MARKS, ""},         {STORE_EXPIRIES, ""},
    {STORE_META, NOTE_SWEPT},   {STORE_META, NOTE_COUNTS}, {STORE_META, NOTE_INDEXED},
    {STORE_META, NOTE_DIGESTS}, {STORE_META, NOTE_LOST},   {STORE_KEY_INDEX, ""}};

struct bound {
    uint8_t bytes[BOUND_BYTES_MAX];
};

static struct slice bound_of(struct bound *out, const struct place *place, uint32_t keyspace)
{
    uint8_t *at = out->bytes;
    CHECK(strlen(place->before) + KEYSPACE_ID_BYTES <= BOUND_BYTES_MAX);
    size_t length = slice_copy_to(&at, slice_of_text(place->before)).length;
    put_be(at, KEYSPACE_ID_BYTES, keyspace);
    return slice_of(out->bytes, length + KEYSPACE_ID_BYTES);
}

static void begin_place(struct cleanup *cleanup, unsigned index)
{
    struct bound first;
    cleanup->cleared_place = index;
    cleanup->is_clearing = index < sizeof places / sizeof places[0];
    if (cleanup->is_clearing)
        table_scan_begin(&cleanup->clear_scan, places[index].table,
                         bound_of(&first, &places[index], cleanup->cleared_keyspace));
}

struct removal {
    struct effects *effects;
    enum store_table table;
    struct slice prefix;
};

// A damaged pair can be reported although it lies outside the range.
static bool remove_key(void *context, struct slice key)
{
    const struct removal *removal = context;
    if (slice_begins(key, removal->prefix))
        effects_remove(removal->effects, EFFECT_DATA, removal->table, key);
    return true;
}

static bool remove_pair(void *context, struct slice key, struct slice value)
{
    (void)value;
    return remove_key(context, key);
}

// Removes one batch of a deleted keyspace's entries.
static void clear_step(struct cleanup *cleanup, struct effects *effects)
{
    struct budget budget = budget_begin(cleanup->local->progress);
    uint32_t keyspace = cleanup->cleared_keyspace;
    CHECK(cluster_map_keyspace(&cleanup->local->agreement->map, keyspace) == NULL);
    while (cleanup->is_clearing) {
        const struct place *place = &places[cleanup->cleared_place];
        struct bound first;
        struct bound end;
        struct removal removal = {effects, place->table, bound_of(&first, place, keyspace)};
        const struct scan_visitor visitor = {remove_pair, remove_key, .context = &removal};
        if (table_scan_step(&cleanup->clear_scan, &cleanup->storage->background,
                            bound_of(&end, place, keyspace + 1), &visitor,
                            &budget) != SCAN_FINISHED)
            return;
        begin_place(cleanup, cleanup->cleared_place + 1);
    }
    // This entry goes last, so that a restart before this point finds the keyspace again.
    prefix_forget_keyspace(effects, keyspace);
}

void clear_on_map(struct cleanup *cleanup, struct effects *effects)
{
    // Writes to the deleted keyspace may still be queued, and a scan would miss them.
    if (cleanup->clears)
        cleanup->clear_token = effects_token(effects, EFFECT_DATA);
}

void clear_tick(struct cleanup *cleanup, struct effects *effects)
{
    if (!cleanup->clears || cleanup->local->self == NODE_NONE || !RULE(CLEAR_DELETED))
        return;
    if (cleanup->storage->durable_token >= cleanup->clear_token &&
        !background_yields(&cleanup->storage->background, effects->now_us, &cleanup->cleared_us)) {
        if (!cleanup->is_clearing) {
            cleanup->clears = prefix_find_deleted(cleanup->storage, &cleanup->cleared_keyspace);
            if (!cleanup->clears)
                return;
            begin_place(cleanup, 0);
        }
        clear_step(cleanup, effects);
        cleanup->clear_token = effects_token(effects, EFFECT_DATA);
    }
    effects_wake(effects, effects->now_us + CLEAR_AGAIN_US);
}
