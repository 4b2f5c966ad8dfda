// Damages a small LMDB tree, and reads it. No read may leave the pages or fail to end, and a search
// must never end before its key.
#include "adapter/os/page_guard.h"
#include "base/check.h"
#include "store/lmdb/store_pair.h"

enum { PAGE_BYTES = STORE_PAGE_BYTES_MIN, LEAVES = 3, PAIRS = 4, ROOT = STORE_HEADER_PAGES };
enum { PAGES = ROOT + 1 + LEAVES, NODE_BYTES = STORE_NODE_HEADER_BYTES + 2 + STORE_SUM_BYTES };

static uint8_t file[PAGES * PAGE_BYTES];

// Writes a page whose keys are {leaf, pair}, and whose values are empty.
static void write_page(size_t number)
{
    uint8_t *page = file + number * PAGE_BYTES;
    bool is_leaf = number != ROOT;
    struct store_page_header header = {.number = number,
                                       .kind = is_leaf ? STORE_PAGE_LEAF : STORE_PAGE_BRANCH,
                                       .free_start = sizeof header,
                                       .free_end = PAGE_BYTES};
    for (unsigned i = 0; i < (is_leaf ? PAIRS : LEAVES); i++) {
        const uint8_t key[] = {(uint8_t)(is_leaf ? number - ROOT - 1 : i),
                               (uint8_t)(is_leaf ? 2 * i : 0)};
        uint32_t size_or_child = is_leaf ? (uint32_t)STORE_SUM_BYTES : ROOT + 1 + i;
        const uint16_t flags_and_length[] = {0, sizeof key};
        size_t length = is_leaf ? NODE_BYTES : NODE_BYTES - STORE_SUM_BYTES;
        header.free_end = (uint16_t)(header.free_end - length);
        uint8_t *at = page + header.free_end;
        (void)slice_copy_to(&at, slice_of(&size_or_child, sizeof size_or_child));
        (void)slice_copy_to(&at, slice_of(flags_and_length, sizeof flags_and_length));
        struct slice name = slice_copy_to(&at, slice_of(key, sizeof key));
        if (is_leaf)
            store_sum_seal(STORE_RECORDS, name, slice_of(NULL, 0), at);
        memcpy(page + header.free_start, &header.free_end, sizeof header.free_end);
        header.free_start = (uint16_t)(header.free_start + sizeof header.free_end);
    }
    memcpy(page, &header, sizeof header);
}

static void read_from(void *context)
{
    const struct slice *key = context;
    struct store_tree tree;
    struct store_place place;
    store_tree_init(&tree, (struct store_pages){file, PAGE_BYTES, PAGES},
                    (struct store_root){.depth = 2, .entries = 1, .page = ROOT});
    store_pair_seek(&tree, STORE_RECORDS, *key, &place);
    CHECK(place.pair.state == PAIR_NONE || slice_compare(place.pair.name, *key) >= 0);
    for (size_t steps = 0; place.pair.state != PAIR_NONE; steps++) {
        CHECK(steps < sizeof file);
        (void)store_pair_is_unidentified(&place.pair, STORE_RECORDS);
        store_pair_step(&tree, STORE_RECORDS, 1, &place.pair);
    }
}

// The input is a key of two bytes, followed by changes of three bytes: page, position and mask.
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice key = slice_of(bytes, length < 2 ? length : 2);
    bool is_damaged = false;
    memset(file, 0, sizeof file);
    for (size_t number = ROOT; number < PAGES; number++)
        write_page(number);
    for (size_t i = key.length; i + 3 <= length; i += 3) {
        // Only the two ends of a page are in use.
        size_t offset = (size_t)(PAGE_BYTES + bytes[i + 1] - UINT8_MAX / 2) % PAGE_BYTES;
        file[(size_t)(bytes[i] % PAGES) * PAGE_BYTES + offset] ^= bytes[i + 2];
        is_damaged = true;
    }
    CHECK(page_guard_run(read_from, &key) || is_damaged);
    return 0;
}
