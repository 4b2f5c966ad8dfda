// The records of a store as they were at one moment, while writes continue.
//
// The view is copy-on-write: before a record is modified, the caller lets the view save its old
// state. The view keeps the states in memory until the caller forgets them. When the memory is
// full, they move to a spill file in key order, round after round, so that the file is written
// sequentially. A record can then be saved again, and its state in the file is the one that counts.
// Clients' writes have priority on the disk: before they would lack space, the view fails with
// ERR_FULL and frees everything.
#ifndef BRUSIO_HOST_SNAPSHOT_VIEW_H
#define BRUSIO_HOST_SNAPSHOT_VIEW_H

#include "base/ordered.h"
#include "core/strong/storage/background.h"
#include "model/store_key.h"
#include "port/spill.h"

// A view leaves this much of the disk to the store.
#define SNAPSHOT_DISK_MARGIN_BYTES (UINT64_C(256) << 20)

struct snapshot_view {
    struct ordered formers; // the old versions of modified records, by store key
    size_t bytes;           // the memory that `formers` uses
    size_t bytes_max;
    struct spill spill;
    struct spill_file *file;  // owned; NULL until the memory has been full
    struct store_key spilled; // the successor of the last key that was moved to the file
    size_t unchecked_bytes; // the file's estimated growth since it last caused a check of the disk
    enum err error;
    struct table_scan scan; // the caller seeks it to the start of each range
};

void snapshot_view_init(struct snapshot_view *view, size_t bytes_max, struct spill spill);
void snapshot_view_release(struct snapshot_view *view);
size_t snapshot_view_bytes(const struct snapshot_view *view);
// Marks the view as failed, unless it has already failed, and frees all saved record versions.
void snapshot_view_fail(struct snapshot_view *view, enum err error);
// Fails the view if it has a spill file and the disk is nearly full.
void snapshot_view_check_disk(struct snapshot_view *view, const struct store *store);

// Saves the current version of a record that is about to be written, unless one is already saved.
// If `forgets_new` is true and the record did not exist when the view was created, the view need
// not keep anything for it. The caller must then not read that record through the view.
void snapshot_view_keep(struct snapshot_view *view, const struct store *store, struct slice name,
                        bool forgets_new);

// Frees the memory of the saved versions whose store keys satisfy first <= name < end.
void snapshot_view_forget(struct snapshot_view *view, struct slice first, struct slice end);

// Add and look up a marker ("note") for the caller's own use. `name` must not be the store key of a
// record. snapshot_view_forget removes markers in the same way as saved versions.
void snapshot_view_add_note(struct snapshot_view *view, struct slice name);
bool snapshot_view_has_note(const struct snapshot_view *view, struct slice name);

// snapshot_view_get and snapshot_view_scan work like the store's get and scan on the table
// STORE_RECORDS, but return the records as they were when the view was created.
WARN_UNUSED enum err snapshot_view_get(const struct snapshot_view *view, const struct store *store,
                                       struct slice name, struct slice *out,
                                       const struct store_mode *mode);
// The callback of snapshot_view_scan. It also receives the records that were created after the
// view, with a NULL `value`, so that it can count them towards its limit on work.
typedef bool snapshot_view_visit(void *context, struct slice name, const struct slice *value);

// Continues a scan (core/strong/storage/background.h). `first` is the key behind the last visited
// one. The scan stops behind a record for which `visit` returns false.
enum scan_result snapshot_view_scan(struct snapshot_view *view, struct background *background,
                                    struct slice first, struct slice end, struct budget *budget,
                                    snapshot_view_visit *visit, void *context);

#endif
