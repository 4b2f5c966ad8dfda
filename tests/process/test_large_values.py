"""Values of the largest size between nodes whose lines have little room: each is written, and crosses the lines once,
while small writes go on beside it and nobody is taken for dead. Leases are long, so that this holds on a crowded
machine too; how long things take, tests/sim/cluster/test_slow_links.c says, which has a clock of its own.
"""

import os
import threading
import typing
import unittest

import cluster
import daemons
import thin_lines

RATE = "100mbit"
LARGE_BYTES = 8 << 20
WRITERS = 4
# From the gateway to the primary, from there to two replicas; and what belongs to packets, leases and small writes.
CROSSINGS_MAX = 4.0


class LargeValues(cluster.ClusterTest):
    def begin(self, nodes: int) -> None:
        try:
            self.network = thin_lines.ThinNetwork(nodes, RATE)
        except thin_lines.namespaces.Impossible as why:
            self.skipTest(f"no thin lines between nodes: {why}")
        self.addCleanup(self.network.end)
        self.nodes = daemons.Daemons(nodes, "--durability", "interval", hosts=self.network.hosts(),
                                     prefixes=self.network.prefixes())
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        # The last map for now.
        cluster.wait_for("all to vote", lambda: all(node["voter"] for node in self.describe()["nodes"]))

    def describe(self) -> dict[str, typing.Any]:
        return self.expect(self.nodes.client(1).ask("GET", "/v1/nodes"), 200).json()

    def write_large(self, writer: int, value: bytes) -> None:
        client = self.nodes.new_client(writer % self.nodes.count + 1)
        self.expect(client.put(f"large-{writer}", value), 201)
        client.close()

    def write_small(self, stopping: threading.Event) -> None:
        client = self.nodes.new_client(2)
        written = 0
        while not stopping.is_set() or written == 0:
            self.expect(client.put(f"small-{written}", b"value"), 201)
            written += 1
        client.close()
        print(f"{written} small values were written beside the large ones", flush=True)

    def test_large_values_are_written_over_thin_lines(self) -> None:
        self.begin(3)
        epoch = self.describe()["epoch"]
        before = self.network.bytes_sent()
        values = [os.urandom(LARGE_BYTES) for _ in range(WRITERS)]
        writers = cluster.Threads()
        for writer, value in enumerate(values):
            writers.start(self.write_large, writer, value)
        others = cluster.Threads()
        others.start(self.write_small, others.stopping)
        writers.join()
        others.stop()
        crossings = (self.network.bytes_sent() - before) / (WRITERS * LARGE_BYTES)
        print(f"{crossings:.1f} bytes crossed a line for each that was written", flush=True)
        self.assertLess(crossings, CROSSINGS_MAX)
        self.assertEqual(self.describe()["epoch"], epoch, "a map was decided meanwhile")
        for writer, value in enumerate(values):
            self.assertEqual(self.nodes.client(writer % 3 + 1).get(f"large-{writer}").body, value)


if __name__ == "__main__":
    unittest.main()
