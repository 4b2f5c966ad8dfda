"""Inspecting a backup, previewing a restore, and restoring beside live data."""

import datetime
import os
import pathlib
import pty
import subprocess
import time
import unittest

import cluster
import ports
import test_backup_collections
import test_redis
import test_restore


class RestoreOptions(cluster.ClusterTest):
    def start(self, count: int = 1) -> None:
        self.nodes = self.new_cluster(count, "--redis-port", ports.redis_block())
        self.http = self.nodes.client(1)
        self.redis = self.enterContext(test_redis.redis_client(self.nodes.described[0]["redis_port"], self.nodes.token))

    def back_up(self) -> None:
        self.path = test_restore.back_up(self.nodes)

    def restore(self, *options: str) -> int:
        return int(test_restore.restore(self.nodes, self.path, *options)["keys"])

    def preview(self, *options: str) -> dict[str, list[int]]:
        return {each["name"]: [each[action]["keys"] for action in ("create", "change", "delete", "keep")]
                for each in test_restore.restore(self.nodes, self.path, "--dry-run", *options)["keyspaces"]}

    def test_a_file_is_verified_and_described_without_a_cluster(self) -> None:
        self.start()
        self.redis.set("key", 1)
        self.back_up()
        source = self.http.ask("GET", "/v1/nodes").json()
        keyspaces = self.nodes.succeed("--json", "digest").json()["keyspaces"]
        self.nodes.stop()
        found = cluster.run_program(cluster.BRUSIO, "--json", "inspect-backup", self.path).json()
        self.assertEqual((found["cluster"], found["release"], found["keyspaces"]),
                         (source["cluster"], source["nodes"][0]["version"], keyspaces))
        self.assertAlmostEqual(datetime.datetime.fromisoformat(found["time"]).timestamp(), time.time(), delta=300)
        truncated = pathlib.Path(self.path).read_bytes()[:-1]
        ran = cluster.run_program(cluster.BRUSIO, "inspect-backup", "-", standard_input=truncated)
        self.assertEqual((ran.status, ran.output), (1, ""))
        old = cluster.run_program(cluster.BRUSIO, "inspect-backup", test_restore.FIXTURE)
        self.assertIn("time: not recorded", old.output)

    def test_a_dry_run_counts_and_changes_nothing(self) -> None:
        self.start()
        test_backup_collections.fill(self.redis, test_backup_collections.LARGE)
        self.nodes.succeed("keyspaces", "create", "gone")
        self.http.put("key", b"1", keyspace="gone")
        self.back_up()
        self.nodes.succeed("keyspaces", "delete", "gone", "--yes")
        self.redis.delete("hash")
        self.redis.lset("list", 5000, "changed")
        self.redis.persist("zset")
        self.redis.mset({"a": 1, "b": 1, b"\xff": 1})
        before = test_restore.digests(self.nodes)
        self.assertEqual(self.preview("--replace"), {"default": [1, 2, 3, 4], "gone": [1, 0, 0, 0]})
        self.assertEqual(self.preview("--if-absent"), {"default": [1, 0, 0, 9]})
        self.assertEqual(self.preview("--match", "[al]*"), {"default": [0, 1, 0, 1]})
        self.assertIn("not empty", self.nodes.command("restore", self.path, "--dry-run").errors)
        self.assertEqual(test_restore.digests(self.nodes), before)
        self.restore("--replace")
        self.assertEqual(self.preview("--replace"), {"default": [0, 0, 0, 7], "gone": [0, 0, 0, 1]})

    def test_a_dry_run_never_counts_an_annotation_as_deleted(self) -> None:
        self.start()
        self.nodes.succeed("annotate", "add", "https://example.org/", "saved", "--channel", "talks")
        self.back_up()
        self.nodes.succeed("annotate", "add", "https://example.org/", "newer", "--channel", "talks")
        self.assertEqual(self.preview("--replace")["annotations/talks"], [0, 0, 0, 2])

    def test_if_absent_restores_only_deleted_collections(self) -> None:
        self.start()
        test_backup_collections.fill(self.redis, test_backup_collections.LARGE)
        self.back_up()
        self.redis.delete("list", "hash", b"", "set")
        self.redis.set("set", "newer")
        self.assertEqual(self.restore("--if-absent"), 3)
        self.assertEqual(self.redis.get("set"), b"newer")
        self.assertEqual(self.preview("--replace"), {"default": [0, 1, 0, 6]})

    def test_if_absent_never_overwrites_a_concurrent_write(self) -> None:
        self.start(2)
        keys = [f"key:{number}" for number in range(5000)]
        self.redis.mset(dict.fromkeys(keys, "old"))
        self.back_up()
        self.redis.flushdb()
        threads = cluster.Threads()
        threads.start(self.restore, "--if-absent")
        for first in range(0, len(keys), 50):
            self.redis.mset(dict.fromkeys(keys[first:first + 50:2], "new"))
        threads.join()
        self.assertEqual(self.redis.mget(keys), [b"new", b"old"] * 2500)

    def test_if_absent_works_in_sharded_and_optimistic_keyspaces(self) -> None:
        self.start(2)
        self.nodes.succeed("keyspaces", "create", "sharded", "--primaries", "spread")
        self.nodes.succeed("keyspaces", "create", "team/docs", "--mode", "optimistic", "--family")
        places = [(name, key) for name in ("sharded", "team/docs/plans") for key in "abcdef"]
        for name, key in places:
            self.nodes.succeed("put", key, "old", "--keyspace", name)
        self.back_up()
        for (name, deleted), (_, changed) in zip(places[::2], places[1::2]):
            self.expect(self.http.kv("DELETE", deleted, keyspace=name), 204)
            self.http.put(changed, b"new", keyspace=name)
        self.assertEqual(self.preview("--if-absent")["team/docs/plans"], [3, 0, 0, 3])
        self.assertEqual(self.restore("--if-absent", "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(1)}"), 6)
        self.assertEqual([self.http.get(key, keyspace=name).body for name, key in places], [b"old", b"new"] * 6)

    def test_the_advice_for_a_first_wins_keyspace_loses_nothing(self) -> None:
        self.start()
        self.nodes.succeed("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins")
        self.nodes.succeed("keyspaces", "create", "rooms", "--mode", "optimistic", "--family")
        for name in "default", "seats", "rooms/east":
            self.nodes.succeed("put", "A", "Anna", "--if-absent", "--keyspace", name)
        self.back_up()
        for name in "default", "seats", "rooms/east":
            self.nodes.succeed("put", "B", "Bert", "--if-absent", "--keyspace", name)
        refusal = self.nodes.command("restore", self.path, "--replace").errors
        self.assertRegex(refusal, "--exclude seats.*--keyspace seats --as")
        self.assertNotIn("delete", refusal)
        self.assertEqual(self.restore("--replace", "--exclude", "seats,rooms"), 1)
        for name in "seats", "rooms":
            self.assertEqual(self.restore("--keyspace", name, "--as", f"old-{name}"), 1)
        counts = {each["name"]: each["keys"] for each in self.nodes.succeed("--json", "digest").json()["keyspaces"]}
        self.assertEqual(counts, {"default": 1, "seats": 2, "rooms": 0, "rooms/east": 2, "old-seats": 1,
                                  "old-rooms": 0, "old-rooms/east": 1})

    def test_contradictory_options_and_unknown_names_are_refused(self) -> None:
        self.start()
        self.back_up()
        for options, status in (("--if-absent --replace", 2), ("--if-absent --rehearsal", 2), ("--as copy", 2),
                                ("--exclude typo", 1), ("--keyspace typo --as copy", 1)):
            self.assertEqual(self.nodes.command("restore", self.path, *options.split()).status, status, options)

    def test_replace_asks_on_a_terminal(self) -> None:
        self.start()
        self.back_up()
        self.redis.set("newer", 1)
        for answer, options, remains in (b"n\n", [], 1), (b"y\n", [], 0), (b"n\n", ["--yes"], 0):
            outer, inner = pty.openpty()
            with os.fdopen(outer, "r+b", buffering=0) as terminal, os.fdopen(inner):
                terminal.write(answer)
                ran = subprocess.run([cluster.BRUSIO, "--dir", self.nodes.directory, "restore", self.path, "--replace",
                                      *options], stdin=inner, stdout=inner, stderr=inner,
                                     timeout=cluster.COMMAND_SECONDS, check=False)
                os.write(inner, b"\0")
                shown = b"".join(iter(lambda: terminal.read(1), b"\0"))
            self.assertEqual(b"would delete 1 key: newer" in shown, not options, shown)
            self.assertEqual((ran.returncode, self.redis.exists("newer")), (remains, remains))


if __name__ == "__main__":
    unittest.main()
