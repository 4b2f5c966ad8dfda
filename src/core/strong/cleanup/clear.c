#include "core/strong/cleanup/clear.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/storage/prefix.h"

enum {
    PAIRS_MAX = 1024,    // entries removed per batch
    BYTES_MAX = 1 << 20, // approximate limit of the bytes scanned per batch
    AGAIN_US = 20 * 1000
};

struct place {
    enum store_table table;
    const char *before; // the prefix that precedes the keyspace id in this table's keys
};

static const struct place places[] = {
    {STORE_RECORDS, ""},       {STORE_MARKS, ""},          {STORE_EXPIRIES, ""},
    {STORE_META, NOTE_DONE},   {STORE_META, NOTE_SWEPT},   {STORE_META, NOTE_UNSWEPT},
    {STORE_META, NOTE_COUNTS}, {STORE_META, NOTE_INDEXED}, {STORE_KEY_INDEX, ""}};

struct bit {
    struct buf names; // length-prefixed store keys
    unsigned count;
    size_t bytes;
};

static bool gather(void *context, struct slice name, struct slice value)
{
    struct bit *bit = context;
    if (bit->count == PAIRS_MAX || bit->bytes >= BYTES_MAX)
        return false;
    buf_append_counted(&bit->names, name);
    bit->bytes += name.length + value.length;
    bit->count++;
    return true;
}

static void append_bound(struct buf *out, const char *before, uint32_t keyspace)
{
    buf_append_slice(out, slice_of_text(before));
    buf_append_u32_be(out, keyspace);
}

// Removes a deleted keyspace's entries from one key range, until the write batch is full.
static enum err clear_place(const struct cleanup *cleanup, struct effects *effects,
                            const struct place *place, uint32_t keyspace, struct bit *bit)
{
    struct buf first;
    struct buf end;
    buf_init(&first, STORE_KEY_BYTES_MAX);
    buf_init(&end, STORE_KEY_BYTES_MAX);
    append_bound(&first, place->before, keyspace);
    append_bound(&end, place->before, keyspace + 1);
    buf_clear(&bit->names);
    enum err error =
        cleanup->storage->data->ops->scan(cleanup->storage->data->self, place->table,
                                          buf_slice(&first), buf_slice(&end), gather, bit);
    struct cursor in = cursor_of(buf_slice(&bit->names));
    while (error == ERR_OK && cursor_left(&in) > 0)
        effects_remove(effects, EFFECT_DATA, place->table, cursor_counted(&in));
    buf_release(&first);
    buf_release(&end);
    return error;
}

// Removes one batch of a deleted keyspace's entries. A read error needs no handling here: a store
// error stops the node.
static void clear_bit(const struct cleanup *cleanup, struct effects *effects, uint32_t keyspace)
{
    struct bit bit = {.count = 0};
    enum err error = ERR_OK;
    buf_init(&bit.names, (size_t)PAIRS_MAX * (STORE_KEY_BYTES_MAX + 2));
    for (unsigned i = 0; i < sizeof places / sizeof places[0] && error == ERR_OK; i++)
        error = clear_place(cleanup, effects, &places[i], keyspace, &bit);
    if (error == ERR_OK && bit.count == 0)
        prefix_forget_keyspace(effects, keyspace);
    buf_release(&bit.names);
}

void clear_on_map(struct cleanup *cleanup, struct effects *effects)
{
    if (cleanup->clears)
        cleanup->clear_token = effects_token(effects, EFFECT_DATA);
}

void clear_tick(struct cleanup *cleanup, struct effects *effects)
{
    uint32_t keyspace;
    if (!cleanup->clears || cleanup->local->self == NODE_NONE || !RULE(CLEAR_DELETED))
        return;
    if (cleanup->storage->durable_token >= cleanup->clear_token) {
        cleanup->clears = prefix_find_deleted(cleanup->storage, &keyspace);
        if (!cleanup->clears)
            return;
        clear_bit(cleanup, effects, keyspace);
        cleanup->clear_token = effects_token(effects, EFFECT_DATA);
    }
    effects_wake(effects, effects->now_us + AGAIN_US);
}
