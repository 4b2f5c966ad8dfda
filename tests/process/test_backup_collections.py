"""Collections and long keys in `brusio backup`, `restore` and `digest`."""

import os
import shutil
import tempfile
import typing

import redis  # type: ignore[import]

import cluster
import ports
import test_redis

LARGE = 9000  # more than two chunks, and for the sorted set more than two requests
LONG_KEY = b"k" * 5000
LONGEST_KEYS = [b"k" * 65536, b"k" + b"\xff" * 65535]
FIXTURE = os.path.join(cluster.ROOT, "tests", "formats", "backup-2.backup")


def fill(client: redis.Redis, size: int) -> None:
    client.rpush("list", *range(size), b"x" * 300)
    client.sadd("set", *range(size), b"x" * 300)
    client.hset("hash", mapping={"z": 1, "a": b"x" * 300, "": ""})
    client.zadd("zset", {f"member-{number}" + "x" * (number // 100): number % 7 / 2 for number in range(size)})
    client.expireat("zset", 4_000_000_000)
    client.rpush(LONG_KEY, "long")
    client.mset({b"": "empty", LONG_KEY + b"2": "string"})


class CollectionBackupTest(test_redis.RedisTest):
    def setUp(self) -> None:
        scratch = tempfile.mkdtemp(prefix="brusio-process-")
        self.addCleanup(shutil.rmtree, scratch, ignore_errors=True)
        self.path = os.path.join(scratch, "saved")
        self.client = self.new_client(1)
        self.client.flushdb()

    def digest(self, nodes: typing.Any) -> typing.Any:
        return nodes.succeed("--json", "digest", "--keyspace", "default").json()["keyspaces"]

    def test_a_pattern_restores_only_its_keys(self) -> None:
        self.client.rpush("cart:list", *range(LARGE))
        self.client.mset({"cart:changed": "old", "order:changed": "old", "order:deleted": "old"})
        self.cluster.succeed("backup", self.path, "--keyspace", "default")
        self.client.delete("cart:list", "order:deleted")
        names = ["cart:changed", "cart:added", "order:changed", "order:added"]
        self.client.mset(dict.fromkeys(names, "new"))
        for options, added in ((), b"new"), (("--replace",), None):
            ran = self.cluster.succeed("--json", "restore", self.path, "--match", "c[a]rt:*", *options)
            self.assertEqual((ran.json()["keys"], self.client.llen("cart:list")), (2, LARGE))
            self.assertEqual(self.client.mget(*names, "order:deleted"), [b"old", added, b"new", b"new", None])
        self.assertEqual(self.cluster.command("restore", self.path, "--match", "*", "--keyspace", "absent").status, 1)

    def expect_filled(self, client: redis.Redis, size: int) -> None:
        elements = [b"%d" % number for number in range(size)] + [b"x" * 300]
        self.assertEqual(client.lrange("list", 0, -1), elements)
        self.assertEqual(client.smembers("set"), set(elements))
        self.assertEqual(list(client.hgetall("hash").items()), [(b"z", b"1"), (b"a", b"x" * 300), (b"", b"")])
        self.assertEqual((client.zcard("zset"), client.zscore("zset", "member-10")), (size, 1.5))
        self.assertEqual(client.execute_command("EXPIRETIME", "zset"), 4_000_000_000)
        self.assertEqual(client.lrange(LONG_KEY, 0, -1), [b"long"])
        self.assertEqual(client.mget(b"", LONG_KEY + b"2"), [b"empty", b"string"])

    def test_another_cluster_gets_equal_collections(self) -> None:
        self.client.sadd("flushed", *range(LARGE))
        self.client.flushdb()
        fill(self.client, LARGE)
        self.client.rename("list", "elsewhere")
        self.assertIn("backed up 7 keys", self.cluster.succeed("backup", self.path).output)
        other = self.new_cluster(1, "--redis-port", ports.redis_block())
        self.assertEqual(other.succeed("--json", "restore", self.path).json()["keys"], 7)
        self.assertEqual(self.digest(other), self.digest(self.cluster))
        with test_redis.redis_client(other.described[0]["redis_port"], other.token) as client:
            client.rename("elsewhere", "list")
            self.expect_filled(client, LARGE)

    def test_a_backup_holds_a_paged_string_as_a_whole_one(self) -> None:
        for key in b"bitmap", LONG_KEY:
            self.client.setrange(key, 3998, "across")
            self.client.setbit(key, 8 * 1_000_000 - 1, 1)
        digest = self.digest(self.cluster)
        self.cluster.succeed("backup", self.path, "--keyspace", "default")
        self.client.flushdb()
        self.cluster.succeed("restore", self.path, "--keyspace", "default")
        self.assertEqual(self.digest(self.cluster), digest)
        value = bytes(3998) + b"across" + bytes(1_000_000 - 4005) + b"\x01"
        self.assertEqual(self.client.mget(b"bitmap", LONG_KEY), [value, value])

    def test_backups_and_exports_hold_a_string_of_more_than_one_record(self) -> None:
        dense = bytes(range(256)) * 5000
        self.client.setrange("bitmap", 511_999, dense)
        self.client.setbit("bitmap", 8 * 9_000_000 - 1, 0)
        self.client.expireat("bitmap", 4_000_000_000)
        self.client.setbit(LONG_KEY, 2 ** 26 - 1, 1)
        self.client.rename("bitmap", "moved")
        digest = self.digest(self.cluster)
        for save, load, suffix in (("backup", "restore", ""), ("export", "import", ".jsonl"),
                                   ("export", "import", ".csv"), ("export", "import", ".resp")):
            with self.subTest(save + suffix):
                self.cluster.succeed(save, self.path + suffix, "--keyspace", "default")
                self.client.flushdb()
                self.cluster.succeed(load, self.path + suffix, "--keyspace", "default")
                self.assertEqual(self.digest(self.cluster), digest)
        self.assertTrue(self.client.get("moved") == (bytes(511_999) + dense).ljust(9_000_000, b"\0"))
        self.assertEqual(self.client.bitpos(LONG_KEY, 1), 2 ** 26 - 1)

    def request_count(self) -> float:
        return sum(value for node in self.cluster.ids for series, value in self.cluster.client(node).metrics().items()
                   if series.startswith("brusio_requests_total"))

    def test_sparse_bitmaps_are_restored_with_few_requests(self) -> None:
        for key, last in ("first", 2 ** 32 - 1), ("second", 2 ** 27):
            for offset in 7, last // 2, last:
                self.client.setbit(key, offset, 1)
        digest = self.digest(self.cluster)
        self.cluster.succeed("backup", self.path, "--keyspace", "default")
        self.client.flushdb()
        before = self.request_count()
        self.assertIn("restored 2 keys", self.cluster.succeed("restore", self.path, "--keyspace", "default").output)
        self.assertIn(self.request_count() - before, range(1, 100))
        self.assertEqual(self.digest(self.cluster), digest)

    def test_replace_deletes_collections_and_long_keys_that_the_backup_lacks(self) -> None:
        fill(self.client, 20)
        self.cluster.succeed("backup", self.path, "--keyspace", "default")
        digest = self.digest(self.cluster)
        self.client.sadd("set", "extra")
        self.assertNotEqual(self.digest(self.cluster), digest)
        self.client.rpush("extra", "element")
        self.client.set(LONG_KEY + b"extra", "value")
        self.client.mset({key: "value" for key in LONGEST_KEYS})
        self.cluster.succeed("restore", self.path, "--keyspace", "default", "--replace")
        self.assertEqual(self.digest(self.cluster), digest)

    def test_deleting_by_prefix_includes_long_keys(self) -> None:
        fill(self.client, 20)
        self.client.mset({key: "value" for key in LONGEST_KEYS})
        self.cluster.succeed("delete", "--prefix", "k", "--yes")
        self.assertEqual(sorted(self.client.keys()), [b"", b"hash", b"list", b"set", b"zset"])

    def test_a_backup_of_busy_queues_holds_each_job_once(self) -> None:
        self.client.rpush("waiting", *range(LARGE))
        threads = cluster.Threads()

        def work(client: redis.Redis) -> None:
            while not threads.stopping.is_set():
                client.rpoplpush("waiting", "active")

        threads.start(work, self.new_client(2))
        try:
            cluster.wait_for("a moved job", lambda: self.client.llen("active"))
            self.cluster.succeed("backup", self.path, "--keyspace", "default")
        finally:
            threads.stop()
        self.cluster.succeed("restore", self.path, "--keyspace", "default", "--replace")
        jobs = self.client.lrange("waiting", 0, -1) + self.client.lrange("active", 0, -1)
        self.assertEqual([int(job) for job in jobs], list(range(LARGE)))

    def test_a_backup_of_format_2_is_restored(self) -> None:
        self.cluster.succeed("restore", FIXTURE, "--keyspace", "default")
        self.expect_filled(self.client, 20)
