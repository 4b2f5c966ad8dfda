#include "front/http/admin/placement_wait.h"
#include "http_testbed.h"
#include "testing.h"

#include <sys/socket.h>

static void advance(struct testbed *t, uint64_t ms)
{
    t->host.now_us += ms * 1000;
    http_server_run(t->server);
    testbed_settle(t);
}

// Changes the strategy while node 3 is up and copying, and checks that the reply is held back.
static void start_change(struct testbed *t)
{
    static const char request[] =
        "POST /set_replication_strategy HTTP/1.1\r\nHost: t\r\n" TESTBED_AUTH
        "Content-Length: 19\r\n\r\n{\"strategy\":\"full\"}";
    char byte;
    t->host.map.nodes[2].state = NODE_UP;
    testbed_send(t, request, strlen(request));
    testbed_settle(t);
    advance(t, 10 * (uint64_t)FRONT_POLL_MS);
    assert_int_equal(recv(t->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT), -1);
    assert_true(http_server_timeout_ms(t->server) <= FRONT_POLL_MS);
}

TEST_WITH(test_placement_wait__replies_when_the_copies_exist, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    start_change(t);
    t->host.map.keyspaces[0].sets[0].in_sync = 7;
    advance(t, FRONT_POLL_MS);
    testbed_take(t, false);
    assert_non_null(strstr(t->body, "\"moves_left\":0,"));
    assert_null(strstr(t->body, "still running"));
}

TEST_WITH(test_placement_wait__reports_a_slow_move, testbed_setup, testbed_teardown)
{
    struct testbed *t = *state;
    start_change(t);
    for (unsigned ms = 0; ms < PLACEMENT_WAIT_MS; ms += 250)
        advance(t, 250);
    testbed_take(t, false);
    assert_int_equal(t->status, 200);
    assert_non_null(strstr(t->body, "\"moves_left\":16384,"));
    assert_non_null(strstr(t->body, "the move is still running"));
}

TEST_WITH(test_placement_wait__survives_a_shutdown, testbed_setup, testbed_teardown)
{
    start_change(*state);
}
