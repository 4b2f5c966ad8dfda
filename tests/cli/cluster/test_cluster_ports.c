#include "cli/cluster/cluster_ports.h"
#include "testing.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

// Returns true if a server could listen on the port, with or without SO_REUSEADDR.
static bool can_listen(unsigned port, int reuse)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int server = socket(AF_INET, SOCK_STREAM, 0);
    assert_true(server >= 0);
    assert_int_equal(setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse), 0);
    bool listens = bind(server, (const struct sockaddr *)&address, sizeof address) == 0 &&
                   listen(server, 1) == 0;
    close(server);
    return listens;
}

static void expect_reserved(const struct cluster_file_node *node)
{
    assert_false(can_listen(node->http_port, 0));
    assert_false(can_listen(node->peer_port, 0));
    assert_true(can_listen(node->http_port, 1));
    assert_true(can_listen(node->peer_port, 1));
}

TEST(test_cluster_ports__lay_out)
{
    struct cluster_file file = {.node_count = 3};
    struct errmsg detail = {0};
    assert_int_equal(cluster_ports_lay_out(&file, 5000, 6000, &detail), ERR_OK);
    assert_int_equal(file.nodes[2].http_port, 5002);
    assert_int_equal(file.nodes[2].peer_port, 6002);
    assert_int_equal(cluster_ports_lay_out(&file, 5000, 5003, &detail), ERR_OK);
    assert_int_equal(cluster_ports_lay_out(&file, 5000, 5002, &detail), ERR_INVALID);
    assert_int_equal(cluster_ports_lay_out(&file, 5002, 5000, &detail), ERR_INVALID);
    assert_int_equal(cluster_ports_lay_out(&file, 5003, 5000, &detail), ERR_OK);
    assert_int_equal(cluster_ports_lay_out(&file, 5000, 65533, &detail), ERR_OK);
    assert_int_equal(cluster_ports_lay_out(&file, 5000, 65534, &detail), ERR_INVALID);
}

TEST(test_cluster_ports__concurrent_starts_pick_different_ports)
{
    static struct cluster_file files[2] = {{.node_count = 10}, {.node_count = 10}};
    static bool seen[65536];
    struct port_reservation reservations[2] = {0};
    for (size_t k = 0; k < 2; k++) {
        assert_int_equal(cluster_ports_pick(&files[k], &reservations[k], NULL), ERR_OK);
        for (size_t i = 0; i < files[k].node_count; i++) {
            const struct cluster_file_node *node = &files[k].nodes[i];
            expect_reserved(node);
            assert_int_equal(cluster_ports_check(node, NULL), ERR_OK);
            assert_false(seen[node->http_port]);
            seen[node->http_port] = true;
            assert_false(seen[node->peer_port]);
            seen[node->peer_port] = true;
        }
        assert_false(cluster_ports_any_in_use(&files[k]));
    }
    cluster_ports_release(&reservations[0]);
    cluster_ports_release(&reservations[1]);
}

TEST(test_cluster_ports__an_added_node_gets_the_next_ports_if_there_are_any)
{
    struct cluster_file file = {.node_count = 2};
    struct port_reservation reservation = {0};
    assert_int_equal(cluster_ports_pick(&file, &reservation, NULL), ERR_OK);
    unsigned http_port = file.nodes[1].http_port;
    unsigned peer_port = file.nodes[1].peer_port;
    file.nodes[0].http_port = http_port - 1;
    file.nodes[0].peer_port = peer_port - 1;
    file.nodes[1] = (struct cluster_file_node){0};
    assert_int_equal(cluster_ports_add(&file, 1, &reservation, NULL), ERR_OK);
    assert_int_equal(file.nodes[1].http_port, http_port);
    assert_int_equal(file.nodes[1].peer_port, peer_port);

    file.nodes[0].http_port = 65535;
    assert_int_equal(cluster_ports_add(&file, 1, &reservation, NULL), ERR_OK);
    assert_in_range(file.nodes[1].http_port, 1, 65534);
    assert_int_not_equal(file.nodes[1].http_port, http_port);
    expect_reserved(&file.nodes[1]);
    cluster_ports_release(&reservation);
}

TEST(test_cluster_ports__concurrent_starts_leave_room_for_added_nodes)
{
    static struct cluster_file files[2] = {{.node_count = 1}, {.node_count = 1}};
    struct port_reservation reservation = {0};
    for (size_t k = 0; k < 2; k++)
        assert_int_equal(cluster_ports_pick(&files[k], &reservation, NULL), ERR_OK);
    unsigned first = files[0].nodes[0].http_port;
    assert_not_in_range(files[1].nodes[0].http_port, first, first + 7);
    cluster_ports_release(&reservation);
}

TEST(test_cluster_ports__stay_reserved_while_a_new_node_restarts)
{
    struct cluster_file file = {.node_count = 1};
    struct port_reservation reservation = {0};
    assert_int_equal(cluster_ports_pick(&file, &reservation, NULL), ERR_OK);
    cluster_ports_release(&reservation);
    expect_reserved(&file.nodes[0]);
}
