"""Moving data between a real Redis server and Brusio: DUMP, RESTORE, RDB files, redis:// URLs and exports."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import typing

import redis  # type: ignore[import]

import cluster
import redis_servers
import test_redis

PASSWORD = "p@ss"
LARGE = 2500  # more than two chunks
EXPIRY_MS = 4_000_000_000_123
ELEMENTS = [0, 127, 128, -1, 4095, -4096, 30000, -8_000_000, 2**31 - 1, -(2**63), b"", b"007", b"\0\xff",
            b"a" * 63, b"b" * 64, b"c" * 4096, b"d" * 16378]


def fill_stream(client: redis.Redis, size: int) -> None:
    pipeline = client.pipeline(transaction=False)
    for number in range(1, size):
        fields = {"n": str(number)} if number % 5 else {"a": "x" * 70, "b": ""}
        pipeline.xadd("stream", fields, id=f"{number}-{number % 3}")
    pipeline.xdel("stream", "2-2")
    for group in ("busy", "idle"):
        pipeline.xgroup_create("stream", group, id="0")
    for consumer in ("one", "two"):
        pipeline.xreadgroup("busy", consumer, {"stream": ">"}, count=3)
    pipeline.xack("stream", "busy", "3-0")
    pipeline.xgroup_create("empty stream", "group", mkstream=True)
    pipeline.execute()


def fill(client: redis.Redis, size: int) -> None:
    """Creates each type in its compact and in its general encoding."""
    client.mset({"number": -70000, "compressed": "ab" * 500, "": "empty key", "k" * 5000: "long key"})
    client.rpush("list", *ELEMENTS, *range(size))
    client.sadd("set", *ELEMENTS, *range(size))
    client.sadd("small set", "a", 1)
    for bits in (8, 20, 40):
        client.sadd(f"integers {bits}", -(2**bits), 1)
    client.hset("small hash", mapping={"a": 1, "": "", 5: "b"})
    client.hset("hash", mapping={number: ELEMENTS[number % 14] for number in range(size)})
    client.zadd("small zset", {"a": -1.5, "b": 3, "c": float("inf"), 7: 0.1})
    client.zadd("zset", {"m" * 70: float("-inf"), **{str(number): number / 7 - 9 for number in range(size)}})
    fill_stream(client, size)
    for key in ("number", "zset"):
        client.pexpireat(key, EXPIRY_MS)


def library(name: str, result: int = 1) -> str:
    return f"#!lua name={name}\nredis.register_function('{name}', function() return {result} end)"


def read_stream(client: redis.Redis, key: bytes) -> typing.Any:
    groups = [(group["name"], group["last-delivered-id"], group["consumers"],
               [(pending["message_id"], pending["consumer"], pending["times_delivered"])
                for pending in client.xpending_range(key, group["name"], "-", "+", 100)])
              for group in client.xinfo_groups(key)]
    info = client.xinfo_stream(key)
    return client.xrange(key), groups, info["last-generated-id"], info["entries-added"], info["max-deleted-entry-id"]


def contents(client: redis.Redis) -> dict[bytes, typing.Any]:
    readers: dict[bytes, typing.Callable[[bytes], typing.Any]] = {
        b"string": client.get, b"list": lambda key: client.lrange(key, 0, -1), b"set": client.smembers,
        b"hash": client.hgetall, b"zset": lambda key: client.zrange(key, 0, -1, withscores=True),
        b"stream": lambda key: read_stream(client, key)}
    return {key: (readers[client.type(key)](key), client.execute_command("PEXPIRETIME", key)) for key in client.keys()}


def copy_keys(source: redis.Redis, target: redis.Redis) -> None:
    for key in source.keys():
        expiry_ms = max(source.execute_command("PEXPIRETIME", key), 0)
        target.restore(key, expiry_ms, source.dump(key), replace=True, absttl=True)


def unchecked(value: bytes) -> bytes:
    """Returns a DUMP payload without a checksum."""
    return value + b"\x09" + bytes(9)


class MigrationTest(test_redis.RedisTest):
    NODES = 1
    cluster: cluster.Cluster

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio-redis-")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.source_port = redis_servers.start(self, self.scratch, "--requirepass", PASSWORD,
                                               "--sanitize-dump-payload", "yes").port
        self.url = f"redis://:p%40ss@127.0.0.1:{self.source_port}"
        self.source, self.target = self.clients(0)
        self.target.flushall()

    def clients(self, database: int) -> tuple[redis.Redis, redis.Redis]:
        source = redis.Redis(port=self.source_port, password=PASSWORD, db=database)
        target = redis.Redis(port=self.port(1), password=self.cluster.token, db=database)
        self.addCleanup(source.close)
        self.addCleanup(target.close)
        return source, target

    def save(self) -> str:
        self.source.save()
        return os.path.join(self.scratch, "dump.rdb")

    def test_dump_and_restore_work_in_both_directions(self) -> None:
        fill(self.source, 600)
        expected = contents(self.source)
        copy_keys(self.source, self.target)
        self.assertEqual(contents(self.target), expected)
        self.source.flushall()
        copy_keys(self.target, self.source)
        self.assertEqual(contents(self.source), expected)

    def test_a_collection_of_several_batches_is_restored(self) -> None:
        fields = {b"field%d" % number: b"%d" % number * 100_000 for number in range(100, 170)}
        self.source.hset("hash", mapping=fields)
        self.target.restore("hash", 0, self.source.dump("hash"))
        self.assertTrue(self.target.hgetall("hash") == fields)

    def test_a_refused_restore_changes_nothing(self) -> None:
        self.target.set("key", "old")
        self.source.rpush("large", b"x" * (9 << 20))
        for payload in (unchecked(b"\x01\x02\x01a"), unchecked(b"\x02\x00"), unchecked(b"\x02\x02\x01a\x01a"),
                        self.source.dump("large")):
            with self.assertRaises(redis.ResponseError):
                self.target.restore("key", 0, payload, replace=True)
            self.assertEqual(self.target.get("key"), b"old")

    def test_an_rdb_file_is_imported_with_its_databases(self) -> None:
        fill(self.source, LARGE)
        source, target = self.clients(3)
        source.rpush("list", "third")
        path, count = self.save(), self.source.dbsize() + 1
        self.assertIn(f"would import {count} keys", self.cluster.succeed("import", path, "--dry-run").output)
        self.assertEqual(self.target.dbsize(), 0)
        report = self.cluster.succeed("--json", "import", path).json()
        self.assertEqual((report["keys"], report["warnings"]), (count, []))
        self.assertEqual(report["databases"][1], {"database": 3, "keyspace": "db3"})
        self.assertEqual(contents(self.target), contents(self.source))
        self.assertEqual(contents(target), contents(source))

    def test_collections_of_several_requests_are_imported(self) -> None:
        names = [b"%060d" % number for number in range(12_000)]
        self.source.rpush("list", *names)
        self.source.hset("hash", mapping=dict.fromkeys(names, "value"))
        self.source.zadd("zset", {name: int(name) % 7 for name in names})
        self.assertEqual(self.cluster.succeed("--json", "import", self.save()).json()["keys"], 3)
        self.assertTrue(contents(self.target) == contents(self.source))

    def test_a_long_bitmap_is_imported_and_restored(self) -> None:
        self.source.setrange("bitmap", 511_990, b"across two pieces")
        self.source.setbit("bitmap", 70_000_000, 1)
        self.assertEqual(self.cluster.succeed("--json", "import", self.save()).json()["warnings"], [])
        self.target.restore("restored", 0, self.source.dump("bitmap"))
        self.source.restore("returned", 0, self.target.dump("restored"))
        self.assertTrue(self.target.get("bitmap") == self.source.get("bitmap") == self.source.get("returned"))

    def test_an_import_names_what_it_skips(self) -> None:
        self.source.mset({"kept": 1, "k" * 70000: 1})
        self.source.rpush("huge element", *range(LARGE), b"x" * (9 << 20))
        self.source.execute_command("FUNCTION", "LOAD", library("long") + " " * (2 << 20))
        self.clients(2)[0].set("elsewhere", 1)
        self.source.execute_command("FUNCTION", "LOAD", library("added"))
        self.source.execute_command("FUNCTION", "LOAD", library("changed", 2))
        self.target.execute_command("FUNCTION", "LOAD", library("changed", 1))
        self.target.set("old", 1)
        path, keyspaces = self.save(), self.cluster.succeed("keyspaces").output.count("\n")
        for options in ((), ("--keyspace", "default", "--ignore", "too_large,long_key,other_database")):
            ran = self.cluster.command("import", path, "--replace", *options)
            self.assertEqual((ran.status, self.target.keys()), (4, [b"old"]), ran)
            self.assertEqual(self.cluster.succeed("keyspaces").output.count("\n"), keyspaces)
            self.assertEqual(len(self.target.execute_command("FUNCTION", "LIST")), 1)
            self.assertEqual(self.target.execute_command("FCALL", "changed", 0), 1)
        report = self.cluster.succeed("--json", "import", "-", "--keyspace", "default", "--replace",
                                      "--ignore", "too_large,long_key,other_database,function",
                                      standard_input=pathlib.Path(path).read_bytes()).json()
        self.assertEqual(sorted((warning["code"], warning.get("key", "")) for warning in report["warnings"]),
                         [("function", ""), ("long_key", ""), ("other_database", ""), ("too_large", "huge element")])
        self.assertEqual((report["keys"], self.target.keys()), (1, [b"kept"]))

    def test_a_damaged_file_changes_nothing(self) -> None:
        self.source.mset({"a": "value", "b": "other"})
        saved = pathlib.Path(self.save()).read_bytes()
        for damaged, message in ((saved[:-12], "truncated"), (saved.replace(b"value", b"valve"), "checksum"),
                                 (saved + b"junk", "other data follows")):
            ran = self.cluster.command("import", "-", standard_input=damaged)
            self.assertEqual((ran.status != 0, message in ran.errors, self.target.dbsize()), (True, True, 0), ran)

    def test_a_running_server_is_imported(self) -> None:
        fill(self.source, 20)
        for diskless in ("yes", "no"):
            self.source.config_set("repl-diskless-sync", diskless)
            self.target.flushall()
            self.cluster.succeed("import", self.url)
            self.assertEqual(contents(self.target), contents(self.source))

    def test_a_url_selects_a_database(self) -> None:
        self.source.set("zero", 0)
        self.clients(5)[0].set("five", 5)
        self.cluster.succeed("import", f"redis://127.0.0.1:{self.source_port}/5", "--keyspace", "default",
                             environment={"REDISCLI_AUTH": PASSWORD})
        self.assertEqual(self.target.keys(), [b"five"])

    def test_a_refusal_by_the_server_is_explained(self) -> None:
        self.source.execute_command("ACL", "SETUSER", "reader", "on", ">secret", "+@read")
        for login, message in (("", "needs a password"), (":secret@", "rejected"), ("reader:secret@", "RDB files")):
            ran = self.cluster.command("import", f"redis://{login}127.0.0.1:{self.source_port}",
                                       environment={"REDISCLI_AUTH": ""})
            self.assertEqual((ran.status != 0, message in ran.errors, "secret" in ran.errors), (True, True, False), ran)

    def test_a_password_for_a_server_without_one_is_explained(self) -> None:
        self.source.config_set("requirepass", "")
        self.addCleanup(self.source.config_set, "requirepass", PASSWORD)
        ran = self.cluster.command("import", f"redis://127.0.0.1:{self.source_port}",
                                   environment={"REDISCLI_AUTH": "left over"})
        self.assertNotEqual(ran.status, 0)
        self.assertIn("the server has no password; unset REDISCLI_AUTH", ran.errors)

    def test_every_type_survives_export_and_import(self) -> None:
        fill(self.target, 4200)
        self.target.rpush(b"\xff" * 65536, "longest key")
        self.target.xdel("stream", "4-1")  # a pending entry
        expected = contents(self.target)
        for name in ("keys.jsonl", "keys.csv", "keys.resp"):
            path = os.path.join(self.scratch, name)
            self.assertEqual(self.cluster.succeed("--json", "export", path).json()["keys"], len(expected))
            self.target.flushdb()
            self.target.set("list", "replaced")
            report = self.cluster.succeed("--json", "import", path).json()
            self.assertEqual((report["keys"], report["warnings"]), (len(expected), []))
            self.assertEqual(contents(self.target), expected, name)

    def test_redis_runs_the_commands_of_an_export(self) -> None:
        fill(self.target, 20)
        path = os.path.join(self.scratch, "keys.resp")
        self.cluster.succeed("export", path)
        subprocess.run(["redis-cli", "-p", str(self.source_port), "--pipe"], input=pathlib.Path(path).read_bytes(),
                       env={**os.environ, "REDISCLI_AUTH": PASSWORD}, check=True, capture_output=True)
        self.assertEqual(contents(self.source), contents(self.target))

    def test_an_export_replaces_the_contents_of_a_server(self) -> None:
        fill(self.target, LARGE)
        self.target.xdel("stream", "4-1")  # a pending entry
        self.target.pexpireat("stream", EXPIRY_MS)
        self.target.setbit("bitmap", 70_000_000, 1)
        self.target.set("far", 1, pxat=10**15)
        source, target = self.clients(3)
        target.hset("third", "a", 1)
        source.set("finished", 1)
        token = self.cluster.succeed("--json", "tokens", "create", "part", "--role", "read", "--keyspace", "default")
        self.assertIn("not empty", self.cluster.command("export", self.url).errors)
        self.assertIn("scoped token",
                      self.cluster.command("export", self.url, "--replace", "--token", token.json()["token"]).errors)
        self.cluster.succeed("export", f"{self.url}/0", "--replace")
        self.assertEqual((self.source.dbsize(), source.keys()), (self.target.dbsize(), [b"finished"]))
        self.source.execute_command("ACL", "SETUSER", "default", "-flushall")
        self.assertRegex(self.cluster.command("export", self.url, "--replace").errors, "NOPERM.*\n.*No keys were")
        self.source.execute_command("ACL", "SETUSER", "default", "+flushall")
        self.cluster.succeed("export", self.url, "--replace")
        self.assertTrue((contents(self.source), contents(source)) == (contents(self.target), contents(target)))
        self.cluster.succeed("import", self.url, "--compare")

    def test_an_export_to_a_server_names_what_is_missing(self) -> None:
        self.clients(3)[1].set("third", 1)
        self.cluster.succeed("keyspaces", "create", "unnumbered")
        self.addCleanup(self.cluster.succeed, "keyspaces", "delete", "unnumbered", "--yes")
        self.cluster.succeed("put", "a", "1", "--keyspace", "unnumbered")
        ran = self.cluster.command("export", self.url)
        self.assertEqual((ran.status, "'unnumbered'" in ran.errors), (4, True), ran)
        self.cluster.succeed("export", f"{self.url}/9", "--keyspace", "unnumbered")
        self.assertEqual(self.clients(9)[0].get("a"), b"1")
        self.source.config_set("maxmemory", 1)
        self.assertRegex(self.cluster.command("export", self.url, "--replace").errors, "SET third.*OOM.*\n.*incomplete")

    def test_an_export_refuses_what_redis_could_not_load(self) -> None:
        self.assertIn("such as dump.rdb", self.cluster.command("export", os.path.join(self.scratch, "all.AOF")).errors)
        self.assertEqual(os.listdir(self.scratch), [])
        itself = f"redis://:{self.cluster.token}@127.0.0.1:{self.port(1)}"
        self.assertIn("is a Brusio node", self.cluster.command("export", itself, "--replace").errors)

    def test_small_collections_are_exported_many_at_a_time(self) -> None:
        self.target.hset("hash", "a", 1)
        self.target.rpush("large", *["x" * 10000] * 300)
        body = self.cluster.client(1).ask("GET", "/v1/values/default?collections=small&key=hash&key=large").body
        # The hash has its type and contents, which include random bytes. The list is only marked as too large.
        self.assertTrue(body.startswith(b"\x02\x00\x04\x00\x04hash"), body)
        self.assertTrue(body.endswith(b"\xff\x00\x05large\x00"), body)
        self.assertLess(len(body), 200)

    def test_a_large_collection_is_exported_as_it_was_at_one_moment(self) -> None:
        jobs = [f"{number:03}" + "x" * 10000 for number in range(300)]
        self.target.rpush("queue", *jobs)
        token = self.cluster.client(1).post("/v1/tokens", {"name": "reader", "role": "read"}).json()["token"]
        threads = cluster.Threads()

        def exported(*options: str) -> list[str]:
            rows = self.cluster.succeed("export", "-", *options).output.splitlines()
            return [item["value"] for row in rows for item in json.loads(row)["items"]]

        def rotate() -> None:
            while not threads.stopping.is_set():
                self.target.rpoplpush("queue", "queue")

        self.assertEqual(exported("--token", token), jobs)
        threads.start(rotate)
        self.addCleanup(threads.stop)
        rotated = exported()
        start = rotated.index(jobs[0])
        self.assertEqual(rotated[start:] + rotated[:start], jobs)
        cluster.wait_for("an export by pages notices a change", lambda: "changed during the export" in
                         self.cluster.command("export", os.devnull, "--token", token).errors)

    def test_an_import_explains_a_repeated_member(self) -> None:
        row = b'{"key":"a","type":"set","items":[{"member":"1"},{"member":"1"}]}'
        self.assertIn("occurs twice", self.cluster.command("import", "-", standard_input=row).errors)

    def test_an_import_that_cannot_take_a_collection_changes_nothing(self) -> None:
        rows = b'{"key":"a","value":"1"}\n{"key":"b","type":"set","items":[{"member":"1"}]}'
        self.cluster.succeed("keyspaces", "create", "notes", "--mode", "optimistic")
        for options, message in ((("--if-absent",), "only strings"), (("--keyspace", "notes"), "strong keyspace")):
            ran = self.cluster.command("import", "-", *options, standard_input=rows)
            self.assertEqual((ran.status != 0, message in ran.errors), (True, True), ran)
        self.assertEqual((self.target.dbsize(), self.cluster.succeed("export", "-", "--keyspace", "notes").output),
                         (0, ""))
