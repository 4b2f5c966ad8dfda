#include "core/tree/hash.h"

enum {
    TIME_BYTES = 8,
    PURGE_US_MAX = 2000,
    // Each new TTL removes this many hidden fields, so that writers cannot outrun the removal.
    PURGED_PER_TTL = 2
};

static bool has_ttls(const struct collection *hash)
{
    return field_times_due_ms(hash->field_times) != 0;
}

static bool is_hidden(const struct collection *hash, uint64_t at_ms)
{
    return at_ms != 0 && at_ms <= hash->field_times.hidden_ms;
}

// --- the schedule

static struct slice encode_time(uint8_t bytes[TIME_BYTES], uint64_t at_ms)
{
    put_be(bytes, TIME_BYTES, at_ms);
    return slice_of(bytes, TIME_BYTES);
}

// A key of HASH_SCHEDULE, or a value of HASH_EXPIRIES, whose `field` is empty.
struct timed_field {
    uint64_t at_ms;
    struct slice field;
};

static struct timed_field decode_timed(struct collection *hash, struct slice bytes)
{
    struct cursor in = cursor_of(bytes);
    struct timed_field timed = {.at_ms = cursor_u64_be(&in)};
    timed.field = cursor_bytes(&in, cursor_left(&in));
    if (timed.at_ms == 0)
        txn_fail(hash->pager.txn, ERR_CORRUPT);
    return timed;
}

// Returns the earliest expiry time after `after_ms`, or 0.
static uint64_t time_after(struct collection *hash, uint64_t after_ms)
{
    uint8_t bytes[TIME_BYTES];
    struct tree_cursor at;
    if (!tree_seek(&hash->trees[HASH_SCHEDULE], encode_time(bytes, after_ms + 1), &at))
        return 0;
    return decode_timed(hash, tree_key(&at)).at_ms;
}

static void refresh_times(struct collection *hash)
{
    struct field_times *times = &hash->field_times;
    times->next_ms = time_after(hash, times->hidden_ms);
    if (times->hidden_ms != 0 && !is_hidden(hash, time_after(hash, 0)))
        times->hidden_ms = 0;
}

// Moves a field within the schedule. A time of 0 stands for no entry.
static void reschedule(struct collection *hash, struct slice field, uint64_t old_ms,
                       uint64_t new_ms)
{
    uint64_t next_ms = hash->field_times.next_ms;
    struct buf key;
    buf_init(&key, TIME_BYTES + field.length);
    buf_append_u64_be(&key, old_ms);
    buf_append_slice(&key, field);
    if (old_ms != 0 && !tree_remove(&hash->trees[HASH_SCHEDULE], buf_slice(&key)))
        txn_fail(hash->pager.txn, ERR_CORRUPT);
    put_be(key.bytes, TIME_BYTES, new_ms);
    if (new_ms != 0)
        tree_put(&hash->trees[HASH_SCHEDULE], buf_slice(&key), slice_of(NULL, 0));
    buf_release(&key);
    if (next_ms == 0 || (old_ms != 0 && old_ms <= next_ms) || (new_ms != 0 && new_ms < next_ms))
        refresh_times(hash);
}

// --- expiry times

static uint64_t find_expiry(struct collection *hash, struct slice field, struct tree_cursor *at)
{
    return tree_find(&hash->trees[HASH_EXPIRIES], field, at)
               ? decode_timed(hash, tree_value(at)).at_ms
               : 0;
}

uint64_t hash_expiry(struct collection *hash, struct slice field)
{
    struct tree_cursor at;
    return has_ttls(hash) ? find_expiry(hash, field, &at) : 0;
}

bool hash_is_past(const struct collection *hash, uint64_t at_ms)
{
    return at_ms <= hash->field_times.hidden_ms || key_time_has_passed(hash->pager.txn, at_ms);
}

void hash_set_expiry(struct collection *hash, struct slice field, uint64_t at_ms)
{
    uint8_t bytes[TIME_BYTES];
    struct tree_cursor at;
    collection_add_expiry_trees(hash);
    uint64_t old_ms = find_expiry(hash, field, &at);
    if (old_ms == at_ms)
        return;
    if (old_ms != 0)
        tree_replace_at(&at, encode_time(bytes, at_ms));
    else
        tree_add_at(&at, field, encode_time(bytes, at_ms));
    reschedule(hash, field, old_ms, at_ms);
    hash_purge(hash, PURGED_PER_TTL);
}

bool hash_persist(struct collection *hash, struct slice field)
{
    struct tree_cursor at;
    uint64_t old_ms = has_ttls(hash) ? find_expiry(hash, field, &at) : 0;
    if (old_ms == 0)
        return false;
    tree_remove_at(&at);
    reschedule(hash, field, old_ms, 0);
    return true;
}

// --- fields

static bool hides_field(struct collection *hash, struct slice field)
{
    return hash->field_times.hidden_ms != 0 && is_hidden(hash, hash_expiry(hash, field));
}

bool hash_hides(struct collection *hash, const struct tree_cursor *at)
{
    return hash->field_times.hidden_ms != 0 && hides_field(hash, tree_key(at));
}

uint64_t hash_visible_count(struct collection *hash)
{
    uint8_t bytes[TIME_BYTES];
    uint64_t hidden_ms = hash->field_times.hidden_ms;
    uint64_t hidden = 0;
    if (hidden_ms != 0)
        hidden = tree_count_below(&hash->trees[HASH_SCHEDULE], encode_time(bytes, hidden_ms + 1));
    uint64_t stored = tree_count(&hash->trees[HASH_VALUES]);
    return stored > hidden ? stored - hidden : 0;
}

bool hash_find(struct collection *hash, struct slice field, struct tree_cursor *out)
{
    return tree_find(&hash->trees[HASH_VALUES], field, out) && !hides_field(hash, field);
}

bool hash_put(struct collection *hash, struct slice field, struct slice value, bool keeps_ttl)
{
    if (tree_put(&hash->trees[HASH_VALUES], field, value))
        return true;
    bool was_hidden = hides_field(hash, field);
    if (was_hidden || !keeps_ttl)
        hash_persist(hash, field);
    return was_hidden;
}

bool hash_remove(struct collection *hash, struct slice field)
{
    if (hides_field(hash, field) || !tree_remove(&hash->trees[HASH_VALUES], field))
        return false;
    hash_persist(hash, field);
    if (hash->field_times.hidden_ms != 0 && hash_visible_count(hash) == 0) {
        for (unsigned i = 0; i < hash->tree_count; i++)
            tree_clear(&hash->trees[i]);
        hash->field_times = (struct field_times){0};
    }
    return true;
}

// --- expiry

void hash_hide_expired(struct collection *hash)
{
    hash->field_times.hidden_ms = hash->pager.txn->setting.now_ms;
    hash->pager.is_changed = true;
    refresh_times(hash);
}

// Returns false if no field is hidden.
static bool purge_first(struct collection *hash)
{
    struct tree_cursor at;
    if (!tree_first(&hash->trees[HASH_SCHEDULE], &at))
        return false;
    struct timed_field first = decode_timed(hash, tree_key(&at));
    if (!is_hidden(hash, first.at_ms))
        return false;
    // The field is copied, because corrupt trees could share the page that holds it.
    struct buf field;
    buf_init(&field, first.field.length);
    buf_append_slice(&field, first.field);
    tree_remove_at(&at);
    if (!tree_remove(&hash->trees[HASH_VALUES], buf_slice(&field)) ||
        !tree_remove(&hash->trees[HASH_EXPIRIES], buf_slice(&field)))
        txn_fail(hash->pager.txn, ERR_CORRUPT);
    buf_release(&field);
    return true;
}

void hash_purge(struct collection *hash, unsigned limit)
{
    const struct txn *txn = hash->pager.txn;
    if (hash->field_times.hidden_ms == 0)
        return;
    size_t end_bytes = txn->read_bytes + EXTENT_BATCH_BYTES_MAX;
    uint64_t end_us = progress_work_us(txn->setting.progress) + PURGE_US_MAX;
    while (limit > 0 && purge_first(hash) && txn->read_bytes < end_bytes &&
           progress_work_us(txn->setting.progress) < end_us)
        limit--;
    refresh_times(hash);
}

bool hash_is_consistent(struct collection *hash)
{
    struct field_times stored = hash->field_times;
    struct tree *schedule = &hash->trees[HASH_SCHEDULE];
    struct tree_cursor at;
    struct tree_cursor value;
    if (!has_ttls(hash))
        return true;
    for (bool more = tree_first(schedule, &at); more; more = tree_next(&at)) {
        struct timed_field timed = decode_timed(hash, tree_key(&at));
        if (hash_expiry(hash, timed.field) != timed.at_ms ||
            !tree_find(&hash->trees[HASH_VALUES], timed.field, &value))
            return false;
    }
    refresh_times(hash);
    return tree_count(schedule) == tree_count(&hash->trees[HASH_EXPIRIES]) &&
           stored.hidden_ms == hash->field_times.hidden_ms &&
           stored.next_ms == hash->field_times.next_ms && hash_visible_count(hash) > 0;
}
