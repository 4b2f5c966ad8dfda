"""Disks that fail, or that others fill, under real nodes: a rebuild, or a 507, and no wrong answer."""

import os
import unittest

import cluster
import small_disks
from fleet import Fleet

VALUE = b"v" * 50000
KEYS = [f"key-{number}" for number in range(60)]
KEPT_BYTES = 64 << 10
DISK_BYTES = 400 << 20


class Disks(unittest.TestCase):
    """One cluster for each test."""

    def setUp(self) -> None:
        self.fleet = Fleet()
        self.addCleanup(self.fleet.end)

    def put_all(self) -> None:
        for key in KEYS:
            self.assertIn(self.fleet.client(1).put(key, VALUE).status, (200, 201, 204))

    def read_until_it_is_rebuilt(self, node: int) -> None:
        """What it answers meanwhile is right, or an error."""
        client = self.fleet.client(node)

        def is_rebuilt() -> bool:
            for key in KEYS:
                try:
                    answer = client.get(key)
                except OSError:
                    continue
                if answer.status == 200:
                    self.assertEqual(answer.body, VALUE)
            return "rebuild: done" in self.fleet.log(node)

        cluster.wait_for(f"node {node} is rebuilt", is_rebuilt)

    def test_a_page_that_cannot_be_read_makes_the_node_rebuild_itself(self) -> None:
        self.fleet.begin(3)
        self.put_all()
        self.fleet.stop_node(2)
        self.fleet.start_node(2)  # nothing is in memory, or in a log
        os.truncate(self.fleet.home(2, "data", "data.mdb"), KEPT_BYTES)
        self.read_until_it_is_rebuilt(2)
        log = self.fleet.log(2)
        self.assertEqual(log.count("data.mdb is damaged or cannot be read"), 1, log)
        for key in KEYS:
            self.assertEqual(self.fleet.client(2).get(key).body, VALUE)

    def test_a_disk_that_others_fill_refuses_puts_and_takes_deletes(self) -> None:
        home = self.fleet.home(1)
        small_disks.mount(self, home, DISK_BYTES)
        self.fleet.begin(1)
        self.put_all()
        filler = small_disks.fill(home)
        client = self.fleet.client(1)
        cluster.wait_for("puts are refused", lambda: client.put("more", b"x").status == 507)
        message = client.put("more", b"x").json()["message"]
        self.assertIn("the disk of this node is full", message)
        cluster.wait_for("the log says so too", lambda: "the disk of this node is full" in self.fleet.log(1))
        for key in KEYS[:30]:
            self.assertEqual(client.get(key).body, VALUE)
            self.assertIn(client.kv("DELETE", key).status, (200, 204))
        for key in KEYS[30:]:
            self.assertEqual(client.get(key).body, VALUE)
        os.unlink(filler)
        cluster.wait_for("there is room again", lambda: client.put("more", b"x").status in (200, 201, 204))
        self.fleet.stop_node(1)


if __name__ == "__main__":
    unittest.main()
