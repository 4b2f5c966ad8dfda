"""`brusio compact` returns the disk space of deleted keys while clients keep writing."""

import unittest

import cluster
import history

MIB = 1 << 20
VALUES = 24


class CompactionTest(cluster.ClusterTest):
    NODES = 3
    LEASE_MS = cluster.DEFAULT_LEASE_MS

    def test_space_comes_back_and_nothing_is_lost(self) -> None:
        client = self.cluster.client(1)
        for number in range(VALUES):
            self.expect(client.put(f"large-{number}", bytes([number]) * MIB), 201)
        self.cluster.succeed("compact")  # also flushes the values into the stores' files
        for number in range(1, VALUES):
            self.expect(client.kv("DELETE", f"large-{number}"), 204)
        load = history.Load(self.cluster).start()
        self.addCleanup(load.stopping.set)
        load.await_writes([1, 2, 3], "before the compaction")
        nodes = self.cluster.succeed("--json", "compact").json()["nodes"]
        load.verify("during the compaction")
        self.assertEqual([node["node_id"] for node in nodes], [1, 2, 3])
        for node in nodes:
            self.assertGreater(node["bytes_before"] - node["bytes_after"], (VALUES - 4) * MIB, node)
        self.cluster.kill(2)
        self.assertIn("node 2 is down and was skipped",
                      cluster.wait_for("node 2 is skipped", self.skipped_nodes))
        self.cluster.restart(2)
        self.assertEqual(self.cluster.client(2).kv("GET", "large-0", local=True).body, bytes(MIB))
        output = self.cluster.succeed("compact", "2").output
        self.assertRegex(output, r"^node 2: compacted from [\d.]+ MiB to .* MiB\n$")

    def skipped_nodes(self) -> str:
        """Returns the warnings of a successful run, or "" while the cluster has not noticed the failure."""
        ran = self.cluster.command("compact")
        return str(ran.errors) if ran.status == 0 else ""

    def test_an_unknown_node_is_named(self) -> None:
        ran = self.cluster.command("compact", "9")
        self.assertNotEqual(ran.status, 0)
        self.assertIn("there is no node 9", ran.errors)


if __name__ == "__main__":
    unittest.main()
