"""Moving in while a real Redis server runs: `brusio import` with --replace, --compare and --follow."""

import contextlib
import signal
import tempfile
import time
import unittest
from collections.abc import Iterator

import redis  # type: ignore[import]

import cluster
import following
import redis_servers
import test_redis
from test_redis_migration import contents, fill, library

# Redis replicates most of these as other commands.
REWRITTEN = ["SPOP set 3", "INCRBYFLOAT float 0.1", "HINCRBYFLOAT hash float 1.5", "SETEX session 9000 ada",
             "GETEX number EX 8000", "EXPIRE list 7000", "BLMOVE list moved LEFT RIGHT 0", "BZPOPMIN zset 0",
             "XTRIM stream MAXLEN ~ 10 LIMIT 100", "XADD stream MINID ~ 200 LIMIT 100 * a b",
             "XADD stream MAXLEN ~ 150 * a b", "XREADGROUP GROUP idle three COUNT 4 STREAMS stream >",
             "XAUTOCLAIM stream idle four 0 0 COUNT 2", "XREADGROUP GROUP busy one COUNT 2 NOACK STREAMS stream >",
             "GETDEL compressed", "COPY hash copy DB 0", "RENAME copy renamed", "GEOADD places 9 45 milan",
             "PUBLISH news hello", "EVAL redis.call('set','time',redis.call('time')[2]) 0"]


class SourceTest(test_redis.RedisTest):
    NODES = 1
    SOURCE_OPTIONS: tuple[str, ...] = ()
    cluster: cluster.Cluster

    def setUp(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-redis-"))
        self.server = redis_servers.start(self, scratch, "--enable-debug-command", "yes", *self.SOURCE_OPTIONS)
        self.source_port = self.server.port
        self.url = f"redis://127.0.0.1:{self.source_port}"
        self.source, self.target = self.clients(0)
        self.target.flushall()
        self.target.execute_command("FUNCTION", "FLUSH")

    def clients(self, database: int) -> tuple[redis.Redis, redis.Redis]:
        return (self.enterContext(redis.Redis(port=self.source_port, db=database)),
                self.enterContext(redis.Redis(port=self.port(self.NODES), password=self.cluster.token, db=database)))

    def follow(self, *words: str) -> following.Follower:
        follower = following.Follower(self, self.cluster, *(words or [self.url]))
        follower.await_report(status="following")
        return follower

    def warnings(self, *options: str, status: int = 0) -> list[tuple[str, str]]:
        ran = self.cluster.command("import", self.url, "--json", *options)
        self.assertEqual(ran.status, status, ran)
        nouns = ("key", "keyspace", "library", "command")
        return sorted((each["code"], next((each[noun] for noun in nouns if noun in each), ""))
                      for each in ran.json()["warnings"])


class Snapshots(SourceTest):
    def test_keys_of_a_rehearsal_are_reported_or_replaced(self) -> None:
        other_source, other_target = self.clients(5)
        self.source.mset({"kept": 1, "ended": 2})
        other_source.set("job", 1)
        self.assertEqual(self.warnings(), [])
        self.source.delete("ended")
        other_source.flushdb()
        self.assertEqual(self.warnings(), [("not_empty", "default")])
        self.assertIn("'default' is not empty", self.cluster.command("import", self.url, "--follow").errors)
        self.warnings("--replace", "--dry-run")
        self.assertEqual(self.target.dbsize(), 2)
        self.assertEqual(self.warnings("--replace"), [("unused_keyspace", "db5")])
        self.assertEqual((self.target.keys(), other_target.dbsize()), ([b"kept"], 1))
        self.cluster.succeed("import", f"{self.url}/5", "--replace")
        self.assertEqual((self.target.keys(), other_target.dbsize()), ([b"kept"], 0))

    def test_a_comparison_names_each_difference(self) -> None:
        fill(self.source, 1500)
        self.source.mset({f"plain {number}": number for number in range(300)})
        self.source.rpush("large", *[b"x" * 100_000] * 15)
        self.source.pfadd("visitors", "ada")
        self.warnings()
        self.source.pfcount("visitors")
        self.assertEqual(self.warnings("--compare"), [])
        for command in ("DEL compressed", "SET new 1", "PERSIST zset", "LSET large 14 y", "XACK stream busy 1-1",
                        "HSET hash 7 changed", "PFADD visitors bob"):
            self.target.execute_command(*command.split())
        different = [("different", key) for key in ("hash", "large", "stream", "visitors", "zset")]
        self.assertEqual(self.warnings("--compare", status=4),
                         [*different, ("extra", "new"), ("missing", "compressed")])

    def test_a_difference_names_its_keyspace(self) -> None:
        for client in self.clients(4):
            client.set("same", 1)
        self.clients(4)[0].set("job", 1)
        ran = self.cluster.command("import", self.url, "--compare")
        self.assertIn("key \"job\" in keyspace 'db4': missing from Brusio", ran.errors)

    def test_each_kind_of_difference_is_found_on_either_side(self) -> None:
        stream = "XADD @ 1-1 a 1;XGROUP CREATE @ g 0;XGROUP CREATE @ h $;XREADGROUP GROUP g c STREAMS @ >"
        changes = {
            "value": ("SET @ 1", "SET @ 2"), "type": ("SADD @ 1", "DEL @;RPUSH @ 1"),
            "order": ("RPUSH @ 1 2", "RPOPLPUSH @ @"), "score": ("ZADD @ 1 a", "ZADD @ 2 a"),
            "ttl": ("HSET @ a 1", "EXPIRE @ 9000"), "time": ("SET @ 1 PXAT 4000000000000", "PEXPIREAT @ 4000000000001"),
            "group": (stream, "XGROUP DESTROY @ h"), "position": (stream, "XGROUP SETID @ h 0"),
            "pending": (stream, "XACK @ g 1-1"), "owner": (stream, "XCLAIM @ g other 0 1-1"),
            "regrouped": (stream, "XACK @ g 1-1;XCLAIM @ h c 0 1-1 FORCE"), "last": (stream, "XSETID @ 9-9")}

        def run(client: redis.Redis, step: int) -> None:
            for key, steps in changes.items():
                for command in steps[step].replace("@", key).split(";"):
                    client.execute_command(*command.split())
            client.execute_command("FUNCTION", "LOAD", "REPLACE", library("changed", step))

        for side, added in enumerate(([("missing", "new"), ("missing", "other"), ("function", "added")],
                                      [("extra", "new"), ("unused_keyspace", "db9"), ("extra_function", "added")])):
            self.source.flushall()
            self.source.execute_command("FUNCTION", "FLUSH")
            run(self.source, 0)
            self.assertEqual(self.warnings("--replace") + self.warnings("--compare"), [])
            client = self.clients(0)[side]
            run(client, 1)
            client.set("new", 1)
            client.execute_command("FUNCTION", "LOAD", library("added"))
            self.clients(9)[side].set("other", 1)
            expected = sorted([*added, ("function", "changed"), *(("different", key) for key in changes)])
            self.assertEqual(self.warnings("--compare", status=4), expected)
            self.assertEqual(self.cluster.command("import", self.url, "--compare", "--json").json()["differences"],
                             len(expected))

    def test_a_skipped_key_is_a_difference_unless_it_is_accepted(self) -> None:
        self.source.rpush("jobs", "small", "x" * (9 << 20))
        self.target.set("rehearsal", 1)
        self.assertEqual(self.warnings("--follow", "--replace", status=4),
                         [("too_large", "jobs"), ("unused_keyspace", "default")])
        self.source.set("kept", 1)
        self.assertEqual(self.warnings("--follow", "--replace", status=4), [("too_large", "jobs")])
        self.assertEqual(self.target.keys(), [b"rehearsal"])
        self.follow(self.url, "--replace", "--ignore", "array,too_large").finish()
        self.assertEqual(self.warnings("--compare", status=4), self.warnings("--compare", "--ignore", "too_large"))
        self.follow(f"{self.url}/4").finish()
        self.assertEqual(self.cluster.command("import", self.url, "--compare", "--ignore", "large").status, 2)

    def test_a_rehearsal_names_the_commands_that_are_missing(self) -> None:
        for command in ("SET a 1", "MEMORY USAGE a", "SWAPDB 1 2", "MEMORY PURGE"):
            self.source.execute_command(*command.split())
        self.assertEqual(self.warnings("--dry-run"),
                         [("unsupported_command", "memory|purge"), ("unsupported_command", "swapdb")])

    def test_a_scoped_token_copies_no_functions(self) -> None:
        source, target = self.clients(8)
        target.set("created", 1)
        source.set("a", 1)
        token = self.cluster.succeed("--json", "tokens", "create", "app", "--role", "write", "--keyspace", "db8")
        options = ("--token", token.json()["token"], "--keyspace", "db8")
        self.assertEqual(self.warnings(*options, "--replace") + self.warnings(*options, "--compare"), [])
        source.execute_command("FUNCTION", "LOAD", library("app"))
        for mode in (["--follow", "--replace"], ["--compare"]):
            self.assertEqual(self.warnings(*options, *mode, status=4), [("function", "app")])


class Following(SourceTest):
    @contextlib.contextmanager
    def disconnected(self) -> Iterator[None]:
        """Drops the follower's connection, and refuses it until the block ends."""
        self.source.execute_command("ACL", "SETUSER", "default", "-psync")
        self.source.client_kill_filter(_type="slave")
        yield
        self.source.execute_command("ACL", "SETUSER", "default", "+psync")

    def test_every_kind_of_write_arrives(self) -> None:
        self.source.set("flushed", 1)
        self.target.set("rehearsal", 1)
        unrelated = self.clients(6)[1]
        unrelated.set("unrelated", 1)
        follower = self.follow(self.url, "--replace", "--ignore", "unused_keyspace")
        self.assertEqual(self.target.keys(), [b"flushed"])
        self.source.flushall()
        fill(self.source, 400)
        for command in REWRITTEN:
            self.source.execute_command(*command.split())
        self.source.restore("restored", 9_000_000, self.source.dump("hash"))
        self.source.set("large", b"x" * (1 << 20))
        other_source, other_target = self.clients(7)
        other_source.pipeline().incr("counter").incr("counter").execute()
        follower.finish()
        self.assertEqual(contents(self.target), contents(self.source))
        self.assertEqual((other_target.get("counter"), unrelated.dbsize()), (b"2", 1))
        self.assertEqual(self.warnings("--compare", status=4), [("unused_keyspace", "db6")])

    def test_changes_of_functions_arrive_and_spare_other_libraries(self) -> None:
        self.target.execute_command("FUNCTION", "LOAD", library("unrelated"))
        self.source.execute_command("FUNCTION", "LOAD", library("restored"))
        dump = self.source.execute_command("FUNCTION", "DUMP")
        follower = self.follow(self.url, "--ignore", "extra_function")
        for words in (("LOAD", library("flushed")), ("FLUSH",), ("RESTORE", dump), ("LOAD", library("deleted")),
                      ("DELETE", "deleted"), ("LOAD", library("changed")), ("LOAD", "REPLACE", library("changed", 2))):
            self.source.execute_command("FUNCTION", *words)
        follower.finish()
        self.assertEqual([self.target.execute_command("FCALL", name, 0) for name in ("restored", "changed")], [1, 2])
        self.assertEqual(self.warnings("--compare", status=4), [("extra_function", "unrelated")])

    def start_replica(self) -> tuple[redis.Redis, int]:
        # A PING that only the import has received would count as a write that the failover has lost.
        self.source.config_set("repl-ping-replica-period", 3600)
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-redis-"))
        port = redis_servers.start(self, scratch, "--replicaof", "127.0.0.1", str(self.source_port)).port
        self.source.incr("counter")
        replica = self.enterContext(redis.Redis(port=port))
        cluster.wait_for("the replica has its snapshot", lambda: replica.info()["master_link_status"] == "up")
        self.source.set("streamed", 1)
        cluster.wait_for("the replica is in sync", lambda: replica.exists("streamed"))
        return replica, port

    def test_it_continues_after_a_handover_of_the_source(self) -> None:
        successor, port = self.start_replica()
        follower = self.follow()
        self.source.execute_command("FAILOVER", "TO", "127.0.0.1", port)
        cluster.wait_for("the replica takes over", lambda: successor.info()["role"] == "master")
        successor.incr("counter")
        follower.finish()
        self.assertEqual(self.target.get("counter"), b"2")

    def test_it_continues_after_a_crash_of_the_source(self) -> None:
        successor, _ = self.start_replica()
        follower = self.follow()
        self.server.process.kill()
        successor.execute_command("REPLICAOF", "NO", "ONE")
        successor.incr("counter")
        follower.finish()
        self.assertEqual(self.target.get("counter"), b"2")

    def test_it_keeps_the_writes_that_a_failover_of_the_source_has_lost(self) -> None:
        successor, _ = self.start_replica()
        follower = self.follow()
        successor.execute_command("REPLICAOF", "NO", "ONE")
        self.source.incr("counter")
        cluster.wait_for("the write is copied", lambda: self.target.get("counter") == b"2")
        self.server.process.kill()
        self.assertIn("may have lost writes", follower.await_exit(succeeds=False)["message"])
        self.assertEqual(self.target.get("counter"), b"2")

    def test_it_stops_if_the_new_primary_refuses_it(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-redis-"))
        port = redis_servers.start(self, scratch, "--requirepass", "other").port
        follower = self.follow()
        self.source.execute_command("REPLICAOF", "127.0.0.1", port)
        follower.process.send_signal(signal.SIGUSR1)
        self.assertRegex(follower.await_exit(succeeds=False)["message"], f"become a replica.*:{port}.*password")

    def test_only_the_source_expires_keys_until_the_end(self) -> None:
        self.source.execute_command("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        self.source.set("overdue", 1, px=1)
        follower = self.follow()
        with self.disconnected():
            # The time does not advance within a script.
            self.source.eval("redis.call('rpush', 'lock', 'a') redis.call('pexpire', 'lock', 200) "
                             "redis.call('rpush', 'lock', 'b') redis.call('persist', 'lock')", 0)
            overdue = time.time() + 0.5
            cluster.wait_for("the first TTL has passed", lambda: time.time() > overdue)
        self.assertEqual((self.target.get("overdue"), self.target.pttl("overdue")), (b"1", 0))
        follower.finish()
        self.assertEqual(self.target.lrange("lock", 0, -1), self.source.lrange("lock", 0, -1))
        cluster.wait_for("the overdue key is deleted", lambda: self.target.keys() == [b"lock"])
        self.assertEqual(self.source.info()["sync_full"], 1)

    def test_keys_that_expire_during_the_switch_are_no_differences(self) -> None:
        self.source.execute_command("DEBUG", "SET-ACTIVE-EXPIRE", 0)
        follower = self.follow()
        self.source.eval("for i = 1, 5000 do redis.call('set', i, 1, 'px', 1) end", 0)
        follower.finish()
        self.assertEqual(self.warnings("--compare"), [])

    def test_it_starts_over_if_the_source_has_discarded_writes(self) -> None:
        self.source.config_set("repl-backlog-size", 16384)
        self.source.config_set("repl-diskless-sync", "no")
        self.source.set("deleted", 1)
        follower = self.follow()
        with self.disconnected():
            self.source.delete("deleted")
            for _ in range(20):
                self.source.append("text", "x" * 20000)
        follower.finish()
        self.assertEqual(contents(self.target), contents(self.source))
        self.assertEqual([report.get("status") for report in follower.reports()].count("loaded"), 2)

    def test_it_keeps_its_copy_if_the_source_is_replaced(self) -> None:
        self.source.set("precious", 1)
        follower = self.follow()
        with self.disconnected():
            self.source.flushall()
            self.source.execute_command("DEBUG", "CHANGE-REPL-ID")
        self.assertIn("restarted or replaced", follower.await_exit(succeeds=False)["message"])
        self.assertEqual(self.target.keys(), [b"precious"])

    def test_it_stops_at_a_command_that_it_cannot_apply(self) -> None:
        for command in (("MOVE", "before", "3"), ("RPUSH", "huge", "x" * (9 << 20)), ("LPUSH", "foreign", "x")):
            self.source.flushall()
            follower = self.follow(f"{self.url}/0", "--replace")
            self.target.set("foreign", "string")
            self.source.pipeline().incr("before").execute_command(*command).incr("after").execute()
            self.assertIn(f'"{command[0]} {command[1]} ..."', follower.await_exit(succeeds=False)["message"])
            self.assertEqual(self.target.mget("before", "after"), [b"1", None])

    def test_an_unsuitable_keyspace_is_refused_with_a_remedy(self) -> None:
        cases = (("cache", "--primaries one --size-limit 1MiB --eviction allkeys-lru", "--size-limit 0"),
                 ("spread", "--primaries spread", "--strategy full --primaries one"))
        for name, options, remedy in cases:
            self.cluster.succeed("keyspaces", "create", name, *options.split())
            self.addCleanup(self.cluster.succeed, "keyspaces", "delete", name, "--yes")
            self.assertIn(remedy, self.cluster.command("import", self.url, "--follow", "--keyspace", name).errors)
            self.cluster.succeed("keyspaces", "change", name, *remedy.split())
            self.follow(self.url, "--keyspace", name).finish()

    def test_an_interrupt_resumes_expiry(self) -> None:
        follower = self.follow(f"{self.url}/0")
        self.target.set("overdue", 1, pxat=1000)
        self.assertTrue(self.target.exists("overdue"))
        follower.process.send_signal(signal.SIGTERM)
        self.assertIn("incomplete", follower.await_exit(succeeds=False)["message"])
        self.assertFalse(self.target.exists("overdue"))

    def test_repeated_and_late_requests_change_nothing(self) -> None:
        increment = "*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
        entry = "\0\0\0\1n\0015"
        for words in (("BEGIN", 1), ("LOAD", 1, 0, entry), ("APPLY", 1, 0, increment * 2), ("BEGIN", 1),
                      ("APPLY", 1, 0, increment * 2), ("APPLY", 1, 1, increment), ("END", 2),
                      ("APPLY", 1, 2, increment)):
            self.target.execute_command("IMPORT", *words)
        for words in (("LOAD", 1, 0, entry), ("APPLY", 1, 4, increment), ("APPLY", 2, 3, increment),
                      ("APPLY", 1, 3, increment + "*1\r\n$4\r\nNOPE\r\n"), ("APPLY", 1, 3, increment + "*9")):
            with self.assertRaises(redis.ResponseError):
                self.target.execute_command("IMPORT", *words)
        self.target.execute_command("IMPORT", "END", 1)
        self.assertEqual(self.target.get("n"), b"8")


class Failures(SourceTest):
    NODES = 3

    def test_nothing_is_applied_twice(self) -> None:
        def count() -> None:
            while not threads.stopping.wait(0.002):
                self.source.rpush("log", self.source.incr("counter"))

        self.source.set("counter", 0)
        follower = self.follow()
        threads = cluster.Threads()
        self.addCleanup(threads.stop)
        threads.start(count)
        for _ in range(2):
            self.cluster.settle()
            primary = self.cluster.client(1).primary("counter")
            self.cluster.kill(primary)
            self.source.client_kill_filter(_type="slave")
            self.cluster.restart(primary)
        threads.stop()
        self.assertGreater(follower.finish()["commands"], 0)
        self.cluster.settle()
        self.assertEqual(self.warnings("--compare"), [])


if __name__ == "__main__":
    unittest.main()
