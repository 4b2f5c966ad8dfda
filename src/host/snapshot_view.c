#include "host/snapshot_view.h"

#include "base/check.h"
#include "base/list.h"

#include <stdlib.h>

// The state that a record had before its first modification.
struct former {
    struct ordered_node node;
    bool exists;
    struct slice value;
    uint8_t bytes[]; // holds the record's store key and its old value
};

static struct former *former_of(struct ordered_node *node)
{
    return node == NULL ? NULL : LIST_ITEM(node, struct former, node);
}

static void drop(struct snapshot_view *view, struct former *former)
{
    view->bytes -= sizeof *former + former->node.key.length + former->value.length;
    ordered_remove(&view->formers, &former->node);
    free(former);
}

void snapshot_view_init(struct snapshot_view *view, size_t bytes_max)
{
    *view = (struct snapshot_view){.bytes_max = bytes_max};
    ordered_init(&view->formers);
}

void snapshot_view_release(struct snapshot_view *view)
{
    struct former *former;
    while ((former = former_of(ordered_seek(&view->formers, slice_of(NULL, 0)))) != NULL)
        drop(view, former);
}

void snapshot_view_fail(struct snapshot_view *view, enum err error)
{
    if (view->error == ERR_OK)
        view->error = error;
    snapshot_view_release(view);
}

static void add(struct snapshot_view *view, struct slice name, bool exists, struct slice value)
{
    size_t bytes = sizeof(struct former) + name.length + value.length;
    if (view->bytes + bytes > view->bytes_max)
        snapshot_view_fail(view, ERR_FULL);
    if (view->error != ERR_OK)
        return;
    struct former *former = memory_new(bytes);
    uint8_t *at = former->bytes;
    *former = (struct former){.exists = exists};
    former->value = slice_copy_to(&at, value);
    ordered_add(&view->formers, &former->node, slice_copy_to(&at, name));
    view->bytes += bytes;
}

void snapshot_view_keep(struct snapshot_view *view, const struct store *store, struct slice name,
                        bool forgets_new)
{
    struct former *former = former_of(ordered_find(&view->formers, name));
    struct slice value;
    if (former != NULL) {
        if (forgets_new && !former->exists)
            drop(view, former);
        return;
    }
    enum err error = store->ops->get(store->self, STORE_RECORDS, name, &value);
    if (error == ERR_OK)
        add(view, name, true, value);
    else if (error != ERR_NOT_FOUND)
        snapshot_view_fail(view, error);
    else if (!forgets_new)
        add(view, name, false, slice_of(NULL, 0));
}

void snapshot_view_forget(struct snapshot_view *view, struct slice first, struct slice end)
{
    struct former *former;
    while ((former = former_of(ordered_seek(&view->formers, first))) != NULL &&
           slice_compare(former->node.key, end) < 0)
        drop(view, former);
}

void snapshot_view_add_note(struct snapshot_view *view, struct slice name)
{
    if (!snapshot_view_has_note(view, name))
        add(view, name, false, slice_of(NULL, 0));
}

bool snapshot_view_has_note(const struct snapshot_view *view, struct slice name)
{
    return ordered_find(&view->formers, name) != NULL;
}

enum err snapshot_view_get(const struct snapshot_view *view, const struct store *store,
                           struct slice name, struct slice *out)
{
    const struct former *former = former_of(ordered_find(&view->formers, name));
    if (former == NULL)
        return store->ops->get(store->self, STORE_RECORDS, name, out);
    *out = former->value;
    return former->exists ? ERR_OK : ERR_NOT_FOUND;
}

struct scan {
    struct former *former; // the next saved record version to merge into the store's scan
    snapshot_view_visit *visit;
    void *context;
    bool goes_on;
};

static void visit_former(struct scan *scan)
{
    struct former *former = scan->former;
    scan->former = former_of(ordered_next(&former->node));
    scan->goes_on =
        scan->visit(scan->context, former->node.key, former->exists ? &former->value : NULL);
}

static void visit_formers_before(struct scan *scan, struct slice name)
{
    while (scan->goes_on && scan->former != NULL && slice_compare(scan->former->node.key, name) < 0)
        visit_former(scan);
}

static bool visit_stored(void *context, struct slice name, struct slice value)
{
    struct scan *scan = context;
    visit_formers_before(scan, name);
    if (!scan->goes_on)
        return false;
    if (scan->former != NULL && slice_equal(scan->former->node.key, name))
        visit_former(scan);
    else
        scan->goes_on = scan->visit(scan->context, name, &value);
    return true;
}

enum scan_result snapshot_view_scan(struct snapshot_view *view, struct background *background,
                                    struct slice first, struct slice end, struct budget *budget,
                                    snapshot_view_visit *visit, void *context)
{
    struct scan scan = {former_of(ordered_seek(&view->formers, first)), visit, context, true};
    const struct scan_visitor visitor = {.pair = visit_stored, .context = &scan};
    enum scan_result result = table_scan_step(&view->scan, background, end, &visitor, budget);
    if (result == SCAN_FINISHED)
        visit_formers_before(&scan, end);
    return scan.goes_on || result == SCAN_FAILED ? result : SCAN_STOPPED;
}
