"""A cluster is upgraded node by node while clients read and write.

BRUSIO_OLDER_DIR contains the brusiod of a release, which `make test-long` builds from git history with
tools/build-release. The programs under test also have the test-only protocol additions of src/base/level.h.
"""

import os
import unittest

import cluster
import daemons
import history

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
UPGRADED = "all members run the new release"
UNSURE_SHARE_MAX = 0.05


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class Upgrade(cluster.ClusterTest):
    """Each test starts its own cluster on the older release."""

    def begin(self, *options: str) -> None:
        """Starts three nodes of the older release, and a client workload."""
        self.nodes = daemons.Daemons(3, *options)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = {node: OLDER for node in self.nodes.numbers()}
        self.nodes.start()
        self.load = history.Load(self.nodes).start()
        self.addCleanup(self.load.stopping.set)
        self.load.await_writes(self.nodes.numbers(), "before the upgrade")

    def change(self, node: int, program: str) -> None:
        """Stops a node gracefully and restarts it with `program`."""
        self.nodes.stop_node(node)
        self.nodes.programs[node] = program
        self.nodes.restart(node)
        self.load.await_writes(self.nodes.numbers(), f"after node {node} was restarted")

    def upgraded_nodes(self) -> list[int]:
        """Returns the nodes that have logged the new cluster version, which excludes older releases."""
        return [node for node in self.nodes.numbers() if UPGRADED in self.nodes.log(node)]

    def upgrade_all(self, durability: str) -> None:
        """Upgrades two nodes, downgrades one of them while that is still possible, and then upgrades all."""
        self.begin("--durability", durability)
        has_tokens = self.nodes.client(1).ask("GET", "/v1/tokens").status == 200
        self.change(1, cluster.BRUSIOD)
        self.change(2, cluster.BRUSIOD)
        self.change(1, OLDER)
        self.change(3, cluster.BRUSIOD)
        self.assertEqual(self.upgraded_nodes(), [])
        token = {"name": "reader", "role": "read"}
        if not has_tokens:  # an older member could not read a map that contains a token
            self.expect_error(self.nodes.client(2).post("/v1/tokens", token), 503, "a token before all know tokens:")
        self.change(1, cluster.BRUSIOD)
        cluster.wait_for("the cluster speaks what is new", lambda: len(self.upgraded_nodes()) >= 2)
        self.expect(self.nodes.client(2).post("/v1/tokens", token), 201)
        self.nodes.settle()
        self.load.verify(f"upgraded node by node, {durability}")
        self.expect_no_protocol_errors()

    def expect_no_protocol_errors(self) -> None:
        """A message that a node cannot parse would show up as a 500 error or as a timeout."""
        answers = self.load.statuses()
        self.assertNotIn(500, answers)
        self.assertLess(answers.get(504, 0), UNSURE_SHARE_MAX * sum(answers.values()))

    def test_upgrades_node_by_node_with_durability_commit(self) -> None:
        self.upgrade_all("commit")
        # A downgrade is refused now.
        self.nodes.stop_node(2)
        self.nodes.programs[2] = OLDER
        self.nodes.spawn(2)
        self.assertEqual(self.nodes.processes.pop(2).wait(daemons.ENDS_SECONDS), 1)
        self.assertIn("newer version", self.nodes.log(2).splitlines()[-1])

    def test_upgrades_node_by_node_with_durability_interval(self) -> None:
        self.upgrade_all("interval")


if __name__ == "__main__":
    unittest.main()
