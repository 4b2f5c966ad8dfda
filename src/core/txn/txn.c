#include "core/txn/txn.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

enum {
    STAT_BYTES_MAX = 256, // txn_stat copies values up to this size, which saves a second lookup
    OUTPUT_KEPT_BYTES = 256 << 10,
    BUCKETS_KEPT = 1024,
    READS_PER_REPORT = 8,       // a read may wait for the disk
    CACHE_KEPT_BYTES = 1 << 20, // txn_evict frees nothing below this size
    WAITS_BYTES_MAX = 1 << 20
};

// A record that the transaction has read or written. An absent record is cached as a tombstone.
struct entry {
    struct table_node node;
    struct list link; // links the entry into the list txn->read or txn->written
    struct txn_write write;
    size_t read_number;  // the value of txn->reads after the record was loaded
    size_t cached_bytes; // the entry's share of txn->cached_bytes; 0 if it is written
    bool is_written;
    bool is_sorted; // the store key is in txn->sorted
    bool lacks_value;
    uint8_t bytes[];
};

struct sorted_name {
    struct ordered_node node;
    uint8_t bytes[];
};

static struct entry *entry_of(const struct table_node *node)
{
    return LIST_ITEM((uintptr_t)node, struct entry, node);
}

static bool has_name(const struct table_node *node, const void *name)
{
    return slice_equal(entry_of(node)->write.name, *(const struct slice *)name);
}

static size_t written_size(const struct txn_write *write)
{
    enum { OVERHEAD = 24 };
    return write->name.length + write->record.value.length + write->record.done.length +
           write->long_key.length + OVERHEAD;
}

static int64_t stored_size(const struct txn_write *write)
{
    return write->record.dead ? 0 : (int64_t)written_size(write);
}

static struct entry *entry_new(const struct txn_write *write, bool with_value)
{
    struct slice value = with_value ? write->record.value : slice_of(NULL, 0);
    size_t bytes = sizeof(struct entry) + write->name.length + value.length +
                   write->record.done.length + write->long_key.length;
    struct entry *entry = memory_new(bytes);
    uint8_t *at = entry->bytes;
    *entry = (struct entry){.write = *write, .cached_bytes = bytes, .lacks_value = !with_value};
    entry->write.name = slice_copy_to(&at, write->name);
    entry->write.record.done = slice_copy_to(&at, write->record.done);
    entry->write.long_key = slice_copy_to(&at, write->long_key);
    entry->write.record.value.bytes = with_value ? slice_copy_to(&at, value).bytes : NULL;
    return entry;
}

static void entry_free(struct txn *txn, struct entry *entry)
{
    table_remove(&txn->entries, &entry->node);
    list_remove(&entry->link);
    txn->cached_bytes -= entry->cached_bytes;
    progress_count(txn->setting.progress);
    free(entry);
}

static void free_entries(struct txn *txn, struct list *entries)
{
    struct list *link;
    while ((link = list_take_first(entries)) != NULL)
        entry_free(txn, LIST_ITEM(link, struct entry, link));
}

void txn_init(struct txn *txn)
{
    *txn = (struct txn){.error = ERR_OK};
    buf_init(&txn->output, RUN_REPLY_BYTES_MAX);
    buf_init(&txn->waits, WAITS_BYTES_MAX);
    table_init(&txn->entries);
    list_init(&txn->read);
    list_init(&txn->written);
    ordered_init(&txn->sorted);
}

void txn_release(struct txn *txn)
{
    txn_abort(txn);
    buf_release(&txn->output);
    buf_release(&txn->waits);
    table_release(&txn->entries);
}

void txn_abort(struct txn *txn)
{
    free_entries(txn, &txn->read);
    free_entries(txn, &txn->written);
    while (txn->sorted.count > 0) {
        struct ordered_node *node = ordered_seek(&txn->sorted, slice_of(NULL, 0));
        ordered_remove(&txn->sorted, node);
        free(LIST_ITEM(node, struct sorted_name, node));
        progress_count(txn->setting.progress);
    }
    if (txn->entries.bucket_count > BUCKETS_KEPT) {
        table_release(&txn->entries);
        table_init(&txn->entries);
    }
    txn->request_bytes += txn->read_bytes + txn->written_bytes;
    txn->reads = txn->read_bytes = txn->writes = txn->written_bytes = 0;
    txn->grown_bytes = 0;
    txn->deadline_us = 0;
    txn->flushed = (struct stamp){0};
    txn->error = ERR_OK;
}

void txn_begin(struct txn *txn, const struct txn_setting *setting)
{
    txn_abort(txn);
    txn->setting = *setting;
    txn->scope = slice_of(NULL, 0);
    txn->request_bytes = 0;
    txn->has_written = txn->has_spanned = false;
    if (txn->output.capacity > OUTPUT_KEPT_BYTES)
        buf_release(&txn->output);
    buf_clear(&txn->output);
    buf_clear(&txn->waits);
}

// The reply to a write is stored too. The store's reserve has space for a reply of one value, so
// that any element can be popped.
static bool exceeds_space(const struct txn *txn)
{
    uint64_t limit = txn->setting.growth_bytes_max;
    if (limit == 0)
        return false;
    return (txn->grown_bytes > 0 && (uint64_t)txn->grown_bytes > limit) ||
           (txn->output.length > VALUE_BYTES_MAX && txn->output.length - VALUE_BYTES_MAX > limit);
}

enum err txn_commit(struct txn *txn)
{
    if (!list_empty(&txn->written) && txn->output.length > TXN_WRITE_REPLY_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    if (!list_empty(&txn->written) && exceeds_space(txn))
        txn_fail(txn, ERR_FULL);
    enum err error = txn->error;
    if (error == ERR_OK && !list_empty(&txn->written)) {
        // The source copies each write, so freeing them one by one lowers the peak memory.
        free_entries(txn, &txn->read);
        for (struct list *link; (link = list_take_first(&txn->written)) != NULL;) {
            struct entry *entry = LIST_ITEM(link, struct entry, link);
            txn->setting.ops->write(txn->setting.source, &entry->write);
            entry_free(txn, entry);
        }
        txn->setting.stamp.counter++;
        txn->has_written = true;
    }
    txn_abort(txn);
    return error;
}

void txn_fail(struct txn *txn, enum err error)
{
    if (txn->error == ERR_OK)
        txn->error = error;
}

bool txn_work(struct txn *txn)
{
    progress_count(txn->setting.progress);
    if (txn->deadline_us != 0 && progress_work_us(txn->setting.progress) > txn->deadline_us)
        txn_fail(txn, ERR_TIMEOUT);
    return txn->error == ERR_OK;
}

static void check_slot(struct txn *txn, struct slice name)
{
    enum txn_reach reach = txn->setting.reach;
    if (store_key_slot(name) == txn->setting.slot)
        return;
    if (reach == TXN_ALL_SLOTS || (reach == TXN_PARTING && store_key_kind(name) != RECORD_KEY))
        txn->has_spanned = true;
    else
        txn_fail(txn, reach == TXN_GATHERING ? ERR_BUSY : ERR_ILLEGAL);
}

static void count_read(struct txn *txn, size_t bytes)
{
    txn->read_bytes += bytes;
    if (++txn->reads % READS_PER_REPORT == 0)
        progress_report(txn->setting.progress);
    if (txn->cached_bytes > TXN_READ_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
}

static struct entry *cache_entry(struct txn *txn, struct entry *entry, uint64_t hash)
{
    entry->read_number = txn->reads;
    txn->cached_bytes += entry->cached_bytes;
    table_add(&txn->entries, &entry->node, hash);
    list_append(&txn->read, &entry->link);
    return entry;
}

// The memory is an entry with an empty name, which no lookup finds.
uint8_t *txn_allocate(struct txn *txn, size_t length)
{
    count_read(txn, 0);
    if (txn->error != ERR_OK)
        return NULL;
    struct entry *entry = memory_new(sizeof *entry + length);
    *entry = (struct entry){.cached_bytes = sizeof *entry + length};
    return cache_entry(txn, entry, txn->reads)->bytes;
}

static struct entry *load(struct txn *txn, struct slice name, uint64_t hash, bool wants_value)
{
    struct txn_write found = {.name = name};
    check_slot(txn, name);
    if (txn->error != ERR_OK)
        return NULL;
    enum err error = txn->setting.ops->get(txn->setting.source, name, &found.record);
    if (error == ERR_NOT_FOUND)
        found.record = (struct record){.dead = true};
    else if (error != ERR_OK)
        txn_fail(txn, error);
    else
        found.former = (struct txn_former){true, found.record.stamp, found.record.expiry_ms};
    bool with_value = wants_value || found.record.value.length <= STAT_BYTES_MAX;
    count_read(txn, name.length + (with_value ? found.record.value.length : 0));
    return txn->error == ERR_OK ? cache_entry(txn, entry_new(&found, with_value), hash) : NULL;
}

// Returns the transaction's cached entry for a store key, and loads it if necessary. Returns NULL
// if the transaction has failed.
static struct entry *look_up(struct txn *txn, struct slice name, bool wants_value)
{
    if (!txn_work(txn))
        return NULL;
    uint64_t hash = hash64(name, 0);
    struct table_node *node = table_find(&txn->entries, hash, has_name, &name);
    if (node != NULL && !(wants_value && entry_of(node)->lacks_value))
        return entry_of(node);
    struct entry *loaded = load(txn, name, hash, wants_value);
    if (node != NULL)
        entry_free(txn, entry_of(node));
    return loaded;
}

static bool copy_record(const struct entry *entry, struct record *out)
{
    *out = entry != NULL ? entry->write.record : (struct record){.dead = true};
    return !out->dead;
}

bool txn_get(struct txn *txn, struct slice name, struct record *out)
{
    return copy_record(look_up(txn, name, true), out);
}

bool txn_stat(struct txn *txn, struct slice name, struct record *out)
{
    return copy_record(look_up(txn, name, false), out);
}

bool txn_evict(struct txn *txn, struct txn_mark mark)
{
    if (txn->cached_bytes <= mark.cached_bytes + CACHE_KEPT_BYTES)
        return false;
    for (struct list *link = txn->read.previous; link != &txn->read;) {
        struct entry *entry = LIST_ITEM(link, struct entry, link);
        if (entry->read_number <= mark.reads)
            break;
        link = link->previous;
        entry_free(txn, entry);
    }
    return true;
}

void txn_reserve(struct txn *txn, uint64_t bytes)
{
    size_t limit =
        txn->setting.level >= LEVEL_0_2 ? TXN_WRITTEN_BYTES_MAX : TXN_WRITTEN_BYTES_MAX_0_1;
    if (bytes > limit || txn->written_bytes + bytes > limit)
        txn_fail(txn, ERR_TOO_LARGE);
}

struct stamp txn_flushed(struct txn *txn)
{
    return stamp_is_zero(txn->flushed) ? txn->setting.ops->flushed(txn->setting.source)
                                       : txn->flushed;
}

static void replace(struct txn *txn, struct entry *old, const struct record *record,
                    struct slice long_key)
{
    struct txn_write write = old->write;
    write.record = *record;
    write.record.stamp = txn->setting.stamp;
    write.long_key = long_key;
    txn->written_bytes += written_size(&write);
    txn->grown_bytes += stored_size(&write) - stored_size(&old->write);
    txn->written_bytes -= old->is_written ? written_size(&old->write) : 0;
    txn->writes += !old->is_written;
    txn_reserve(txn, 0);
    if (record->value.length > VALUE_BYTES_MAX || txn->writes > TXN_WRITES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    if (!txn->setting.may_write)
        txn_fail(txn, ERR_RETRY);
    if (txn->error != ERR_OK)
        return;
    struct entry *entry = entry_new(&write, true);
    entry->is_written = true;
    entry->is_sorted = old->is_sorted;
    entry->cached_bytes = 0;
    // A record that is written again keeps its position in the list of writes, so that keyspace
    // events are reported in the order of the commands.
    list_append(old->is_written ? &old->link : &txn->written, &entry->link);
    uint64_t hash = old->node.hash;
    entry_free(txn, old);
    table_add(&txn->entries, &entry->node, hash);
}

void txn_put(struct txn *txn, struct slice name, const struct record *record)
{
    struct entry *old = look_up(txn, name, false);
    CHECK(!record->dead);
    if (old != NULL)
        replace(txn, old, record, slice_of(NULL, 0));
}

void txn_remove(struct txn *txn, struct slice name, struct slice long_key)
{
    struct entry *old = look_up(txn, name, false);
    if (old != NULL && !old->write.record.dead)
        replace(txn, old, &(struct record){.dead = true, .replaced = true},
                store_key_is_long(name) ? long_key : slice_of(NULL, 0));
}

void txn_add_event(struct txn *txn, struct slice name, uint8_t event)
{
    struct entry *entry = look_up(txn, name, false);
    if (entry != NULL && entry->is_written)
        entry->write.events = entry->write.events << 8 | event;
}

void txn_list_writes(const struct txn *txn, struct buf *out)
{
    for (struct list *link = txn->written.next; link != &txn->written; link = link->next)
        buf_append_counted(out, LIST_ITEM(link, struct entry, link)->write.name);
}

// Adds the store keys of new writes to txn->sorted. A script that alternates between SCAN and
// writes would otherwise sort all of its writes for every SCAN.
static void sort_writes(struct txn *txn)
{
    for (struct list *link = txn->written.previous; link != &txn->written; link = link->previous) {
        struct entry *entry = LIST_ITEM(link, struct entry, link);
        if (entry->is_sorted)
            return;
        struct sorted_name *sorted = memory_new(sizeof *sorted + entry->write.name.length);
        uint8_t *at = sorted->bytes;
        ordered_add(&txn->sorted, &sorted->node, slice_copy_to(&at, entry->write.name));
        entry->is_sorted = true;
        progress_count(txn->setting.progress);
    }
}

struct scan {
    struct txn *txn;
    const struct ordered_node *own; // the next of the transaction's own writes
    txn_visit *visit;
    void *context;
    bool continues;
};

static void visit_record(struct scan *scan, struct slice name, const struct record *record)
{
    count_read(scan->txn, name.length);
    scan->continues =
        txn_work(scan->txn) && (record->dead || scan->visit(scan->context, name, record));
}

static void visit_own(struct scan *scan)
{
    struct slice name = scan->own->key;
    struct table_node *node = table_find(&scan->txn->entries, hash64(name, 0), has_name, &name);
    scan->own = ordered_next(scan->own);
    visit_record(scan, name, &entry_of(node)->write.record);
}

static void visit_own_before(struct scan *scan, struct slice name)
{
    while (scan->continues && scan->own != NULL && slice_compare(scan->own->key, name) < 0)
        visit_own(scan);
}

static bool visit_stored(void *context, struct slice name, const struct record *record)
{
    struct scan *scan = context;
    visit_own_before(scan, name);
    if (scan->continues && scan->own != NULL && slice_equal(scan->own->key, name))
        visit_own(scan);
    else if (scan->continues)
        visit_record(scan, name, record);
    return scan->continues;
}

void txn_scan(struct txn *txn, struct slice first, struct slice end, txn_visit *visit,
              void *context)
{
    struct store_key slot_end;
    check_slot(txn, first);
    store_key_of(&slot_end, txn->setting.keyspace, store_key_kind(first),
                 store_key_slot(first) + 1u, slice_of(NULL, 0));
    if (slice_compare(end, store_key_slice(&slot_end)) > 0) {
        txn->has_spanned = true;
        if (txn->setting.reach < TXN_PARTING)
            txn_fail(txn, txn->setting.reach == TXN_GATHERING ? ERR_BUSY : ERR_ILLEGAL);
    }
    if (txn->error != ERR_OK)
        return;
    sort_writes(txn);
    struct scan scan = {txn, ordered_seek(&txn->sorted, first), visit, context, true};
    enum err error = txn->setting.ops->scan(txn->setting.source, first, end, visit_stored, &scan);
    if (error != ERR_OK)
        txn_fail(txn, error);
    visit_own_before(&scan, end);
}
