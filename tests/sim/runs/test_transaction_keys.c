// What a read of a list key or of a temporary key proves to the serializability checker.

#include "sim/runs/transaction_keys.h"
#include "testing.h"

static struct serial_history *history;
static struct transaction_key key;
static struct buf value; // of the latest write

static int set_up(void **state)
{
    (void)state;
    history = serial_new();
    buf_init(&value, VALUE_BYTES_MAX);
    transaction_key_init(&key, history, "key", true);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    serial_free(history);
    buf_release(&value);
    return 0;
}

static void commit_write(enum transaction_write_kind kind, uint64_t ttl_ms)
{
    const struct transaction_write write = {
        .kind = kind, .element = key.write_count + 1, .padding_bytes = 300, .ttl_ms = ttl_ms};
    uint32_t transaction = serial_begin(history, 0);
    buf_clear(&value);
    transaction_key_write(&key, &write, &value);
    transaction_key_record_write(&key, &write, history, transaction);
    serial_end(history, transaction, SERIAL_COMMITTED, 0);
}

static struct transaction_observation observe(enum err error)
{
    struct transaction_observation observation;
    const struct reply reply = {.error = error, .value = buf_slice(&value)};
    assert_true(transaction_key_observe(&key, &reply, &observation));
    return observation;
}

// Commits a transaction that makes this observation, and returns whether the history is valid.
static bool is_valid_with(struct transaction_observation observation)
{
    struct serial_verdict verdict;
    uint32_t transaction = serial_begin(history, 0);
    transaction_observation_record(&observation, history, transaction);
    serial_end(history, transaction, SERIAL_COMMITTED, 0);
    serial_check(history, NULL, &verdict);
    return verdict.anomaly == SERIAL_NO_ANOMALY;
}

TEST_WITH(test_transaction_keys__a_key_without_a_ttl_must_not_vanish, set_up, tear_down)
{
    assert_true(is_valid_with(observe(ERR_NOT_FOUND)));
    commit_write(TRANSACTION_CREATE, 0);
    assert_true(is_valid_with(observe(ERR_OK)));
    assert_false(is_valid_with(observe(ERR_NOT_FOUND)));
}

TEST_WITH(test_transaction_keys__a_key_may_expire_until_it_is_overwritten, set_up, tear_down)
{
    commit_write(TRANSACTION_CREATE, 10);
    assert_true(is_valid_with(observe(ERR_NOT_FOUND)));
    commit_write(TRANSACTION_OVERWRITE, 0);
    assert_true(is_valid_with(observe(ERR_OK)));
    assert_false(is_valid_with(observe(ERR_NOT_FOUND)));
}

TEST_WITH(test_transaction_keys__a_deleted_value_must_not_return, set_up, tear_down)
{
    commit_write(TRANSACTION_CREATE, 0);
    struct transaction_observation created = observe(ERR_OK);
    commit_write(TRANSACTION_DELETE, 0);
    assert_true(is_valid_with(observe(ERR_NOT_FOUND)));
    assert_false(is_valid_with(created));
}

TEST_WITH(test_transaction_keys__a_watch_must_notice_a_create_and_delete, set_up, tear_down)
{
    struct transaction_observation watched = observe(ERR_NOT_FOUND);
    commit_write(TRANSACTION_CREATE, 0);
    commit_write(TRANSACTION_DELETE, 0);
    assert_false(is_valid_with(watched));
}

TEST_WITH(test_transaction_keys__a_watch_may_ignore_a_delete_of_an_expired_key, set_up, tear_down)
{
    commit_write(TRANSACTION_CREATE, 10);
    struct transaction_observation watched = observe(ERR_NOT_FOUND);
    commit_write(TRANSACTION_DELETE, 0);
    assert_true(is_valid_with(watched));
}

TEST_WITH(test_transaction_keys__a_truncated_value_is_malformed, set_up, tear_down)
{
    struct transaction_observation observation;
    transaction_key_init(&key, history, "list", false);
    commit_write(TRANSACTION_APPEND, 0);
    assert_true(is_valid_with(observe(ERR_OK)));
    const struct reply reply = {.value = slice_of(value.bytes, value.length - 1)};
    assert_false(transaction_key_observe(&key, &reply, &observation));
}
