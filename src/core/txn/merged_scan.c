#include "core/txn/merged_scan.h"

#include "base/check.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 16 };

struct newer_record {
    struct slice name;
    const struct record *record;
};

void merged_scan_init(struct merged_scan *scan, struct slice first, struct slice end,
                      txn_visit *visit, void *context)
{
    *scan = (struct merged_scan){.first = first, .end = end, .visit = visit, .context = context};
}

void merged_scan_add(struct merged_scan *scan, struct slice name, const struct record *record)
{
    if (slice_compare(name, scan->first) < 0 || slice_compare(name, scan->end) >= 0)
        return;
    if (scan->count == scan->capacity) {
        scan->capacity = scan->capacity > 0 ? 2 * scan->capacity : CAPACITY_FIRST;
        scan->newer = memory_resize(scan->newer, scan->capacity * sizeof *scan->newer);
    }
    scan->newer[scan->count++] = (struct newer_record){name, record};
}

static int compare_names(const void *left, const void *right)
{
    return slice_compare(((const struct newer_record *)left)->name,
                         ((const struct newer_record *)right)->name);
}

static void emit(struct merged_scan *scan, struct slice name, const struct record *record)
{
    if (!scan->has_stopped && !record->dead)
        scan->has_stopped = !scan->visit(scan->context, name, record);
}

// Visits the newer records up to and including `name`. Returns whether one of them has that name.
static bool emit_newer(struct merged_scan *scan, struct slice name)
{
    if (!scan->is_sorted && scan->count > 1)
        qsort(scan->newer, scan->count, sizeof *scan->newer, compare_names);
    scan->is_sorted = true;
    while (scan->next < scan->count && !scan->has_stopped) {
        const struct newer_record *newer = &scan->newer[scan->next];
        int order = slice_compare(newer->name, name);
        if (order > 0)
            break;
        scan->next++;
        emit(scan, newer->name, newer->record);
        if (order == 0)
            return true;
    }
    return false;
}

bool merged_scan_visit(void *context, struct slice name, const struct record *record)
{
    struct merged_scan *scan = context;
    if (!emit_newer(scan, name))
        emit(scan, name, record);
    return !scan->has_stopped;
}

void merged_scan_finish(struct merged_scan *scan)
{
    (void)emit_newer(scan, scan->end);
    free(scan->newer);
    scan->newer = NULL;
}
