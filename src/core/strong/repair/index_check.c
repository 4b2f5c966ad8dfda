#include "core/strong/repair/index_check.h"

#include "core/strong/storage/key_index.h"

// The indexes have another order than the records, so each lookup may read a page of its own.
enum { RECORDS_BYTES = 2048, PAGE_BYTES = 4096 };

void index_check_release(struct index_check *check)
{
    buf_release(&check->records);
}

void index_check_begin(struct index_check *check, uint32_t keyspace)
{
    index_check_release(check);
    *check = (struct index_check){0};
    buf_init(&check->records, (size_t)2 * RECORDS_BYTES);
    record_scan_begin(&check->scan, keyspace, RECORD_KIND_COUNT - 1);
}

struct collector {
    struct buf *records;
    uint64_t scanned_ms; // early entries of the expiry index up to this time have probably moved
};

static bool collect(void *context, struct slice name, const struct record *record,
                    struct slice bytes)
{
    const struct collector *collector = context;
    struct buf *records = collector->records;
    uint64_t indexed_ms = record->expiry_ms - record->extended_ms;
    (void)bytes;
    if (records->length >= RECORDS_BYTES)
        return false;
    if (!record->dead && (store_key_kind(name) == RECORD_KEY || record->expiry_ms != 0)) {
        buf_append_counted(records, name);
        buf_append_varint(records,
                          indexed_ms > collector->scanned_ms ? indexed_ms : record->expiry_ms);
    }
    return true;
}

// The index entries that one record must have.
struct entries {
    struct slice name;
    struct store_span spans[2];
    size_t count;
    struct index_key key;
    struct expiry_key expiry;
};

static void find_entries(const struct storage *storage, struct slice name, uint64_t expiry_ms,
                         struct entries *out)
{
    out->name = name;
    out->count = 0;
    if (store_key_kind(name) == RECORD_KEY &&
        key_index_state(storage, store_key_keyspace(name)) == KEY_INDEX_READY)
        out->spans[out->count++] = (struct store_span){
            .table = STORE_KEY_INDEX, .first = index_key_of_record(&out->key, name)};
    if (expiry_ms != 0)
        out->spans[out->count++] = (struct store_span){
            .table = STORE_EXPIRIES, .first = expiry_key_of_record(&out->expiry, name, expiry_ms)};
}

static void read_entries(const struct storage *storage, struct cursor *in, struct entries *out)
{
    struct slice name = cursor_counted(in);
    find_entries(storage, name, cursor_varint(in), out);
}

static bool are_stored(const struct store *store, const struct entries *entries)
{
    struct slice value;
    for (size_t i = 0; i < entries->count; i++)
        if (store->ops->get(store->self, entries->spans[i].table, entries->spans[i].first, &value,
                            STORE_PLAIN) != ERR_OK)
            return false;
    return true;
}

// The record may have changed since the scan. If its write is still queued, the store cannot show
// whether an entry is missing, so the entries are written without a report.
static void restore_index_entry(struct storage *storage, struct effects *effects, struct slice name)
{
    const struct tail_entry *entry = tail_find(&storage->tail, name);
    struct txn_former version =
        entry != NULL ? tail_queued_version(entry) : tail_former(&storage->tail, NULL, name);
    struct entries entries;
    uint64_t indexed_ms = version.expiry_ms - version.extended_ms;
    find_entries(storage, name, indexed_ms, &entries);
    if (!version.exists || are_stored(storage->data, &entries))
        return;
    // An early entry of the expiry index may have been moved.
    find_entries(storage, name, version.expiry_ms, &entries);
    if (are_stored(storage->data, &entries))
        return;
    if (store_key_kind(name) == RECORD_KEY)
        key_index_add(storage, effects, name);
    expiries_move_record(&storage->expiries, effects, name, 0, indexed_ms);
    (void)effects_token(effects, EFFECT_DATA);
    if (entry == NULL)
        integrity_report(&storage->integrity, INTEGRITY_REWRITTEN, store_key_keyspace(name),
                         store_key_slot(name));
}

static void fetch_entries(struct index_check *check, struct storage *storage, struct budget *budget)
{
    uint64_t before = storage->background.fetches_started;
    struct entries entries;
    for (struct cursor in = cursor_of(buf_slice(&check->records)); cursor_left(&in) > 0;) {
        read_entries(storage, &in, &entries);
        for (size_t i = 0; i < entries.count; i++)
            background_fetch_key(&storage->background, &entries.spans[i], &check->ticket);
    }
    budget->bytes += (storage->background.fetches_started - before) * PAGE_BYTES;
}

bool index_check_step(struct index_check *check, struct storage *storage, struct effects *effects,
                      struct budget *budget)
{
    struct collector collector = {&check->records, storage->expiries.scanned_ms};
    const struct record_visitor visitor = {
        .stored = collect, .skips_values = true, .context = &collector};
    struct entries entries;
    // Each pass checks the records whose index entries the previous pass has fetched, and then
    // collects the next ones.
    while (background_is_ready(&storage->background, check->ticket)) {
        for (struct cursor in = cursor_of(buf_slice(&check->records)); cursor_left(&in) > 0;) {
            read_entries(storage, &in, &entries);
            if (!are_stored(storage->data, &entries))
                restore_index_entry(storage, effects, entries.name);
            budget_charge(budget, 0);
        }
        buf_clear(&check->records);
        if (check->is_scanned)
            return true;
        check->is_scanned =
            record_scan_step(&check->scan, storage, &visitor, budget) == SCAN_FINISHED;
        if (check->records.length == 0)
            return check->is_scanned;
        fetch_entries(check, storage, budget);
    }
    return false;
}
