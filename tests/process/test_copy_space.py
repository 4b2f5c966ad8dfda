"""A node copies slots only if they fit, and a node that lacks the space stops no writes."""

import os
import shutil
import unittest

import cluster
import damaged_nodes
import small_disks

MIB = 1 << 20
RESERVE_BYTES = 32 * MIB
VALUE = b"v" * 100000


class CopySpaceTest(damaged_nodes.DamagedNodesTest):
    def fill(self, count: int) -> None:
        for number in range(count):
            self.put(1, f"key-{number}", VALUE)

    def epoch(self) -> int:
        return int(self.nodes.client(1).ask("GET", "/v1/nodes").json()["epoch"])

    def expect_writes(self) -> bool:
        for number in range(20):
            self.assertNotEqual(self.nodes.client(1).put(f"probe-{number}", b"value").status, 507)
        return True

    def await_shortage(self, node: int) -> None:
        def is_dropped() -> bool:
            member = self.nodes.members(1)[node]
            return bool(member.get("missing_space_bytes") and not member["slots_joining"])

        cluster.wait_for(f"node {node} lacks space", lambda: self.expect_writes() and is_dropped())
        self.await_log(1, f"node {node} cannot copy its slots")
        self.expect_writes()

    def expect_no_copy(self, node: int) -> None:
        self.assertIn(b"\nbrusio_sync_bytes_total 0\n", self.nodes.client(node).ask("GET", "/metrics").body)

    def test_a_rebuild_waits_until_its_copy_fits(self) -> None:
        self.begin()
        self.fill(200)
        self.nodes.kill(3)
        damaged_nodes.overwrite(self.nodes.home(3, "data", "brusio.log"), 0, b"damaged")
        filler = small_disks.fill(self.nodes.home(3))
        os.truncate(filler, os.path.getsize(filler) - RESERVE_BYTES - 12 * MIB)
        self.nodes.launch(3)
        self.await_shortage(3)
        self.await_log(3, "rebuild: paused")
        self.expect_no_copy(3)
        epoch = self.epoch()
        shutil.rmtree(self.nodes.home(3, "data.damaged"))
        self.await_log(3, "rebuild: done")
        self.assertLessEqual(self.epoch() - epoch, 4)
        self.expect_all_values(3)

    def test_a_learner_whose_disk_fills_is_dropped_and_resumes(self) -> None:
        self.begin()
        self.nodes.stop_node(3)
        self.fill(100)
        self.nodes.start_node(3, "--sync-rate", "1")
        filler = small_disks.fill(self.nodes.home(3))
        self.await_shortage(3)
        os.unlink(filler)
        self.nodes.settle()
        self.assertEqual(self.nodes.members(1)[3]["missing_space_bytes"], 0)
        self.expect_all_values(3)

    def test_a_stand_in_keeps_room_for_its_own_slots(self) -> None:
        self.begin("--strategy", "consistent", "--replication-factor", "2", "--store-bytes-max", str(24 * MIB),
                   "--repair-delay", "2s")
        self.fill(190)
        self.nodes.kill(3)
        self.await_shortage(1)
        self.expect_no_copy(1)
        self.nodes.kill(1)
        self.nodes.start_node(1, "--store-bytes-max", str(24 * MIB))
        cluster.wait_for("node 1 is ready", lambda: self.nodes.client(1).ask("GET", "/readyz").status == 200)
        self.await_log(1, "node 1 cannot copy its slots", count=2)
        self.nodes.start_node(3)
        self.nodes.settle()
        self.await_log(1, "node 1 no longer lacks space")


if __name__ == "__main__":
    unittest.main()
