#include "memory_disk.h"

#include "base/check.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 64 };

void memory_disk_init(struct memory_disk *disk)
{
    *disk = (struct memory_disk){.batch = 1};
}

static void release_pairs(struct disk_pair *pairs, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(pairs[i].bytes);
}

void memory_disk_release(struct memory_disk *disk)
{
    release_pairs(disk->pairs, disk->pair_count);
    release_pairs(disk->queue, disk->queue_count);
    free(disk->pairs);
    free(disk->queue);
    free(disk->lent);
    memory_disk_init(disk);
}

static int compare(const struct disk_pair *pair, enum store_table table, struct slice key)
{
    if (pair->table != table)
        return pair->table < table ? -1 : 1;
    return slice_compare(disk_pair_key(pair), key);
}

// The position of the first pair that is not below (table, key).
static size_t position_of(const struct memory_disk *disk, enum store_table table, struct slice key)
{
    size_t low = 0;
    size_t high = disk->pair_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(&disk->pairs[middle], table, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct disk_pair *memory_disk_find(const struct memory_disk *disk, enum store_table table,
                                   struct slice key)
{
    size_t at = position_of(disk, table, key);
    bool there = at < disk->pair_count && compare(&disk->pairs[at], table, key) == 0;
    return there ? &disk->pairs[at] : NULL;
}

static void end_loan(struct memory_disk *disk)
{
    free(disk->lent);
    disk->lent = NULL;
}

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    struct memory_disk *disk = self;
    const struct disk_pair *pair = memory_disk_find(disk, table, key);
    (void)mode;
    CHECK(!disk->visiting);
    end_loan(disk);
    disk->gets++;
    *out = slice_of(NULL, 0);
    if (pair == NULL)
        return ERR_NOT_FOUND;
    if (pair == disk->damaged || pair->is_corrupt)
        return ERR_CORRUPT;
    *out = disk_pair_value(pair);
    if (out->length > 0)
        disk->lent = memory_copy(out->bytes, out->length);
    out->bytes = disk->lent;
    return ERR_OK;
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct memory_disk *disk = self;
    enum err error = ERR_OK;
    CHECK(!disk->visiting);
    end_loan(disk);
    disk->visiting = true;
    for (size_t i = position_of(disk, table, first); i < disk->pair_count; i++) {
        const struct disk_pair *pair = &disk->pairs[i];
        struct slice key = disk_pair_key(pair);
        if (pair->table != table || (end.length > 0 && slice_compare(key, end) >= 0))
            break;
        if (pair->is_corrupt && mode->damaged != NULL) {
            if (mode->damaged(context, key))
                continue;
            break;
        }
        disk->visits++;
        if (pair == disk->damaged || pair->is_corrupt)
            error = ERR_CORRUPT;
        if (error != ERR_OK || !visit(context, key, disk_pair_value(pair)))
            break;
    }
    disk->visiting = false;
    return error;
}

static enum store_room room(void *self)
{
    const struct memory_disk *disk = self;
    return disk->is_full ? STORE_ROOM_LOW : STORE_ROOM_PLENTY;
}

static uint64_t headroom(void *self)
{
    return ((const struct memory_disk *)self)->lacks_headroom ? 0 : UINT64_MAX;
}

struct store memory_disk_reader(struct memory_disk *disk)
{
    static const struct store_ops ops = {
        .get = get, .scan = scan, .room = room, .headroom = headroom};
    return (struct store){.ops = &ops, .self = disk};
}

static struct disk_pair pair_of(enum store_table table, struct slice key, struct slice value)
{
    struct disk_pair pair = {.table = table,
                             .key_length = key.length,
                             .value_length = value.length,
                             .bytes = memory_new(key.length + value.length)};
    uint8_t *at = pair.bytes;
    slice_copy_to(&at, key);
    slice_copy_to(&at, value);
    return pair;
}

static void grow(struct disk_pair **pairs, size_t count, size_t *capacity)
{
    if (count < *capacity)
        return;
    *capacity = *capacity > 0 ? *capacity * 2 : CAPACITY_FIRST;
    *pairs = memory_resize(*pairs, *capacity * sizeof **pairs);
}

void memory_disk_queue(struct memory_disk *disk, enum store_table table, bool remove,
                       struct slice key, struct slice value)
{
    CHECK(!disk->visiting);
    CHECK(key.length >= 1 && key.length <= STORE_KEY_BYTES_MAX);
    grow(&disk->queue, disk->queue_count, &disk->queue_capacity);
    struct disk_pair *pair = &disk->queue[disk->queue_count++];
    *pair = pair_of(table, key, remove ? slice_of(NULL, 0) : value);
    pair->batch = disk->batch;
    pair->remove = remove;
    disk->queue_bytes += remove ? 0 : key.length + value.length;
}

uint32_t memory_disk_commit(struct memory_disk *disk)
{
    return disk->batch++;
}

// Makes room at `at`.
static void open_gap(struct memory_disk *disk, size_t at)
{
    grow(&disk->pairs, disk->pair_count, &disk->pair_capacity);
    memmove(disk->pairs + at + 1, disk->pairs + at, (disk->pair_count - at) * sizeof *disk->pairs);
    disk->pair_count++;
}

static void close_gap(struct memory_disk *disk, size_t at)
{
    disk->pair_count--;
    memmove(disk->pairs + at, disk->pairs + at + 1, (disk->pair_count - at) * sizeof *disk->pairs);
}

// Takes the pair's bytes over.
static void apply(struct memory_disk *disk, struct disk_pair pair)
{
    size_t at = position_of(disk, pair.table, disk_pair_key(&pair));
    bool there =
        at < disk->pair_count && compare(&disk->pairs[at], pair.table, disk_pair_key(&pair)) == 0;
    disk->bytes += pair.remove ? 0 : pair.key_length + pair.value_length;
    if (there) {
        disk->bytes -= disk->pairs[at].key_length + disk->pairs[at].value_length;
        free(disk->pairs[at].bytes);
    } else if (!pair.remove) {
        open_gap(disk, at);
    }
    if (!pair.remove) {
        disk->pairs[at] = pair;
        return;
    }
    free(pair.bytes);
    if (there)
        close_gap(disk, at);
}

void memory_disk_apply(struct memory_disk *disk, size_t most)
{
    size_t count = most < disk->queue_count ? most : disk->queue_count;
    for (size_t i = 0; i < count; i++) {
        const struct disk_pair *pair = &disk->queue[i];
        disk->queue_bytes -= pair->remove ? 0 : pair->key_length + pair->value_length;
        apply(disk, *pair);
    }
    disk->queue_count -= count;
    if (disk->queue_count > 0)
        memmove(disk->queue, disk->queue + count, disk->queue_count * sizeof *disk->queue);
}

void memory_disk_sync(struct memory_disk *disk, uint32_t batch)
{
    size_t count = 0;
    while (count < disk->queue_count && disk->queue[count].batch <= batch)
        count++;
    memory_disk_apply(disk, count);
}

void memory_disk_lose(struct memory_disk *disk)
{
    release_pairs(disk->queue, disk->queue_count);
    disk->queue_count = 0;
    disk->queue_bytes = 0;
}

void memory_disk_copy(struct memory_disk *to, const struct memory_disk *from)
{
    memory_disk_release(to);
    for (size_t i = 0; i < from->pair_count; i++)
        memory_disk_put(to, from->pairs[i].table, disk_pair_key(&from->pairs[i]),
                        disk_pair_value(&from->pairs[i]));
}

bool memory_disk_equal(const struct memory_disk *a, const struct memory_disk *b)
{
    if (a->pair_count != b->pair_count)
        return false;
    for (size_t i = 0; i < a->pair_count; i++) {
        const struct disk_pair *left = &a->pairs[i];
        const struct disk_pair *right = &b->pairs[i];
        if (left->table != right->table ||
            !slice_equal(disk_pair_key(left), disk_pair_key(right)) ||
            !slice_equal(disk_pair_value(left), disk_pair_value(right)))
            return false;
    }
    return true;
}

size_t memory_disk_count(const struct memory_disk *disk, enum store_table table)
{
    size_t count = 0;
    for (size_t i = 0; i < disk->pair_count; i++)
        count += disk->pairs[i].table == table;
    return count;
}

void memory_disk_put(struct memory_disk *disk, enum store_table table, struct slice key,
                     struct slice value)
{
    apply(disk, pair_of(table, key, value));
}

void memory_disk_remove(struct memory_disk *disk, enum store_table table, struct slice key)
{
    struct disk_pair pair = pair_of(table, key, slice_of(NULL, 0));
    pair.remove = true;
    apply(disk, pair);
}
