"""`brusio import` replays the append-only files of real servers.

tests/formats/aof has the data directories of other releases. To add one, start it with `--appendonly yes` in an empty
directory, run `python3 test_append_only.py PORT`, and copy that directory.
"""

import contextlib
import os
import pathlib
import sys
import tempfile
import time

import redis  # type: ignore[import]

import cluster
import redis_servers
import test_redis
from test_redis_follow import REWRITTEN
from test_redis_migration import EXPIRY_MS, contents, fill, library

FOLDER = pathlib.Path(cluster.ROOT, "tests", "formats", "aof")
YEARS_S = 50 * 365 * 86400
# Each server runs the commands that it knows, and logs many of them in another form.
NEWER_COMMANDS = [
    f"SET volatile 1 EX {YEARS_S}", "SET volatile 2 KEEPTTL GET", f"MSETEX 2 m 1 n 2 EX {YEARS_S}", "DELEX m IFEQ 1",
    "DELIFEQ n 2", f"HEXPIRE hash {YEARS_S} NX FIELDS 2 1 2", f"HSETEX hash EX {YEARS_S} FIELDS 1 new 1",
    "HGETEX hash PERSIST FIELDS 1 2", "HGETDEL hash FIELDS 1 3", "HINCRBYFLOAT hash new 0.5",
    "HPEXPIRE hash 0 FIELDS 1 4", "XREADGROUP GROUP idle three COUNT 4 STREAMS stream >",
    "XACKDEL stream idle IDS 1 1-1", "XDELEX stream IDS 1 5-2",
    "XAUTOCLAIM stream idle four 0 0 COUNT 2", "XADD stream MAXLEN ~ 5 * a b", "BLMPOP 0 1 list LEFT COUNT 2",
    "ZMPOP 1 zset MAX", "SPOP set 3", "PFADD visitors a b", "PFCOUNT visitors",
    "EVAL redis.call('incr','script');redis.call('select',2);redis.call('incr','script') 0"]


def rewrite(client: redis.Redis) -> None:
    client.bgrewriteaof()
    cluster.wait_for("Redis has rewritten its file", lambda: client.info()["aof_rewrite_in_progress"] == 0)


def write_directory(client: redis.Redis) -> None:
    fill(client, 20)
    rewrite(client)
    for command in NEWER_COMMANDS:
        with contextlib.suppress(redis.ResponseError):
            client.execute_command(*command.split())
    client.save()


def commands(*lines: str) -> bytes:
    return b"".join(b"".join(redis.Connection().pack_command(*line.split())) for line in lines)


class AppendOnlyTest(test_redis.RedisTest):
    NODES = 1

    def setUp(self) -> None:
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-redis-")))
        self.target = self.new_client(1)
        self.target.flushall()
        self.target.execute_command("FUNCTION", "FLUSH")

    def connect(self, port: int, database: int = 0) -> redis.Redis:
        return self.enterContext(redis.Redis(port=port, db=database))

    def write_parts(self, *parts: bytes) -> str:
        """Writes a base file, incremental files and their manifest. Returns the directory."""
        lines = ["# a comment", "file gone.aof seq 9 type h"]
        for number, part in enumerate(parts):
            (self.scratch / f"part {number}").write_bytes(part)
            lines.append(f'file "part {number}" seq {max(number, 1)} type {"i" if number else "b"} startoffset 0')
        (self.scratch / "log.manifest").write_text("\n".join(lines) + "\n")
        return str(self.scratch)

    def assert_refused(self, source: str, message: str, standard_input: bytes = b"") -> None:
        ran = self.cluster.command("import", source, standard_input=standard_input)
        self.assertRegex(ran.errors, message)
        self.assertEqual((ran.status, self.target.dbsize()), (1, 0), ran)

    def test_a_directory_is_replayed_with_either_kind_of_base(self) -> None:
        options = ("--appendonly", "yes", "--aof-timestamp-enabled", "yes")
        port = redis_servers.start(self, str(self.scratch), *options).port
        source, directory = self.connect(port), self.scratch / "appendonlydir"
        for preamble, path in (("yes", directory), ("no", directory / "appendonly.aof.manifest")):
            source.config_set("aof-use-rdb-preamble", preamble)
            source.flushall()
            fill(source, 400)
            source.execute_command("FUNCTION", "LOAD", "REPLACE", library("early"))
            rewrite(source)
            for command in REWRITTEN:
                source.execute_command(*command.split())
            source.execute_command("FUNCTION", "LOAD", "REPLACE", library("late", len(preamble)))
            self.connect(port, 7).pipeline().incr("counter").incr("counter").execute()
            report = self.cluster.succeed("--json", "import", str(path), "--replace").json()
            self.assertEqual((report["keys"], report["warnings"]), (source.dbsize() + 1, []))
            self.assertEqual(contents(self.target), contents(source))
            self.cluster.succeed("import", f"redis://127.0.0.1:{port}", "--compare")
        self.assertIn("is not empty", self.cluster.command("import", str(directory)).errors)

    def test_the_files_of_other_releases_equal_their_snapshots(self) -> None:
        for folder in sorted(FOLDER.iterdir()):
            with self.subTest(folder.name):
                self.target.flushall()
                report = self.cluster.succeed("--json", "import", str(next(folder.glob("appendonly*")))).json()
                self.assertEqual((report["warnings"], report["commands"] > 5), ([], True))
                self.cluster.succeed("import", str(folder / "dump.rdb"), "--compare")

    def test_a_pipe_is_replayed(self) -> None:
        with_preamble = (FOLDER / "redis-6.2.6" / "appendonly.aof").read_bytes()
        many = commands("SELECT 0", *["INCR counter"] * 5000)
        self.assertIn("would import 0 keys, and apply 5000 commands",
                      self.cluster.succeed("import", "-", "--dry-run", standard_input=many).output)
        for data in (with_preamble + many, many):
            self.cluster.succeed("import", "-", "--replace", standard_input=data)
            self.assertEqual(self.target.get("counter"), b"5000")

    def test_a_file_that_only_sets_strings_needs_no_empty_keyspace(self) -> None:
        self.target.set("old", 1)
        (self.scratch / "keys.aof").write_bytes(commands("SELECT 0", "SET old 2", "SET new 2"))
        self.cluster.succeed("import", str(self.scratch / "keys.aof"), "--if-absent")
        self.assertEqual(self.target.mget("old", "new"), [b"1", b"2"])

    def test_a_session_that_was_renewed_outlives_its_first_ttl(self) -> None:
        past_ms = int(time.time() * 1000) - 60_000
        self.cluster.succeed("import", self.write_parts(
            commands("HSET renewed user ada", f"PEXPIREAT renewed {past_ms}", f"SET ended 1 PXAT {past_ms}"),
            commands("HSET renewed cart 1", f"PEXPIREAT renewed {EXPIRY_MS}", "INCR ended")))
        self.assertEqual(contents(self.target), {b"renewed": ({b"user": b"ada", b"cart": b"1"}, EXPIRY_MS)})

    def test_each_file_begins_in_database_zero(self) -> None:
        directory = self.write_parts(commands("SELECT 3", "INCR third"), commands("INCR zero"))
        self.cluster.succeed("import", directory)
        self.assertEqual(self.target.keys(), [b"zero"])
        self.cluster.succeed("import", directory, "--keyspace", "default", "--replace", "--ignore", "other_database")
        self.assertEqual(self.target.keys(), [b"third"])

    def test_an_incomplete_tail_is_dropped(self) -> None:
        complete, transaction = commands("MULTI", "INCR a", "EXEC"), commands("MULTI", "INCR a", "INCR a", "EXEC")
        for tail in (b"*", commands("INCR a")[:-1], transaction[:-14], transaction[:-3], b"#TS:1"):
            directory = self.write_parts(b"", complete + tail)
            report = self.cluster.succeed("--json", "import", directory, "--replace").json()
            self.assertEqual([(each["code"], each["count"]) for each in report["warnings"]], [("truncated", len(tail))])
            self.assertEqual(self.target.get("a"), b"1")

    def test_a_file_that_cannot_be_replayed_imports_nothing(self) -> None:
        good = commands("INCR a")
        for bad, message in ((bytes(100), "damaged"), (good.replace(b"$4", b"$3"), "damaged"), (b"*0\r\n", "damaged"),
                             (b"*1\r\n$99999999999\r\n", "exceeds 31 MiB"), (commands("SELECT 1024"), "below 1024"),
                             (commands("JSON.SET a $ 1"), "JSON.SET a.*does not have it"),
                             (commands("SWAPDB 0 1"), "BGREWRITEAOF"), (commands("COPY a b DB 1"), "span databases"),
                             (commands("EVAL return 0"), "scripts")):
            self.assert_refused(self.write_parts(good, good + bad + good), f"part 1, byte {len(good)}: .*{message}")
        self.assert_refused(self.write_parts(good + good[:5], good), f"part 0, byte {len(good)}: .*truncated")
        self.assert_refused(self.write_parts(b"REDIS0009\xfe", good), "part 0: .*near byte 10")

    def test_a_directory_must_be_complete(self) -> None:
        self.assert_refused(str(self.scratch), "no manifest")
        directory = self.write_parts(commands("INCR a"), commands("INCR a"))
        os.unlink(self.scratch / "part 1")
        self.assert_refused(directory, "part 1, which the manifest lists")
        for line in ("file ../outside seq 1 type b", "file a seq 1 type x", "file a seq"):
            (self.scratch / "log.manifest").write_text("\n" + line)
            self.assert_refused(directory, "log.manifest is damaged: line 2")

    def test_one_part_is_refused(self) -> None:
        parts = sorted((FOLDER / "redis-8.8.0" / "appendonlydir").glob("appendonly.aof.[0-9]*"))
        for part in parts:
            self.assert_refused(str(part), "import the directory")
        self.assert_refused("-", "import the directory", standard_input=parts[0].read_bytes())

    def test_a_key_that_is_skipped_must_be_accepted(self) -> None:
        directory = self.write_parts((FOLDER.parent / "rdb" / "redis-8.8.0.rdb").read_bytes(), commands("INCR a"))
        ran = self.cluster.command("import", directory)
        self.assertEqual((ran.status, "[array]" in ran.errors, self.target.dbsize()), (4, True, 0), ran)
        self.cluster.succeed("import", directory, "--ignore", "array,stream_producers")
        self.assertEqual(self.target.get("a"), b"1")

    def test_the_auxiliary_data_of_a_module_is_skipped(self) -> None:
        module = b"\x81" + bytes(range(1, 9))
        auxiliary, value, end = b"\xf7" + module + b"\x02\x02\x05\x04data\x00", b"\x07\x01k" + module + b"\x00", b"\xff"
        directory = self.write_parts(b"REDIS0009" + auxiliary + end + bytes(8), commands("INCR a"))
        report = self.cluster.succeed("--json", "import", directory, "--replace").json()
        self.assertEqual((report["keys"], [each["code"] for each in report["warnings"]]), (1, ["module_data"]))
        ran = self.cluster.command("import", self.write_parts(b"REDIS0009" + value + end + bytes(8)), "--replace")
        self.assertEqual((ran.status, "[module_value]" in ran.errors), (4, True), ran)


if __name__ == "__main__":
    write_directory(redis.Redis(port=int(sys.argv[1])))
