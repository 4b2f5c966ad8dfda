#include "http_testbed.h"
#include "testing.h"

#include <stdio.h>

TEST_WITH(test_peers__are_listed, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.now_us = 2501001;
    struct clocks *clocks = &t->host.gossip.clocks;
    clocks_tell(clocks, t->host.now_us, FAKE_WALL_MS);
    clocks_hear(clocks, t->host.now_us, 2, true, t->host.now_us, FAKE_WALL_MS - 7200000, 0);
    assert_int_equal(testbed_ask(t, "GET /v1/peers", "", NULL), 200);
    assert_string_equal(
        t->body,
        "{\"status\":\"success\",\"self\":{\"store_id\":\"0000000000000001\",\"node_id\":1,"
        "\"address\":\"127.0.0.1:7001\",\"keyspaces\":[\"diary\",\"team/linux\"]},"
        "\"counts\":{\"operations_sent\":0,\"operation_bytes\":0,\"control_bytes\":0,"
        "\"sessions_opened\":0,\"sessions_under_way\":0,\"sessions_ended\":5,"
        "\"verdicts\":{\"equal\":0,\"applied\":4,\"refused\":0,\"again\":0,\"broken\":0},\"hot\":0}"
        ","
        "\"peers\":[{\"store_id\":\"0000000000000002\",\"kind\":\"member\",\"node_id\":2,"
        "\"address\":\"127.0.0.1:7002\",\"reachable\":true,\"heard_ms\":2501,"
        "\"clock_ahead_ms\":-7200000,\"keyspaces\":[\"diary\"],\"keyspace_count\":2},{\"store_id\":"
        "\"0000000000000003\","
        "\"kind\":\"member\",\"node_id\":3,\"address\":\"127.0.0.1:7003\",\"reachable\":false,"
        "\"heard_ms\":null,\"clock_ahead_ms\":null,\"keyspaces\":[],\"keyspace_count\":0},"
        "{\"store_id\":\"000000000000beef\",\"kind\":\"roaming\",\"node_id\":null,\"address\":\"\","
        "\"reachable\":false,\"heard_ms\":null,\"clock_ahead_ms\":null,\"keyspaces\":[],\"keyspace_"
        "count\":0}],"
        "\"cursor\":null}");
    assert_int_equal(t->host.request_count, 0);
}

TEST_WITH(test_peers__do_not_keep_what_they_leave, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    uint64_t id = fake_host_space(&t->host, FAKE_TEAM, "linux");
    replica_find(&t->host.gossip, id)->leaving = true;
    assert_int_equal(testbed_ask(t, "GET /v1/peers", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"keyspaces\":[\"diary\"]},\"counts\""));
    assert_int_equal(testbed_ask(t, "GET /v1/keyspaces/team", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"channels\":[]}"));
    testbed_ask(t, "GET /v1/kv/team%2Flinux/a", "", NULL);
    testbed_expect_error(t, 404, "not_found");
}

TEST_WITH(test_peers__are_out_of_reach_after_a_silence, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.now_us = 1 + PEER_SILENT_US;
    assert_int_equal(testbed_ask(t, "GET /v1/peers?limit=1", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"reachable\":false,\"heard_ms\":45000,"));
}

TEST_WITH(test_peers__may_name_any_bytes_as_address, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    bool changed;
    assert_non_null(
        peers_add(&t->host.gossip.peers, 3, slice_of_text("\xc3\xa4\xff:1"), false, &changed));
    assert_int_equal(testbed_ask(t, "GET /v1/peers", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"address\":\"\xc3\xa4?:1\""));
}

TEST_WITH(test_peers__are_listed_page_by_page, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    assert_int_equal(testbed_ask(t, "GET /v1/peers?limit=2", "", NULL), 200);
    assert_null(strstr(t->body, "000000000000beef"));
    assert_non_null(strstr(t->body, "\"cursor\":\"0000000000000003\"}"));
    assert_int_equal(testbed_ask(t, "GET /v1/peers?limit=2&cursor=0000000000000003", "", NULL),
                     200);
    assert_non_null(strstr(t->body, "\"peers\":[{\"store_id\":\"000000000000beef\""));
    assert_non_null(strstr(t->body, "\"cursor\":null}"));
    assert_int_equal(testbed_ask(t, "GET /v1/peers?limit=3", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"cursor\":null}"));
    assert_int_equal(testbed_ask(t, "GET /v1/peers?cursor=ffffffffffffffff", "", NULL), 200);
    assert_non_null(strstr(t->body, "\"peers\":[],\"cursor\":null}"));
    static const char *const bad[] = {"limit=0", "limit=1001", "limit=x", "cursor=3", "cursor="};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char target[64];
        snprintf(target, sizeof target, "GET /v1/peers?%s", bad[i]);
        testbed_ask(t, target, "", NULL);
        testbed_expect_error(t, 400, "invalid");
    }
}

TEST_WITH(test_peers__are_known_once_the_node_begins, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.has_epidemic = false;
    testbed_ask(t, "GET /v1/peers", "", NULL);
    testbed_expect_error(t, 503, "unavailable");
    t->host.has_map = false;
    testbed_ask(t, "GET /v1/peers", "", NULL);
    testbed_expect_error(t, 503, "unavailable");
}
