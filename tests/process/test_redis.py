"""Redis clients, as they are installed, against every node: redis-cli, redis-benchmark, and redis-py on hiredis."""

import itertools
import json
import os
import signal
import socket
import subprocess
import time
import typing
import unittest

import hiredis
import redis  # type: ignore[import]

import cluster
import daemons
import ports

NODES = 3
SECONDS = 60
VALUE_BYTES_MAX = 8 << 20
KEYS = 300
LIFE_MS = 300
KEYS_EACH = 8  # of a writer while nodes are killed: each slot costs a map then


def redis_client(port: int, token: str) -> redis.Redis:
    return redis.Redis(port=port, password=token, socket_timeout=SECONDS)


class RedisTest(cluster.ClusterTest):
    NODES = NODES
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def port(self, node: int) -> int:
        return self.cluster.described[node - 1]["redis_port"]

    def new_client(self, node: int) -> redis.Redis:
        client = redis_client(self.port(node), self.cluster.token)
        self.addCleanup(client.close)
        return client

    def cli(self, *words: str, node: int = 1, given: str = "", token: str | None = None) -> str:
        """What redis-cli prints."""
        environment = {**os.environ, "REDISCLI_AUTH": self.cluster.token if token is None else token}
        ran = subprocess.run(["redis-cli", "-p", str(self.port(node)), *words], input=given, capture_output=True,
                             text=True, timeout=SECONDS, env=environment, check=False)
        return ran.stdout + ran.stderr

    def say(self, said: bytes, node: int = 1) -> bytes:
        """All that a node answers to these bytes, by hand, until nothing more comes."""
        with socket.create_connection(("127.0.0.1", self.port(node)), timeout=SECONDS) as connection:
            connection.sendall(said)
            connection.shutdown(socket.SHUT_WR)
            heard = b""
            while piece := connection.recv(1 << 16):
                heard += piece
            return heard


class CommandsTest(RedisTest):
    def test_what_one_node_is_told_all_know(self) -> None:
        clients = [self.new_client(node) for node in self.cluster.numbers()]
        for number, writer in enumerate(clients):
            key, value = f"told-{number}", bytes(range(256))
            self.assertTrue(writer.set(key, value))
            for reader in clients:
                self.assertEqual(reader.get(key), value)
                self.assertEqual(reader.strlen(key), 256)
                self.assertEqual(reader.getrange(key, -2, -1), b"\xfe\xff")
            self.assertEqual(clients[number - 1].delete(key), 1)
            self.assertEqual([reader.exists(key) for reader in clients], [0] * NODES)
        self.assertIsNone(clients[0].get("told-0"))

    def test_http_and_redis_see_the_same(self) -> None:
        client = self.new_client(1)
        client.set("shared", "by Redis")
        self.assertEqual(self.cluster.client(2).get("shared").body, b"by Redis")
        self.expect(self.cluster.client(3).put("shared", b"by HTTP"), 204)
        self.assertEqual(client.get("shared"), b"by HTTP")

    def test_set_only_if(self) -> None:
        client = self.new_client(1)
        client.delete("only")
        self.assertIsNone(client.set("only", 1, xx=True))
        self.assertTrue(client.set("only", 1, nx=True))
        self.assertIsNone(client.set("only", 2, nx=True))
        self.assertEqual(client.setnx("only", 2), 0)
        self.assertTrue(client.set("only", 3, xx=True, keepttl=True))
        self.assertEqual(client.get("only"), b"3")

    def test_changes_in_place(self) -> None:
        client, other = self.new_client(1), self.new_client(2)
        client.delete("place")
        self.assertEqual([client.incr("place"), other.incr("place", 41), other.decr("place", 2)], [1, 42, 40])
        self.assertEqual(client.append("place", "1"), 3)
        self.assertEqual(client.incrbyfloat("place", 0.5), 401.5)
        with self.assertRaisesRegex(redis.ResponseError, "^value is not an integer or out of range$"):
            client.incr("place")
        self.assertEqual(client.setrange("place", 7, b"x"), 8)
        self.assertEqual(other.get("place"), b"401.5\0\0x")
        client.set("place", 2 ** 63 - 1)
        with self.assertRaisesRegex(redis.ResponseError, "^increment or decrement would overflow$"):
            client.incr("place")
        with self.assertRaisesRegex(redis.ResponseError, "^string exceeds maximum allowed size"):
            client.setrange("place", 512 << 20, b"x")
        self.assertEqual(client.setrange("placeless", 5, b""), 0)
        self.assertEqual(client.exists("placeless"), 0)

    def test_what_was_there_is_told(self) -> None:
        client = self.new_client(3)
        client.delete("former")
        self.assertIsNone(client.getset("former", ""))
        self.assertEqual(client.getset("former", "a"), b"")
        self.assertEqual(client.set("former", "b", get=True), b"a")
        self.assertEqual(client.set("former", "c", nx=True, get=True), b"b")
        self.assertEqual(client.getdel("former"), b"b")
        self.assertIsNone(client.getdel("former"))

    def test_a_lock_is_let_go_by_its_holder_only(self) -> None:
        client = self.new_client(1)
        client.delete("lock")
        self.assertTrue(client.set("lock", "mine", nx=True))
        self.assertEqual(client.execute_command("DELIFEQ", "lock", "yours"), 0)
        self.assertIsNone(client.execute_command("SET", "lock", "x", "IFEQ", "yours"))
        self.assertTrue(client.execute_command("SET", "lock", "mine 2", "IFEQ", "mine"))
        self.assertEqual(client.execute_command("DELIFEQ", "lock", "mine 2"), 1)
        self.assertEqual(client.execute_command("DELIFEQ", "lock", "mine 2"), 0)

    def test_unless_it_is_this_value(self) -> None:
        client, other = self.new_client(1), self.new_client(3)
        client.delete("unless")
        self.assertTrue(client.execute_command("SET", "unless", "a", "IFNE", "a"))
        self.assertIsNone(other.execute_command("SET", "unless", "b", "IFNE", "a"))
        self.assertEqual(other.execute_command("SET", "unless", "b", "IFNE", "c", "GET", get=True), b"a")
        self.assertEqual(client.execute_command("DELEX", "unless", "IFNE", "b"), 0)
        self.assertEqual(client.execute_command("DELEX", "unless", "IFEQ", "a"), 0)
        self.assertEqual(other.execute_command("DELEX", "unless", "IFNE", "a"), 1)
        self.assertEqual(client.execute_command("DELEX", "unless", "IFNE", "a"), 0)
        client.set("unless", "")
        self.assertEqual(client.execute_command("DELEX", "unless"), 1)
        with self.assertRaisesRegex(redis.ResponseError, "^syntax error$"):
            client.execute_command("DELEX", "unless", "IFEQ")

    def test_what_two_values_have_in_common(self) -> None:
        client = self.new_client(2)
        client.set("one", "ohmytext")
        client.set("two", "mynewtext")
        self.assertEqual(client.lcs("one", "two"), b"mytext")
        self.assertEqual(client.lcs("one", "two", len=True), 6)
        self.assertEqual(client.lcs("one", "two", idx=True),
                         [b"matches", [[[4, 7], [5, 8]], [[2, 3], [0, 1]]], b"len", 6])
        self.assertEqual(client.lcs("one", "two", idx=True, minmatchlen=4, withmatchlen=True),
                         [b"matches", [[[4, 7], [5, 8], 4]], b"len", 6])
        self.assertEqual(client.lcs("one", "none"), b"")
        client.set("two", b"x" * (1 << 20))
        with self.assertRaisesRegex(redis.ResponseError, "^the values are too long"):
            client.lcs("one", "two")

    def test_a_value_moves_as_a_dump(self) -> None:
        client = self.new_client(1)
        client.set("dumped", b"\0a value\xff")
        dumped = client.dump("dumped")
        client.delete("restored")
        self.assertEqual(client.restore("restored", 0, dumped), b"OK")
        self.assertEqual(client.get("restored"), b"\0a value\xff")
        with self.assertRaisesRegex(redis.RedisError, "^BUSYKEY "):
            client.restore("restored", 0, dumped)
        client.set("restored", "")
        client.restore("restored", 0, dumped, replace=True)
        self.assertEqual(client.strlen("restored"), 9)
        client.restore("restored", 100000, dumped, replace=True)
        self.assertIn(client.ttl("restored"), (99, 100))
        client.restore("restored", 4102444800000, dumped, replace=True, absttl=True)
        self.assertEqual(client.execute_command("EXPIRETIME", "restored"), 4102444800)
        self.assertIsNone(client.dump("none"))
        with self.assertRaisesRegex(redis.ResponseError, "^DUMP payload version or checksum are wrong$"):
            client.restore("restored", 0, dumped[:-1] + b"x", replace=True)

    def test_what_tools_ask(self) -> None:
        client = self.new_client(3)
        client.set("tools", "12")
        self.assertEqual(client.object("encoding", "tools"), b"int")
        self.assertIsNone(client.object("encoding", "none"))
        self.assertEqual(client.object("refcount", "tools"), 1)
        self.assertIsNotNone(client.randomkey())
        for words in "INFO", "MYID", "KEYSLOT foo", "COUNTKEYSINSLOT 1", "GETKEYSINSLOT 1 1", "NODES", "SLOTS":
            self.assertRaisesRegex(redis.ResponseError, "cluster support disabled",
                                   client.execute_command, "CLUSTER", *words.split())
        self.assertEqual(client.command_count(), len(client.command()))
        self.assertIn(" Return a value\n", self.cli("help", "get"))

    def test_all_keys_go(self) -> None:
        self.expect(self.cluster.client(1).post("/v1/keyspaces", {"name": "emptied"}), 201)
        client = self.new_client(1)
        names = client.info("databases")
        number = next(int(key.removeprefix("keyspace_of_db")) for key, name in names.items() if name == "emptied")
        emptied = redis.Redis(port=self.port(2), password=self.cluster.token, db=number)
        self.addCleanup(emptied.close)
        for one in (emptied, client):
            pipeline = one.pipeline(transaction=False)
            for key in range(100):
                pipeline.set(f"all-{key}", "")
            pipeline.execute()
        self.assertTrue(emptied.flushdb())
        self.assertEqual(emptied.dbsize(), 0)
        self.assertGreaterEqual(client.dbsize(), 100)
        self.assertIsNone(emptied.randomkey())
        emptied.set("last", "")
        self.assertTrue(client.flushall())
        self.assertEqual((emptied.dbsize(), client.dbsize()), (0, 0))

    def test_keys_expire(self) -> None:
        client, other = self.new_client(1), self.new_client(2)
        client.delete("brief")
        self.assertEqual([client.ttl("brief"), client.expire("brief", 9), client.persist("brief")], [-2, False, False])
        self.assertTrue(client.set("brief", 1, ex=100))
        self.assertTrue(99 <= other.ttl("brief") <= 100 and 99000 < other.pttl("brief") <= 100000)
        until = client.execute_command("PEXPIRETIME", "brief")
        other.incr("brief")
        client.set("brief", 3, keepttl=True)
        self.assertEqual(client.incrbyfloat("brief", 0.5), 3.5)
        self.assertEqual(other.execute_command("PEXPIRETIME", "brief"), until)
        self.assertEqual([client.expire("brief", 200, nx=True), client.expire("brief", 50, gt=True),
                          client.expire("brief", 50, lt=True), client.persist("brief"), client.persist("brief"),
                          client.expire("brief", 200, xx=True), client.expire("brief", 200, gt=True),
                          client.expire("brief", 200, lt=True)], [0, 0, 1, 1, 0, 0, 0, 1])
        client.set("brief", 4)
        self.assertEqual(client.ttl("brief"), -1)
        self.assertEqual([client.getex("brief", exat=4102444800), client.execute_command("EXPIRETIME", "brief")],
                         [b"4", 4102444800])
        self.assertEqual([client.getex("brief", persist=True), client.ttl("brief")], [b"4", -1])
        # What passed already ends it at once.
        self.assertTrue(client.pexpireat("brief", 1))
        self.assertEqual([other.exists("brief"), client.setnx("brief", 5), client.getex("brief", px=1)], [0, 1, b"5"])
        cluster.wait_for("the key to expire", lambda: other.get("brief") is None)
        self.assertTrue(client.psetex("brief", 1, 6) and client.setex("briefer", 1000, 6))
        cluster.wait_for("the key to expire", lambda: b"brief" not in other.keys("brief*"))
        self.assertEqual(other.get("briefer"), b"6")
        cluster.wait_for("the other one to be counted", lambda: other.info("keyspace")["db0"]["expires"] > 0)

    def test_what_is_no_time_is_refused(self) -> None:
        client = self.new_client(3)
        client.set("timeless", 1)
        for said, why in (("SET timeless 2 EX 0", "invalid expire time in 'set' command"),
                          ("SET timeless 2 PX soon", "value is not an integer or out of range"),
                          ("SET timeless 2 EX 9223372036854775807", "invalid expire time in 'set' command"),
                          ("SET timeless 2 EX", "syntax error"), ("SET timeless 2 EX 1 KEEPTTL", "syntax error"),
                          ("SETEX timeless -1 2", "invalid expire time in 'setex' command"),
                          ("GETEX timeless EX 1 PX 1", "syntax error"), ("GETEX timeless KEEPTTL", "syntax error"),
                          ("EXPIRE timeless 1 NX GT",
                           "NX and XX, GT or LT options at the same time are not compatible"),
                          ("EXPIRE timeless 1 GT LT", "GT and LT options at the same time are not compatible"),
                          ("EXPIRE timeless 1 soon", "Unsupported option soon")):
            with self.subTest(said), self.assertRaisesRegex(redis.ResponseError, f"^{why}$"):
                client.execute_command(*said.split())
        self.assertEqual([client.get("timeless"), client.ttl("timeless")], [b"1", -1])

    def test_several_keys(self) -> None:
        client = self.new_client(2)
        names = [f"several-{number}" for number in range(100)]
        for name in names[::2]:
            client.set(name, name)
        self.assertEqual(client.mget(names), [name.encode() if at % 2 == 0 else None for at, name in enumerate(names)])
        self.assertEqual(client.exists(*names, names[0]), 51)
        self.assertEqual(client.unlink(*names, names[0]), 50)
        self.assertEqual(client.mget(names), [None] * 100)

    def test_a_pipeline_keeps_its_order(self) -> None:
        pipeline = self.new_client(3).pipeline(transaction=False)
        for number in range(KEYS):
            pipeline.set("piped", number).get("piped")
        answers = pipeline.execute()
        self.assertEqual(answers[1::2], [str(number).encode() for number in range(KEYS)])

    def test_writes_in_a_pipeline_are_answered_one_by_one(self) -> None:
        pipeline = self.new_client(2).pipeline(transaction=False)
        commands: list[tuple[tuple[typing.Any, ...], typing.Any]] = [
            (("SET", "joint-a", 1), True),
            (("INCR", "joint-a"), 2),
            (("APPEND", "joint-a", "x"), 2),
            (("INCR", "joint-a"), redis.ResponseError),
            (("SET", "joint-a", "y", "NX"), None),
            (("SET", "joint-b", "z", "NOSUCH"), redis.ResponseError),
            (("MSET", "joint-b", "b", "joint-c", "c"), True),
            (("RENAME", "joint-c", "joint-d"), True),
            (("RENAME", "joint-c", "joint-d"), redis.ResponseError),
            (("GETDEL", "joint-d"), b"c"),
            (("DEL", "joint-a", "joint-b", "joint-c"), 2),
            (("GET", "joint-a"), None),
            (("RPUSH", "joint-e", "e" * (9 << 20)), redis.ResponseError),
            (("SET", "joint-e", "e"), True),
            (("INCR", "joint-f"), 1),
        ]
        for command, _ in commands * 10:
            pipeline.execute_command(*command)
        answers = pipeline.execute(raise_on_error=False)
        for number, (answer, (command, expected)) in enumerate(zip(answers, commands * 10)):
            if expected is redis.ResponseError:
                self.assertIsInstance(answer, redis.ResponseError, command[:2])
            elif command == ("INCR", "joint-f"):
                self.assertEqual(answer, number // len(commands) + 1)
            else:
                self.assertEqual(answer, expected, command[:2])
        self.assertEqual(self.new_client(1).get("joint-f"), b"10")

    def test_large_values_in_a_pipeline_find_their_way(self) -> None:
        client = self.new_client(3)
        pipeline = client.pipeline(transaction=False)
        values = [bytes([number]) * (2 << 20) for number in range(8)]
        for number, value in enumerate(values):
            client.set(f"wide-{number}", value)
            pipeline.getset(f"wide-{number}", "small")
        self.assertEqual(pipeline.execute(), values)
        self.assertEqual(client.mget([f"wide-{number}" for number in range(8)]), [b"small"] * 8)

    def test_an_error_is_an_answer_among_others(self) -> None:
        pipeline = self.new_client(1).pipeline(transaction=False)
        pipeline.set("among", 1).execute_command("NOSUCH", "a", "b").execute_command("GET").get("among")
        answers = pipeline.execute(raise_on_error=False)
        self.assertRegex(str(answers[1]), "^unknown command 'NOSUCH', with args beginning with: 'a' 'b' ")
        self.assertRegex(str(answers[2]), "^wrong number of arguments for 'get' command")
        self.assertEqual(answers[3], b"1")

    def test_what_cannot_be_yet_is_said(self) -> None:
        client = self.new_client(1)
        for words in (("MOVE", "a", "1"), ("SWAPDB", "0", "1")):
            with self.assertRaisesRegex(redis.ResponseError, "not supported yet: "):
                client.execute_command(*words)

    def test_values_of_any_length(self) -> None:
        client = self.new_client(2)
        large = os.urandom(1 << 20)
        client.set("large", large)
        self.assertEqual(self.new_client(3).get("large"), large)
        client.set("large", b"x" * (VALUE_BYTES_MAX + 1))
        self.assertEqual(client.strlen("large"), VALUE_BYTES_MAX + 1)
        client.set("large", b"")
        self.assertEqual(client.get("large"), b"")
        client.delete("large")

    def test_scan_finds_all(self) -> None:
        client = self.new_client(1)
        names = {f"scan:{number}".encode() for number in range(KEYS)}
        tagged = {f"scan:{{tag}}{number}".encode() for number in range(KEYS)}  # all in one slot
        for name in names | tagged:
            client.set(name, "")
        for count in (1, 10, 5000):
            found = list(client.scan_iter(match="scan:*", count=count))
            self.assertEqual(len(found), len(set(found)))
            self.assertEqual(set(found), names | tagged, count)
        self.assertEqual(set(client.keys("scan:?")), {name for name in names if len(name) == len("scan:0")})
        self.assertEqual(client.dbsize(), len(self.cluster.client(1).pages()))
        self.assertEqual(client.info("keyspace")["db0"]["keys"], client.dbsize())
        client.delete(*names, *tagged)

    def test_a_scan_of_one_large_slot_can_change_nodes(self) -> None:
        clients = [self.new_client(node) for node in self.cluster.numbers()]
        names = [f"jobs:{{mail}}:{number}".encode() for number in range(3500)]
        clients[0].mset(dict.fromkeys(names, ""))
        self.addCleanup(clients[0].delete, *names)
        cursor, found = 0, []
        for client in itertools.islice(itertools.cycle(clients), 50):
            cursor, keys = client.scan(cursor, match="jobs:*", count=100)
            found += keys
            if cursor == 0:
                break
        self.assertEqual((cursor, len(found), set(found)), (0, len(names), set(names)))

    def test_what_monitors_read(self) -> None:
        self.cluster.settle()
        client = self.new_client(2)
        info = client.info()
        self.assertEqual((info["role"], info["loading"], info["cluster_enabled"]), ("master", 0, 0))
        self.assertGreaterEqual(info["redis_version"], "7.4")
        self.assertEqual(client.execute_command("WAIT", 1, 0), NODES - 1)
        client.client_setname("monitor")
        self.assertIn("monitor", [listed["name"] for listed in client.client_list()])

    def test_each_keyspace_is_a_database(self) -> None:
        http = self.cluster.client(1)
        loose = {"name": "loose", "mode": "optimistic"}
        for fields in ({"name": "second"}, loose, {**loose, "name": "channels", "family": True}):
            self.expect(http.post("/v1/keyspaces", fields), 201)
        client = self.new_client(1)
        end = int(client.config_get("databases")["databases"])
        names = client.info("databases")
        numbers = {name: int(key.removeprefix("keyspace_of_db")) for key, name in names.items()}
        self.assertEqual(numbers["default"], 0)
        self.assertTrue(all(number < end for number in numbers.values()))
        self.assertNotIn("channels", numbers)
        for name in ("second", "loose"):
            selected = redis.Redis(port=self.port(1), password=self.cluster.token, db=numbers[name])
            self.addCleanup(selected.close)
            self.assertTrue(selected.set("chosen", name))
            self.assertIsNone(selected.set("chosen", "not", nx=True))
            self.assertEqual(selected.get("chosen"), name.encode())
            self.assertEqual(http.kv("GET", "chosen", keyspace=name).body, name.encode())
            self.assertIsNone(client.get("chosen"))
            self.assertEqual((list(selected.scan_iter()), selected.dbsize()), ([b"chosen"], 1))
            self.assertEqual(client.info("keyspace")[f"db{numbers[name]}"]["keys"], 1)
            self.assertEqual(selected.delete("chosen", "none"), 1)
            self.assertIsNone(selected.get("chosen"))
        with self.assertRaisesRegex(redis.ResponseError, "^'loose' is optimistic: "):
            selected.incr("chosen")
        with self.assertRaisesRegex(redis.ResponseError, "^DB index is out of range$"):
            client.execute_command("SELECT", end)


class MessagesTest(RedisTest):
    def hear(self, listener: "redis.client.PubSub", count: int) -> list[tuple[str, str | None, str, str]]:
        """The next messages: their type, pattern, channel and text."""
        heard: list[tuple[str, str | None, str, str]] = []
        while len(heard) < count:
            message = listener.get_message(timeout=SECONDS)
            self.assertIsNotNone(message, f"after {heard}")
            if not message["type"].endswith("subscribe"):
                pattern = message["pattern"]
                heard.append((message["type"], pattern and pattern.decode(), message["channel"].decode(),
                              message["data"].decode()))
        return heard

    def listener(self, node: int, *channels: str, patterns: tuple[str, ...] = ()) -> "redis.client.PubSub":
        listener = self.new_client(node).pubsub()
        self.addCleanup(listener.close)
        if channels:
            listener.subscribe(*channels)
        if patterns:
            listener.psubscribe(*patterns)
        for _ in range(len(channels) + len(patterns)):
            self.assertRegex(listener.get_message(timeout=SECONDS)["type"], "subscribe$")
        return listener

    def test_every_node_hears_what_one_is_told(self) -> None:
        listeners = [self.listener(node, "news", patterns=("n*s", "other")) for node in self.cluster.numbers()]
        publishers = [self.new_client(node) for node in self.cluster.numbers()]
        for number, publisher in enumerate(publishers):
            self.assertEqual(publisher.publish("none", "x"), 0)
            self.assertEqual(publisher.publish("news", f"{number}"), 2 * len(listeners))
            for listener in listeners:
                self.assertEqual(self.hear(listener, 2), [("message", None, "news", f"{number}"),
                                                          ("pmessage", "n*s", "news", f"{number}")])
        large = "x" * (1 << 20)
        publishers[0].publish("news", large)
        for listener in listeners:
            self.assertEqual([text for _, _, _, text in self.hear(listener, 2)], [large] * 2)
        self.assertEqual(publishers[0].pubsub_channels("n*"), [b"news"])
        self.assertEqual(publishers[0].pubsub_numsub("news", "none"), [(b"news", len(listeners)), (b"none", 0)])
        self.assertEqual(publishers[0].pubsub_numpat(), 2)
        for listener in listeners:
            listener.unsubscribe()
            listener.punsubscribe()
        cluster.wait_for("nobody hears it", lambda: publishers[0].publish("news", "") == 0)

    def test_what_a_subscriber_may_say(self) -> None:
        said = ["AUTH " + self.cluster.token, "SUBSCRIBE a b", "GET a", "PING", "UNSUBSCRIBE", "UNSUBSCRIBE", "PING"]
        heard = self.say("".join(line + "\r\n" for line in said).encode())
        self.assertIn(b"*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n-ERR Can't execute 'get': ", heard)
        self.assertIn(b"*2\r\n$4\r\npong\r\n$0\r\n\r\n*3\r\n$11\r\nunsubscribe\r\n$1\r\na\r\n:1\r\n", heard)
        self.assertTrue(heard.endswith(b"*3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n+PONG\r\n"), heard)
        text = f"HELLO 3 AUTH default {self.cluster.token}\r\nSUBSCRIBE a\r\nPUBLISH a text\r\nGET none\r\n"
        with socket.create_connection(("127.0.0.1", self.port(1)), timeout=SECONDS) as connection:
            connection.sendall(text.encode())
            heard = b""
            while b"text" not in heard or b"_\r\n" not in heard:
                heard += connection.recv(1000)
        self.assertIn(b">3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n", heard)
        self.assertIn(b">3\r\n$7\r\nmessage\r\n$1\r\na\r\n$4\r\ntext\r\n", heard)
        self.assertIn(b":1\r\n", heard)

    def test_changes_of_keys_are_told(self) -> None:
        by_name = self.listener(2, "__keyspace@0__:told", patterns=("__keyevent@0__:*",))
        client = self.new_client(1)
        client.set("told", 1)
        client.delete("told")
        self.assertEqual([(channel, text) for _, _, channel, text in self.hear(by_name, 4)], [
            ("__keyspace@0__:told", "set"), ("__keyevent@0__:set", "told"),
            ("__keyspace@0__:told", "del"), ("__keyevent@0__:del", "told")])
        client.set("told", 1, px=50)
        self.assertEqual([text for _, _, _, text in self.hear(by_name, 6)],
                         ["set", "told", "expire", "told", "expired", "told"])
        general = self.listener(1, patterns=("*",))
        client.set("told", 2)
        client.config_set("notify-keyspace-events", "Kg$")
        self.assertEqual(client.config_get("notify-keyspace-events"), {"notify-keyspace-events": "g$K"})
        client.set("told", 3)
        client.delete("told")
        client.config_set("notify-keyspace-events", "")
        client.publish("end", "")
        self.assertEqual([text for _, _, _, text in self.hear(general, 3)], ["set", "del", ""])
        with self.assertRaises(redis.ResponseError):
            client.config_set("notify-keyspace-events", "?")


class ConnectionTest(RedisTest):
    def test_hiredis_reads_the_answers(self) -> None:
        """redis-py uses hiredis only if their releases match, so this test calls the parser itself."""
        reader = hiredis.Reader()
        with socket.create_connection(("127.0.0.1", self.port(1)), cluster.ANSWER_SECONDS) as connection:
            connection.sendall(f"AUTH {self.cluster.token}\r\nINCR parsed\r\nMGET parsed absent\r\nQUIT\r\n".encode())
            with connection.makefile("rb") as stream:
                reader.feed(stream.read())
        self.assertEqual([reader.gets() for _ in range(5)], [b"OK", 1, [b"1", None], b"OK", False])

    def test_nothing_without_the_token(self) -> None:
        self.assertIn("NOAUTH", self.cli("get", "a", token=""))
        self.assertIn("WRONGPASS", self.cli("get", "a", token=self.cluster.token[:-1]))
        with self.assertRaisesRegex(redis.RedisError, "invalid username-password pair"):
            redis_client(self.port(1), "x").get("a")

    def test_guesses_are_slowed_down(self) -> None:
        # At a node of its own, for all tests come from one address.
        client = self.new_client(3)
        client.ping()
        right = f"AUTH {self.cluster.token}\r\n".encode()
        # The same wrong word again and again is no guess.
        self.assertTrue(self.say(b"AUTH old\r\n" * 30 + right, node=3).endswith(b"+OK\r\n"))
        guesses = b"".join(b"AUTH %d\r\n" % number for number in range(30))
        self.assertRegex(self.say(guesses, node=3), b"-WRONGPASS too many failed logins from this address: ")
        self.assertTrue(client.ping())
        self.assertEqual(self.say(right), b"+OK\r\n")
        cluster.wait_for("the right one is taken again", lambda: self.say(right, node=3) == b"+OK\r\n")

    def test_the_handshakes_of_clients(self) -> None:
        token = self.cluster.token
        heard = self.say(f"HELLO 3 AUTH default {token} SETNAME me\r\nCLIENT MAINT_NOTIFICATIONS ON\r\n"
                         "CLIENT SETINFO LIB-NAME x\r\nCLIENT GETNAME\r\nSELECT 0\r\nGET none\r\nQUIT\r\n".encode())
        self.assertRegex(heard, b"^%7\r\n\\$6\r\nserver\r\n")
        self.assertRegex(heard, b"-ERR unknown subcommand .*\r\n\\+OK\r\n\\$2\r\nme\r\n\\+OK\r\n_\r\n\\+OK\r\n$")
        self.assertRegex(self.say(b"HELLO 4\r\n"), b"^-NOPROTO ")
        self.assertRegex(self.say(b"HELLO 3\r\n"), b"^-NOAUTH HELLO must be called ")

    def test_what_is_no_command_ends_the_connection(self) -> None:
        self.assertRegex(self.say(b"PING\r\n*1\r\n!\r\nPING\r\n"), b"^-NOAUTH .*\r\n-ERR Protocol error: .*\r\n$")

    def test_redis_cli(self) -> None:
        self.cli("set", "cli", "a value")
        self.assertEqual(self.cli("get", "cli", node=2), "a value\n")
        self.assertEqual(json.loads(self.cli("--json", "get", "cli")), "a value")
        self.assertIn("cli\n", self.cli("--scan"))
        self.assertIn("strings with", self.cli("--bigkeys"))
        self.assertEqual(self.cli("--pipe", given="PING\r\n" * 5).splitlines()[-1], "errors: 0, replies: 5")

    def test_redis_benchmark(self) -> None:
        ran = subprocess.run(["redis-benchmark", "-p", str(self.port(1)), "-a", self.cluster.token, "-t", "set,get",
                              "-n", "2000", "-P", "8", "-q"],
                             capture_output=True, text=True, timeout=SECONDS, check=False)
        self.assertEqual((ran.returncode, ran.stdout.count("requests per second")), (0, 2), ran)
        self.assertNotIn("rror", ran.stdout + ran.stderr)

    def test_who_does_not_read_disturbs_nobody(self) -> None:
        client = self.new_client(1)
        client.set("unread", b"x" * (1 << 20))
        with socket.create_connection(("127.0.0.1", self.port(1)), timeout=SECONDS) as greedy:
            greedy.sendall(f"AUTH {self.cluster.token}\r\n".encode() + b"GET unread\r\n" * 1000)
            with socket.create_connection(("127.0.0.1", self.port(1)), timeout=SECONDS) as slow:
                slow.sendall(b"*2\r\n$4\r\nAU")
                for _ in range(KEYS):
                    self.assertTrue(client.set("read", 1))
                self.assertLess(int(client.info("clients")["connected_clients"]), 10)
        held = [int(listed["tot-mem"]) for listed in client.client_list()]
        self.assertLess(sum(held), 16 << 20)
        client.delete("unread")


class FailureTest(cluster.ClusterTest):
    """Nodes that are killed, and frozen."""

    def setUp(self) -> None:
        self.ports = ports.free(NODES)
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", redis_ports=self.ports,
                                     lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def client(self, node: int) -> redis.Redis:
        client = redis_client(self.ports[node - 1], self.nodes.token)
        self.addCleanup(client.close)
        return client

    def test_nothing_acknowledged_is_lost_with_a_node(self) -> None:
        threads = cluster.Threads()
        kept: dict[str, int] = {}
        counts: list[int] = []
        unsure: list[str] = []
        enough = [0] * NODES

        def write(place: int) -> None:
            clients = itertools.cycle([self.client((place + step) % NODES + 1) for step in range(NODES)])
            client = next(clients)
            for number in itertools.count():
                key = f"{place}-{number % KEYS_EACH}"
                if threads.stopping.is_set():
                    return
                try:
                    kept.pop(key, None)  # after an error it may be there, or not
                    client.set(key, number)
                    kept[key] = number
                    enough[place] += 1
                    counts.append(client.incr("count"))
                except redis.RedisError as problem:
                    unsure.append(str(problem))
                    client = next(clients)

        def goes_on() -> None:
            aim = [count + 3 * KEYS_EACH for count in enough]
            cluster.wait_for("all go on", lambda: threads.problems or all(map(int.__ge__, enough, aim)))

        for place in range(NODES):
            threads.start(write, place)
        for node in (1, 2):
            goes_on()
            self.nodes.kill(node)
            goes_on()
            self.nodes.restart(node)
        goes_on()
        threads.stop()
        self.assertGreater(len(kept), 10)
        for node in range(1, NODES + 1):
            client = self.client(node)
            self.assertEqual(len(counts), len(set(counts)))
            self.assertIn(int(client.get("count")), range(max(counts), len(counts) + len(unsure) + 1))
            self.assertGreaterEqual(max(counts), len(counts))
            for key, number in kept.items():
                self.assertEqual(client.get(key), str(number).encode(), f"{key} through node {node}")

    def test_what_expires_ends_once_and_not_before_its_time(self) -> None:
        threads = cluster.Threads()
        lives = [0] * NODES

        def live(place: int) -> None:
            clients = [self.client((place + step) % NODES + 1) for step in range(NODES)]
            key = f"life-{place}"
            for number in itertools.count():
                if threads.stopping.is_set():
                    return
                begun = time.monotonic()
                try:
                    clients[number % NODES].set(key, number, px=LIFE_MS)
                except redis.RedisError:
                    key = f"life-{place}-{number}"  # it may yet be written
                    continue
                while (found := read(clients, key)) is not None:
                    self.assertEqual(found, str(number).encode())
                self.assertGreaterEqual((time.monotonic() - begun) * 1000, LIFE_MS - 1)
                for client in clients:
                    self.assertIsNone(read([client, *clients], key), f"{key} = {number} has returned")
                lives[place] += 1

        def read(clients: list[redis.Redis], key: str) -> bytes | None:
            turns = itertools.cycle(clients)
            while True:
                try:
                    return next(turns).get(key)
                except redis.RedisError as problem:
                    if threads.stopping.is_set():
                        raise AssertionError("no node answers") from problem

        def goes_on() -> None:
            aim = [count + 2 for count in lives]
            cluster.wait_for("all go on", lambda: threads.problems or all(map(int.__ge__, lives, aim)))

        for place in range(NODES):
            threads.start(live, place)
        for node in (1, 2):
            goes_on()
            self.nodes.kill(node)
            goes_on()
            self.nodes.restart(node)
        goes_on()
        threads.stop()

    def test_a_node_that_wakes_does_nothing_old(self) -> None:
        other = self.client(2)
        for key in ("before", "new"):
            other.set(key, "old")
        said = f"AUTH {self.nodes.token}\r\n".encode()
        connections: list[typing.Any] = []
        for words in (b"PING\r\n", b""):  # one that was served before, and one that comes meanwhile
            if not words:
                self.nodes.send(1, signal.SIGSTOP)
            connection = socket.create_connection(("127.0.0.1", self.ports[0]), timeout=SECONDS)
            self.addCleanup(connection.close)
            connection.sendall(said + words)
            if words:
                self.assertEqual(connection.recv(100), b"+OK\r\n+PONG\r\n")
            connections.append(connection)
        for connection in connections:
            connection.sendall(b"SET before stale\r\nSET new stale\r\n")

        def writes(key: str) -> bool:
            try:
                return bool(other.set(key, "newest"))
            except redis.RedisError:
                return False

        for key in ("before", "new"):
            cluster.wait_for("others have taken over", lambda key=key: writes(key))
        self.nodes.send(1, signal.SIGCONT)
        for connection in connections:
            connection.shutdown(socket.SHUT_WR)
            heard = b""
            while piece := connection.recv(1000):
                heard += piece
            self.assertIn(heard, (b"", b"+OK\r\n"))  # at most the reply to AUTH
        self.nodes.await_serving(1)
        self.assertEqual([self.client(1).get(key) for key in ("before", "new")], [b"newest"] * 2)


if __name__ == "__main__":
    unittest.main()
