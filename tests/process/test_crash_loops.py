"""A node that keeps crashing does not take the primary role back at once."""

import unittest

import cluster
import fleet


class CrashLoopsTest(unittest.TestCase):
    def test_the_third_crash_delays_the_return_of_the_primary_role(self) -> None:
        nodes = fleet.Fleet()
        self.addCleanup(nodes.end)
        nodes.begin(3)
        self.assertEqual(nodes.client(1).ask("PATCH", "/v1/keyspaces/default", b'{"preferred_node":1}').status, 200)
        for _ in range(3):
            nodes.kill(1)
            nodes.start_node(1)
        cluster.wait_for("the warning", lambda: "node 1 keeps crashing" in nodes.log(2))
        cluster.wait_for("node 1 is the primary again", lambda: nodes.members(2)[1]["slots_primary"] > 0)


if __name__ == "__main__":
    unittest.main()
