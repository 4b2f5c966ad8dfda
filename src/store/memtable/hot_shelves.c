#include "store/memtable/hot_shelves.h"

#include "base/check.h"

// What is taken has gathered longest, and so has twice the usual size where keys are written at
// random.
enum { FAR_MORE = 4, FAR_LESS = 4, FIRST_SHARE = 4 };

void hot_shelves_init(struct hot_shelves *shelves, uint64_t seed, uint64_t stored)
{
    *shelves = (struct hot_shelves){.count = 1};
    shelves->shelves[0].stored = stored;
    hot_table_init(&shelves->shelves[0].table, seed);
}

void hot_shelves_release(struct hot_shelves *shelves)
{
    for (unsigned i = 0; i < shelves->count; i++)
        hot_table_clear(&shelves->shelves[i].table);
}

// Whether `shelf` begins behind `key`.
static bool begins_behind(const struct hot_shelf *shelf, enum store_table table, struct slice key)
{
    if (shelf->first_table != table)
        return shelf->first_table > table;
    return slice_compare(slice_of(shelf->first_key, shelf->first_length), key) > 0;
}

static unsigned place_of(const struct hot_shelves *shelves, enum store_table table,
                         struct slice key)
{
    unsigned from = 0;
    unsigned end = shelves->count;
    while (end - from > 1) {
        unsigned middle = (from + end) / 2;
        if (begins_behind(&shelves->shelves[middle], table, key))
            end = middle;
        else
            from = middle;
    }
    return from;
}

struct hot_shelf *hot_shelves_find(struct hot_shelves *shelves, enum store_table table,
                                   struct slice key)
{
    return &shelves->shelves[place_of(shelves, table, key)];
}

struct slice hot_shelves_end(const struct hot_shelves *shelves, const struct hot_shelf *shelf,
                             enum store_table table)
{
    const struct hot_shelf *next = shelf + 1;
    if (next == shelves->shelves + shelves->count || next->first_table != table)
        return slice_of(NULL, 0);
    return slice_of(next->first_key, next->first_length);
}

// Takes `table` out of the sums, or into them again.
static void leave_out(struct hot_shelves *shelves, const struct hot_table *table)
{
    shelves->bytes -= table->bytes;
    store_load_part(&shelves->load, &table->load);
}

static void count_in(struct hot_shelves *shelves, const struct hot_table *table)
{
    shelves->bytes += table->bytes;
    store_load_join(&shelves->load, &table->load);
}

void hot_shelves_apply(struct hot_shelves *shelves, struct hot_shelf *shelf,
                       const struct store_op *op, uint64_t hash)
{
    leave_out(shelves, &shelf->table);
    hot_table_apply(&shelf->table, op, hash);
    count_in(shelves, &shelf->table);
}

void hot_shelves_forget(struct hot_shelves *shelves, struct hot_shelf *shelf,
                        enum store_table table, struct slice key, uint64_t hash)
{
    leave_out(shelves, &shelf->table);
    hot_table_forget(&shelf->table, table, key, hash);
    count_in(shelves, &shelf->table);
}

void hot_shelves_order(struct hot_shelves *shelves, struct hot_shelf *shelf)
{
    leave_out(shelves, &shelf->table);
    hot_table_order(&shelf->table);
    count_in(shelves, &shelf->table);
}

uint64_t hot_shelves_stored(const struct hot_shelves *shelves)
{
    uint64_t stored = UINT64_MAX;
    for (unsigned i = 0; i < shelves->count; i++)
        if (shelves->shelves[i].stored < stored)
            stored = shelves->shelves[i].stored;
    return stored;
}

unsigned hot_shelves_left(const struct hot_shelves *shelves, uint64_t last)
{
    unsigned left = 0;
    for (unsigned i = 0; i < shelves->count; i++)
        left += shelves->shelves[i].stored < last ? 1 : 0;
    return left;
}

// --- noted

void hot_shelves_append(const struct hot_shelves *shelves, struct buf *out)
{
    for (unsigned i = 0; i < shelves->count; i++) {
        const struct hot_shelf *shelf = &shelves->shelves[i];
        buf_append_u64_be(out, shelf->stored);
        buf_append_u8(out, (uint8_t)shelf->first_table);
        buf_append_counted(out, slice_of(shelf->first_key, shelf->first_length));
    }
    if (out->overflown)
        buf_clear(out);
}

void hot_shelves_resume(struct hot_shelves *shelves, struct slice bytes, uint64_t stored)
{
    uint64_t seed = shelves->shelves[0].table.seed;
    struct cursor in = cursor_of(bytes);
    unsigned count = 0;
    for (; cursor_left(&in) > 0 && count < HOT_SHELVES_MAX; count++) {
        struct hot_shelf *shelf = &shelves->shelves[count];
        shelf->stored = cursor_u64_be(&in);
        shelf->first_table = (enum store_table)cursor_u8(&in);
        struct slice key = cursor_counted(&in);
        if (in.failed || key.length > sizeof shelf->first_key || shelf->stored < stored ||
            (count == 0) != (key.length == 0)) {
            hot_shelves_init(shelves, seed, stored);
            return;
        }
        shelf->first_length = (uint16_t)key.length;
        if (key.length > 0)
            memcpy(shelf->first_key, key.bytes, key.length);
        hot_table_init(&shelf->table, seed);
    }
    if (count == 0 || cursor_left(&in) > 0)
        hot_shelves_init(shelves, seed, stored);
    else
        shelves->count = count;
}

// --- taking

static void open_places(struct hot_shelves *shelves, unsigned at, unsigned count)
{
    memmove(shelves->shelves + at + count, shelves->shelves + at,
            (shelves->count - at) * sizeof shelves->shelves[0]);
    shelves->count += count;
}

// The shelf at `at`, which is empty, is parted into `parts` by what it had: `taken`, most of whose
// keys are in one of the store's tables.
static void cut(struct hot_shelves *shelves, unsigned at, size_t parts,
                const struct hot_table *taken)
{
    enum store_table most = STORE_RECORDS;
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++)
        if (taken->names[i].count > taken->names[most].count)
            most = (enum store_table)i;
    size_t keys = taken->names[most].count;
    if (parts > HOT_SHELVES_MAX + 1 - shelves->count)
        parts = HOT_SHELVES_MAX + 1 - shelves->count;
    if (parts > keys)
        parts = keys;
    if (parts < 2)
        return;
    open_places(shelves, at + 1, (unsigned)parts - 1);
    struct hot_cursor cursor = hot_table_seek(taken, most, slice_of(NULL, 0));
    size_t passed = 0;
    for (size_t i = 1; i < parts; i++) {
        struct hot_shelf *shelf = &shelves->shelves[at + i];
        for (; passed < i * keys / parts; passed++)
            hot_cursor_next(&cursor);
        struct slice key = hot_entry_key(hot_cursor_entry(&cursor));
        shelf->stored = shelves->shelves[at].stored;
        shelf->first_table = most;
        shelf->first_length = (uint16_t)key.length;
        memcpy(shelf->first_key, key.bytes, key.length);
        hot_table_init(&shelf->table, taken->seed);
    }
}

// The shelf at `at`, which is empty, goes to the one before it, or the first one to the next. While
// a log is read back that one may be ahead of it.
static void drop(struct hot_shelves *shelves, unsigned at)
{
    struct hot_shelf *shelf = &shelves->shelves[at];
    struct hot_shelf *heir = at == 0 ? shelf + 1 : shelf - 1;
    if (heir->stored > shelf->stored)
        heir->stored = shelf->stored;
    if (at == 0) {
        shelf[1].first_table = STORE_RECORDS;
        shelf[1].first_length = 0;
    }
    shelves->count--;
    memmove(shelf, shelf + 1, (shelves->count - at) * sizeof *shelf);
}

bool hot_shelves_want_cut(const struct hot_shelves *shelves, size_t usual_bytes)
{
    return shelves->count == 1 && shelves->bytes >= usual_bytes / FIRST_SHARE;
}

// The next shelf that has anything, if one has. What is empty is as good as stored, and goes if
// that `tells` that no keys come there.
static unsigned choose(struct hot_shelves *shelves, uint64_t last, bool tells)
{
    unsigned at = shelves->next;
    for (unsigned i = 0; i < shelves->count; i++)
        if (shelves->shelves[i].table.bytes == 0 && shelves->shelves[i].stored < last)
            shelves->shelves[i].stored = last;
    for (unsigned left = shelves->count; left > 1 && shelves->shelves[at].table.bytes == 0;
         left--) {
        if (tells)
            drop(shelves, at);
        else
            at++;
        at %= shelves->count;
    }
    return at;
}

void hot_shelves_take(struct hot_shelves *shelves, uint64_t last, size_t usual_bytes,
                      struct hot_table *out)
{
    CHECK(out->bytes == 0);
    bool tells = usual_bytes > 0;
    unsigned at = choose(shelves, last, tells);
    unsigned former = shelves->count;
    bool is_first = tells && hot_shelves_want_cut(shelves, usual_bytes);
    struct hot_shelf *shelf = &shelves->shelves[at];
    leave_out(shelves, &shelf->table);
    hot_table_order(&shelf->table);
    *out = shelf->table;
    hot_table_init(&shelf->table, out->seed);
    if (shelf->stored < last)
        shelf->stored = last;
    size_t parts = tells ? out->bytes / usual_bytes : 0;
    if (is_first && parts < HOT_SHELVES_USUAL)
        parts = HOT_SHELVES_USUAL;
    if (parts >= FAR_MORE)
        cut(shelves, at, parts, out);
    else if (out->bytes < usual_bytes / FAR_LESS && shelves->count > 1)
        drop(shelves, at);
    shelves->next = (at + 1 + shelves->count - former) % shelves->count;
}
