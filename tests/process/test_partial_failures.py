"""A broken link, a slow disk and the loss of a zone are reported, and the cluster continues without the affected nodes.

`brusio-sim liveness` checks how long writes pause and that the membership is stable.
"""

import typing
import unittest

import cluster
import daemons
import fleet
import namespaces
import slow_disks


class PartialFailuresTest(cluster.ClusterTest):
    def adopt(self, nodes: daemons.Daemons) -> None:
        self.nodes = nodes
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)

    def member(self, node: int, through: int) -> typing.Any:
        members = self.nodes.client(through).ask("GET", "/v1/nodes").json()["nodes"]
        return next(member for member in members if member["node_id"] == node)

    def listing(self, through: int) -> str:
        endpoint = self.nodes.address(through, self.nodes.http_port(through))
        ran = cluster.run_program(cluster.BRUSIO, "--endpoint", endpoint, "--token", self.nodes.token, "nodes")
        return str(ran.output)

    def await_log(self, node: int, text: str) -> None:
        cluster.wait_for(f"node {node} logs {text!r}", lambda: text in self.nodes.log(node))

    def await_write(self, node: int) -> None:
        cluster.wait_for(f"a write through node {node}", lambda: self.nodes.client(node).put("key", b"v").status < 300)

    def test_the_only_voter_hands_its_vote_over_when_it_stops(self) -> None:
        self.adopt(daemons.Daemons(2, "--durability", "interval", "--min-in-sync", "1",
                                   lease_ms=cluster.DEFAULT_LEASE_MS))
        self.nodes.start()
        for stopped, other in ((1, 2), (2, 1)):
            self.nodes.stop_node(stopped)
            self.await_write(other)
            self.await_log(other, f"Node {stopped} is down: it was shut down.")
            self.await_log(other, f"Node {other} is now a voter.")
            self.nodes.restart(stopped)
            self.nodes.settle()

    def test_a_node_with_a_slow_disk_is_excluded_and_forwards_writes(self) -> None:
        self.adopt(daemons.Daemons(3, lease_ms=cluster.DEFAULT_LEASE_MS))
        disks = slow_disks.SlowDisks(self.nodes)
        self.nodes.start()
        disks.set_slow(3)
        self.addCleanup(disks.set_fast, 3)
        self.await_write(1)
        cluster.wait_for("node 3 is excluded", lambda: self.member(3, through=1)["down_reason"] == "slow_disk")
        self.await_write(3)
        self.await_log(1, "node 3 has a slow disk")
        self.await_log(1, "Node 3 is down: its disk is slow.")
        self.assertIn("node 3 has a slow disk", self.listing(through=1))
        self.assertIn(b"\nbrusio_disk_slow 1\n", self.nodes.client(3).ask("GET", "/metrics").body)
        state = self.nodes.client(1).ask("GET", "/v1/cluster").json()
        self.assertEqual(state["nodes"][2]["reason"], "it is running but excluded, because its disk is slow")

    def test_a_slower_disk_is_named_even_if_no_write_waits_for_it(self) -> None:
        self.adopt(daemons.Daemons(3, "--durability", "interval"))
        disks = slow_disks.SlowDisks(self.nodes)
        self.nodes.start()
        disks.set_slow(3)
        self.addCleanup(disks.set_fast, 3)

        def is_named() -> bool:
            self.await_write(1)
            return all(self.member(3, through)["disk_outlier"] for through in (1, 3))
        cluster.wait_for("the disk of node 3 is an outlier", is_named)
        self.assertIn("the disk of node 3 is several times slower than the others", self.listing(through=1))
        self.assertEqual(self.member(3, through=1)["state"], "up")
        for node, value in (1, 0), (3, 1):
            self.assertIn(b"\nbrusio_disk_outlier %d\n" % value, self.nodes.client(node).ask("GET", "/metrics").body)

    def test_the_other_zones_serve_every_key_after_the_loss_of_a_zone(self) -> None:
        nodes = fleet.Fleet()
        self.adopt(nodes)
        zones = dict(enumerate("aabbcc", start=1))
        for node, zone in zones.items():
            first = ["--init", "--strategy", "consistent", "--replication-factor", "2"] if node == 1 else []
            nodes.start_node(node, *first, "--durability", "interval", "--zone", zone, join=None if first else 1)
        cluster.wait_for("all nodes have slots", lambda: all(self.member(node, 1)["slots_target"] for node in zones))
        nodes.settle()
        self.assertEqual({node: member["zone"] for node, member in nodes.members(1).items()}, zones)
        version = cluster.run_program(cluster.BRUSIOD, "--version").output.split()[1]
        cluster.wait_for("node 6 reports its version", lambda: self.member(6, through=1)["version"] == version)
        self.assertRegex(self.listing(through=1), rf"VERSION +ZONE( +ACK)?\n +1 .* {version} +a\b")
        values = {f"key-{number}": "value" for number in range(60)}
        self.write_all(values, nodes)
        nodes.destroy(1, 2)
        for node in nodes.numbers():
            cluster.wait_for("zone a is down", lambda: all(self.member(lost, node)["down_reason"] for lost in (1, 2)))
        nodes.await_serving(*nodes.numbers())
        self.expect_values(values, nodes)
        for key in values:
            cluster.wait_for(f"{key} has two copies", lambda key=key: nodes.client(3).write(key, "new").status == 200)

    # The name sorts last, because this test moves the process into a network namespace.
    def test_with_a_broken_link_the_replica_is_excluded_until_the_link_works(self) -> None:
        try:
            network = namespaces.Network(3)
        except namespaces.Impossible as why:
            self.skipTest(f"no network of its own for each node: {why}")
        self.addCleanup(network.end)
        self.adopt(daemons.Daemons(3, "--durability", "interval", hosts=network.hosts(), prefixes=network.prefixes(),
                                   lease_ms=cluster.DEFAULT_LEASE_MS))
        self.nodes.start()
        network.cut([1], [3])
        for through in (2, 3):
            cluster.wait_for("node 3 is excluded", lambda: self.member(3, through)["down_reason"] == "broken_link")
        self.await_write(1)
        cluster.wait_for("node 3 refuses writes", lambda: self.nodes.client(3).put("other", b"v").status == 503)
        self.assertEqual(self.expect(self.nodes.client(3).get("key"), 200).body, b"v")
        self.await_log(2, "the network link between nodes 1 and 3 is broken")
        self.assertIn("the network link between nodes 1 and 3 is broken", self.listing(through=2))
        network.heal()
        self.nodes.settle()
        self.await_log(2, "the network link between nodes 1 and 3 works again")


if __name__ == "__main__":
    unittest.main()
