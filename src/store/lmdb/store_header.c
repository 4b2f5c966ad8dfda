#include "store/lmdb/store_header.h"

#include <errno.h>
#include <lmdb.h>
#include <unistd.h>

enum { NODE_IS_TABLE = 2, TREES_MAX = 64 };

// The pages that have been accounted for so far.
struct census {
    struct store_pages pages;
    size_t counted;
    size_t roots[TREES_MAX];
    size_t root_count;
};

static bool is_page_size(uint32_t bytes)
{
    return bytes >= STORE_PAGE_BYTES_MIN && bytes <= STORE_PAGE_BYTES_MAX &&
           (bytes & (bytes - 1)) == 0;
}

// A wrong transaction number would make LMDB choose the older header, and lose a transaction.
static bool choose_newer(const struct store_header headers[STORE_HEADER_PAGES],
                         struct store_header *out)
{
    size_t newer = headers[1].transaction > headers[0].transaction;
    const struct store_header *older = &headers[1 - newer];
    *out = headers[newer];
    return out->transaction % STORE_HEADER_PAGES == newer &&
           out->transaction - older->transaction == (out->transaction > 0) &&
           out->free_list.page_bytes == older->free_list.page_bytes &&
           out->last_page >= older->last_page && out->free_list.flags == MDB_INTEGERKEY &&
           out->tables.flags == 0 && out->tables.depth == (out->tables.page != SIZE_MAX);
}

int store_header_read(int fd, struct store_header *out)
{
    struct store_header headers[STORE_HEADER_PAGES];
    off_t offset = 0;
    for (int i = 0; i < STORE_HEADER_PAGES; i++) {
        ssize_t length = pread(fd, &headers[i], sizeof *headers, offset);
        if (length < 0)
            return errno;
        if ((size_t)length < sizeof *headers || !is_page_size(headers[i].free_list.page_bytes))
            return MDB_INVALID;
        offset = headers[i].free_list.page_bytes;
    }
    return choose_newer(headers, out) ? MDB_SUCCESS : MDB_INVALID;
}

int store_header_find_first_table(int fd, const struct store_header *header, size_t *out)
{
    struct {
        struct store_page_header page;
        uint16_t node_offset;
    } start = {0};
    size_t page_bytes = header->free_list.page_bytes;
    size_t page_offset = header->tables.page * page_bytes;
    if (header->tables.page > header->last_page)
        return MDB_CORRUPTED;
    if (pread(fd, &start, sizeof start, (off_t)page_offset) < 0)
        return errno;
    size_t key_offset = (size_t)start.node_offset + STORE_NODE_HEADER_BYTES;
    *out = page_offset + key_offset;
    return start.page.kind == STORE_PAGE_LEAF && key_offset < page_bytes ? MDB_SUCCESS
                                                                         : MDB_CORRUPTED;
}

struct store_root store_header_root_of(struct slice entry)
{
    struct store_root root;
    store_require(entry.length == sizeof root);
    memcpy(&root, entry.bytes, sizeof root);
    store_require(root.flags == 0);
    return root;
}

static void count_pages(struct census *census, size_t count)
{
    store_require(count <= census->pages.count - census->counted);
    census->counted += count;
}

static void count_tree(struct census *census, struct store_root root)
{
    count_pages(census, root.branch_pages);
    count_pages(census, root.leaf_pages);
    count_pages(census, root.overflow_pages);
    store_require(root.entries <=
                  root.leaf_pages * (census->pages.page_bytes / STORE_NODE_HEADER_BYTES));
    store_require(census->root_count < TREES_MAX);
    if (root.depth == 0)
        return;
    for (size_t i = 0; i < census->root_count; i++)
        store_require(root.page != census->roots[i]);
    census->roots[census->root_count++] = root.page;
}

static void check_header_tables(struct census *census, struct store_root root)
{
    struct store_tree tree;
    store_tree_init(&tree, census->pages, root);
    tree.node_flags = NODE_IS_TABLE;
    if (!store_tree_seek_last(&tree))
        return;
    store_require(store_tree_check_leaf(&tree));
    for (unsigned i = 0; i < store_tree_leaf(&tree)->count; i++)
        count_tree(census, store_header_root_of(store_tree_value(&tree, i)));
}

static size_t number_at(struct slice numbers, size_t index)
{
    size_t number;
    store_require(index < numbers.length / sizeof number);
    memcpy(&number, numbers.bytes + index * sizeof number, sizeof number);
    return number;
}

// An entry of the free list has a count, and that many page numbers in descending order. A root
// among them shows that the list of tables or the free list is out of date.
static void check_free_pages(struct census *census, struct slice entry)
{
    size_t count = number_at(entry, 0);
    size_t previous = census->pages.count;
    count_pages(census, count);
    for (size_t i = 1; i <= count; i++) {
        size_t page = number_at(entry, i);
        store_require(page >= STORE_HEADER_PAGES && page < previous);
        for (size_t j = 0; j < census->root_count; j++)
            store_require(page != census->roots[j]);
        previous = page;
    }
}

// The keys are the transactions that freed the pages. Every transaction frees at least one.
static void check_free_list(struct census *census, const struct store_header *header,
                            size_t pages_max)
{
    struct store_tree tree;
    size_t used = census->counted;
    size_t previous = 0;
    store_tree_init(&tree, census->pages, header->free_list);
    if (!store_tree_seek_last(&tree))
        return;
    const struct store_level *leaf = store_tree_leaf(&tree);
    store_require(number_at(store_tree_key(&tree, leaf->index), 0) == header->transaction);
    (void)store_tree_seek(&tree, slice_of(NULL, 0));
    store_tree_check_path(&tree);
    do {
        size_t transaction = number_at(store_tree_key(&tree, leaf->index), 0);
        store_require(transaction > previous);
        previous = transaction;
        check_free_pages(census, store_tree_value(&tree, leaf->index));
    } while (census->counted - used < pages_max && store_tree_step(&tree, 1));
    (void)store_tree_step_page(&tree, tree.root.depth - 1u, 1); // LMDB may merge it with this leaf
}

void store_header_check(struct store_pages file, size_t free_pages_max)
{
    struct store_header headers[STORE_HEADER_PAGES];
    struct store_header header;
    struct census census = {.pages = file};
    for (size_t i = 0; i < STORE_HEADER_PAGES; i++)
        memcpy(&headers[i], file.bytes + i * file.page_bytes, sizeof *headers);
    store_require(choose_newer(headers, &header) && header.last_page < file.count);
    census.pages.count = header.last_page + 1;
    count_pages(&census, STORE_HEADER_PAGES);
    count_tree(&census, header.free_list);
    count_tree(&census, header.tables);
    check_header_tables(&census, header.tables);
    check_free_list(&census, &header, free_pages_max);
}

struct store_root store_header_find_table(struct store_pages file,
                                          const struct store_header *header, struct slice name)
{
    struct store_tree tree;
    store_tree_init(&tree, file, header->tables);
    tree.node_flags = NODE_IS_TABLE;
    store_require(store_tree_seek(&tree, name));
    const struct store_level *leaf = store_tree_leaf(&tree);
    store_require(leaf->index < leaf->count &&
                  slice_equal(store_tree_key(&tree, leaf->index), name));
    return store_header_root_of(store_tree_value(&tree, leaf->index));
}

void store_header_find_free(struct store_pages file, const struct store_header *header, bool *out)
{
    struct store_tree tree;
    store_tree_init(&tree, file, header->free_list);
    for (bool has_entry = store_tree_seek_last(&tree); has_entry;
         has_entry = store_tree_step(&tree, -1)) {
        struct slice entry = store_tree_value(&tree, store_tree_leaf(&tree)->index);
        for (size_t i = number_at(entry, 0); i > 0; i--) {
            size_t page = number_at(entry, i);
            store_require(page < file.count);
            out[page] = true;
        }
    }
}
