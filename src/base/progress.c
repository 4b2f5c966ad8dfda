#include "base/progress.h"

#include <stdlib.h>

enum { SHARE_US = 5 * 1000, QUICK_SORT_ITEMS_MAX = 1024 };

bool progress_has_used_share(struct progress_hook *progress)
{
    if (progress == NULL)
        return false;
    if (progress->share_end_us == 0)
        progress->share_end_us = progress->work_us + SHARE_US;
    return progress->work_us >= progress->share_end_us;
}

struct counted_order {
    struct progress_hook *progress;
    int (*compare)(const void *, const void *);
};

static int compare_counted(const void *left, const void *right, void *context)
{
    const struct counted_order *order = context;
    progress_count(order->progress);
    return order->compare(left, right);
}

void progress_sort(struct progress_hook *progress, void *items, size_t count, size_t size,
                   int (*compare)(const void *, const void *))
{
    if (count > QUICK_SORT_ITEMS_MAX)
        qsort_r(items, count, size, compare_counted, &(struct counted_order){progress, compare});
    else if (count > 1)
        qsort(items, count, size, compare);
}
