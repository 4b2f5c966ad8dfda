"""Transactions of Redis clients: redis-py's pipelines as they are by default, and changes of several keys at once."""

import itertools
import threading
import typing

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import test_redis

ACCOUNTS = [f"account-{number}" for number in range(4)]
NODES = test_redis.NODES


class TransactionsTest(test_redis.RedisTest):
    def test_a_pipeline_is_one_step(self) -> None:
        client = self.new_client(2)
        client.delete("a", "b", "c", "d")
        pipeline = client.pipeline()
        pipeline.set("a", 1).incr("a", 4).append("b", "xy").get("a").getdel("b").set("a", 2, nx=True)
        pipeline.mget("a", "b", "c").exists("a", "b").ping().strlen("a").set("c", b"\r\n", get=True).delete("a", "b")
        pipeline.setrange("d", 2, "z").getrange("d", 0, -1).type("d").ttl("d").setnx("d", 1).decr("e-none")
        self.assertEqual(pipeline.execute(), [
            True, 5, 2, b"5", b"xy", None, [b"5", None, None], 1, True, 1, None, 1,
            3, b"\0\0z", b"string", -1, False, -1])
        pipeline.set("a", "10.50").incrbyfloat("a", 0.1).delete("a")
        self.assertEqual(pipeline.execute(), [True, 10.6, 1])
        self.assertEqual(self.new_client(3).mget("a", "c", "d"), [None, b"\r\n", b"\0\0z"])

    def test_dbsize_and_keys_see_the_earlier_writes_of_a_transaction(self) -> None:
        with redis.Redis(port=self.port(2), password=self.cluster.token, db=7) as client:
            self.assertEqual(client.pipeline().dbsize().keys().execute(), [0, []])
            self.assertEqual(client.pipeline().dbsize().set("a", 1).rpush("b", 1).dbsize().keys("a*").execute(),
                             [0, True, 1, 2, [b"a"]])
            self.assertEqual(client.pipeline().dbsize().execute(), [2])

    def test_an_error_ends_no_transaction_that_runs(self) -> None:
        client = self.new_client(1)
        answers = client.pipeline().set("text", "x").incr("text").set("after", 1).execute(raise_on_error=False)
        self.assertIs(answers[0], True)
        self.assertRegex(str(answers[1]), "value is not an integer or out of range")
        self.assertIs(answers[2], True)

    def test_a_command_that_cannot_be_ends_it(self) -> None:
        client = self.new_client(1)
        client.delete("never")
        for words in (("NOSUCH",), ("GET",), ("SELECT", "1")):
            with self.assertRaises(redis.ResponseError):
                client.pipeline().set("never", 1).execute_command(*words).execute()
            self.assertIsNone(client.get("never"))
        said = b"AUTH " + self.cluster.token.encode() + (
            b"\r\nMULTI\r\nMULTI\r\nWATCH a\r\nSET never 1\r\nNOSUCH\r\nEXEC\r\nEXEC\r\nDISCARD\r\n"
            b"MULTI\r\nSET never 1\r\nDISCARD\r\nGET never\r\nMULTI\r\nEXEC\r\n")
        heard = self.say(said).split(b"\r\n")
        self.assertEqual([line.split(b",")[0] for line in heard], [
            b"+OK", b"+OK", b"-ERR MULTI calls can not be nested", b"-ERR WATCH inside MULTI is not allowed",
            b"+QUEUED", b"-ERR unknown command 'NOSUCH'",
            b"-EXECABORT Transaction discarded because of previous errors.",
            b"-ERR EXEC without MULTI", b"-ERR DISCARD without MULTI", b"+OK", b"+QUEUED", b"+OK", b"$-1",
            b"+OK", b"*0", b""])

    def test_watch_notices_a_key_that_was_created_and_removed(self) -> None:
        client, other = self.new_client(1), self.new_client(2)
        for removal in (("DEL", "gift"), ("RENAME", "gift", "taken"), ("PEXPIRE", "gift", 1)):
            with client.pipeline() as pipeline:
                pipeline.watch("gift")
                other.set("gift", 100)
                other.execute_command(*removal)
                cluster.wait_for("the key is removed", lambda: not other.exists("gift"))
                pipeline.multi()
                pipeline.set("spent", 100)
                self.assertRaises(redis.WatchError, pipeline.execute)
        self.assertIsNone(client.get("spent"))
        client.transaction(lambda pipeline: pipeline.get("spent"), "gift")

    def test_exec_aborts_after_a_failed_watch(self) -> None:
        run = b"MULTI\r\nEXISTS never\r\nEXEC\r\n"
        failed = b"*2\r\n$5\r\nWATCH\r\n$70000\r\n" + b"k" * 70000 + b"\r\n"
        sent = b"AUTH " + self.cluster.token.encode() + b"\r\n" + failed + b"WATCH a\r\n" + run + run
        replies = self.say(sent + failed + b"UNWATCH\r\n" + run).split(b"\r\n")
        self.assertEqual([line.split(b" ")[0] for line in replies], [
            b"+OK", b"-ERR", b"+OK", b"+OK", b"+QUEUED", b"-EXECABORT", b"+OK", b"+QUEUED", b"*1", b":0",
            b"-ERR", b"+OK", b"+OK", b"+QUEUED", b"*1", b":0", b""])

    def test_a_watched_key_that_changed_ends_it(self) -> None:
        client, other = self.new_client(1), self.new_client(2)
        client.delete("watched", "absent")
        client.set("watched", 1)
        for changes in (lambda: None, lambda: other.set("watched", 5), lambda: other.set("absent", 5)):
            with client.pipeline() as pipeline:
                pipeline.watch("watched", "absent")
                changes()
                pipeline.multi()
                pipeline.incr("done")
                if changes() is None:
                    self.assertEqual(len(pipeline.execute()), 1)
                else:
                    self.assertRaises(redis.WatchError, pipeline.execute)
        self.assertEqual(client.get("done"), b"1")
        client.transaction(lambda pipeline: pipeline.incr("done"), "watched")
        self.assertEqual(client.get("done"), b"2")

    def test_a_watched_key_in_another_database_is_checked_or_refused(self) -> None:
        def last_reply(lines: bytes) -> bytes:
            said = b"AUTH %s\r\nSELECT 8\r\nSET guard 1\r\nWATCH guard\r\n" % self.cluster.token.encode()
            return self.say(said + lines.replace(b";", b"\r\n") + b"\r\n").rpartition(b"+QUEUED\r\n")[2]

        self.new_client(1).set("guarded", "old")
        self.assertRegex(last_reply(b"SELECT 0;MULTI;SET guarded new;EXEC"), b"^-EXECABORT .* watches a key in another")
        self.assertEqual(last_reply(b"SELECT 0;MULTI;GET guarded;EXEC"), b"*1\r\n$3\r\nold\r\n")
        self.assertEqual(last_reply(b"SET guard 2;SELECT 0;MULTI;GET guarded;EXEC"), b"*-1\r\n")
        self.assertEqual(last_reply(b"SET guard 2;SELECT 0;WATCH guarded;MULTI;PING;EXEC"), b"*-1\r\n")

    def test_several_keys_change_at_once(self) -> None:
        client, other = self.new_client(1), self.new_client(3)
        client.delete("m1", "m2", "m3", "m4")
        self.assertTrue(client.mset({"m1": 1, "m2": 2}))
        self.assertFalse(other.msetnx({"m2": 3, "m3": 3}))
        self.assertTrue(other.msetnx({"m3": 3, "m4": 4}))
        self.assertTrue(client.rename("m1", "m2"))
        self.assertFalse(client.renamenx("m2", "m3"))
        self.assertTrue(client.copy("m2", "m1"))
        self.assertFalse(client.copy("m3", "m1"))
        self.assertTrue(client.copy("m3", "m1", replace=True))
        self.assertEqual(other.mget("m1", "m2", "m3", "m4"), [b"3", b"1", b"3", b"4"])
        for command in (client.rename, client.renamenx):
            self.assertRaisesRegex(redis.ResponseError, "^no such key$", command, "m-none", "m1")
        self.assertFalse(client.copy("m-none", "m1"))
        pipeline = client.pipeline().mset({"m1": "x"}).rename("m1", "m5").msetnx({"m5": 1, "m6": 1}).get("m5")
        self.assertEqual(pipeline.execute(), [True, True, 0, b"x"])

    def test_a_new_keyspace_is_atomic_across_slots(self) -> None:
        self.cluster.succeed("keyspaces", "create", "orders")
        self.cluster.succeed("call", "--keyspace", "orders", "mset", "a", "1", "b", "2")
        self.assertEqual(self.cluster.succeed("get", "b", "--keyspace", "orders").output, "2")

    def test_across_slots_it_takes_one_primary(self) -> None:
        client = self.new_client(1)
        self.cluster.succeed("keyspaces", "create", "spread", "--primaries", "spread")
        listed = self.cluster.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]
        number = next(entry["id"] for entry in listed if entry["name"] == "spread")
        client.execute_command("SELECT", number)
        with self.assertRaisesRegex(redis.ResponseError, "^CROSSSLOT "):
            client.execute_command("MSET", "a", 1, "b", 2)
        self.assertTrue(client.execute_command("MSET", "{x}a", 1, "{x}b", 2))


class FailureTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.ports = ports.free(NODES)
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", redis_ports=self.ports,
                                     lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def client(self, node: int) -> redis.Redis:
        client = test_redis.redis_client(self.ports[node - 1], self.nodes.token)
        self.addCleanup(client.close)
        return client

    def test_nothing_is_torn_or_counted_twice_with_a_node(self) -> None:
        threads = cluster.Threads()
        lock = threading.Lock()
        done: set[str] = set()
        unsure: set[str] = set()
        enough = [0] * NODES

        def look(client: redis.Redis) -> list[str]:
            """The journal, which must say what the accounts hold."""
            *balances, journal = client.pipeline().mget(ACCOUNTS).get("journal").execute()[0:2]
            held = [int(balance or 0) for balance in balances[0]]
            entries = (journal or b"").decode().split()
            self.assertEqual(len(entries), len(set(entries)), "a transfer was done twice")
            expected = [0] * len(ACCOUNTS)
            for entry in entries:
                giver, taker, _ = map(int, entry.split("-"))
                expected[giver] -= 1
                expected[taker] += 1
            self.assertEqual(held, expected, "a transfer is torn")
            return entries

        def move(place: int) -> None:
            clients = itertools.cycle([self.client((place + step) % NODES + 1) for step in range(NODES)])
            client = next(clients)
            for number in itertools.count():
                if threads.stopping.is_set():
                    return
                giver, taker = number % len(ACCOUNTS), (number // 2 + place + 1) % len(ACCOUNTS)
                name = f"{giver}-{taker}-{number * NODES + place}"
                try:
                    before = len(done)
                    if number % 4 == 0:
                        self.assertGreaterEqual(len(look(client)), before)
                    pipeline: typing.Any = client.pipeline()
                    pipeline.decr(ACCOUNTS[giver]).incr(ACCOUNTS[taker]).append("journal", name + " ").execute()
                    with lock:
                        done.add(name)
                    enough[place] += 1
                except redis.RedisError:
                    unsure.add(name)
                    client = next(clients)

        def goes_on() -> None:
            aim = [count + 20 for count in enough]
            cluster.wait_for("all go on", lambda: threads.problems or all(map(int.__ge__, enough, aim)))

        for place in range(NODES):
            threads.start(move, place)
        for node in (1, 2):
            goes_on()
            self.nodes.kill(node)
            goes_on()
            self.nodes.restart(node)
        goes_on()
        threads.stop()
        for node in range(1, NODES + 1):
            entries = set(look(self.client(node)))
            self.assertLessEqual(done, entries)
            self.assertLessEqual(entries, done | unsure)
