"""A copy of a node's directory is started while the node itself runs, and after it."""

import shutil
import signal
import unittest

import cluster
from fleet import Fleet

KEYS = 12


class Clones(unittest.TestCase):
    def setUp(self) -> None:
        self.fleet = Fleet()
        self.addCleanup(self.fleet.end)

    def copy(self, node: int, to: int) -> None:
        """As of the disk at one moment."""
        self.fleet.send(node, signal.SIGSTOP)
        shutil.copytree(self.fleet.home(node), self.fleet.home(to))
        self.fleet.send(node, signal.SIGCONT)

    def write(self, nodes: list[int], text: bytes) -> None:
        for at in range(KEYS):
            answer = self.fleet.client(nodes[at % len(nodes)]).put(f"key-{at}", text)
            self.assertIn(answer.status, (201, 204))

    def expect(self, nodes: list[int], text: bytes) -> None:
        for node in nodes:
            for at in range(KEYS):
                answer = self.fleet.client(node).get(f"key-{at}")
                self.assertEqual((answer.status, answer.body), (200, text), f"key-{at} at node {node}")

    def expect_refused(self, original: int, clone: int) -> None:
        """The clone ends by itself, and both are told of the other one."""
        self.fleet.launch(clone)
        self.assertEqual(self.fleet.ended(clone), 1, self.fleet.log(clone))
        self.assertIn("this node is already running", self.fleet.log(clone))
        cluster.wait_for("the original is told", lambda: "a copy of this node" in self.fleet.log(original))

    def test_the_original_goes_on(self) -> None:
        self.fleet.begin(3)
        self.write([1, 2, 3], b"before")
        self.copy(3, 4)
        self.expect_refused(3, 4)
        self.write([1, 2, 3], b"after")
        self.expect([1, 2, 3], b"after")
        # Once the original is stopped its copy may take its place.
        self.fleet.kill(3)
        self.fleet.start_node(4)
        self.expect([1, 2, 4], b"after")

    def test_a_clone_of_the_only_voter_takes_nothing_over(self) -> None:
        self.fleet.begin(2)
        self.write([1, 2], b"before")
        self.copy(1, 3)
        self.expect_refused(1, 3)
        self.write([1, 2], b"after")
        self.expect([1, 2], b"after")


if __name__ == "__main__":
    unittest.main()
