// The records of a store as they were at one moment, while writes continue.
//
// The view is copy-on-write: before a record is modified, the caller lets the view save its old
// state. The view keeps those states until the caller forgets them. It fails with ERR_FULL if they
// exceed its memory limit, and then frees them all.
#ifndef BRUSIO_HOST_SNAPSHOT_VIEW_H
#define BRUSIO_HOST_SNAPSHOT_VIEW_H

#include "base/ordered.h"
#include "port/store.h"

struct snapshot_view {
    struct ordered formers; // the saved states, by store key
    size_t bytes;           // the memory that they use
    size_t bytes_max;
    enum err error;
};

void snapshot_view_init(struct snapshot_view *view, size_t bytes_max);
void snapshot_view_release(struct snapshot_view *view);
// Records the first error and frees the saved states.
void snapshot_view_fail(struct snapshot_view *view, enum err error);

// Saves the state of a record that is about to be written, unless it was saved before. With
// `forgets_new`, the view instead drops the state of a record that did not exist. The caller must
// not read that record afterwards.
void snapshot_view_keep(struct snapshot_view *view, const struct store *store, struct slice name,
                        bool forgets_new);

// Drops the saved states with first <= name < end.
void snapshot_view_forget(struct snapshot_view *view, struct slice first, struct slice end);

// A note is a name that no record has. It is forgotten like a saved state.
void snapshot_view_add_note(struct snapshot_view *view, struct slice name);
bool snapshot_view_has_note(const struct snapshot_view *view, struct slice name);

// These work like the store's functions of the same name, on the table STORE_RECORDS.
WARN_UNUSED enum err snapshot_view_get(const struct snapshot_view *view, const struct store *store,
                                       struct slice name, struct slice *out);
// `visit` also receives the records that were created later, with a NULL value, so that it can
// limit its work.
typedef bool snapshot_view_visit(void *context, struct slice name, const struct slice *value);
WARN_UNUSED enum err snapshot_view_scan(const struct snapshot_view *view, const struct store *store,
                                        struct slice first, struct slice end,
                                        snapshot_view_visit *visit, void *context);

#endif
