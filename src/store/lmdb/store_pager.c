#include "store/lmdb/store_pager.h"

#include "adapter/os/page_cache.h"
#include "base/ascending.h"
#include "base/check.h"
#include "store/lmdb/store_chunks.h"

#include <stdlib.h>

// The numbers of pages that are not cached.
struct window {
    uint64_t numbers[DISK_PACE_WINDOW_MAX];
    size_t count;
};

static const uint8_t *address_of(const struct store_pages *pages, uint64_t number)
{
    return pages->bytes + number * pages->page_bytes;
}

// An impossible page counts as cached, which leaves it to the cursor to report the damage.
static bool is_cached(const struct store_pages *pages, uint64_t number)
{
    return number < STORE_HEADER_PAGES || number >= pages->count ||
           page_cache_has(address_of(pages, number));
}

static void add_if_missing(struct window *window, const struct store_pages *pages, uint64_t number)
{
    bool is_repeated = window->count > 0 && window->numbers[window->count - 1] == number;
    if (!is_repeated && !is_cached(pages, number))
        window->numbers[window->count++] = number;
}

// Adjacent pages are requested together, so that they cost one I/O.
static void request(const struct store_pages *pages, struct window *window)
{
    const uint64_t *numbers = window->numbers;
    qsort(window->numbers, window->count, sizeof *numbers, ascending_compare);
    for (size_t first = 0, end = 1; first < window->count; end++) {
        if (end < window->count && numbers[end] <= numbers[end - 1] + 1)
            continue;
        page_cache_request(address_of(pages, numbers[first]),
                           (numbers[end - 1] - numbers[first] + 1) * pages->page_bytes);
        first = end;
    }
}

// The last page usually arrives last, so waiting for it first saves the other wake-ups.
static void read_window(struct store_pager *pager, const struct store_pages *pages,
                        struct window *window)
{
    uint64_t began_ns = disk_pace_now_ns();
    request(pages, window);
    for (size_t i = window->count; i-- > 0;)
        (void)*(const volatile uint8_t *)address_of(pages, window->numbers[i]);
    pager->pages_read += window->count;
    if (pager->pace != NULL)
        disk_pace_note_read(pager->pace, window->count, disk_pace_now_ns() - began_ns);
}

size_t store_pager_window(const struct store_pager *pager)
{
    return pager->pace != NULL ? disk_pace_window(pager->pace, disk_pace_now_ns())
                               : DISK_PACE_WINDOW_MAX;
}

// Returns how many entries of the page above `depth` the cursor is expected to pass. Branch pages
// are too few to be worth reading ahead.
static size_t entries_ahead(const struct store_pager *pager, const struct store_tree *tree,
                            unsigned depth)
{
    const struct store_root *root = &tree->root;
    if (depth == root->depth)
        return pager->entries;
    if (depth == 0 || depth + 1 < root->depth)
        return 0;
    return pager->entries * root->leaf_pages / root->entries + 1;
}

static void add_following(const struct store_pager *pager, const struct store_tree *tree,
                          unsigned depth, struct window *window)
{
    size_t count_max = store_pager_window(pager);
    size_t entries = entries_ahead(pager, tree, depth);
    bool skips_later_chunks = pager->only_first_chunks && depth == tree->root.depth;
    struct store_link link;
    for (unsigned distance = 1; distance < entries && window->count < count_max &&
                                store_tree_link(tree, depth - 1, distance, &link);
         distance++) {
        if (pager->end.length > 0 && slice_compare(link.key, pager->end) >= 0)
            break;
        if (!skips_later_chunks || store_chunk_key_is_first(link.key))
            add_if_missing(window, &tree->pages, link.page);
    }
}

// Branch pages and the pages of a repeated request would otherwise be checked again and again.
static bool is_cached_or_recent(struct recent_pages *recent, const struct store_pages *pages,
                                uint64_t number)
{
    enum {
        PERIOD_MS = 50,
        TIME_BITS = 24,
        ENTRIES = sizeof recent->entries / sizeof *recent->entries
    };
    struct timespec now;
    if (recent == NULL)
        return is_cached(pages, number);
    CHECK(clock_gettime(CLOCK_MONOTONIC_COARSE, &now) == 0);
    uint64_t period = ((uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000) / PERIOD_MS;
    uint64_t entry = number << TIME_BITS | period % (1 << TIME_BITS);
    if (recent->entries[number % ENTRIES] != entry && !is_cached(pages, number))
        return false;
    recent->entries[number % ENTRIES] = entry;
    return true;
}

static void before_open(void *context, const struct store_tree *tree, unsigned depth,
                        uint64_t number)
{
    struct store_pager *pager = context;
    struct window window;
    // With nothing to read ahead, a page fault does the same work without the system call.
    if ((!pager->refuses && pager->entries <= 1) ||
        is_cached_or_recent(pager->recent, &tree->pages, number))
        return;
    pager->has_refused = pager->refuses;
    if (pager->refuses)
        store_tree_fail();
    window.numbers[0] = number;
    window.count = 1;
    add_following(pager, tree, depth, &window);
    read_window(pager, &tree->pages, &window);
}

void store_pager_attach(struct store_pager *pager, struct store_tree *tree)
{
    tree->before_open = pager != NULL ? before_open : NULL;
    tree->context = pager;
}

static void read_pages_of(struct store_pager *pager, struct store_tree *tree,
                          const struct slice *keys, size_t count, bool wants_overflow)
{
    struct window window;
    window.count = 0;
    for (size_t i = 0; i < count; i++)
        add_if_missing(&window, &tree->pages, store_tree_page_of(tree, keys[i], wants_overflow));
    read_window(pager, &tree->pages, &window);
}

void store_pager_read_keys(struct store_pager *pager, struct store_tree *tree,
                           const struct slice *keys, size_t count)
{
    CHECK(count <= DISK_PACE_WINDOW_MAX);
    read_pages_of(pager, tree, keys, count, false);
    read_pages_of(pager, tree, keys, count, true);
}
