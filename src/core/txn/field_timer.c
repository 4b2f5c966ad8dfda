#include "core/txn/field_timer.h"

#include "base/hash.h"
#include "base/rule.h"
#include "model/value_type.h"

enum { TRAILER_MARK = 0xff, SEARCHED_KEYS_MAX = 512 };

void field_times_encode(struct buf *out, struct field_times times)
{
    buf_append_u64_be(out, times.hidden_ms);
    buf_append_u64_be(out, times.next_ms);
    buf_append_u8(out, TRAILER_MARK);
}

struct field_times field_times_of(uint8_t type, struct slice value)
{
    if (type != VALUE_HASH || value.length < FIELD_TIMES_BYTES ||
        value.bytes[value.length - 1] != TRAILER_MARK)
        return (struct field_times){0};
    struct cursor in =
        cursor_of(slice_of(value.bytes + value.length - FIELD_TIMES_BYTES, FIELD_TIMES_BYTES));
    struct field_times times = {.hidden_ms = cursor_u64_be(&in)};
    times.next_ms = cursor_u64_be(&in);
    return times;
}

void field_timer_name(struct store_key *out, struct slice head)
{
    struct hash128 hash = hash128(store_key_name(head), 0);
    uint8_t name[1 + sizeof hash] = {SYSTEM_FIELD_TIMER};
    put_be(name + 1, sizeof hash.high, hash.high);
    put_be(name + 1 + sizeof hash.high, sizeof hash.low, hash.low);
    store_key_of(out, store_key_keyspace(head), RECORD_SYSTEM, store_key_slot(head),
                 slice_of(name, sizeof name));
}

void field_timer_set(struct txn *txn, struct slice head, uint64_t due_ms)
{
    struct store_key name;
    uint64_t now_ms = txn->setting.now_ms;
    field_timer_name(&name, head);
    // The primary looks for tasks whose time lies far in the past only once per second.
    const struct record timer = {.value = head, .expiry_ms = due_ms > now_ms ? due_ms : now_ms};
    if (due_ms == 0)
        txn_remove(txn, store_key_slice(&name), slice_of(NULL, 0));
    else
        txn_put(txn, store_key_slice(&name), &timer);
}

static uint64_t due_ms_of(const struct record *record)
{
    return field_times_due_ms(field_times_of(record->type, record->value));
}

void field_timer_follow(struct txn *txn, struct slice head, const struct record *successor)
{
    struct record old;
    bool was_hash = txn_stat(txn, head, &old) && old.type == VALUE_HASH && txn_get(txn, head, &old);
    uint64_t old_ms = was_hash ? due_ms_of(&old) : 0;
    uint64_t new_ms = due_ms_of(successor);
    // A timer that is too early is left alone, because its task sets it again.
    if (old_ms == 0 ? new_ms != 0 : new_ms < old_ms && RULE(FIELD_TIMER))
        field_timer_set(txn, head, new_ms);
}

static bool is_timer_of(struct slice timer, struct slice head)
{
    struct store_key name;
    field_timer_name(&name, head);
    return slice_equal(store_key_slice(&name), timer);
}

struct search {
    struct slice timer;
    unsigned visits;
    struct store_key stop; // the head or the next position; empty if the slot has no such head
};

static bool visit_key(void *context, struct slice name, const struct record *record)
{
    struct search *search = context;
    (void)record;
    if (is_timer_of(search->timer, name) || search->visits++ == SEARCHED_KEYS_MAX)
        store_key_copy(&search->stop, name);
    return search->stop.length == 0;
}

static void search_head(struct txn *txn, struct slice timer, const struct store_key *first)
{
    struct search search = {.timer = timer};
    struct store_key end;
    store_key_make(&end, store_key_keyspace(timer), store_key_slot(timer) + 1u, slice_of(NULL, 0));
    txn_scan(txn, store_key_slice(first), store_key_slice(&end), visit_key, &search);
    const struct record next = {.value = store_key_slice(&search.stop),
                                .expiry_ms = txn->setting.now_ms};
    if (next.value.length == 0)
        txn_remove(txn, timer, slice_of(NULL, 0));
    else
        txn_put(txn, timer, &next);
}

bool field_timer_find_head(struct txn *txn, struct slice timer, struct store_key *out)
{
    struct record record;
    if (txn_stat(txn, timer, &record) && record.type == VALUE_LOST) {
        store_key_make(out, store_key_keyspace(timer), store_key_slot(timer), slice_of(NULL, 0));
    } else if (txn_get(txn, timer, &record) && store_key_is_valid(record.value)) {
        store_key_copy(out, record.value);
        if (is_timer_of(timer, record.value))
            return true;
    } else {
        txn_fail(txn, ERR_CORRUPT);
        return false;
    }
    search_head(txn, timer, out);
    return false;
}
