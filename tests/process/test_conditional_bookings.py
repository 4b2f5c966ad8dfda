"""A conditional write in a first-wins keyspace is answered with its outcome if its node reaches the primary."""

import concurrent.futures
import json
import unittest
import uuid

import redis  # type: ignore[import]

import cluster
import daemons
import ports

HOUR_MS = 3600 * 1000
# Only the waiting clients make anything happen.
SEATS = {"name": "seats", "mode": "optimistic", "first_wins": True, "rumor_ms": HOUR_MS, "stability_ms": HOUR_MS,
         "anti_entropy_ms": HOUR_MS}
ROUNDS = 10


class BookingTest(cluster.ClusterTest):
    def open_seats(self, nodes):
        self.nodes = nodes
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)

    def create(self):
        self.expect(self.nodes.client(1).post("/v1/keyspaces", SEATS), 201)

    def await_outcomes(self):
        for node in self.nodes.numbers():
            cluster.wait_for("a booking is final", lambda node=node: self.nodes.client(node).put(
                uuid.uuid4().hex, "", keyspace="seats", If_None_Match="*").headers.get("Brusio-State") == "stable")

    def brusio(self, node, *words):
        return cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(node)}",
                                   "--token", self.nodes.token, "--keyspace", "seats", *words)


class Members(BookingTest):
    def setUp(self):
        self.open_seats(daemons.Daemons(3, redis_ports=ports.free(3), lease_ms=3000))
        self.nodes.start()
        self.create()
        self.await_outcomes()

    def connect(self, node):
        database = self.nodes.client(node).ask("GET", "/v1/keyspaces/seats").json()["keyspace"]["id"]
        client = redis.Redis("127.0.0.1", self.nodes.redis_ports[node - 1], db=database,
                             password=self.nodes.token, socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def test_one_of_several_clients_gets_a_seat(self):
        clients = [self.connect(node) for node in self.nodes.numbers()]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            for seat in range(ROUNDS):
                calls = [pool.submit(client.set, seat, name, nx=True) for name, client in enumerate(clients)]
                winners = [name for name, call in enumerate(calls) if call.result()]
                self.assertEqual(len(winners), 1)
                self.assertEqual(clients[winners[0]].get(seat), b"%d" % winners[0])

    def test_without_a_majority_only_http_accepts_a_booking(self):
        client = self.connect(3)
        client.ping()
        self.nodes.kill_silently(1, 2)
        self.assertRaisesRegex(redis.ResponseError, "may still take effect", client.setnx, "1A", "Anna")
        self.assertRaisesRegex(redis.ResponseError, "nothing was written", client.set, "2B", "Anna", nx=True)
        self.assertIn("(tentative, etag ", self.brusio(3, "put", "2B", "Bruno", "--if-absent").output)


class Peers(BookingTest):
    def setUp(self):
        self.open_seats(daemons.MemberAndPeers(2))
        self.nodes.restart(1)
        self.create()
        self.nodes.restart(2)
        self.await_outcomes()

    def test_a_peer_that_has_not_seen_the_booking_reports_the_rejection(self):
        self.assertIn("(final, etag ", self.brusio(1, "put", "1A", "Anna", "--if-absent").output)
        self.assertEqual(self.brusio(2, "put", "1A", "Bruno", "--if-absent").status, 4)
        self.assertEqual(self.nodes.client(2).ask("GET", "/v1/rejected/seats").json()["writes"], [])
        self.assertEqual(self.brusio(1, "put", "2B", "Anna", "--if-absent").status, 0)
        sale = {"if": [{"key": "2B", "exists": False}], "then": [{"op": "put", "key": "2B", "value": "Bruno"}]}
        ran = self.brusio(2, "txn", json.dumps(sale), "--json")
        self.assertEqual((ran.status, ran.json()["succeeded"]), (4, False))


if __name__ == "__main__":
    unittest.main()
