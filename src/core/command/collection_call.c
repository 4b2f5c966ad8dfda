#include "core/command/collection_call.h"

#include "base/glob.h"
#include "base/integer.h"
#include "core/command/field_expiry.h"
#include "core/command/slices.h"
#include "core/tree/sorted_set.h"

enum { SCAN_DEFAULT_COUNT = 10 };

bool call_open_collection(struct call *call, size_t i, enum value_type type, struct collection *out)
{
    return field_expiry_open(call->txn, call_argument(call, i), type, out) ||
           call_fail(call, ERR_TYPE);
}

void close_and_notify(struct collection *collection, bool has_changed, enum event event)
{
    struct txn *txn = collection->pager.txn;
    // A keyspace notification is delivered only as part of a write to its key. Redis notifies even
    // for some writes that change nothing, so force a write whenever an event is due.
    collection->pager.is_changed |= has_changed;
    bool is_written = collection->pager.is_changed;
    bool is_deleted = collection_close(collection);
    if (has_changed)
        key_notify(txn, &collection->key, (uint8_t)event);
    else if (is_written)
        key_notify(txn, &collection->key, KEY_EVENT_SILENT);
    if (is_deleted)
        key_notify(txn, &collection->key, EVENT_DEL);
}

void call_finish_store(struct call *call, struct collection *result, enum event event)
{
    uint64_t size = tree_count(&result->trees[0]);
    close_and_notify(result, size > 0, event);
    writer_integer(call->out, (int64_t)size);
}

void call_reply_size(struct call *call, enum value_type type)
{
    struct collection collection;
    if (!call_open_collection(call, 1, type, &collection))
        return;
    writer_integer(call->out, (int64_t)hash_visible_count(&collection));
    collection_close(&collection);
}

struct rank_range rank_range_of(int64_t start, int64_t stop, uint64_t size)
{
    int64_t length = (int64_t)size;
    if (start < 0)
        start = start < -length ? 0 : start + length;
    if (stop < 0)
        stop += length;
    if (stop >= length)
        stop = length - 1;
    if (start > stop)
        return (struct rank_range){0};
    return (struct rank_range){.first = (uint64_t)start, .count = (uint64_t)(stop - start) + 1};
}

bool call_multi_pop(struct call *call, size_t i, const char *first_word, const char *last_word,
                    struct multi_pop *out)
{
    int64_t keys = 0;
    int64_t count = 1;
    if (!call_integer_in(call, i, 1, INT64_MAX, "numkeys should be greater than 0", &keys))
        return false;
    size_t end = i + 1 + (size_t)keys;
    if (!call_is(call, end, first_word) && !call_is(call, end, last_word))
        return call_syntax_error(call);
    size_t next = end + 1;
    if (call_is(call, next, "count") && next + 1 < call_count(call)) {
        if (!call_integer_in(call, next + 1, 1, INT64_MAX, "count should be greater than 0",
                             &count))
            return false;
        next += 2;
    }
    *out = (struct multi_pop){.first_key = i + 1,
                              .key_count = (size_t)keys,
                              .is_last = call_is(call, end, last_word),
                              .count = (uint64_t)count};
    return next == call_count(call) || call_syntax_error(call);
}

// --- HSCAN, SSCAN and ZSCAN

static struct slice member_at(const struct member_index *index, const struct tree_cursor *at)
{
    return index->type == VALUE_SORTED_SET ? sorted_set_member(at) : tree_key(at);
}

struct scan {
    struct collection *collection;
    struct writer *out;
    const struct member_index *index;
    struct slice pattern;
    int64_t count;
    bool has_values;
    size_t written;
};

static bool parse_scan_cursor(struct call *call, uint64_t *out)
{
    struct slice text = call_argument(call, 2);
    return integer_read_unsigned(text, out) || text.length == 0 ||
           call_error(call, "invalid cursor");
}

static bool parse_scan_options(struct call *call, struct scan *scan)
{
    const char *without_values = scan->index->without_values;
    for (size_t i = 3; i < call_count(call); i++) {
        bool has_value = i + 1 < call_count(call);
        if (without_values != NULL && call_is(call, i, without_values))
            scan->has_values = false;
        else if (call_is(call, i, "novalues"))
            return call_error(call, "NOVALUES option can only be used in HSCAN");
        else if (call_is(call, i, "noscores"))
            return call_error(call, "NOSCORES option can only be used in ZSCAN");
        else if (has_value && call_is(call, i, "match"))
            scan->pattern = call_argument(call, ++i);
        else if (!has_value || !call_is(call, i, "count"))
            return call_syntax_error(call);
        else if (!call_integer(call, ++i, &scan->count))
            return false;
        if (scan->count < 1)
            return call_syntax_error(call);
    }
    return true;
}

static void write_if_matching(void *context, const struct tree_cursor *at)
{
    struct scan *scan = context;
    struct slice member = member_at(scan->index, at);
    if (!glob_matches(scan->pattern, member) || hash_hides(scan->collection, at))
        return;
    writer_bytes(scan->out, member);
    scan->written++;
    if (scan->has_values) {
        scan->index->write_value(scan->out, at);
        scan->written++;
    }
}

static void write_scan_step(struct scan *scan, struct collection *collection, uint64_t position)
{
    struct writer *out = scan->out;
    // In a SCAN reply, the next cursor comes before the elements, but it is known only after
    // reading them. The elements are therefore buffered separately.
    struct writer elements;
    writer_init_nested(&elements, out);
    scan->out = &elements;
    scan->collection = collection;
    uint64_t count = (uint64_t)scan->count;
    position = collection->type == VALUE_SORTED_SET
                   ? sorted_set_scan(collection, position, count, write_if_matching, scan)
                   : tree_scan(&collection->trees[0], position, count, write_if_matching, scan);
    scan->out = out;
    if (elements.bytes.overflown)
        txn_fail(collection->pager.txn, ERR_TOO_LARGE);
    writer_array(out, 2);
    writer_integer_text(out, (int64_t)position);
    writer_array(out, scan->written);
    buf_append_slice(&out->bytes, buf_slice(&elements.bytes));
    buf_release(&elements.bytes);
}

void call_scan_members(struct call *call, const struct member_index *index)
{
    struct scan scan = {.out = call->out,
                        .index = index,
                        .pattern = slice_of_text("*"),
                        .count = SCAN_DEFAULT_COUNT,
                        .has_values = index->write_value != NULL};
    struct collection collection;
    uint64_t position = 0;
    if (!parse_scan_cursor(call, &position) ||
        !call_open_collection(call, 1, index->type, &collection))
        return;
    // Redis does not check the options if the key does not exist.
    if (!collection.key.exists || parse_scan_options(call, &scan))
        write_scan_step(&scan, &collection, position);
    collection_close(&collection);
}

// --- HRANDFIELD, SRANDMEMBER and ZRANDMEMBER

struct sample {
    struct call *call;
    const struct member_index *index;
    struct collection *collection;
    bool has_values;
    struct slices visible; // the fields to draw from; empty if they are drawn from the tree
};

// A draw from the tree is repeated until it finds a field that is not hidden. After most fields of
// a hash have expired together, it is cheaper to list the others once.
static void prepare_draws(struct sample *sample, uint64_t count)
{
    enum { STEPS_PER_DRAW = 16 };
    struct tree *tree = &sample->collection->trees[0];
    struct tree_cursor at;
    uint64_t visible = hash_visible_count(sample->collection);
    if (visible >= tree_count(tree) / 2 || visible / STEPS_PER_DRAW >= count)
        return;
    for (bool more = tree_first(tree, &at); more && sample->visible.count < visible;
         more = tree_next(&at))
        if (!hash_hides(sample->collection, &at))
            slices_append(&sample->visible, tree_key(&at));
}

static bool draw(const struct sample *sample, struct tree_cursor *at)
{
    if (sample->visible.count > 0) {
        uint64_t i = rng_below(sample->call->txn->setting.rng, sample->visible.count);
        return tree_find(&sample->collection->trees[0], sample->visible.items[i], at);
    }
    while (tree_random(&sample->collection->trees[0], at))
        if (!hash_hides(sample->collection, at) || !txn_work(sample->call->txn))
            return true;
    return false;
}

static void write_sampled(const struct sample *sample, const struct tree_cursor *at)
{
    struct writer *out = sample->call->out;
    if (sample->has_values && out->version == RESP3)
        writer_array(out, 2);
    writer_bytes(out, member_at(sample->index, at));
    if (sample->has_values)
        sample->index->write_value(out, at);
}

static void draw_with_repetition(const struct sample *sample, uint64_t count)
{
    struct tree_cursor at;
    if (count > SAMPLE_DRAWS_MAX)
        txn_fail(sample->call->txn, ERR_TOO_LARGE);
    for (; count > 0 && !sample->call->out->bytes.overflown && draw(sample, &at); count--)
        write_sampled(sample, &at);
}

// Draws random members until `count` distinct ones have been written. This is fast if `count` is
// small compared with the size of the collection.
static void draw_distinct(const struct sample *sample, uint64_t count)
{
    struct slices drawn = {.seed = rng_u64(sample->call->txn->setting.rng)};
    struct tree_cursor at;
    while (drawn.count < count && draw(sample, &at))
        if (slices_add(&drawn, tree_key(&at)))
            write_sampled(sample, &at);
    slices_release(&drawn);
}

// Selects `count` members in one pass (Knuth, TAOCP volume 2, section 3.4.2, Algorithm S).
static void select_distinct(const struct sample *sample, uint64_t count)
{
    struct tree_cursor at;
    uint64_t left = hash_visible_count(sample->collection);
    for (bool more = tree_first(&sample->collection->trees[0], &at); more && count > 0;
         more = tree_next(&at)) {
        if (!hash_hides(sample->collection, &at) &&
            rng_below(sample->call->txn->setting.rng, left--) < count) {
            write_sampled(sample, &at);
            count--;
        }
    }
}

// Replies with `wanted` random members. As in SRANDMEMBER, a negative count allows the same member
// to appear more than once.
static void write_sample(const struct sample *sample, int64_t wanted)
{
    struct writer *out = sample->call->out;
    uint64_t size = hash_visible_count(sample->collection);
    uint64_t count = (uint64_t)(wanted < 0 ? -wanted : wanted);
    if (size == 0 || (wanted > 0 && count > size))
        count = size;
    writer_array(out, sample->has_values && out->version == RESP2 ? 2 * count : count);
    if (wanted < 0)
        draw_with_repetition(sample, count);
    else if (count > size / 3 || count > SAMPLE_DRAWS_MAX)
        select_distinct(sample, count);
    else
        draw_distinct(sample, count);
}

static bool parse_sample(struct call *call, const struct member_index *index, int64_t *wanted)
{
    if (index->with_values == NULL && call_count(call) > 3)
        return call_syntax_error(call);
    if (!call_integer_in(call, 2, -INT64_MAX, INT64_MAX, NULL, wanted))
        return false;
    if (call_count(call) == 3)
        return true;
    if (call_count(call) > 4 || !call_is(call, 3, index->with_values))
        return call_syntax_error(call);
    return (*wanted >= -INT64_MAX / 2 && *wanted <= INT64_MAX / 2) ||
           call_error(call, "value is out of range");
}

void call_random_members(struct call *call, const struct member_index *index)
{
    struct collection collection;
    struct tree_cursor at;
    int64_t wanted = 1;
    bool has_count = call_count(call) > 2;
    if ((has_count && !parse_sample(call, index, &wanted)) ||
        !call_open_collection(call, 1, index->type, &collection))
        return;
    struct sample sample = {call, index, &collection, call_count(call) == 4, {0}};
    prepare_draws(&sample, (uint64_t)(wanted < 0 ? -wanted : wanted));
    if (has_count)
        write_sample(&sample, wanted);
    else if (draw(&sample, &at))
        writer_bytes(call->out, member_at(index, &at));
    else
        writer_null(call->out);
    slices_release(&sample.visible);
    collection_close(&collection);
}
