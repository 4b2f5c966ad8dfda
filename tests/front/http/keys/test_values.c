#include "http_testbed.h"
#include "model/snapshot_entry.h"
#include "testing.h"

// Checks the number of keys read, and the entries, which `expected` lists as "key=value;".
static void expect_values(const struct testbed *t, unsigned count, const char *expected)
{
    struct cursor in = cursor_of(slice_of(t->body, t->body_bytes));
    struct snapshot_entry entry;
    struct buf found;
    buf_init(&found, 100);
    assert_int_equal(cursor_u8(&in), count);
    while (snapshot_entry_next(&in, &entry))
        buf_append_format(&found, "%.*s=%.*s;", (int)entry.key.length, entry.key.bytes,
                          (int)entry.value.length, entry.value.bytes);
    buf_append_u8(&found, 0);
    assert_false(in.failed);
    assert_string_equal(found.bytes, expected);
    buf_release(&found);
}

TEST_WITH(test_values__returns_the_keys_that_exist, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    testbed_ask(t, "PUT /v1/kv/default/a%26", "", "1");
    testbed_ask(t, "PUT /v1/kv/default/%ff", "", "2");
    assert_int_equal(testbed_ask(t, "GET /v1/values/default?key=%ff&key=none&key=a%26", "", NULL),
                     200);
    expect_values(t, 3, "\xff=2;a&=1;");
}

TEST_WITH(test_values__fails_if_any_read_fails, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.error = ERR_UNAVAILABLE;
    t->host.fail_after = 1;
    testbed_ask(t, "GET /v1/values/default?key=a&key=b&key=c", "", NULL);
    testbed_expect_error(t, 503, "unavailable");
    assert_int_equal(t->host.request_count, 2);
}

TEST_WITH(test_values__rejects_bad_parameters, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {
        "GET /v1/values/default", "GET /v1/values/default?key",
        "GET /v1/values/default?key=a&key=", "GET /v1/values/default?key=%2&key=a"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        testbed_ask(t, bad[i], "", NULL);
        testbed_expect_error(t, 400, "invalid");
    }
    testbed_ask(t, "GET /v1/values/other?key=a", "", NULL);
    testbed_expect_error(t, 404, "not_found");
    assert_int_equal(t->host.request_count, 0);
}
