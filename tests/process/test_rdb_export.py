"""`brusio export dump.rdb` writes snapshots that a real Redis server loads."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import redis  # type: ignore[import]

import cluster
import redis_servers
import test_redis
from test_redis_migration import EXPIRY_MS, LARGE, contents, fill, library


def fill_groups(client: redis.Redis) -> None:
    """The groups and consumers are created in another order than that of their names."""
    for number in range(1, 30):
        client.xadd("jobs", {"payload": "x" * 50_000}, id=f"{number}-{2**64 - number}")
    for group in ("c", "a", "unread", "b"):
        client.xgroup_create("jobs", group, id="0")
    for group, consumer in ("bz", "ay", "cx", "bw", "ay", "bz", "av"):
        client.xreadgroup(group, consumer, {"jobs": ">"}, count=2)
    client.xgroup_createconsumer("jobs", "b", "idle")
    client.xdel("jobs", f"1-{2**64 - 1}")


class RdbExportTest(test_redis.RedisTest):
    NODES = 1

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio-redis-")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.path = os.path.join(self.scratch, "dump.rdb")
        self.brusio = self.new_client(1)
        self.brusio.flushall()
        self.brusio.execute_command("FUNCTION", "FLUSH")

    def connect(self, port: int, database: int, password: str = "") -> redis.Redis:
        client = redis.Redis(port=port, db=database, password=password)
        self.addCleanup(client.close)
        return client

    def load_in_redis(self) -> int:
        port = redis_servers.start(self, self.scratch, "--sanitize-dump-payload", "yes").port
        cluster.wait_for("Redis has loaded the file", lambda: self.connect(port, 0).info()["loading"] == 0)
        return port

    def header(self) -> bytes:
        return pathlib.Path(self.path).read_bytes()[:9]

    def test_redis_loads_every_type_and_database(self) -> None:
        fill(self.brusio, LARGE)
        fill_groups(self.brusio)
        self.brusio.rpush("spooled", *[f"{number}" * 20_000 for number in range(50)])
        self.brusio.setrange("bitmap", 511_990, b"across two pieces")
        self.brusio.setbit("bitmap", 70_000_000, 0)
        self.brusio.execute_command("FUNCTION", "LOAD", library("answer", 42))
        third = self.connect(self.port(1), 3, self.cluster.token)
        third.hset("hash", "database", 3)
        report = self.cluster.succeed("--json", "export", self.path).json()
        self.assertEqual((report["keys"], report["rdb_version"]), (self.brusio.dbsize() + 1, 10))
        port = self.load_in_redis()
        self.assertTrue(contents(self.connect(port, 0)) == contents(self.brusio))
        self.assertEqual(contents(self.connect(port, 3)), contents(third))
        self.assertEqual(self.connect(port, 0).execute_command("FCALL", "answer", 0), 42)
        self.cluster.succeed("import", self.path, "--compare")

    def redis_cli(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["redis-cli", "-p", str(self.port(1)), *words], capture_output=True, text=True,
                              env={**os.environ, "REDISCLI_AUTH": self.cluster.token}, check=False,
                              timeout=cluster.COMMAND_SECONDS)

    def test_redis_cli_downloads_the_keys_or_only_the_functions(self) -> None:
        fill_groups(self.brusio)
        self.brusio.set("{06S}key", "-" * 3_000_000)
        self.brusio.execute_command("FUNCTION", "LOAD", library("answer", 42))
        for option, expected in ("--rdb", contents(self.brusio)), ("--functions-rdb", {}):
            ran = self.redis_cli(option, self.path)
            self.assertEqual(ran.returncode, 0, ran)
            loaded = self.connect(self.load_in_redis(), 0)
            self.assertTrue(contents(loaded) == expected)
            self.assertEqual(loaded.execute_command("FCALL", "answer", 0), 42)

    def test_sync_is_refused_to_a_replica_and_to_a_writer(self) -> None:
        token = self.cluster.succeed("--json", "tokens", "create", "writer", "--role", "write").json()["token"]
        self.assertRaisesRegex(redis.ResponseError, "no permissions",
                               self.connect(self.port(1), 0, token).execute_command, "SYNC")
        self.assertIn("does not serve Redis replicas", self.redis_cli("--replica").stderr)
        log = pathlib.Path(self.scratch, "log")
        redis_servers.start(self, self.scratch, "--replicaof", "127.0.0.1", str(self.port(1)),
                            "--masterauth", self.cluster.token, "--logfile", str(log))
        cluster.wait_for("the replica's SYNC fails",
                         lambda: "aborted replication with an error: ERR Brusio does not serve" in log.read_text())

    def test_options_select_a_part(self) -> None:
        self.brusio.set("other", 0)
        self.connect(self.port(1), 3, self.cluster.token).mset({"user:1": 1, "job:1": 2})
        self.cluster.succeed("export", self.path, "--keyspace", "db3", "--prefix", "user:")
        self.assertEqual((self.header(), self.connect(self.load_in_redis(), 0).keys()), (b"REDIS0009", [b"user:1"]))

    def test_the_ttls_of_fields_are_written_for_redis_or_valkey(self) -> None:
        for key, size in (("small", 100), ("large", 12_000)):
            self.brusio.hset(key, mapping={number: "x" * (size // 100) for number in range(size)})
            for step in (2, 3):
                fields = range(0, size, step)
                self.brusio.execute_command("HPEXPIREAT", key, EXPIRY_MS + step, "FIELDS", len(fields), *fields)
        for server, header in (("redis", b"REDIS0012"), ("valkey", b"VALKEY080")):
            self.cluster.succeed("export", self.path, "--rdb", server)
            self.assertEqual(self.header(), header)
            self.cluster.succeed("import", self.path, "--compare")

    def test_a_named_release_gets_streams_that_it_can_read(self) -> None:
        fill_groups(self.brusio)
        self.brusio.xadd("boundary", {"job": "x" * 16_378})
        self.assertIn("for Redis 8.8 or later", self.cluster.succeed("export", self.path).output)
        self.cluster.succeed("import", self.path, "--compare")
        self.cluster.succeed("export", self.path, "--rdb", "redis-6.2.6")
        self.assertEqual(self.header(), b"REDIS0009")
        loaded = self.connect(self.load_in_redis(), 0)
        for key in "jobs", "boundary":
            self.assertTrue(loaded.xrevrange(key) == self.brusio.xrevrange(key))
        self.assertEqual(loaded.xpending("jobs", "b"), self.brusio.xpending("jobs", "b"))

    def test_a_server_that_cannot_load_a_library_is_not_named(self) -> None:
        self.brusio.execute_command("FUNCTION", "LOAD", library("answer", 42).replace("redis.", "server."))
        for server, message in ("redis-7.2", "'server'"), ("redis-6", "'server'"), ("redis-4", "oldest is"):
            ran = self.cluster.command("export", self.path, "--rdb", server)
            self.assertEqual((ran.status != 0, message in ran.errors, os.listdir(self.scratch)), (True, True, []), ran)
        self.assertIn("keys for Valkey;", self.cluster.succeed("export", self.path).output)

    def test_a_keyspace_without_a_number_is_named(self) -> None:
        self.connect(self.port(1), 3, self.cluster.token).set("third", 1)
        self.cluster.succeed("keyspaces", "create", "unnumbered", "--mode", "optimistic")
        self.addCleanup(self.cluster.succeed, "keyspaces", "delete", "unnumbered", "--yes")
        self.cluster.succeed("put", "a", "1", "--keyspace", "unnumbered")
        ran = self.cluster.command("export", self.path)
        self.assertEqual((ran.status, "'unnumbered'" in ran.errors), (4, True), ran)
        self.cluster.succeed("export", self.path, "--keyspace", "unnumbered")
        self.assertEqual(self.connect(self.load_in_redis(), 0).get("a"), b"1")

    def test_a_failure_keeps_the_old_file(self) -> None:
        pathlib.Path(self.path).write_bytes(b"old")
        token = self.cluster.succeed("--json", "tokens", "create", "reader", "--role", "read").json()["token"]
        for arguments, message in (((self.path, "--token", token), "admin"), (("-", "--rdb", "redis"), "name a file"),
                                   (("/dev/full", "--rdb", "redis"), "No space left")):
            ran = self.cluster.command("export", *arguments)
            self.assertEqual((ran.status != 0, message in ran.errors), (True, True), ran)
        self.assertEqual((os.listdir(self.scratch), self.header()), (["dump.rdb"], b"old"))


if __name__ == "__main__":
    unittest.main()
