#include "store/memtable/hot_merge.h"

// Where the walks through both tables stand.
struct merge {
    struct hot_cursor newer;
    struct hot_cursor older;
    const struct hot_range *range;
    enum err error;
    bool ended; // by the visitor
    store_visit *visit;
    void *context;
};

// How the newer table's next key stands to the older one's.
static int order_of(const struct merge *merge)
{
    const struct hot_entry *newer = hot_cursor_entry(&merge->newer);
    const struct hot_entry *older = hot_cursor_entry(&merge->older);
    if (newer == NULL || older == NULL)
        return (newer == NULL) - (older == NULL);
    return slice_compare(hot_entry_key(newer), hot_entry_key(older));
}

// The next entry that counts, or NULL.
static const struct hot_entry *next_of(const struct merge *merge)
{
    return hot_cursor_entry(order_of(merge) <= 0 ? &merge->newer : &merge->older);
}

static bool visit_next(struct merge *merge)
{
    int order = order_of(merge);
    const struct hot_entry *entry = hot_cursor_entry(order <= 0 ? &merge->newer : &merge->older);
    hot_cursor_prefetch(order <= 0 ? &merge->newer : &merge->older);
    if (order <= 0)
        hot_cursor_next(&merge->newer);
    if (order >= 0)
        hot_cursor_next(&merge->older);
    if (!entry->removed)
        merge->ended = !merge->visit(merge->context, hot_entry_key(entry), hot_entry_value(entry));
    else if (merge->range->mode.skipped != NULL)
        merge->ended = !merge->range->mode.skipped(merge->context, hot_entry_key(entry));
    return !merge->ended;
}

// A pair of the base: before it comes what the hot tables have before it, and instead of it what
// they have of it.
static bool visit_pair(void *context, struct slice key, struct slice value)
{
    struct merge *merge = context;
    for (const struct hot_entry *next; (next = next_of(merge)) != NULL;) {
        int order = slice_compare(hot_entry_key(next), key);
        if (order > 0)
            break;
        if (!visit_next(merge))
            return false;
        if (order == 0)
            return true;
    }
    if (slice_equal(key, merge->range->hidden))
        return true;
    merge->ended = !merge->visit(merge->context, key, value);
    return !merge->ended;
}

static bool is_before(struct slice key, struct slice end)
{
    return end.length == 0 || slice_compare(key, end) < 0;
}

// Visits the tables' remaining entries in the range that are before `end`, which may be empty.
static void visit_until(struct merge *merge, struct slice end)
{
    const struct hot_entry *next;
    while (!merge->ended && (next = next_of(merge)) != NULL &&
           is_before(hot_entry_key(next), end) && is_before(hot_entry_key(next), merge->range->end))
        (void)visit_next(merge);
}

static bool visit_damaged(void *context, struct slice key)
{
    struct merge *merge = context;
    const struct hot_range *range = merge->range;
    visit_until(merge, key);
    const struct hot_entry *next = next_of(merge);
    bool is_replaced = next != NULL && slice_equal(hot_entry_key(next), key);
    if (merge->ended || is_replaced || slice_equal(key, range->hidden))
        return !merge->ended;
    if (range->mode.damaged == NULL)
        merge->error = ERR_CORRUPT;
    merge->ended = range->mode.damaged == NULL || !range->mode.damaged(merge->context, key);
    return !merge->ended;
}

enum err hot_merge_scan(const struct hot_table *newer, const struct hot_table *older,
                        const struct store *base, const struct hot_range *range, store_visit *visit,
                        void *context)
{
    struct merge merge = {.newer = hot_table_seek(newer, range->table, range->first),
                          .older = hot_table_seek(older, range->table, range->first),
                          .range = range,
                          .visit = visit,
                          .context = context};
    const struct store_mode mode = {.limit = range->mode.limit,
                                    .damaged = visit_damaged,
                                    .avoids_disk = range->mode.avoids_disk};
    enum err error = base->ops->scan(base->self, range->table, range->first, range->end, visit_pair,
                                     &merge, &mode);
    if (error != ERR_OK)
        return error;
    visit_until(&merge, slice_of(NULL, 0));
    return merge.error;
}
