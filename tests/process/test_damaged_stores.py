"""A node rebuilds a damaged data store by itself, but never gives up the last copy of a key."""

import os
import pathlib
import re
import unittest

import cluster
import damaged_nodes
import small_disks

ONE_COPY = ("--strategy", "consistent", "--replication-factor", "1")


def value_of(key: str) -> bytes:
    return f"<{key}>".encode() * 30


class DamagedStoresTest(damaged_nodes.DamagedNodesTest):
    def begin_with_keys(self, *options: str) -> None:
        self.begin(*options)
        for number in range(30):
            self.put(1, f"key-{number}", b"value %d" % number)

    def store(self, node: int, name: str = "data") -> pathlib.Path:
        return pathlib.Path(self.nodes.home(node, name, "data.mdb"))

    def brusio(self, *words: str) -> cluster.Command:
        endpoint = self.nodes.address(2, self.nodes.http_port(2))
        return cluster.run_program(cluster.BRUSIO, "--endpoint", endpoint, "--token", self.nodes.token, *words)

    def create(self, keyspace: str, *options: str) -> None:
        self.assertEqual(self.brusio("keyspaces", "create", keyspace, *options).status, 0)
        self.nodes.settle()

    def status(self, node: int, key: str, keyspace: str) -> int:
        """Reads a key that `fill` has written. The value must not be wrong."""
        try:
            answer = self.nodes.client(node).kv("GET", key, keyspace=keyspace)
        except OSError:
            self.nodes.disconnect()
            return 503
        if answer.status == 200:
            self.assertEqual(answer.body, value_of(key))
        return int(answer.status)

    def fill(self, keyspace: str, prefix: str, count: int) -> list[str]:
        keys = [f"{prefix}-{number}" for number in range(count)]
        for key in keys:
            cluster.wait_for(
                key, lambda key=key: self.nodes.client(1).kv("PUT", key, value_of(key), keyspace).status < 300)
        return keys

    def expect_filled(self, node: int, keyspace: str, keys: list[str]) -> None:
        for key in keys:
            cluster.wait_for(f"{key} on node {node}", lambda key=key: self.status(node, key, keyspace) == 200)

    def erase_pages(self, node: int, text: bytes) -> bytes:
        """Fills the pages that contain `text` with zeros, and returns their former contents."""
        content, size = self.store(node).read_bytes(), damaged_nodes.PAGE_BYTES
        pages = [at for at in range(0, len(content), size) if text in content[at:at + size]]
        self.assertTrue(pages)
        for at in pages:
            damaged_nodes.overwrite(str(self.store(node)), at, bytes(size))
        return b"".join(content[at:at + size] for at in pages)

    def damage_wal(self, node: int) -> None:
        self.nodes.kill(node)
        damaged_nodes.overwrite(self.nodes.home(node, "data", "brusio.log"), 0, b"damaged")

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

    def test_slots_with_one_copy_are_carried_over_and_lost_keys_are_named(self) -> None:
        self.begin_with_keys()
        self.create("single", *ONE_COPY)
        keys = self.fill("single", "flushed", 150)
        self.assertEqual(self.brusio("compact").status, 0)
        victim = next(key for key in keys if value_of(key) in self.store(1).read_bytes())
        keys += self.fill("single", "logged", 20)
        self.nodes.kill(1)
        erased = self.erase_pages(1, value_of(victim))
        self.nodes.launch(1)
        cluster.wait_for("the rebuild",
                         lambda: self.status(1, victim, "single") and "rebuild: done" in self.nodes.log(1))
        self.expect_filled(2, "single", [key for key in keys if value_of(key) not in erased])
        self.expect_all_values(1)
        report = self.brusio("verify")
        self.assertEqual(report.status, 1, report)
        for key in (key for key in keys if value_of(key) in erased and key.startswith("flushed")):
            self.assertEqual(self.status(2, key, "single"), 500)
            self.assertIn(f'"{key}"', report.output + report.errors)
        self.assertTrue(self.store(1, "data.kept-1").exists())
        self.expect_filled(1, "single", self.fill("single", "flushed", 150))

    def test_a_cache_that_may_be_outdated_starts_empty(self) -> None:
        self.begin_with_keys()
        self.create("cache", *ONE_COPY, "--size-limit", "8MiB", "--eviction", "allkeys-lru")
        keys = self.fill("cache", "cached", 30)
        self.assertEqual(self.brusio("compact").status, 0)
        self.damage_wal(1)
        self.nodes.start_node(1)
        self.await_log(1, "rebuild: done")
        self.assertIn("keyspace 'cache', and evicts all their keys", self.nodes.log(1))
        self.assertEqual({self.status(1, key, "cache") for key in keys}, {200, 404})
        self.expect_all_values(1)

    def test_a_last_copy_that_may_be_outdated_needs_force_and_space(self) -> None:
        self.begin_with_keys(*ONE_COPY)
        self.assertEqual(self.brusio("compact").status, 0)
        self.damage_wal(1)
        filler = small_disks.fill(self.nodes.home(1))
        for options, advice in (([], "once with --force"), (["--force"], "MiB on its disk")):
            self.nodes.launch(1, *options)
            self.assertEqual(self.nodes.ended(1), 1)
            self.assertIn(advice, self.nodes.log(1))
            self.assertEqual([name for name in os.listdir(self.nodes.home(1)) if name.startswith("data")], ["data"])
        os.unlink(filler)
        self.nodes.start_node(1, "--force")
        self.assertIn("any of their keys may be missing or outdated", self.nodes.log(1))
        self.expect_all_values(2)

    def write_notes_alone(self) -> list[str]:
        """Leaves node 1 stopped, with optimistic writes that the running nodes lack."""
        self.begin()
        self.create("notes", "--mode", "optimistic")
        keys = self.fill("notes", "shared", 30)
        self.expect_filled(2, "notes", keys)
        self.nodes.kill_silently(2, 3)
        self.fill("notes", "own", 5)
        keys += self.fill("notes", "own", 30)
        self.nodes.stop_node(1)
        self.nodes.launch(2)
        self.nodes.start_node(3)
        return keys

    def test_optimistic_writes_that_no_peer_has_are_carried_over(self) -> None:
        keys = self.write_notes_alone()
        self.erase_pages(1, value_of("shared-10"))
        self.erase_pages(1, b"owner")
        self.nodes.launch(1)
        self.await_log(1, "rebuild: done")
        self.assertIn("some writes to optimistic keyspaces may be unreadable", self.nodes.log(1))
        for node in (1, 2):
            self.expect_filled(node, "notes", keys)

    def test_a_new_identity_keeps_its_optimistic_writes(self) -> None:
        keys = self.write_notes_alone()
        self.nodes.start_node(1, "--rebuild", join=2)
        self.expect_filled(2, "notes", keys)


if __name__ == "__main__":
    unittest.main()
