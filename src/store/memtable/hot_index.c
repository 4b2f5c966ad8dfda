#include "store/memtable/hot_index.h"

#include "adapter/os/fetch.h"
#include "base/check.h"

#include <endian.h>

// Nodes hold at least half of their places, but for those at the right edge, and those that entries
// were taken out of.
enum { PLACES = 24, HEIGHT_MAX = 16 };

// An entry, with the first bytes of its key as numbers: they decide most comparisons.
struct place {
    uint64_t head;
    uint64_t tail;
    struct hot_entry *entry;
};

struct child {
    struct hot_node *node;
};

// Of an inner node, a place has the first entry below its child, as it was when the child was made.
// That of the first child is never looked at.
struct hot_node {
    struct hot_node *next; // of a leaf: what follows it
    uint16_t count;
    struct place places[PLACES];
    struct child children[]; // of an inner node, PLACES
};

// The way from the root to where a key stands, or would: at each height a node, and which of its
// places.
struct path {
    struct hot_node *nodes[HEIGHT_MAX];
    unsigned at[HEIGHT_MAX];
};

static uint64_t number_of(struct slice key, size_t from)
{
    uint64_t number = 0;
    if (key.length >= from + sizeof number) {
        memcpy(&number, key.bytes + from, sizeof number);
        return be64toh(number);
    }
    for (size_t i = from; i < from + sizeof number; i++)
        number = number << 8 | (i < key.length ? key.bytes[i] : 0);
    return number;
}

static struct place place_of(struct slice key, struct hot_entry *entry)
{
    return (struct place){.head = number_of(key, 0), .tail = number_of(key, 8), .entry = entry};
}

static int compare(const struct place *place, const struct place *wanted, struct slice key)
{
    if (place->head != wanted->head)
        return place->head < wanted->head ? -1 : 1;
    if (place->tail != wanted->tail)
        return place->tail < wanted->tail ? -1 : 1;
    return slice_compare(hot_entry_key(place->entry), key);
}

// The first place from `from` on whose key is not less than `key`, or, with `beyond`, greater.
static unsigned search(const struct hot_node *node, unsigned from, const struct place *wanted,
                       struct slice key, bool beyond)
{
    unsigned end = node->count;
    while (from < end) {
        unsigned middle = (from + end) / 2;
        if (compare(&node->places[middle], wanted, key) < (beyond ? 1 : 0))
            from = middle + 1;
        else
            end = middle;
    }
    return from;
}

// Which child of an inner node has `key`, or would.
static unsigned find_child(const struct hot_node *node, const struct place *wanted,
                           struct slice key)
{
    return search(node, 1, wanted, key, true) - 1;
}

struct hot_descent hot_index_descent(const struct hot_index *index)
{
    return (struct hot_descent){.node = index->root, .height = index->height};
}

bool hot_index_descend(struct hot_descent *descent, struct slice key)
{
    if (descent->height == 0)
        return false;
    struct place wanted = place_of(key, NULL);
    descent->node = descent->node->children[find_child(descent->node, &wanted, key)].node;
    descent->height--;
    fetch(descent->node, sizeof *descent->node);
    return descent->height > 0;
}

static void find_path(const struct hot_index *index, struct slice key, struct path *path)
{
    struct place wanted = place_of(key, NULL);
    struct hot_node *node = index->root;
    for (unsigned height = index->height; height > 0; height--) {
        unsigned at = find_child(node, &wanted, key);
        path->nodes[height] = node;
        path->at[height] = at;
        node = node->children[at].node;
        fetch(node, sizeof *node); // so that a search in it waits for memory once
    }
    path->nodes[0] = node;
    path->at[0] = search(node, 0, &wanted, key, false);
}

// Passes over leaves that have no entry any more.
static struct hot_cursor cursor_of(const struct hot_node *leaf, unsigned at)
{
    while (leaf != NULL && at == leaf->count) {
        leaf = leaf->next;
        at = 0;
    }
    return (struct hot_cursor){.leaf = leaf, .at = at};
}

struct hot_cursor hot_index_seek(const struct hot_index *index, struct slice key)
{
    if (index->root == NULL)
        return (struct hot_cursor){0};
    struct path path;
    find_path(index, key, &path);
    return cursor_of(path.nodes[0], path.at[0]);
}

const struct hot_entry *hot_cursor_entry(const struct hot_cursor *cursor)
{
    return cursor->leaf != NULL ? cursor->leaf->places[cursor->at].entry : NULL;
}

void hot_cursor_next(struct hot_cursor *cursor)
{
    *cursor = cursor_of(cursor->leaf, cursor->at + 1);
}

// --- inserting

static struct hot_node *node_new(bool inner, hot_take *take, void *context)
{
    size_t children = inner ? PLACES : 0;
    struct hot_node *node = take(context, sizeof *node + children * sizeof node->children[0]);
    node->next = NULL;
    node->count = 0;
    return node;
}

static void open_place(struct hot_node *node, unsigned at, const struct place *place,
                       struct hot_node *child)
{
    size_t behind = node->count - at;
    memmove(node->places + at + 1, node->places + at, behind * sizeof node->places[0]);
    node->places[at] = *place;
    if (child != NULL) {
        memmove(node->children + at + 1, node->children + at, behind * sizeof node->children[0]);
        node->children[at].node = child;
    }
    node->count++;
}

// Moves the places from `kept` on to a new node, the next one.
static struct hot_node *split(struct hot_node *node, unsigned kept, bool inner, hot_take *take,
                              void *context)
{
    struct hot_node *right = node_new(inner, take, context);
    right->count = (uint16_t)(node->count - kept);
    memcpy(right->places, node->places + kept, right->count * sizeof node->places[0]);
    if (inner)
        memcpy(right->children, node->children + kept, right->count * sizeof node->children[0]);
    right->next = node->next;
    node->next = right;
    node->count = (uint16_t)kept;
    return right;
}

// A new root over the old one, which became full, and `right`.
static void grow(struct hot_index *index, const struct place *place, struct hot_node *right,
                 hot_take *take, void *context)
{
    struct hot_node *root = node_new(true, take, context);
    open_place(root, 0, &index->root->places[0], index->root);
    open_place(root, 1, place, right);
    index->root = root;
    index->height++;
    CHECK(index->height < HEIGHT_MAX);
}

static void begin(struct hot_index *index, const struct place *place, hot_take *take, void *context)
{
    index->root = node_new(false, take, context);
    open_place(index->root, 0, place, NULL);
}

void hot_index_insert(struct hot_index *index, struct hot_entry *entry, hot_take *take,
                      void *context)
{
    struct place place = place_of(hot_entry_key(entry), entry);
    struct hot_node *child = NULL;
    struct path path;
    if (index->root == NULL) {
        begin(index, &place, take, context);
        return;
    }
    find_path(index, hot_entry_key(entry), &path);
    for (unsigned height = 0; height <= index->height; height++) {
        bool inner = height > 0;
        struct hot_node *node = path.nodes[height];
        unsigned at = path.at[height] + inner;
        if (node->count < PLACES) {
            open_place(node, at, &place, child);
            return;
        }
        // What comes in order fills its nodes.
        unsigned kept = at == PLACES ? PLACES : PLACES / 2;
        struct hot_node *right = split(node, kept, inner, take, context);
        if (at > kept || kept == PLACES)
            open_place(right, at - kept, &place, child);
        else
            open_place(node, at, &place, child);
        place = right->places[0];
        place.entry->parts = true;
        child = right;
    }
    grow(index, &place, child, take, context);
}

void hot_index_remove(struct hot_index *index, struct slice key)
{
    struct path path;
    find_path(index, key, &path);
    struct hot_node *leaf = path.nodes[0];
    unsigned at = path.at[0];
    leaf->count--;
    memmove(leaf->places + at, leaf->places + at + 1, (leaf->count - at) * sizeof leaf->places[0]);
}
