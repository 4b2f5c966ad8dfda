// Tests the health summary, the event log and change plans over HTTP.
#include "front/status/event_log.h"
#include "http_testbed.h"
#include "testing.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

static json_t *ask(struct testbed *t, const char *target)
{
    assert_int_equal(testbed_ask(t, target, "", NULL), 200);
    json_t *answer = json_loads(t->body, 0, NULL);
    assert_non_null(answer);
    return answer;
}

static const char *text_of(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static int64_t number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static void set_state(struct testbed *t, node_id node, enum node_state state)
{
    t->host.map.nodes[node - 1].state = state;
    t->host.map.epoch++;
}

TEST_WITH(test_cluster__reports_its_health, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.map.voters = 7;
    json_t *answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "degraded");
    assert_string_equal(text_of(answer, "sentence"),
                        "2 of 3 nodes are up; node 3 is not. The cluster can tolerate 1 node "
                        "failure (node 3 is in a drill but still votes).");
    assert_int_equal(number_of(answer, "may_fail"), 1);
    json_t *node = json_array_get(json_object_get(answer, "nodes"), 2);
    assert_string_equal(text_of(node, "state"), "failed");
    json_t *keyspace = json_array_get(json_object_get(answer, "keyspaces"), 0);
    assert_string_equal(text_of(keyspace, "reason"),
                        "2 of 3 copies in sync; the keyspace can tolerate 1 node failure (node 3 "
                        "is in a drill but still votes)");
    json_decref(answer);
    set_state(t, 3, NODE_UP);
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "degraded");
    assert_int_equal(number_of(json_object_get(answer, "progress"), "total"), 2 * SLOTS);
    node = json_array_get(json_object_get(answer, "nodes"), 2);
    assert_string_equal(text_of(node, "state"), "syncing");
    assert_string_equal(text_of(node, "reason"), "it is catching up: 0% of its slots are in sync");
    json_decref(answer);
    for (unsigned i = 0; i < 2; i++)
        t->host.map.keyspaces[i].sets[0].in_sync = 7;
    t->host.map.epoch++;
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "healthy");
    assert_string_equal(text_of(answer, "sentence"),
                        "All 3 nodes are up. The cluster can tolerate 1 node failure.");
    json_decref(answer);
    set_state(t, 2, NODE_DOWN);
    set_state(t, 3, NODE_DOWN);
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "critical");
    assert_string_equal(text_of(answer, "sentence"),
                        "1 of 3 nodes is up; nodes 2 and 3 are not. There is no quorum: only 1 of "
                        "3 voters is up.");
    json_decref(answer);
    t->host.status.cut_off_us = 5;
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "cut_off");
    keyspace = json_array_get(json_object_get(answer, "keyspaces"), 0);
    assert_non_null(strstr(text_of(keyspace, "reason"), "this node is cut off"));
    json_decref(answer);
}

TEST_WITH(test_cluster__is_degraded_until_damage_is_repaired, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    for (unsigned i = 0; i < t->host.map.keyspace_count; i++)
        t->host.map.keyspaces[i].sets[0].in_sync = 7;
    set_state(t, 3, NODE_UP);
    t->host.map.voters = 7;
    t->host.health.members[2].damage.lost_records = 1;
    json_t *answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "degraded");
    assert_non_null(strstr(text_of(answer, "sentence"), "Node 2 reports damaged data."));
    json_decref(answer);
    t->host.health.members[2].damage = (struct damage_report){.repairs = 1};
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "healthy");
    json_decref(answer);
}

TEST_WITH(test_cluster__warns_of_a_single_copy_and_of_a_halt, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.map.voters = 7;
    set_state(t, 2, NODE_DOWN);
    json_t *answer = ask(t, "GET /v1/cluster");
    assert_non_null(strstr(text_of(answer, "sentence"), "with only one complete copy"));
    json_decref(answer);
    t->host.status.rolled_back = node_bit(1);
    t->host.status.witness = 2;
    answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "state"), "critical");
    assert_non_null(strstr(text_of(answer, "sentence"), "`brusio resolve-rollback 2`"));
    json_decref(answer);
}

// A roaming peer contacts only some members, so it does not report the others as unreachable.
TEST_WITH(test_cluster__is_reported_by_roaming_peers, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.map.voters = 7;
    t->host.status.roams = true;
    t->host.status.unheard = 2;
    json_t *answer = ask(t, "GET /v1/cluster");
    assert_string_equal(text_of(answer, "sentence"),
                        "This node is a roaming peer and shows the cluster's last known state. 2 "
                        "of 3 nodes are up; node 3 is not. The cluster can tolerate 1 node "
                        "failure (node 3 is in a drill but still votes).");
    assert_string_equal(text_of(json_array_get(json_object_get(answer, "nodes"), 1), "state"),
                        "up");
    json_decref(answer);
}

static void expect_event(const json_t *events, size_t index, const char *kind, const char *text)
{
    const json_t *event = json_array_get(events, index);
    assert_string_equal(text_of(event, "kind"), kind);
    assert_string_equal(text_of(event, "sentence"), text);
}

TEST_WITH(test_cluster__logs_events, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    json_decref(ask(t, "GET /v1/cluster/events"));
    t->host.wall_ms += 1000;
    set_state(t, 2, NODE_DOWN);
    testbed_settle(t);
    t->host.wall_ms += 1000;
    set_state(t, 2, NODE_UP);
    set_state(t, 3, NODE_UP);
    t->host.map.lease_ms = 2000;
    json_t *answer = ask(t, "GET /v1/cluster/events");
    json_t *events = json_object_get(answer, "events");
    assert_int_equal(json_array_size(events), 5);
    expect_event(events, 0, "lease_changed", "The lease length is now 2000 ms.");
    expect_event(events, 1, "recovered", "Node 3 recovered from a drill.");
    expect_event(events, 2, "up", "Node 2 is up again.");
    expect_event(events, 3, "down", "Node 2 is down: it has stopped or is unreachable.");
    expect_event(events, 4, "started", "Node 1 started. Its event log begins here.");
    assert_string_equal(text_of(json_array_get(events, 3), "time"), "2020-09-13T12:26:41.123Z");
    assert_string_equal(text_of(json_array_get(events, 2), "time"), "2020-09-13T12:26:42.123Z");
    json_decref(answer);
    answer = ask(t, "GET /v1/cluster/events?limit=2");
    assert_int_equal(json_array_size(json_object_get(answer, "events")), 2);
    json_decref(answer);
}

TEST_WITH(test_cluster__marks_events_that_it_learns_without_a_lease, testbed_setup,
          testbed_teardown)
{
    struct testbed *t = *state;
    t->host.status.lease_held = false;
    json_decref(ask(t, "GET /v1/cluster/events"));
    for (int has_lease = 0; has_lease <= 1; has_lease++) {
        t->host.status.lease_held = has_lease;
        set_state(t, 2, has_lease ? NODE_UP : NODE_DOWN);
        json_t *answer = ask(t, "GET /v1/cluster/events");
        const json_t *newest = json_array_get(json_object_get(answer, "events"), 0);
        assert_int_equal(json_is_true(json_object_get(newest, "late")), !has_lease);
        json_decref(answer);
    }
}

static void set_primary(struct testbed *t, node_id node)
{
    struct map_keyspace *keyspace = &t->host.map.keyspaces[0];
    for (unsigned i = 0; i < keyspace->set_count; i++)
        keyspace->sets[i].primary = node;
    t->host.map.epoch++;
    testbed_ask(t, "GET /livez", "", NULL);
}

TEST_WITH(test_cluster__names_a_new_primary, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    set_primary(t, 1);
    set_primary(t, NODE_NONE);
    set_primary(t, 1);
    set_primary(t, NODE_NONE);
    set_primary(t, 2);
    json_t *answer = ask(t, "GET /v1/cluster/events");
    const json_t *events = json_object_get(answer, "events");
    expect_event(events, 0, "primary_changed",
                 "Node 2 is now the primary of keyspace \"default\".");
    expect_event(events, 1, "started", "Node 1 started. Its event log begins here.");
    json_decref(answer);
}

TEST_WITH(test_cluster__forgets_the_oldest_events, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    testbed_ask(t, "GET /livez", "", NULL);
    for (unsigned i = 0; i < EVENT_LOG_MAX; i++) {
        set_state(t, 2, i % 2 == 0 ? NODE_DOWN : NODE_UP);
        testbed_ask(t, "GET /livez", "", NULL);
    }
    json_t *answer = ask(t, "GET /v1/cluster/events?limit=1000");
    const json_t *events = json_object_get(answer, "events");
    assert_int_equal(json_array_size(events), EVENT_LOG_MAX);
    expect_event(events, EVENT_LOG_MAX - 1, "down",
                 "Node 2 is down: it has stopped or is unreachable.");
    json_decref(answer);
}

TEST_WITH(test_cluster__predicts_the_effect_of_a_change, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const struct {
        const char *query;
        const char *sentence;
        bool possible;
    } cases[] = {
        {"fail=2",
         "Node 2 will take its replicas offline until the drill ends. It keeps its "
         "data. No data has to move. After the change, the cluster cannot "
         "tolerate a node failure: some keys have only one copy in sync (nodes 2 "
         "and 3 are in a drill but still vote).",
         true},
        {"fail=3", "The cluster is already in this state, so nothing would change.", false},
        {"keyspace=default&strategy=full",
         "The cluster is already in this state, so nothing would change.", false},
        {"strategy=consistent&replication_factor=1",
         "With this placement of keyspace \"default\", each key has 1 copy, so a "
         "disk failure loses data. No data has to move. After the change, the "
         "cluster cannot tolerate a node failure: some keys have only one copy in "
         "sync (node 3 is in a drill but still votes).",
         true},
    };
    t->host.map.voters = 7;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char target[128];
        snprintf(target, sizeof target, "GET /v1/cluster/plan?%s", cases[i].query);
        json_t *answer = ask(t, target);
        assert_string_equal(text_of(answer, "sentence"), cases[i].sentence);
        assert_int_equal(json_is_true(json_object_get(answer, "possible")), cases[i].possible);
        json_decref(answer);
    }
    assert_int_equal(t->host.request_count, 0);
}

static void expect_consequence(struct testbed *t, const char *target, const char *part)
{
    json_t *answer = ask(t, target);
    const json_t *first = json_array_get(json_object_get(answer, "consequences"), 0);
    assert_non_null(first);
    assert_non_null(strstr(json_string_value(first), part));
    json_decref(answer);
}

TEST_WITH(test_cluster__names_the_consequences_for_clients, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    t->host.map.voters = 7;
    expect_consequence(t, "GET /v1/cluster/plan?fail=2", "close its Redis connections");
    t->host.map.keyspaces[0].sets[0].in_sync = node_bit(2);
    set_state(t, 2, NODE_DOWN);
    expect_consequence(t, "GET /v1/cluster/plan?remove=2", "the removal waits");
}

TEST_WITH(test_cluster__plans_one_change_at_a_time, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    static const char *const bad[] = {"", "fail=2&remove=2", "fail=x", "strategy=x",
                                      "strategy=full&replication_factor=x"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char target[128];
        snprintf(target, sizeof target, "GET /v1/cluster/plan?%s", bad[i]);
        testbed_ask(t, target, "", NULL);
        testbed_expect_error(t, 400, "invalid");
    }
    testbed_ask(t, "GET /v1/cluster/plan?fail=9", "", NULL);
    testbed_expect_error(t, 404, "not_found");
    testbed_ask(t, "GET /v1/cluster/plan?strategy=full&keyspace=diary", "", NULL);
    testbed_expect_error(t, 409, "illegal");
}
