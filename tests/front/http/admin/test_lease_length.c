// The length of leases over HTTP.
#include "http_testbed.h"
#include "testing.h"

TEST_WITH(test_lease_length__is_reported_and_set, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(testbed_ask(t, "GET /v1/lease", "", NULL), 200);
    assert_string_equal(t->body, "{\"status\":\"success\",\"lease_ms\":1000}");
    assert_int_equal(testbed_ask(t, "PUT /v1/lease", "", "{\"lease_ms\":5000}"), 200);
    assert_string_equal(t->body, "{\"status\":\"success\",\"lease_ms\":5000}");
    assert_int_equal(t->host.last_change.kind, CHANGE_LEASE);
    assert_int_equal(t->host.last_change.lease_ms, 5000);
}

TEST_WITH(test_lease_length__rejects_values_out_of_range, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {"{}", "{\"lease_ms\":199}", "{\"lease_ms\":60001}",
                                      "{\"lease_ms\":\"1000\"}", "{\"lease_ms\":1000,\"lease\":1}"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        testbed_ask(t, "PUT /v1/lease", "", bad[i]);
        testbed_expect_error(t, 400, "invalid");
    }
    assert_int_equal(t->host.request_count, 0);
}
