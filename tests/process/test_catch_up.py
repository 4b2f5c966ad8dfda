"""A member that is still copying optimistic keyspaces is not reported as complete, and gives no partial backup."""

import concurrent.futures
import os
import unittest

import cluster
import fleet

KEYS = 100
VALUE_BYTES = 20_000
KIB_PER_SECOND = "100"


class CatchUp(cluster.ClusterTest):
    def setUp(self) -> None:
        """Node 2 joins, and needs 20 seconds to copy the only channel."""
        self.nodes = fleet.Fleet()
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.begin(1, "--gossip-rate", KIB_PER_SECOND)
        client = self.nodes.client(1)
        self.expect(client.post("/v1/keyspaces", {"name": "teams", "mode": "optimistic", "family": True}), 201)
        for number in range(KEYS):
            self.expect(client.put(f"key-{number}", os.urandom(VALUE_BYTES), keyspace="teams/red"), 201)
        self.nodes.start_node(2, join=1)
        cluster.wait_for("node 2 lacks only optimistic data",
                         lambda: b"optimistic" in self.nodes.client(2).ask("GET", "/readyz").body)

    def brusio(self, node: int, *words: str) -> cluster.Command:
        return cluster.run_program(cluster.BRUSIO, "--endpoint", self.nodes.address(node, self.nodes.http_port(node)),
                                   "--token", self.nodes.token, *words)

    def states(self, node: int) -> list[str]:
        return [member["state"] for member in self.nodes.client(node).ask("GET", "/v1/cluster").json()["nodes"]]

    def keep_writing(self, threads: cluster.Threads) -> None:
        client = self.nodes.new_client(1)
        self.addCleanup(client.close)
        while not threads.stopping.wait(0.02):
            client.put("key-0", b"again", keyspace="teams/red")

    def test_all_checks_wait_for_the_copy_but_not_for_new_writes(self) -> None:
        threads = cluster.Threads()
        self.addCleanup(threads.stop)
        threads.start(self.keep_writing, threads)
        for node in (1, 2):
            # A member counts as incomplete until its first health report has arrived.
            cluster.wait_for("node 1 is complete", lambda node=node: self.states(node)[0] != "syncing")
            self.assertEqual(self.brusio(node, "nodes").output.count("100%"), 1)
            self.assertEqual(self.states(node)[1], "syncing")
        self.assertEqual(self.brusio(1, "verify").status, 5)
        ran = self.brusio(2, "backup", self.nodes.path("backup"))
        self.assertEqual((ran.status, ran.errors), (0, ""))
        self.assertIn(f"backed up {KEYS} keys", ran.output)
        self.expect(self.nodes.client(2).ask("GET", "/readyz"), 200)

    def test_a_removal_waits_until_the_remaining_node_has_the_data(self) -> None:
        self.assertEqual(self.brusio(2, "nodes", "remove", "1").status, 0)
        self.nodes.kill(1)
        self.assertEqual(len(self.nodes.client(2).pages("teams/red")), KEYS)

    def test_a_node_that_cannot_finish_serves_but_fails_a_backup_and_an_export(self) -> None:
        self.nodes.kill_silently(1)
        self.expect(self.nodes.client(2).put("offline", b"1", keyspace="teams/red"), 201)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            runs = {name: pool.submit(self.brusio, 2, name, self.nodes.path(name), "--keyspace", keyspace)
                    for name, keyspace in (("backup", "teams"), ("export", "teams/red"))}
        for name, run in runs.items():
            self.assertEqual(run.result().status, 5, run.result())
            self.assertIn("cannot fetch the optimistic writes of node 1", run.result().errors)
            self.assertFalse(os.path.exists(self.nodes.path(name)))


class RemovedVoter(cluster.ClusterTest):
    def test_decisions_continue_as_soon_as_the_only_voter_is_removed(self) -> None:
        nodes = fleet.Fleet()
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.begin(2)
        seats = {"name": "seats", "mode": "optimistic", "first_wins": True}
        self.expect(nodes.client(1).post("/v1/keyspaces", seats), 201)
        nodes.kill(1)
        nodes.start_node(1)
        self.expect(nodes.client(1).ask("DELETE", "/v1/nodes/1"), 202)
        cluster.wait_for("the removal", lambda: 1 not in nodes.members(2))
        nodes.kill(1)
        self.expect(nodes.client(2).put("1A", b"Anna", keyspace="seats"), 201)
        cluster.wait_for("the booking is final",
                         lambda: nodes.client(2).ask("GET", "/v1/kv/seats/1A?view=stable").body == b"Anna")


if __name__ == "__main__":
    unittest.main()
