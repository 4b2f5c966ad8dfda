"""A node that cannot serve sends its Redis clients away, and no client silently misses a message or invalidation."""

import functools
import signal
import socket
import time
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import namespaces

PORT = 6379
SECONDS = 30


class AvailabilityTest(cluster.ClusterTest):
    def setUp(self):
        try:
            self.network = namespaces.Network(3)
        except namespaces.Impossible as why:
            self.skipTest(f"no network of its own for each node: {why}")
        self.addCleanup(self.network.end)
        self.nodes = daemons.Daemons(3, "--durability", "interval", "--sentinel-name", "shop",
                                     "--redis-outage", "error",
                                     hosts=self.network.hosts(), prefixes=self.network.prefixes(),
                                     redis_ports=[PORT] * 3, lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def connect(self, node, *commands):
        connection = redis.Connection(self.network.host(node), PORT, password=self.nodes.token, socket_timeout=SECONDS)
        self.addCleanup(connection.disconnect)
        connection.connect()
        for command in commands:
            self.run_command(connection, command)
        return connection

    @staticmethod
    def run_command(connection, command):
        connection.send_command(*command.split())
        return connection.read_response()

    def accepts(self, node):
        with socket.socket() as probe:
            return probe.connect_ex((self.network.host(node), PORT)) == 0

    def refuses(self, node):
        return not self.accepts(node)

    def expect_closed(self, connection):
        self.assertRaises(redis.ConnectionError, connection.read_response)

    def await_outage(self, connection, command):
        """The node closes the connection until the outage has lasted."""
        def fails():
            with self.assertRaises(redis.RedisError) as caught:
                self.run_command(connection, command)
            return "CLUSTERDOWN" in str(caught.exception)

        cluster.wait_for("the node reports the outage", fails)

    def master(self, node):
        return self.run_command(self.connect(node), "SENTINEL GET-MASTER-ADDR-BY-NAME shop")[0].decode()

    def test_a_node_that_is_cut_off_sends_its_clients_away_until_it_returns(self):
        cluster.wait_for("all sentinels name the primary", lambda: self.master(2) == self.network.host(1))
        events = self.connect(2, "SUBSCRIBE +switch-master")
        bystander = self.connect(3, "PING")
        idle, subscriber = self.connect(1, "PING"), self.connect(1, "SUBSCRIBE news")
        writer, publisher, waiter = self.connect(1), self.connect(1), self.connect(1)
        waiter.send_command("BLPOP", "jobs", 0)
        self.network.cut([1], [2, 3])
        writer.send_command("INCR", "counter")
        publisher.send_command("PUBLISH", "elsewhere", "lost")
        for connection in writer, publisher, idle, subscriber, waiter:
            self.expect_closed(connection)
        self.assertFalse(self.accepts(1))

        event = events.read_response()[-1].decode()
        self.assertEqual(event, f"shop {self.network.host(1)} {PORT} {self.master(2)} {PORT}")
        self.assertEqual(self.run_command(bystander, "INCR later"), 1)
        self.network.heal()
        cluster.wait_for("the node accepts connections again", lambda: self.accepts(1))
        self.assertEqual(self.run_command(self.connect(1), "MGET later counter"), [b"1", None])

        # The last node knows that nobody else serves, so it keeps explaining that to its clients.
        self.nodes.kill_silently(1, 2)
        cluster.wait_for("the node has lost its lease", lambda: not self.nodes.serves(3))
        self.await_outage(bystander, "GET counter")
        for command in "INCR counter", "PUBLISH news lost":
            self.assertRaisesRegex(redis.ResponseError, "CLUSTERDOWN", self.run_command, bystander, command)
        self.assertEqual(self.run_command(bystander, "SENTINEL MASTERS"), [])
        self.assertTrue(self.accepts(3))

    def test_a_node_that_was_cut_off_accepts_clients_only_once_it_serves(self):
        for number in range(1, 4):
            self.network.cut([number], [other for other in range(1, 4) if other != number])
            cluster.wait_for("the node refuses connections", functools.partial(self.refuses, number))
            self.connect(number % 3 + 1, "INCR rounds")
            self.network.heal()
            deadline = time.monotonic() + SECONDS
            while self.refuses(number):  # without a pause, because the node returns within milliseconds
                self.assertLess(time.monotonic(), deadline)
            self.assertEqual(self.run_command(self.connect(number), "GET rounds"), b"%d" % number)
            self.nodes.settle()  # the next round's write needs this node as its second copy

    def test_clients_of_an_optimistic_keyspace_stay(self):
        self.expect(self.nodes.client(1).post("/v1/keyspaces", {"name": "loose", "mode": "optimistic"}), 201)
        databases = self.run_command(self.connect(1), "INFO databases").decode()
        select = "SELECT " + databases.split(":loose")[0].rsplit("db", 1)[1]
        cluster.wait_for("the node stores the keyspace", lambda: self.nodes.client(3).put(
            "k", b"1", keyspace="loose").status < 300)
        staying, leaving = self.connect(3, select), self.connect(3, "PING")
        self.network.cut([3], [1, 2])
        self.expect_closed(leaving)
        self.assertEqual(self.run_command(staying, "SET k 2"), b"OK")
        self.assertEqual(self.run_command(self.connect(3, select), "GET k"), b"2")
        strong = self.connect(3)
        self.await_outage(strong, "GET k")
        self.expect_closed(strong)

    def test_a_paused_node_drops_its_subscribers_and_invalidates_caches(self):
        subscriber, receiver = self.connect(3, "SUBSCRIBE news"), self.connect(3)
        target = self.run_command(receiver, "CLIENT ID")
        self.run_command(receiver, "SUBSCRIBE __redis__:invalidate")
        self.connect(3, f"CLIENT TRACKING ON REDIRECT {target}", "GET cached")
        self.nodes.send(3, signal.SIGSTOP)
        self.connect(1, "SET cached new", "PUBLISH news missed")
        self.nodes.send(3, signal.SIGCONT)
        self.expect_closed(subscriber)
        try:
            self.assertEqual(receiver.read_response()[-1], [b"cached"])
        except redis.ConnectionError:
            pass  # closing is the other way to invalidate a cache

    def test_a_subscriber_is_dropped_after_a_message_was_lost_between_live_nodes(self):
        self.nodes.set_lease(30_000)
        subscriber, publisher = self.connect(3, "SUBSCRIBE news"), self.connect(2)
        self.network.cut([2], [3])
        self.assertEqual(self.run_command(publisher, "PUBLISH news lost"), 0)
        self.network.heal()
        with self.assertRaises(redis.ConnectionError):
            self.assertEqual(subscriber.read_response()[-1], b"lost")  # if TCP has delivered it after all
            subscriber.read_response()


if __name__ == "__main__":
    unittest.main()
