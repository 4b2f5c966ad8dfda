"""An operator moves a keyspace's primary with the command line, SENTINEL FAILOVER and a preference."""

import concurrent.futures
import threading
import unittest

import redis  # type: ignore[import]

import cluster
import sentinels

PATH = "/v1/keyspaces/default/handover"


class HandoverTest(cluster.ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.nodes = sentinels.start(self, "--sentinel-public")
        self.http = self.nodes.client(1)
        cluster.wait_for("all nodes are in sync", lambda: self.http.ask("GET", "/v1/nodes").json()["moves_left"] == 0)

    def connect(self, port: int, password: str) -> redis.Redis:
        client = redis.Redis(port=port, password=password, socket_timeout=60, decode_responses=True)
        self.addCleanup(client.close)
        return client

    def succeed(self, *words: str) -> str:
        endpoint = self.nodes.address(1, self.nodes.http_port(1))
        ran = cluster.run_program(cluster.BRUSIO, "--endpoint", endpoint, "--token", self.nodes.token, *words)
        self.assertEqual(ran.status, 0, ran)
        return str(ran.output)

    def await_primary(self, node: int) -> None:
        cluster.wait_for(f"node {node} is the primary", lambda: all(
            self.nodes.client(each).primary("k") == node for each in (1, 2, 3)))

    def count(self, node: int, stop: threading.Event) -> None:
        client = self.connect(self.nodes.redis_ports[node - 1], self.nodes.token)
        counter = 0
        while not stop.is_set():
            counter += 1
            self.assertEqual(client.incr(f"counter-{node}"), counter)

    def test_no_write_fails_or_is_repeated(self) -> None:
        sentinel = self.connect(self.nodes.sentinel_ports[0], self.nodes.token)
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(self.count, node, stop) for node in (1, 2)]
            try:
                self.succeed("keyspaces", "handover", "default", "3")
                self.await_primary(3)
                self.succeed("keyspaces", "handover", "default")
                self.await_primary(1)
                self.assertTrue(sentinel.sentinel_failover("mymaster"))
                self.assertEqual(sentinel.sentinel_master("mymaster")["port"], self.nodes.redis_ports[1])
                self.succeed("keyspaces", "change", "default", "--preferred-node", "3")
                self.await_primary(3)
                cluster.wait_for("the replicas show their acknowledgment times", lambda: all(
                    row.endswith("ms") for row in self.succeed("nodes").splitlines()[1:3]))
            finally:
                stop.set()
        for writer in writers:
            writer.result()

    def test_a_refusal_gives_its_reason(self) -> None:
        def check(node: int, reason: str) -> None:
            answer = self.http.post(PATH, {"node_id": node})
            self.expect(answer, 409)
            self.assertIn(reason, answer.body.decode())

        port = self.nodes.sentinel_ports[0]
        writer = self.http.post("/v1/tokens", {"name": "writer", "role": "write"}).json()["token"]
        self.assertRaises(redis.AuthenticationError, self.connect(port, "").sentinel_failover, "mymaster")
        self.assertRaises(redis.exceptions.NoPermissionError, self.connect(port, writer).sentinel_failover, "mymaster")
        self.expect(self.http.post(PATH, {"node_id": "2"}), 400)
        check(9, "must be up")
        self.succeed("keyspaces", "change", "default", "--preferred-node", "2")
        self.await_primary(2)
        check(3, "change the preference")
        with self.assertRaisesRegex(redis.ResponseError, "^NOGOODSLAVE .* change the preference"):
            for _ in range(2):  # the first one only sends the clients to the primary
                self.connect(port, self.nodes.token).sentinel_failover("mymaster")
        self.expect(self.http.ask("PATCH", "/v1/keyspaces/default", b'{"primaries":"spread"}'), 200)
        check(2, "several primaries")


if __name__ == "__main__":
    unittest.main()
