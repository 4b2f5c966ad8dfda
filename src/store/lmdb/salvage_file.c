#include "store/lmdb/salvage_file.h"

#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "store/lmdb/store_env.h"
#include "store/lmdb/store_header.h"
#include "store/lmdb/store_pair.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

// LMDB does not write the free pages at the end of its file.
enum { UNWRITTEN_PAGES_MAX = 256, LMDB_KEY_BYTES_MAX = 511 };

// A leaf that the search of the whole file has found.
struct leaf {
    size_t page;
    struct slice first; // its first key, in the mapped file
};

struct table_state {
    bool has_root;
    struct store_root root;
    struct buf leaves; // an array of struct leaf, in key order
};

struct salvage_file {
    struct progress_hook *progress;
    void *mapping;
    struct store_pages pages;
    struct store_header header;
    bool is_current;
    bool has_searched;
    bool *is_free; // by page number
    struct table_state tables[STORE_ENV_TABLES];
    struct buf value; // of the last get
};

// A position in one table. The functions that take it as `context` run in page_guard_run.
struct walk {
    struct salvage_file *file;
    int table;
    size_t page;
    struct slice key;
    // where the range of the leaf, or of the damage, ends; empty at the table's end
    struct slice end;
    bool has_gap; // the leaf's range may include that of a lost leaf
    struct store_tree tree;
    unsigned index;
    struct store_pair pair;
    enum err error;
    struct buf *value;
    uint8_t name_bytes[LMDB_KEY_BYTES_MAX];
    uint8_t end_bytes[LMDB_KEY_BYTES_MAX];
};

// --- opening

static void check_lists(void *context)
{
    struct salvage_file *file = context;
    store_header_check(file->pages, SIZE_MAX);
    store_header_find_free(file->pages, &file->header, file->is_free);
}

static void read_root(void *context)
{
    struct walk *walk = context;
    struct salvage_file *file = walk->file;
    struct store_root root =
        store_header_find_table(file->pages, &file->header, store_env_table_name(walk->table));
    store_tree_init(&walk->tree, file->pages, root);
    file->tables[walk->table].root = root;
}

static void map_file(struct salvage_file *file, int fd)
{
    struct stat status;
    if (fstat(fd, &status) != 0 || store_header_read(fd, &file->header) != MDB_SUCCESS)
        return;
    size_t page_bytes = file->header.free_list.page_bytes;
    size_t count = (size_t)status.st_size / page_bytes + UNWRITTEN_PAGES_MAX;
    count = file->header.last_page < count ? file->header.last_page + 1 : count;
    void *mapping = mmap(NULL, count * page_bytes, PROT_READ, MAP_SHARED, fd, 0);
    if (mapping == MAP_FAILED)
        return;
    file->mapping = mapping;
    file->pages = (struct store_pages){.bytes = mapping, .page_bytes = page_bytes, .count = count};
    file->is_free = memory_zeroed(count, sizeof *file->is_free);
    file->is_current = count >= STORE_HEADER_PAGES && page_guard_run(check_lists, file);
    for (struct walk walk = {.file = file}; walk.table < STORE_ENV_TABLES; walk.table++) {
        file->tables[walk.table].has_root = page_guard_run(read_root, &walk);
        file->is_current &= file->tables[walk.table].has_root;
    }
}

struct salvage_file *salvage_file_open(int directory_fd, struct progress_hook *progress)
{
    struct salvage_file *file = memory_zeroed(1, sizeof *file);
    file->progress = progress;
    buf_init(&file->value, STORE_VALUE_BYTES_MAX);
    page_guard_install();
    int fd = openat(directory_fd, STORE_DATA_FILE, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        map_file(file, fd);
        close(fd);
    }
    for (int table = 0; table < STORE_ENV_TABLES; table++)
        buf_init(&file->tables[table].leaves, (file->pages.count + 1) * sizeof(struct leaf));
    return file;
}

void salvage_file_close(struct salvage_file *file)
{
    if (file->mapping != NULL)
        munmap(file->mapping, file->pages.count * file->pages.page_bytes);
    for (int table = 0; table < STORE_ENV_TABLES; table++)
        buf_release(&file->tables[table].leaves);
    buf_release(&file->value);
    free(file->is_free);
    free(file);
}

bool salvage_file_is_current(const struct salvage_file *file)
{
    return file->is_current;
}

// --- leaves without a parent

// A checksum covers its table. Chunks have none, and neither have the entries of the list of free
// pages, whose keys are numbers.
static int table_of_leaf(struct store_tree *tree)
{
    struct slice key = store_tree_key(tree, 0);
    struct slice sealed = store_tree_value(tree, 0);
    struct slice value;
    struct store_head head;
    for (enum store_table table = 0; table < STORE_TABLE_COUNT; table++)
        if (store_sum_open(table, key, sealed, &value) == ERR_OK ||
            store_head_open(table, key, sealed, &head))
            return (int)table;
    store_require(key.length > sizeof(size_t));
    return STORE_ENV_PIECES;
}

static void collect_leaf(void *context)
{
    struct walk *walk = context;
    store_tree_init_leaf(&walk->tree, walk->file->pages, walk->page);
    store_require(store_tree_check_leaf(&walk->tree));
    const struct leaf leaf = {walk->page, store_tree_key(&walk->tree, 0)};
    buf_append(&walk->file->tables[table_of_leaf(&walk->tree)].leaves, &leaf, sizeof leaf);
}

static int compare_leaves(const void *left, const void *right)
{
    return slice_compare(((const struct leaf *)left)->first, ((const struct leaf *)right)->first);
}

static void sort_leaves(void *context)
{
    struct buf *leaves = context;
    if (leaves->length > 0)
        qsort(leaves->bytes, leaves->length / sizeof(struct leaf), sizeof(struct leaf),
              compare_leaves);
}

// A free page can be an earlier version of a leaf.
static void search_file(struct salvage_file *file)
{
    if (file->has_searched || !file->is_current)
        return;
    file->has_searched = true;
    for (struct walk walk = {.file = file}; walk.page < file->pages.count; walk.page++) {
        progress_count(file->progress);
        if (!file->is_free[walk.page])
            (void)!page_guard_run(collect_leaf, &walk);
    }
    for (int table = 0; table < STORE_ENV_TABLES; table++)
        if (!page_guard_run(sort_leaves, &file->tables[table].leaves))
            buf_clear(&file->tables[table].leaves);
}

static bool is_below(struct slice key, struct slice end)
{
    return end.length == 0 || slice_compare(key, end) < 0;
}

static void seek_found_leaf(void *context)
{
    struct walk *walk = context;
    const struct table_state *table = &walk->file->tables[walk->table];
    const struct leaf *leaves = (const void *)table->leaves.bytes;
    size_t count = table->leaves.length / sizeof *leaves;
    size_t next = 1;
    store_require(count > 0);
    for (size_t high = count; next < high;) {
        size_t middle = (next + high) / 2;
        if (slice_compare(leaves[middle].first, walk->key) <= 0)
            next = middle + 1;
        else
            high = middle;
    }
    if (next < count && is_below(leaves[next].first, walk->end))
        walk->end = leaves[next].first;
    walk->has_gap = count != table->root.leaf_pages;
    store_tree_init_leaf(&walk->tree, walk->file->pages, leaves[next - 1].page);
}

// --- finding pairs

static void seek_from_root(void *context)
{
    struct walk *walk = context;
    store_tree_init(&walk->tree, walk->file->pages, walk->file->tables[walk->table].root);
    store_tree_seek_checked(&walk->tree, walk->key, &walk->end);
    (void)store_pair_check_leaf(&walk->tree, walk->table);
}

// Returns false if no readable leaf covers the key. Sets `end` in either case.
static bool seek_leaf(struct walk *walk)
{
    const struct table_state *table = &walk->file->tables[walk->table];
    progress_count(walk->file->progress);
    walk->end = slice_of(NULL, 0);
    walk->has_gap = !table->has_root;
    if (table->root.depth == 0)
        return false;
    if (page_guard_run(seek_from_root, walk))
        return true;
    bool is_leaf_damaged =
        table->root.depth == 1 || walk->tree.path[table->root.depth - 2].state == PAGE_ORDERED;
    if (!is_leaf_damaged) {
        search_file(walk->file);
        if (page_guard_run(seek_found_leaf, walk))
            return true;
    }
    walk->has_gap = true;
    return false;
}

// Appends the value of entry `index`, unless it is in chunks. The name is set even if an overflow
// page is unreadable.
static void read_pair(void *context)
{
    struct walk *walk = context;
    walk->pair.name = slice_of(NULL, 0);
    store_pair_read(&walk->tree, walk->table, walk->index, &walk->pair);
    struct slice value = store_tree_value(&walk->tree, walk->index);
    if (walk->pair.state == PAIR_HEAD)
        return;
    store_require(walk->table == STORE_ENV_PIECES ||
                  store_sum_open((enum store_table)walk->table, walk->pair.name, value, &value) ==
                      ERR_OK);
    buf_append_slice(walk->value, value);
    store_require(!walk->value->overflown);
}

// Sets `index` to the key's entry. Any damaged pair of the leaf may be a key that is not found.
static void find_entry(void *context)
{
    struct walk *walk = context;
    unsigned count = store_tree_leaf(&walk->tree)->count;
    walk->error = ERR_OK;
    for (walk->index = 0; walk->index < count; walk->index++)
        if (slice_equal(store_tree_key(&walk->tree, walk->index), walk->key))
            return;
    walk->error = walk->has_gap ? ERR_CORRUPT : ERR_NOT_FOUND;
    for (walk->index = 0; walk->index < count; walk->index++) {
        store_pair_read(&walk->tree, walk->table, walk->index, &walk->pair);
        if (slice_equal(walk->pair.name, walk->key)) {
            walk->error = ERR_OK;
            return;
        }
        if (walk->pair.state == PAIR_DAMAGED)
            walk->error = ERR_CORRUPT;
    }
}

static enum err look_up(struct walk *walk)
{
    if (!seek_leaf(walk))
        return walk->has_gap ? ERR_CORRUPT : ERR_NOT_FOUND;
    if (!page_guard_run(find_entry, walk))
        return ERR_CORRUPT;
    if (walk->error != ERR_OK)
        return walk->error;
    return page_guard_run(read_pair, walk) && slice_equal(walk->pair.name, walk->key) ? ERR_OK
                                                                                      : ERR_CORRUPT;
}

// Completes the value of the pair that was read last, and returns whether it is intact.
static bool read_chunks(const struct walk *walk, struct slice name)
{
    if (walk->pair.state != PAIR_HEAD)
        return true;
    enum store_table table = (enum store_table)walk->table;
    struct walk chunks = {.file = walk->file, .table = STORE_ENV_PIECES, .value = walk->value};
    for (uint32_t number = 0; number < store_chunks_count(walk->pair.head.length); number++) {
        struct store_chunk_key key = store_chunk_key_of(table, name, number);
        chunks.key = slice_of(key.bytes, key.length);
        if (look_up(&chunks) != ERR_OK)
            return false;
    }
    struct store_head found = store_head_of(table, name, buf_slice(walk->value));
    return found.length == walk->pair.head.length && found.sum == walk->pair.head.sum;
}

enum err salvage_file_get(struct salvage_file *file, enum store_table table, struct slice key,
                          struct slice *out)
{
    struct walk walk = {.file = file, .table = (int)table, .key = key, .value = &file->value};
    buf_clear(&file->value);
    enum err error = look_up(&walk);
    if (error == ERR_OK && !read_chunks(&walk, key))
        error = ERR_CORRUPT;
    *out = error == ERR_OK ? buf_slice(&file->value) : slice_of(NULL, 0);
    return error;
}

// --- scanning

static void copy_name(void *context)
{
    struct walk *walk = context;
    uint8_t *at = walk->name_bytes;
    store_require(walk->pair.name.length > 0 && walk->pair.name.length <= STORE_KEY_BYTES_MAX);
    walk->pair.name = slice_copy_to(&at, walk->pair.name);
}

static void copy_end(void *context)
{
    struct walk *walk = context;
    uint8_t *at = walk->end_bytes;
    walk->end = slice_copy_to(&at, walk->end);
}

static void visit_leaf(struct walk *walk, struct slice end, salvage_visit *visit, void *context)
{
    for (walk->index = 0; walk->index < store_tree_leaf(&walk->tree)->count; walk->index++) {
        buf_clear(walk->value);
        bool is_intact = page_guard_run(read_pair, walk);
        if (!page_guard_run(copy_name, walk)) {
            walk->has_gap = true;
            continue;
        }
        struct slice name = walk->pair.name;
        if (slice_compare(name, walk->key) < 0 || !is_below(name, walk->end) ||
            !is_below(name, end)) {
            // A damaged key may have moved the pair out of the range.
            walk->has_gap |= walk->pair.state == PAIR_DAMAGED;
            continue;
        }
        is_intact = is_intact && read_chunks(walk, name);
        struct slice value = buf_slice(walk->value);
        visit(context, name, is_intact ? &value : NULL);
    }
}

bool salvage_file_scan(struct salvage_file *file, enum store_table table, struct slice first,
                       struct slice end, salvage_visit *visit, void *context)
{
    uint8_t key_bytes[LMDB_KEY_BYTES_MAX];
    struct buf value;
    struct walk walk = {.file = file, .table = (int)table, .key = first, .value = &value};
    bool is_complete = true;
    buf_init(&value, STORE_VALUE_BYTES_MAX);
    do {
        bool has_leaf = seek_leaf(&walk);
        if (!page_guard_run(copy_end, &walk)) {
            is_complete = false;
            break;
        }
        if (has_leaf)
            visit_leaf(&walk, end, visit, context);
        is_complete &= !walk.has_gap;
        uint8_t *at = key_bytes;
        walk.key = slice_copy_to(&at, walk.end);
    } while (walk.key.length > 0 && is_below(walk.key, end));
    buf_release(&value);
    return is_complete;
}
