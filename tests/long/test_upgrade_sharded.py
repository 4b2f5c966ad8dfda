"""A sharded cluster of the previous release is upgraded and regrouped while clients write.

The cluster starts from stored directories whose keyspaces are scattered over many small shards.
"""

import contextlib
import os
import tarfile
import typing
import unittest

import cluster
import daemons

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
NODES = 6
WRITERS = 3
WRITES_PER_PHASE = 30
PAUSE_SECONDS = 0.02


class MovedDaemons(daemons.Daemons):
    def role(self, node: int) -> list[str]:
        """All nodes have other addresses than in their stored map, so each is told of all others."""
        return ["--join", ",".join(self.address(each, self.peer_port(each)) for each in self.numbers() if each != node)]


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class ShardedUpgrade(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = MovedDaemons(NODES, "--repair-delay", "10m")
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = dict.fromkeys(self.nodes.numbers(), OLDER)
        with tarfile.open(os.path.join(cluster.ROOT, "tests", "formats", "4d003ed-scattered.tar.xz")) as archive:
            archive.extractall(self.nodes.directory)
        with open(self.nodes.path("token"), encoding="utf-8") as stream:
            self.nodes.token = stream.read().strip()
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        self.nodes.await_serving(*self.nodes.numbers())
        self.nodes.settle()
        self.nodes.set_lease(cluster.LONG_LEASE_MS)
        self.written: list[str] = []

    def write(self, node: int, threads: cluster.Threads) -> None:
        with contextlib.closing(self.nodes.new_client(node)) as client:
            while not threads.stopping.wait(PAUSE_SECONDS):
                key = os.urandom(8).hex()
                self.expect(client.put(key, key.encode()), 201)
                self.assertEqual(client.get(key).body, key.encode())
                self.written.append(key)

    @contextlib.contextmanager
    def load_through(self, node: int) -> typing.Iterator[None]:
        """Writes and reads new keys during the block and a little longer. Any error fails the test."""
        threads = cluster.Threads()
        for _ in range(WRITERS):
            threads.start(self.write, node, threads)
        try:
            yield
            self.nodes.settle()
            count = len(self.written) + WRITES_PER_PHASE
            cluster.wait_for("further writes", lambda: len(self.written) >= count)
        finally:
            threads.stop()

    def homes(self) -> list[list[int]]:
        client = self.nodes.client(1)
        return [client.ask("GET", f"/nodes_for_key/key-{number}").json()["nodes"] for number in range(200)]

    def keyspace(self) -> typing.Any:
        return self.nodes.client(1).ask("GET", "/v1/keyspaces/default").json()["keyspace"]

    def regroup(self, *options: str) -> typing.Any:
        return cluster.run_program(cluster.BRUSIO, "keyspaces", "regroup", "default", *options, "--endpoint",
                                   f"http://127.0.0.1:{self.nodes.http_port(1)}",
                                   "--token-file", self.nodes.path("token"))

    def test_upgrades_in_place_and_regroups_on_request(self) -> None:
        homes = self.homes()
        for node in self.nodes.numbers():
            with self.load_through(node % NODES + 1):
                self.nodes.stop_node(node)
                self.nodes.programs[node] = cluster.BRUSIOD
                self.nodes.restart(node)
        self.assertRegex(self.regroup("--dry-run").output, rf"will have {NODES} shards .* will copy \d+%")
        self.assertTrue(self.keyspace()["scattered"])
        self.assertEqual(self.homes(), homes)
        with self.load_through(2):
            self.assertRegex(self.regroup().output, r"will copy .*\nregrouped keyspace default")
            cluster.wait_for("one shard per node", lambda: self.keyspace()["shards"] == NODES)
        self.assertIn("needs no regrouping", self.regroup().output)
        for number, key in enumerate(self.written):
            self.assertEqual(self.nodes.client(number % NODES + 1).get(key).body, key.encode())


if __name__ == "__main__":
    unittest.main()
