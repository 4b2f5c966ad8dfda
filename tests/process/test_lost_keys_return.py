"""Keys are damaged while their other replica is away, and that replica returns."""

import pathlib
import re
import tempfile
import unittest

import cluster
import damaged_nodes


class LostKeysReturnTest(damaged_nodes.DamagedNodesTest):
    def brusio(self, *words: str) -> str:
        endpoint = self.nodes.address(1, self.nodes.http_port(1))
        ran = cluster.run_program(cluster.BRUSIO, "--endpoint", endpoint, "--token", self.nodes.token, *words)
        return str(ran.output + ran.errors)

    def test_a_current_copy_is_restored_and_an_older_one_can_be_saved(self) -> None:
        self.begin("--repair-delay", "1s")
        self.put(1, "unchanged", b"NEEDLE one")
        self.put(1, "changed", b"the older value")
        self.nodes.stop_node(3)
        self.put(1, "changed", b"NEEDLE two")
        for node in (1, 2):
            self.brusio("compact", str(node))
        self.nodes.kill_silently(1, 2)
        for node in (1, 2):
            store = pathlib.Path(self.nodes.home(node, "data", "data.mdb"))
            for match in re.finditer(b"NEEDLE", store.read_bytes()):
                damaged_nodes.overwrite(str(store), match.start(), b"x")
            self.nodes.launch(node)
        for node in (1, 2):
            self.nodes.await_serving(node)
        self.assertFalse(self.verify())
        self.await_log(1, "is unreadable", count=2)

        self.nodes.start_node(3)
        self.nodes.settle()
        cluster.wait_for("the restored key", lambda: self.has_value(3, "unchanged"))
        self.assertFalse(self.has_value(3, "changed"))
        with tempfile.TemporaryDirectory() as directory:
            printed = self.brusio("verify", "3", "--save-copies", directory)
            (saved,) = pathlib.Path(directory).iterdir()
            self.assertEqual(saved.read_bytes(), b"the older value")
        self.assertRegex(printed, f'"changed".* may be older: {saved}')
        self.put(2, "changed", b"the older value")
        self.expect_all_values(1, 2, 3)
        self.assertTrue(self.verify())


if __name__ == "__main__":
    unittest.main()
