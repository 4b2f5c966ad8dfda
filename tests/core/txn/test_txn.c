#include "core/txn/flush.h"
#include "core/txn/keys.h"
#include "core/txn/idempotency.h"
#include "core/txn/requests.h"
#include "memory_source.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

static struct memory_source source;

static int open_source(void **state)
{
    (void)state;
    memory_source_init(&source, 1);
    return 0;
}

static int close_source(void **state)
{
    (void)state;
    memory_source_release(&source);
    return 0;
}

#define TXN_TEST(name) TEST_WITH(name, open_source, close_source)

static void put(struct slice text, const char *value, uint64_t expiry_ms)
{
    struct key key;
    (void)key_stat(&source.txn, text, &key);
    key_put(&source.txn, &key, 0, slice_of_text(value), expiry_ms);
}

static bool has(struct slice text, const char *value)
{
    struct key key;
    return key_open(&source.txn, text, &key) && slice_equal(key.value, slice_of_text(value));
}

static void run_flush(void *context, struct txn *txn, struct slice name)
{
    (void)context;
    assert_true(flush_is_name(name));
    flush_collect(txn);
}

static const struct executor flusher = {.run_task = run_flush};

TXN_TEST(test_txn__growth_is_limited_but_shrinking_is_not)
{
    struct slice name = slice_of_text("key");
    put(name, "a value of some length", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    source.txn.setting.growth_bytes_max = 4;
    put(name, "a value of some more length", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_FULL);
    assert_true(has(name, "a value of some length"));
    put(name, "a shorter value", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
}

TXN_TEST(test_txn__an_abort_leaves_no_trace)
{
    put(slice_of_text("a"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    put(slice_of_text("a"), "2", 0);
    assert_true(has(slice_of_text("a"), "2"));
    txn_fail(&source.txn, ERR_INVALID);
    assert_int_equal(txn_commit(&source.txn), ERR_INVALID);
    assert_true(has(slice_of_text("a"), "1"));
    assert_int_equal(source.writes, 1);
}

TXN_TEST(test_txn__each_transaction_has_its_own_version)
{
    struct key a;
    struct key b;
    struct key c;
    put(slice_of_text("a"), "1", 0);
    put(slice_of_text("b"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    put(slice_of_text("c"), "1", 0);
    assert_true(key_open(&source.txn, slice_of_text("a"), &a));
    assert_true(key_open(&source.txn, slice_of_text("b"), &b));
    assert_true(key_open(&source.txn, slice_of_text("c"), &c));
    assert_int_equal(stamp_compare(a.stamp, b.stamp), 0);
    assert_true(stamp_compare(b.stamp, c.stamp) < 0);
}

TXN_TEST(test_txn__refuses_a_second_slot_a_foreign_prefix_and_too_many_bytes)
{
    source.txn.setting.reach = TXN_ONE_SLOT;
    source.txn.setting.slot = slot_of_key(slice_of_text("a"));
    put(slice_of_text("{a}1"), "1", 0);
    put(slice_of_text("b"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_ILLEGAL);
    source.txn.scope = slice_of_text("{a}");
    put(slice_of_text("a"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_FORBIDDEN);
    char *large = calloc(1, VALUE_BYTES_MAX + 1);
    assert_non_null(large);
    memset(large, 'x', VALUE_BYTES_MAX);
    for (size_t room = 4; room <= 6; room += 2) {
        assert_int_equal(source.writes, 0);
        put(slice_of_text("{a}"), "1", 0);
        source.txn.written_bytes = TXN_WRITTEN_BYTES_MAX - room * VALUE_BYTES_MAX;
        for (char name[] = "{a}0"; name[3] < '5'; name[3]++)
            put(slice_of_text(name), large, 0);
        assert_int_equal(txn_commit(&source.txn), room == 4 ? ERR_TOO_LARGE : ERR_OK);
    }
    free(large);
    txn_reserve(&source.txn, TXN_WRITTEN_BYTES_MAX + 1);
    assert_int_equal(txn_commit(&source.txn), ERR_TOO_LARGE);
}

TXN_TEST(test_txn__eviction_spares_writes_and_earlier_reads)
{
    struct key first;
    struct key other;
    put(slice_of_text("first"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    assert_true(key_open(&source.txn, slice_of_text("first"), &first));
    struct txn_mark mark = txn_mark(&source.txn);
    put(slice_of_text("written"), "2", 0);
    for (uint32_t i = 0; i < 300000; i++) {
        assert_false(key_open(&source.txn, slice_of(&i, sizeof i), &other));
        (void)txn_evict(&source.txn, mark);
        assert_true(source.txn.cached_bytes < 2 << 20);
    }
    assert_true(slice_equal(first.value, slice_of_text("1")));
    assert_true(has(slice_of_text("written"), "2"));
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
}

TXN_TEST(test_txn__long_keys_that_share_a_prefix_are_distinct)
{
    static uint8_t text[LONG_KEY_BYTES_MAX + 1];
    const size_t lengths[] = {0, KEY_BYTES_MAX, KEY_BYTES_MAX + 1, LONG_NAME_BYTES,
                              sizeof text - 1};
    const char *values[] = {"a", "b", "c", "d", "e"};
    for (size_t i = 0; i < 5; i++)
        put(slice_of(text, lengths[i]), values[i], 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    for (size_t i = 0; i < 5; i++)
        assert_true(has(slice_of(text, lengths[i]), values[i]));
    put(slice_of(text, sizeof text), "f", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_TOO_LARGE);
}

TXN_TEST(test_txn__only_a_primary_deletes_an_expired_key)
{
    put(slice_of_text("a"), "1", source.txn.setting.now_ms + 1);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    source.txn.setting.now_ms++;
    source.txn.setting.may_write = false;
    assert_false(has(slice_of_text("a"), "1"));
    assert_int_equal(txn_commit(&source.txn), ERR_RETRY);
    source.txn.setting.may_write = true;
    assert_false(has(slice_of_text("a"), "1"));
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    assert_int_equal(source.counts[RECORD_KEY], 0);
}

TXN_TEST(test_txn__a_flush_hides_earlier_keys_and_is_collected)
{
    char name[16];
    for (unsigned i = 0; i < 2000; i++) {
        snprintf(name, sizeof name, "%u", i);
        put(slice_of_text(name), "old", 0);
    }
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    put(slice_of_text("before"), "1", 0);
    flush_keyspace(&source.txn);
    put(slice_of_text("7"), "new", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    assert_false(has(slice_of_text("8"), "old") || has(slice_of_text("before"), "1"));
    memory_source_run_due(&source, &flusher);
    assert_true(has(slice_of_text("7"), "new"));
    assert_int_equal(source.records.count, 1);
}

static bool append_key(void *context, struct slice name, const struct record *record)
{
    buf_append_slice(context, store_key_name(name));
    buf_append_slice(context, record->value);
    return true;
}

TXN_TEST(test_txn__a_scan_shows_the_transactions_own_writes)
{
    struct key key;
    struct store_key first;
    struct store_key end;
    struct buf seen;
    put(slice_of_text("{}b"), "1", 0);
    put(slice_of_text("{t}b"), "1", 0);
    put(slice_of_text("{t}c"), "1", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    put(slice_of_text("{t}d"), "2", 0);
    put(slice_of_text("{t}a"), "2", 0);
    put(slice_of_text("{t}b"), "2", 0);
    assert_true(key_stat(&source.txn, slice_of_text("{t}c"), &key) &&
                key_remove(&source.txn, &key));
    store_key_make(&first, 0, slot_of_key(slice_of_text("t")), slice_of(NULL, 0));
    store_key_make(&end, 0, slot_of_key(slice_of_text("t")) + 1u, slice_of(NULL, 0));
    buf_init(&seen, 100);
    txn_scan(&source.txn, store_key_slice(&first), store_key_slice(&end), append_key, &seen);
    assert_true(slice_equal(buf_slice(&seen), slice_of_text("{t}a2{t}b2{t}d2")));
    buf_release(&seen);
}

static struct reply write_once(enum request_kind kind, const char *value, uint64_t operation)
{
    struct reply reply;
    struct request request = {.kind = kind,
                              .key = slice_of_text("a"),
                              .value = slice_of_text(value),
                              .item.operation = {.low = operation}};
    requests_run(memory_source_begin(&source), &request, &reply);
    return reply;
}

TXN_TEST(test_txn__an_idempotency_key_outlives_overwrites_and_deletes)
{
    struct stamp put_stamp = write_once(REQUEST_PUT, "1", 1).stamp;
    assert_int_equal(write_once(REQUEST_PUT, "2", 0).error, ERR_OK);
    assert_int_equal(stamp_compare(write_once(REQUEST_PUT, "1", 1).stamp, put_stamp), 0);
    assert_true(has(slice_of_text("a"), "2"));
    assert_int_equal(write_once(REQUEST_DELETE, "", 2).error, ERR_OK);
    assert_int_equal(stamp_compare(write_once(REQUEST_PUT, "1", 1).stamp, put_stamp), 0);
    assert_int_equal(write_once(REQUEST_PUT, "other", 1).error, ERR_EXISTS);
    assert_int_equal(source.counts[RECORD_KEY], 0);
    assert_int_equal(write_once(REQUEST_PUT, "3", 0).error, ERR_OK);
    assert_int_equal(write_once(REQUEST_DELETE, "", 2).error, ERR_OK);
    assert_true(has(slice_of_text("a"), "3"));
}

TXN_TEST(test_txn__an_idempotency_key_outlives_any_number_of_other_writes)
{
    enum { WRITES = 4 * IDEMPOTENCY_PLACES };
    struct stamp versions[WRITES];
    for (unsigned i = 0; i < WRITES; i++)
        versions[i] = write_once(REQUEST_PUT, "old", i + 1).stamp;
    assert_int_equal(write_once(REQUEST_PUT, "new", 0).error, ERR_OK);
    for (unsigned i = 0; i < WRITES; i++)
        assert_int_equal(stamp_compare(write_once(REQUEST_PUT, "old", i + 1).stamp, versions[i]),
                         0);
    assert_true(has(slice_of_text("a"), "new"));
    for (unsigned i = 0; i < WRITES; i++) {
        assert_int_equal(write_once(REQUEST_DELETE, "", i + 1).error, ERR_OK);
        assert_int_equal(write_once(REQUEST_PUT, "newer", 0).error, ERR_OK);
    }
    for (unsigned i = 0; i < WRITES; i++) {
        assert_int_equal(stamp_compare(write_once(REQUEST_PUT, "old", i + 1).stamp, versions[i]),
                         0);
        assert_int_equal(write_once(REQUEST_DELETE, "", i + 1).error, ERR_OK);
    }
    assert_true(has(slice_of_text("a"), "newer"));
}

TXN_TEST(test_txn__a_result_that_was_saved_before_an_upgrade_is_found_after_it)
{
    struct key key;
    source.txn.setting.level = LEVEL_0_7;
    (void)key_open(&source.txn, slice_of_text("a"), &key);
    key_put_once(&source.txn, &key, slice_of_text("1"), 0, (struct operation_id){.low = 1});
    assert_true(key_remove(&source.txn, &key));
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    assert_int_equal(write_once(REQUEST_PUT, "1", 1).error, ERR_OK);
    assert_int_equal(source.counts[RECORD_KEY], 0);
}

TXN_TEST(test_txn__an_edit_in_place_is_a_write_that_an_abort_undoes)
{
    struct key key;
    put(slice_of_text("key"), "old", 0);
    assert_int_equal(txn_commit(&source.txn), ERR_OK);
    for (int is_committed = 0; is_committed <= 1; is_committed++) {
        assert_true(has(slice_of_text("key"), "old"));
        assert_true(key_open(&source.txn, slice_of_text("key"), &key));
        struct slice name = store_key_slice(&key.name);
        memset(txn_edit(&source.txn, name, 3, 100000) + 3, 'x', 100000 - 3);
        txn_edit(&source.txn, name, 100000, 4)[0] = 'O';
        if (is_committed)
            assert_int_equal(txn_commit(&source.txn), ERR_OK);
        txn_abort(&source.txn);
    }
    assert_true(has(slice_of_text("key"), "Oldx"));
}

static enum err refuse_claim(void *context, const struct txn_demand *demand,
                             struct txn_excess *excess)
{
    (void)context;
    (void)demand;
    (void)excess;
    return ERR_BUSY;
}

static enum err fail_get(void *context, struct slice name, struct record *out)
{
    (void)context;
    (void)name;
    (void)out;
    return ERR_IO;
}

TXN_TEST(test_txn__a_request_that_must_queue_does_not_read_its_large_value)
{
    static char large[100000];
    struct memory_account account;
    struct txn *txn = memory_source_begin(&source);
    memset(large, 'x', sizeof large - 1);
    put(slice_of_text("small"), "kept", 0);
    put(slice_of_text("large"), large, 0);
    assert_int_equal(txn_commit(txn), ERR_OK);
    const struct txn_source_ops *own = txn->setting.ops;
    const struct txn_source_ops ops = {.get = fail_get, .peek = own->get, .flushed = own->flushed};
    txn->setting.ops = &ops;
    memory_account_init(&account, 0);
    txn_set_account(txn, &account, refuse_claim);
    txn->memory.is_contended = true;
    assert_true(has(slice_of_text("small"), "kept"));
    assert_false(has(slice_of_text("large"), large));
    assert_int_equal(txn->error, ERR_BUSY);
    txn->setting.ops = own;
}

TXN_TEST(test_txn__a_long_value_is_borrowed_until_it_changes)
{
    static const uint8_t zeros[10000];
    struct store_key key;
    struct record record;
    struct txn_loan loan;
    struct txn *txn = &source.txn;
    store_key_of_key(&key, 0, slice_of_text("k"));
    struct slice name = store_key_slice(&key);
    source.lends = true;
    txn_put(txn, name, &(struct record){.value = slice_of(zeros, sizeof zeros)});
    assert_int_equal(txn_commit(txn), ERR_OK);
    assert_true(txn->setting.ops->lend(&source, name, 0, &loan));
    const uint8_t *stored = loan.record->value.bytes;

    assert_true(txn_get(txn, name, &record));
    record.expiry_ms = txn->setting.now_ms + 1;
    txn_put(txn, name, &record);
    assert_true(txn_get(txn, name, &record));
    assert_ptr_equal(record.value.bytes, stored);
    txn_edit(txn, name, sizeof zeros, 1)[0] = 'x';
    txn_abort(txn);
    assert_memory_equal(stored, zeros, sizeof zeros);
    assert_int_equal(loan.owner->references, 1);

    // The source frees its record before it copies the write, which still points into it.
    assert_true(txn_get(txn, name, &record));
    txn_put(txn, name, &record);
    assert_int_equal(txn_commit(txn), ERR_OK);
    assert_true(txn_get(txn, name, &record));
    assert_true(slice_equal(record.value, slice_of(zeros, sizeof zeros)));
}
