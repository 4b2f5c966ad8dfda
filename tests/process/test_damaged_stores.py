"""A node rebuilds a damaged data store by itself, but never gives up the last copy of a key."""

import os
import pathlib
import re
import unittest

import cluster
import damaged_nodes


class DamagedStoresTest(damaged_nodes.DamagedNodesTest):
    def begin_with_keys(self, *options: str) -> None:
        self.begin(*options)
        for number in range(30):
            self.put(1, f"key-{number}", b"value %d" % number)

    def store(self, node: int, name: str = "data") -> pathlib.Path:
        return pathlib.Path(self.nodes.home(node, name, "data.mdb"))

    def test_a_running_node_and_a_starting_node_rebuild_themselves(self) -> None:
        self.begin_with_keys()
        cluster.wait_for("a flush", lambda: b"value 29" in self.store(1).read_bytes())
        start = 2 * damaged_nodes.PAGE_BYTES
        damaged_nodes.overwrite(str(self.store(1)), start, bytes(self.store(1).stat().st_size - start))
        self.put(2, "later", b"value")
        self.expect_all_values(1)
        self.await_log(1, "rebuild: done")
        self.expect_all_values(1)

        self.nodes.kill(1)
        damaged_nodes.overwrite(self.nodes.home(1, "data", "brusio.log"), 0, b"damaged")
        self.nodes.start_node(1)
        self.await_log(1, "rebuild: done", count=2)
        self.expect_all_values(1)
        self.assertEqual(sorted(self.nodes.members(1)), [1, 2, 3])
        self.assertEqual(sorted(name for name in os.listdir(self.nodes.home(1)) if name.startswith("data")),
                         ["data", "data.replaced"])

    def test_damaged_metadata_that_a_scrub_finds_causes_a_rebuild(self) -> None:
        self.begin_with_keys()
        self.nodes.stop_node(1)
        self.nodes.start_node(1)
        self.nodes.settle()
        for match in re.finditer(b"owner", self.store(1).read_bytes()):
            damaged_nodes.overwrite(str(self.store(1)), match.end(), b"damaged")
        self.verify()
        self.nodes.disconnect()
        self.await_log(1, "rebuild: done")
        self.nodes.settle()
        self.assertTrue(self.verify())
        self.expect_all_values(1)

    def test_two_damaged_nodes_keep_the_last_copies(self) -> None:
        self.begin_with_keys("--strategy", "consistent", "--replication-factor", "2")
        self.nodes.kill_silently(1, 2, 3)
        header = self.store(2).read_bytes()[:damaged_nodes.PAGE_BYTES]
        self.nodes.launch(1)
        for node in (2, 3):
            damaged_nodes.overwrite(str(self.store(node)), 0, bytes(len(header)))
            self.nodes.launch(node)
        self.nodes.await_serving(1)
        shared = next(key for key in self.values if 1 not in self.nodes.client(1).replicas(key))
        self.nodes.kill_silently(3)
        self.nodes.launch(3)
        self.await_log(3, "this node waits", count=2)
        self.assertGreaterEqual(self.nodes.client(1).get(shared).status, 500)
        for node in (2, 3):
            self.assertFalse(self.nodes.serves(node))
            self.assertTrue(self.store(node, "data.damaged").exists())

        self.nodes.kill(2)
        damaged_nodes.overwrite(str(self.store(2, "data.damaged")), 0, header)
        self.nodes.start_node(2, "--trust-store")
        self.await_log(3, "rebuild: done")
        self.expect_all_values(1, 2, 3)

    def test_the_last_copy_is_set_aside_only_by_force(self) -> None:
        self.begin_with_keys("--strategy", "consistent", "--replication-factor", "1")
        self.nodes.kill(2)
        os.truncate(self.store(2), 100)
        for count, options in enumerate(([], ["--rebuild"]), start=1):
            self.nodes.launch(2, *options, join=1)
            self.assertEqual(self.nodes.ended(2), 1)
            self.assertEqual(self.nodes.log(2).count("has the last in-sync copy"), count)
            self.assertEqual(self.store(2).stat().st_size, 100)
        self.nodes.start_node(2, "--rebuild", "--force", join=1)
        self.assertEqual(self.store(2, "data.damaged-1").stat().st_size, 100)


if __name__ == "__main__":
    unittest.main()
