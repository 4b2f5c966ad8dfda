#include "core/strong/storage/read_snapshot.h"

#include "base/check.h"
#include "base/limit.h"

#include <stdlib.h>

struct history {
    struct ordered_node node;
    struct list versions; // oldest first; never empty
    uint8_t name[];
};

struct version {
    struct list link; // in snapshots->versions
    struct list history_link;
    struct history *history;
    uint64_t sequence; // of the newest snapshot that was open when the record was replaced
    size_t size;
    bool is_lost;
    struct saved_version saved;
    uint8_t bytes[];
};

static struct history *history_of(struct ordered_node *node)
{
    return node != NULL ? LIST_ITEM(node, struct history, node) : NULL;
}

static struct version *version_of(struct list *history_link)
{
    return LIST_ITEM(history_link, struct version, history_link);
}

static struct read_snapshot *snapshot_of(struct list *link)
{
    return LIST_ITEM(link, struct read_snapshot, link);
}

void read_snapshots_init(struct read_snapshots *snapshots, const struct tail *tail)
{
    *snapshots = (struct read_snapshots){.tail = tail, .bytes_max = READ_SNAPSHOT_BYTES_MAX};
    list_init(&snapshots->open);
    list_init(&snapshots->versions);
    ordered_init(&snapshots->histories);
}

// --- saving versions

static struct history *add_history(struct read_snapshots *snapshots, struct slice name)
{
    struct history *history = memory_new(sizeof *history + name.length);
    uint8_t *at = history->name;
    list_init(&history->versions);
    ordered_add(&snapshots->histories, &history->node, slice_copy_to(&at, name));
    return history;
}

static struct version *read_version(const struct read_snapshots *snapshots,
                                    const struct tail_entry *entry, struct slice name)
{
    const struct store_span span = {.table = STORE_RECORDS, .first = name};
    struct record record;
    enum err error = ERR_BUSY;
    // A write must not wait for the disk on behalf of a read, so an uncached version is given up. A
    // complete snapshot is the exception, because its read has already had to start over.
    if (entry != NULL || snapshots->complete_count > 0 ||
        store_is_cached(snapshots->tail->store, &span))
        error = tail_read(snapshots->tail, entry, name, &record);
    if (error != ERR_OK)
        record = (struct record){.dead = true};
    size_t size = sizeof(struct version) + record.done.length + record.value.length;
    struct version *version = memory_new(size);
    uint8_t *at = version->bytes;
    record.done = slice_copy_to(&at, record.done);
    record.value = slice_copy_to(&at, record.value);
    *version = (struct version){
        .size = size + sizeof(struct history) + name.length,
        .is_lost = error != ERR_OK && error != ERR_NOT_FOUND,
        .saved = {.batch = entry != NULL && !entry->is_committed ? entry->batch : 0,
                  .record = record}};
    return version;
}

void read_snapshots_save(struct read_snapshots *snapshots, const struct tail_entry *entry,
                         struct slice name)
{
    if (list_empty(&snapshots->open))
        return;
    uint64_t newest = snapshot_of(snapshots->open.previous)->sequence;
    struct history *history = history_of(ordered_find(&snapshots->histories, name));
    // One saved version serves all open snapshots, unless a snapshot has opened since.
    if (history != NULL && version_of(history->versions.previous)->sequence >= newest)
        return;
    struct version *version = read_version(snapshots, entry, name);
    version->history = history != NULL ? history : add_history(snapshots, name);
    version->sequence = snapshots->sequence;
    list_append(&version->history->versions, &version->history_link);
    list_append(&snapshots->versions, &version->link);
    snapshots->bytes += version->size;
    // Closing the oldest snapshot frees the versions that only it could see.
    while (LIMIT_REACHED(SAVED_VERSION_BYTES, snapshots->bytes, snapshots->bytes_max + 1)) {
        struct read_snapshot *oldest = snapshot_of(snapshots->open.next);
        oldest->is_lost = true;
        read_snapshot_close(oldest);
    }
}

static void free_version(struct read_snapshots *snapshots, struct version *version)
{
    struct history *history = version->history;
    list_remove(&version->history_link);
    snapshots->bytes -= version->size;
    free(version);
    if (!list_empty(&history->versions))
        return;
    ordered_remove(&snapshots->histories, &history->node);
    free(history);
}

static void free_unseen(struct read_snapshots *snapshots)
{
    uint64_t oldest =
        list_empty(&snapshots->open) ? UINT64_MAX : snapshot_of(snapshots->open.next)->sequence;
    while (!list_empty(&snapshots->versions) &&
           LIST_ITEM(snapshots->versions.next, struct version, link)->sequence < oldest)
        free_version(snapshots,
                     LIST_ITEM(list_take_first(&snapshots->versions), struct version, link));
}

// --- one snapshot

void read_snapshot_open(struct read_snapshot *snapshot, struct read_snapshots *snapshots,
                        bool is_complete)
{
    *snapshot = (struct read_snapshot){
        .snapshots = snapshots, .sequence = ++snapshots->sequence, .is_complete = is_complete};
    list_append(&snapshots->open, &snapshot->link);
    if (is_complete)
        snapshots->complete_count++;
}

void read_snapshot_close(struct read_snapshot *snapshot)
{
    struct read_snapshots *snapshots = snapshot->snapshots;
    if (snapshots == NULL)
        return;
    snapshot->snapshots = NULL;
    list_remove(&snapshot->link);
    if (snapshot->is_complete)
        snapshots->complete_count--;
    free_unseen(snapshots);
    CHECK(!list_empty(&snapshots->open) || snapshots->bytes == 0); // invariant 3
}

// A snapshot sees the first version that was saved after it was opened.
static const struct saved_version *find_in(struct read_snapshot *snapshot, struct history *history)
{
    struct version *found = version_of(history->versions.next);
    // The oldest version is too old for this snapshot, so the backward search stops before it.
    if (found->sequence < snapshot->sequence) {
        found = NULL;
        for (struct list *link = history->versions.previous;
             version_of(link)->sequence >= snapshot->sequence; link = link->previous)
            found = version_of(link);
    }
    snapshot->is_lost |= found != NULL && found->is_lost;
    return found != NULL && !found->is_lost ? &found->saved : NULL;
}

const struct saved_version *read_snapshot_find(struct read_snapshot *snapshot, struct slice name)
{
    if (snapshot->snapshots == NULL)
        return NULL;
    struct history *history = history_of(ordered_find(&snapshot->snapshots->histories, name));
    return history != NULL ? find_in(snapshot, history) : NULL;
}

// --- scans

struct snapshot_scan {
    struct read_snapshot *snapshot;
    struct history *history; // the next one in key order
    unsigned reads_left;
    struct store_key *next;
    txn_visit *visit;
    void *context;
    bool continues;
};

// `newest` is NULL if the record does not exist now.
static void visit_record(struct snapshot_scan *scan, struct slice name, const struct record *newest)
{
    const struct record *record = newest;
    if (scan->reads_left-- == 0) {
        store_key_copy(scan->next, name);
        scan->continues = false;
        return;
    }
    if (scan->history != NULL && slice_equal(scan->history->node.key, name)) {
        const struct saved_version *version = find_in(scan->snapshot, scan->history);
        record = version != NULL ? &version->record : newest;
        scan->history = history_of(ordered_next(&scan->history->node));
    }
    scan->continues = !scan->snapshot->is_lost &&
                      (record == NULL || record->dead || scan->visit(scan->context, name, record));
}

// A record that was deleted after the snapshot was opened exists only among the saved versions.
static void visit_deleted_before(struct snapshot_scan *scan, struct slice name)
{
    while (scan->continues && scan->history != NULL &&
           slice_compare(scan->history->node.key, name) < 0)
        visit_record(scan, scan->history->node.key, NULL);
}

static bool visit_newest(void *context, struct slice name, const struct record *record)
{
    struct snapshot_scan *scan = context;
    visit_deleted_before(scan, name);
    if (scan->continues)
        visit_record(scan, name, record);
    return scan->continues;
}

enum err read_snapshot_scan(struct read_snapshot *snapshot, const struct tail *tail,
                            struct store_key *next, struct slice end, unsigned count,
                            txn_visit *visit, void *context, const struct store_mode *mode)
{
    struct store_key first;
    struct snapshot_scan scan = {snapshot, NULL, count, next, visit, context, true};
    store_key_copy(&first, store_key_slice(next));
    next->length = 0;
    if (snapshot->snapshots != NULL)
        scan.history =
            history_of(ordered_seek(&snapshot->snapshots->histories, store_key_slice(&first)));
    enum err error = tail_scan(tail, store_key_slice(&first), end, visit_newest, &scan, mode);
    if (error == ERR_OK)
        visit_deleted_before(&scan, end);
    return error;
}
