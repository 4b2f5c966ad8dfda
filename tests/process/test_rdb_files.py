"""Imports the RDB files in tests/formats/rdb, which real releases of Redis and Valkey wrote.

To add a release, run `python3 test_rdb_files.py PORT` against its empty server on localhost, and copy its dump.rdb.
"""

import contextlib
import os
import sys

import redis  # type: ignore[import]

import cluster
import test_redis
from test_redis_migration import EXPIRY_MS, contents, fill

FOLDER = os.path.join(cluster.ROOT, "tests", "formats", "rdb")
SIZE = 20
WARNINGS = {
    "redis-6.2.6": [], "redis-7.4.7": [], "valkey-9.1.0": [],
    "redis-8.8.0": [("array", "array"), ("stream_producers", "producers")],
}
# Each server runs the commands that it knows.
SETTINGS = ["CONFIG SET stream-node-max-entries 5", "CONFIG SET maxmemory-policy allkeys-lfu",
            "DEBUG QUICKLIST-PACKED-THRESHOLD 10000"]
NEWER_COMMANDS = [
    ("HPEXPIREAT", "small expiring hash", EXPIRY_MS, "FIELDS", 1, "a"),
    ("HPEXPIREAT", "expiring hash", EXPIRY_MS, "FIELDS", 1, "a"),
    ("ARSET", "array", 5, "short", 1, 2.5, "x" * 30), ("ARINSERT", "array", "inserted"),
    ("XCFGSET", "producers", "IDMP-DURATION", 86400), ("XADD", "producers", "IDMP", "producer", "id", "*", "a", 1),
    ("XNACK", "released", "group", "FAIL", "IDS", 1, "1-0"),
]


def fill_all(client: redis.Redis, size: int) -> None:
    fill(client, size)
    client.hset("small expiring hash", mapping={"a": 1, "b": 2})
    client.hset("expiring hash", mapping={"a": "x" * 70, "b": 2})
    client.rpush("small list", 1, "a")
    client.pfadd("visitors", *range(size))
    for key in ("producers", "released"):
        client.xadd(key, {"a": 1}, id="1-0")
    client.xgroup_create("released", "group", id="0")
    client.xreadgroup("group", "consumer", {"released": ">"})


def write_file(client: redis.Redis, size: int) -> None:
    for setting in SETTINGS:
        with contextlib.suppress(redis.ResponseError):
            client.execute_command(*setting.split())
    fill_all(client, size)
    for command in NEWER_COMMANDS:
        with contextlib.suppress(redis.ResponseError):
            client.execute_command(*command)
    client.save()


class RdbFileTest(test_redis.RedisTest):
    NODES = 1

    def test_the_files_of_real_servers_are_imported(self) -> None:
        client = self.new_client(1)
        fill_all(client, SIZE)
        filled = contents(client)
        for release, warnings in WARNINGS.items():
            with self.subTest(release):
                client.flushdb()
                report = self.cluster.succeed("--json", "import", os.path.join(FOLDER, release + ".rdb"),
                                              "--ignore", "array,stream_producers").json()
                self.assertEqual(sorted((each["code"], each["key"]) for each in report["warnings"]), warnings)
                imported, expected = contents(client), dict(filled)
                self.assertEqual(client.pfcount("visitors"), SIZE)
                del imported[b"visitors"], expected[b"visitors"]
                for name in "expiring hash", "small expiring hash":
                    self.assertEqual(client.execute_command("HPEXPIRETIME", name, "FIELDS", 2, "a", "b"),
                                     [-1 if release.startswith("redis-6") else EXPIRY_MS, -1])
                if release.startswith("redis-6"):  # it does not count added and deleted entries
                    self.assertEqual(imported.pop(b"stream")[0][:3], expected.pop(b"stream")[0][:3])
                if release.startswith("redis-8"):
                    self.assertEqual(client.xlen("producers"), 2)
                    self.assertEqual(client.xautoclaim("released", "group", "other", 60000, justid=True), [b"1-0"])
                    for key in (b"producers", b"released"):
                        del imported[key], expected[key]
                self.assertEqual(imported, expected)


if __name__ == "__main__":
    write_file(redis.Redis(port=int(sys.argv[1])), SIZE)
