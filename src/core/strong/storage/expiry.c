#include "core/strong/storage/expiry.h"

#include "base/check.h"
#include "core/strong/storage/background.h"

enum {
    // Removing a record costs about as much as this many more bytes in it. Beyond a page, its size
    // hardly matters.
    RECORD_WEIGHT_BYTES = 128,
    WEIGHED_BYTES_MAX = 4096,
    // Writes pay for more than they add, so that a backlog shrinks under any load.
    DEBT_PER_BYTE = 2,
    DEBT_BYTES_MAX = 16 << 20
};

struct slice expiry_key_make(struct expiry_key *out, uint32_t keyspace, uint64_t at_ms,
                             uint16_t slot, struct slice key)
{
    CHECK(key.length <= LONG_NAME_BYTES);
    put_be(out->bytes, 4, keyspace);
    put_be(out->bytes + 4, 8, at_ms);
    put_be(out->bytes + 12, 2, slot);
    if (key.length > 0)
        memcpy(out->bytes + EXPIRY_PREFIX_BYTES, key.bytes, key.length);
    out->length = EXPIRY_PREFIX_BYTES + key.length;
    return slice_of(out->bytes, out->length);
}

bool expiry_parse(struct slice bytes, struct expiry *out)
{
    struct cursor in = cursor_of(bytes);
    out->keyspace = cursor_u32_be(&in);
    out->at_ms = cursor_u64_be(&in);
    unsigned position = cursor_u16_be(&in);
    out->kind = (enum store_kind)(position / SLOTS);
    out->slot = (uint16_t)(position % SLOTS);
    out->key = cursor_bytes(&in, cursor_left(&in));
    return !in.failed && out->kind < RECORD_KIND_COUNT &&
           (key_is_valid(out->key) ||
            (out->kind == RECORD_KEY && out->key.length == LONG_NAME_BYTES));
}

bool expiries_has(const struct expiries *expiries, uint32_t keyspace)
{
    for (unsigned i = 0; i < expiries->count; i++)
        if (expiries->keyspaces[i] == keyspace)
            return true;
    // A full list may have overflowed, so it stands for all keyspaces.
    return expiries->count == KEYSPACES_MAX;
}

static void add_keyspace(struct expiries *expiries, uint32_t keyspace)
{
    if (expiries_has(expiries, keyspace))
        return;
    expiries->debts[expiries->count] = (struct garbage_debt){0};
    expiries->keyspaces[expiries->count++] = keyspace;
}

struct garbage_debt *expiries_debt(struct expiries *expiries, uint32_t keyspace)
{
    for (unsigned i = 0; i < expiries->count; i++)
        if (expiries->keyspaces[i] == keyspace)
            return &expiries->debts[i];
    return NULL;
}

static int64_t weight_of(bool exists, size_t length)
{
    size_t weighed = length < WEIGHED_BYTES_MAX ? length : WEIGHED_BYTES_MAX;
    return exists ? (int64_t)weighed + RECORD_WEIGHT_BYTES : 0;
}

int64_t garbage_growth(const struct txn_write *write)
{
    return weight_of(!write->record.dead, write->record.value.length) -
           weight_of(write->former.exists, write->former.length);
}

void expiries_on_growth(struct expiries *expiries, uint32_t keyspace, int64_t growth)
{
    struct garbage_debt *debt = expiries_debt(expiries, keyspace);
    if (debt == NULL || !debt->has_backlog)
        return;
    int64_t bytes = debt->bytes + (growth > 0 ? DEBT_PER_BYTE * growth : growth);
    if (bytes < 0)
        bytes = 0;
    debt->bytes = bytes < DEBT_BYTES_MAX ? bytes : DEBT_BYTES_MAX;
}

enum err expiries_scan_from(const struct store *store, uint32_t keyspace, uint64_t from_ms,
                            struct slice first, store_visit *visit, void *context)
{
    struct expiry_key from;
    struct expiry_key end;
    struct slice nothing = slice_of(NULL, 0);
    if (first.length == 0)
        first = expiry_key_make(&from, keyspace, from_ms, 0, nothing);
    return store->ops->scan(store->self, STORE_EXPIRIES, first,
                            expiry_key_make(&end, keyspace, UINT64_MAX, 0, nothing), visit, context,
                            STORE_PLAIN);
}

// Removes deleted keyspaces from the list of keyspaces that may have TTLs. A full list may have
// overflowed and therefore means "all keyspaces", so it becomes the list of the map.
void expiries_on_map(struct expiries *expiries, const struct cluster_map *map)
{
    unsigned kept = 0;
    memset(expiries->debts, 0, sizeof expiries->debts);
    if (expiries->count == KEYSPACES_MAX)
        for (expiries->count = 0; expiries->count < map->keyspace_count; expiries->count++)
            expiries->keyspaces[expiries->count] = map->keyspaces[expiries->count].keyspace.id;
    for (unsigned i = 0; i < expiries->count; i++)
        if (cluster_map_keyspace(map, expiries->keyspaces[i]) != NULL)
            expiries->keyspaces[kept++] = expiries->keyspaces[i];
    expiries->count = kept;
}

struct first_entry {
    struct expiry expiry;
    bool found;
    bool damaged;
};

static bool see_first(void *context, struct slice name, struct slice value)
{
    struct first_entry *first = context;
    (void)value;
    first->found = true;
    first->damaged = !expiry_parse(name, &first->expiry);
    return false;
}

enum err expiries_init(struct expiries *expiries, const struct store *store)
{
    struct first_entry first = {.found = true};
    uint32_t from = 0;
    *expiries = (struct expiries){.count = 0};
    // Each scan reads one entry, and the next one begins at the following keyspace.
    while (first.found && expiries->count < KEYSPACES_MAX) {
        struct expiry_key name;
        first.found = false;
        enum err error = store->ops->scan(
            store->self, STORE_EXPIRIES, expiry_key_make(&name, from, 0, 0, slice_of(NULL, 0)),
            slice_of(NULL, 0), see_first, &first, &scan_skipping_damaged);
        if (error != ERR_OK || first.damaged)
            return error != ERR_OK ? error : ERR_CORRUPT;
        if (first.found)
            add_keyspace(expiries, first.expiry.keyspace);
        from = first.expiry.keyspace + 1;
        if (from == 0) // the ID has wrapped around
            break;
    }
    return ERR_OK;
}

static uint16_t position_of(struct slice name)
{
    return (uint16_t)((unsigned)store_key_kind(name) * SLOTS + store_key_slot(name));
}

struct slice expiry_key_of_record(struct expiry_key *out, struct slice name, uint64_t at_ms)
{
    return expiry_key_make(out, store_key_keyspace(name), at_ms, position_of(name),
                           store_key_name(name));
}

void expiries_move_record(struct expiries *expiries, struct effects *effects, struct slice name,
                          uint64_t former_ms, uint64_t next_ms)
{
    struct expiry_key key;
    if (former_ms != 0 && former_ms != next_ms)
        effects_remove(effects, EFFECT_DATA, STORE_EXPIRIES,
                       expiry_key_of_record(&key, name, former_ms));
    if (next_ms == 0)
        return;
    effects_put(effects, EFFECT_DATA, STORE_EXPIRIES, expiry_key_of_record(&key, name, next_ms),
                slice_of(NULL, 0));
    add_keyspace(expiries, store_key_keyspace(name));
    if (next_ms < expiries->next_ms)
        expiries->next_ms = next_ms;
    if (next_ms < expiries->lowest_added_ms)
        expiries->lowest_added_ms = next_ms;
}

void expiries_on_write(struct expiries *expiries, struct effects *effects,
                       const struct txn_write *write)
{
    const struct txn_former *former = &write->former;
    uint64_t former_ms = former->expiry_ms - former->extended_ms;
    uint64_t next_ms = write->record.expiry_ms - write->record.extended_ms;
    // An entry that housekeeping.c cannot have moved yet is still right for a TTL that grows.
    bool is_unmoved = expiries->scanned_ms != 0 && former_ms > expiries->scanned_ms;
    if (former_ms == next_ms && is_unmoved && write->record.expiry_ms >= former->expiry_ms)
        return;
    // An early entry may have been moved to the expiry time, so both places are cleared.
    if (former->extended_ms != 0)
        expiries_move_record(expiries, effects, write->name, former->expiry_ms, 0);
    expiries_move_record(expiries, effects, write->name, former_ms, next_ms);
}
