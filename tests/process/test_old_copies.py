"""A node that is started on an older copy of its own directory: a snapshot of a virtual machine, or a backup."""

import shutil
import signal
import unittest

import cluster
from fleet import Fleet

KEYS = 12


class OldCopies(unittest.TestCase):
    """Every copy is taken from a process that stands still, and is as whole as one of a disk at one moment."""

    words: tuple[str, ...] = ()

    def setUp(self) -> None:
        self.fleet = Fleet()
        self.addCleanup(self.fleet.end)
        self.fleet.begin(3, *self.words)

    def copy(self, node: int) -> None:
        """Of the directory as it is, while the node runs, or while it does not."""
        process = self.fleet.processes.get(node)
        if process is not None:
            process.send_signal(signal.SIGSTOP)
        shutil.copytree(self.fleet.home(node), self.fleet.path(f"copy-{node}"))
        if process is not None:
            process.send_signal(signal.SIGCONT)

    def put_back(self, node: int) -> None:
        shutil.rmtree(self.fleet.home(node))
        shutil.copytree(self.fleet.path(f"copy-{node}"), self.fleet.home(node))

    def write(self, through: int, text: bytes) -> None:
        for at in range(KEYS):
            self.assertIn(self.fleet.client(through).put(f"key-{at}", text).status, (201, 204))

    def expect(self, node: int, text: bytes) -> None:
        for at in range(KEYS):
            answer = self.fleet.client(node).get(f"key-{at}")
            self.assertEqual((answer.status, answer.body), (200, text), f"key-{at} at node {node}")

    def restart_on_copy(self, node: int) -> None:
        self.put_back(node)
        self.fleet.start_node(node, *self.words)
        self.expect(node, b"new")

    def expect_everywhere(self, text: bytes) -> None:
        self.fleet.settle()
        for node in (1, 2, 3):
            self.expect(node, text)

    def test_the_others_ran_on(self) -> None:
        self.write(1, b"old")
        self.copy(3)
        self.write(1, b"new")
        self.fleet.kill(3)
        self.restart_on_copy(3)
        self.assertIn("older copy", self.fleet.log(3))
        # What it has now counts: the others may go, and come back from it.
        self.fleet.settle()
        for node in (1, 2):
            self.fleet.kill(node)
            self.fleet.start_node(node, *self.words)
        self.expect_everywhere(b"new")

    def test_it_is_started_twice_from_one_copy(self) -> None:
        self.write(1, b"old")
        self.fleet.kill(3)
        self.copy(3)
        self.fleet.start_node(3, *self.words)
        self.write(1, b"between")
        self.fleet.kill(3)
        self.put_back(3)
        self.fleet.start_node(3, *self.words)
        self.write(1, b"new")
        self.fleet.kill(3)
        self.restart_on_copy(3)
        self.expect_everywhere(b"new")

    def test_all_were_stopped_and_one_is_older(self) -> None:
        for old in (3, 1):
            with self.subTest(old=old):
                self.write(1, b"old")
                self.copy(old)
                self.write(1, b"new")
                cluster.wait_for("nothing is in flight", self.is_quiet)
                self.fleet.kill_silently(1, 2, 3)
                self.put_back(old)
                self.fleet.launch(old, *self.words)
                for node in {1, 2, 3} - {old}:
                    self.fleet.launch(node, *self.words)
                self.fleet.await_serving(old)
                self.expect(old, b"new")
                self.expect_everywhere(b"new")
                shutil.rmtree(self.fleet.path(f"copy-{old}"))

    def is_quiet(self) -> bool:
        return all(entry["in_flight"] == 0 for entry in self.fleet.members(1).values() if "in_flight" in entry)


class OldCopiesOfLogs(OldCopies):
    words = ("--durability", "interval")


if __name__ == "__main__":
    unittest.main()
