"""Clusters that come back after a night, without the node that was stopped last; and one beside which a node loses
its disk again and again.
"""

import shutil
import unittest
from typing import Any

import cluster
import daemons

LIVES = 4
LIFE_SECONDS_MAX = 20


class Returns(cluster.ClusterTest):
    nodes: daemons.Daemons

    def begin(self, nodes: int, *options: str) -> None:
        self.nodes = daemons.Daemons(nodes, *options, lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def expect_through(self, nodes: tuple[int, ...], values: dict[str, str]) -> None:
        for node in nodes:
            for key, value in values.items():
                answer = self.expect(self.nodes.client(node).read(key), 200, f"read of {key} through node {node}:")
                self.assertEqual(answer.json()["value"], value)

    def orderly_night(self, durability: str) -> None:
        """All are stopped in order; the disk of the one that was stopped last dies."""
        self.begin(3, "--durability", durability)
        values = {f"evening-{number}": str(number) for number in range(10)}
        self.write_all(values, self.nodes)
        for node in (3, 2, 1):
            self.nodes.stop_node(node)
        for node in (2, 3):
            self.nodes.spawn(node)
        self.nodes.await_serving(2, 3)
        self.expect_through((2, 3), values)
        self.expect(self.nodes.client(3).write("morning", "1"), 200)

    def test_two_of_three_serve_after_an_orderly_night(self) -> None:
        self.orderly_night("commit")

    def test_two_of_three_serve_after_an_orderly_night_with_interval(self) -> None:
        self.orderly_night("interval")

    def members(self) -> list[dict[str, Any]]:
        return self.nodes.client(1).nodes()

    def test_a_node_that_loses_its_disk_in_a_loop_harms_nobody(self) -> None:
        self.begin(3)
        self.expect(self.nodes.client(1).write("before", "1"), 200)
        self.nodes.add_place()
        known = {node["node_id"] for node in self.members()}
        for life in range(LIVES):
            self.nodes.spawn(4)
            if life % 2 == 1:  # every other one dies before anybody knows it
                cluster.wait_for("the new life is a member", lambda: any(
                    node["node_id"] not in known for node in self.members()), LIFE_SECONDS_MAX)
            self.nodes.kill(4)
            shutil.rmtree(self.nodes.path("node-4"), ignore_errors=True)
        self.expect(self.nodes.client(2).write("after", "2"), 200)
        self.expect_through((1, 2, 3), {"before": "1", "after": "2"})
        self.nodes.restart(4)
        cluster.wait_for("the lives before are gone", lambda: len(self.members()) == 4)
        self.expect_through((4,), {"before": "1", "after": "2"})


if __name__ == "__main__":
    unittest.main()
