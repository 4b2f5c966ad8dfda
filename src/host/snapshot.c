#include "host/snapshot.h"

#include "base/check.h"
#include "base/list.h"
#include "base/ordered.h"
#include "core/strong/record_store.h"
#include "model/snapshot_entry.h"

#include <stdlib.h>

// VISITS_MAX limits the records examined per snapshot page, so that one page cannot stall the event
// loop.
enum { VISITS_MAX = 8192, SLOT_BYTES = SLOTS / 8 };

struct covered {
    uint32_t keyspace;
    uint8_t slots[SLOT_BYTES]; // a bitmap of the slots in the snapshot
};

// The state that a key had when the snapshot began, saved before the key's first modification.
// `is_there` is false if the key did not exist then.
struct former {
    // ordered by the record's key in the store, which is at the start of `bytes`
    struct ordered_node node;
    bool is_there;
    size_t value_length;
    uint8_t bytes[];
};

struct snapshot {
    struct covered *covered;
    size_t covered_count;
    struct ordered formers;
    size_t bytes; // memory used by `formers`
    size_t bytes_max;
    enum err error;
    uint64_t page;          // number of the last page read
    struct store_key first; // first key of the page that was read last
    struct store_key next;  // first key of the next page, or `end`
    struct store_key end;   // exclusive upper bound of the snapshot's keys
    bool over;              // the final page has been read
};

struct snapshot *snapshot_new(const uint32_t *keyspaces, size_t count, snapshot_has *has,
                              void *context, size_t bytes_max)
{
    struct snapshot *snapshot = memory_zeroed(1, sizeof *snapshot);
    snapshot->covered = memory_zeroed(count > 0 ? count : 1, sizeof *snapshot->covered);
    snapshot->covered_count = count;
    snapshot->bytes_max = bytes_max;
    ordered_init(&snapshot->formers);
    uint32_t least = UINT32_MAX;
    uint32_t most = 0;
    for (size_t i = 0; i < count; i++) {
        least = keyspaces[i] < least ? keyspaces[i] : least;
        most = keyspaces[i] > most ? keyspaces[i] : most;
        snapshot->covered[i].keyspace = keyspaces[i];
        for (unsigned slot = 0; slot < SLOTS; slot++)
            if (has(context, keyspaces[i], (uint16_t)slot))
                snapshot->covered[i].slots[slot / 8] |= (uint8_t)(1u << slot % 8);
    }
    store_key_make(&snapshot->next, least, 0, slice_of(NULL, 0));
    store_key_make(&snapshot->end, most, SLOTS, slice_of(NULL, 0));
    return snapshot;
}

static void drop(struct snapshot *snapshot, struct former *former)
{
    snapshot->bytes -= sizeof *former + former->node.key.length + former->value_length;
    ordered_remove(&snapshot->formers, &former->node);
    free(former);
}

static struct former *former_of(struct ordered_node *node)
{
    return node == NULL ? NULL : LIST_ITEM(node, struct former, node);
}

static struct former *first_former(const struct snapshot *snapshot, struct slice from)
{
    return former_of(ordered_seek(&snapshot->formers, from));
}

static void drop_before(struct snapshot *snapshot, struct slice end)
{
    struct former *former;
    while ((former = first_former(snapshot, slice_of(NULL, 0))) != NULL &&
           slice_compare(former->node.key, end) < 0)
        drop(snapshot, former);
}

static void end(struct snapshot *snapshot, enum err error)
{
    struct former *former;
    snapshot->error = error;
    while ((former = first_former(snapshot, slice_of(NULL, 0))) != NULL)
        drop(snapshot, former);
}

void snapshot_free(struct snapshot *snapshot)
{
    if (snapshot == NULL)
        return;
    end(snapshot, ERR_OK);
    free(snapshot->covered);
    free(snapshot);
}

bool snapshot_covers(const struct snapshot *snapshot, size_t index, uint16_t slot)
{
    CHECK(index < snapshot->covered_count);
    return (snapshot->covered[index].slots[slot / 8] >> slot % 8 & 1) != 0;
}

static bool covers(const struct snapshot *snapshot, uint32_t keyspace, uint16_t slot)
{
    for (size_t i = 0; i < snapshot->covered_count; i++)
        if (snapshot->covered[i].keyspace == keyspace)
            return snapshot_covers(snapshot, i, slot);
    return false;
}

// --- copy on write

void snapshot_keep(struct snapshot *snapshot, const struct store *store, struct slice name)
{
    uint32_t keyspace;
    uint16_t slot;
    struct slice key;
    struct slice value;
    if (snapshot->error != ERR_OK || slice_compare(name, store_key_slice(&snapshot->first)) < 0 ||
        !store_key_parse(name, &keyspace, &slot, &key) || !covers(snapshot, keyspace, slot) ||
        ordered_find(&snapshot->formers, name) != NULL)
        return;
    enum err error = store->ops->get(store->self, STORE_RECORDS, name, &value);
    if (error != ERR_OK && error != ERR_NOT_FOUND) {
        end(snapshot, error);
        return;
    }
    if (error == ERR_NOT_FOUND)
        value = slice_of(NULL, 0);
    size_t bytes = sizeof(struct former) + name.length + value.length;
    if (snapshot->bytes + bytes > snapshot->bytes_max) {
        end(snapshot, ERR_FULL);
        return;
    }
    struct former *former = memory_new(bytes);
    *former = (struct former){.is_there = error == ERR_OK, .value_length = value.length};
    memcpy(former->bytes, name.bytes, name.length);
    if (value.length > 0)
        memcpy(former->bytes + name.length, value.bytes, value.length);
    ordered_add(&snapshot->formers, &former->node, slice_of(former->bytes, name.length));
    snapshot->bytes += bytes;
}

// --- reading

struct page {
    const struct snapshot *snapshot;
    struct buf *out;
    size_t begun_at;  // length of `out` before this page
    struct slice end; // exclusive upper bound of the page's keys
    // The snapshot page is being read a second time. It must then end at `end`, as it did before,
    // regardless of the size limits.
    bool is_again;
    struct former *former; // the next saved old record version to merge into the store scan
    unsigned visits;
    bool full;
    bool damaged;
    struct store_key last; // the last key examined
};

static void take(struct page *page, struct slice name, struct slice value)
{
    struct snapshot_entry entry;
    struct record record;
    uint16_t slot;
    if (!store_key_parse(name, &entry.keyspace, &slot, &entry.key) ||
        record_decode(value, &record) != ERR_OK) {
        page->damaged = true;
        return;
    }
    if (record.dead || !covers(page->snapshot, entry.keyspace, slot))
        return;
    entry.type = record.type;
    entry.expiry_ms = record.expiry_ms;
    entry.value = record.value;
    snapshot_entry_append(page->out, &entry);
}

static void look_at(struct page *page, struct slice name, const struct slice *value)
{
    if (value != NULL)
        take(page, name, *value);
    CHECK(name.length <= sizeof page->last.bytes);
    memcpy(page->last.bytes, name.bytes, name.length);
    page->last.length = name.length;
    page->visits++;
    page->full = page->damaged ||
                 (!page->is_again && (page->visits >= VISITS_MAX ||
                                      page->out->length - page->begun_at >= SNAPSHOT_PAGE_BYTES));
}

static void look_at_former(struct page *page)
{
    const struct former *former = page->former;
    struct slice value = slice_of(former->bytes + former->node.key.length, former->value_length);
    look_at(page, former->node.key, former->is_there ? &value : NULL);
    page->former = former_of(ordered_next(&former->node));
}

static bool visit(void *context, struct slice name, struct slice value)
{
    struct page *page = context;
    while (!page->full && page->former != NULL && slice_compare(page->former->node.key, name) < 0)
        look_at_former(page);
    if (page->full)
        return false;
    if (page->former != NULL && slice_equal(page->former->node.key, name))
        look_at_former(page);
    else
        look_at(page, name, &value);
    return !page->full;
}

// Sets the start of the next snapshot page to just after the last record examined.
static void move_on(struct snapshot *snapshot, const struct page *page)
{
    snapshot->over = !page->full;
    snapshot->next = page->full ? page->last : snapshot->end;
    if (page->full) {
        CHECK(snapshot->next.length < sizeof snapshot->next.bytes);
        snapshot->next.bytes[snapshot->next.length++] = 0;
    }
}

static bool turn_to(struct snapshot *snapshot, uint64_t number)
{
    if (number != snapshot->page + 1 || snapshot->over)
        return number == snapshot->page && number > 0;
    snapshot->page = number;
    snapshot->first = snapshot->next;
    drop_before(snapshot, store_key_slice(&snapshot->first));
    return true;
}

enum err snapshot_read(struct snapshot *snapshot, const struct store *store, uint64_t number,
                       struct buf *out, bool *over)
{
    if (snapshot->error != ERR_OK)
        return snapshot->error;
    bool is_again = number == snapshot->page;
    if (!turn_to(snapshot, number))
        return ERR_INVALID;
    struct slice first = store_key_slice(&snapshot->first);
    struct page page = {.snapshot = snapshot,
                        .out = out,
                        .begun_at = out->length,
                        .end = store_key_slice(is_again ? &snapshot->next : &snapshot->end),
                        .is_again = is_again,
                        .former = first_former(snapshot, first)};
    enum err error = store->ops->scan(store->self, STORE_RECORDS, first, page.end, visit, &page);
    while (error == ERR_OK && !page.full && page.former != NULL &&
           slice_compare(page.former->node.key, page.end) < 0)
        look_at_former(&page);
    if (error == ERR_OK && (page.damaged || out->overflown))
        error = ERR_CORRUPT;
    if (error != ERR_OK)
        end(snapshot, error);
    else if (!is_again)
        move_on(snapshot, &page);
    *over = snapshot->over;
    return error;
}
