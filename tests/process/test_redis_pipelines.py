"""Pipelines, transactions and blocking commands of Redis clients, in each kind of keyspace."""

import contextlib
import signal
import socket
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports

SECONDS = 60
LONG_KEY = "k" * (64 << 10)


class PipelinesTest(cluster.ClusterTest):
    NODES = 2
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int = 1, database: int = 0) -> redis.Redis:
        client = redis.Redis(port=self.cluster.described[node - 1]["redis_port"], password=self.cluster.token,
                             db=database, socket_timeout=SECONDS)
        self.addCleanup(client.close)
        return client

    def create_database(self, name: str, **fields: typing.Any) -> int:
        self.expect(self.cluster.client(1).post("/v1/keyspaces", {"name": name, **fields}), 201)
        names = self.connect().info("databases")
        return next(int(key.removeprefix("keyspace_of_db")) for key, value in names.items() if value == name)

    def send(self, node: int, *commands: tuple[str, ...]) -> typing.Any:
        """Sends a pipeline on a new connection, and returns the connection without reading the replies."""
        connection = self.connect(node).connection_pool.make_connection()
        self.addCleanup(connection.disconnect)
        connection.send_packed_command(connection.pack_commands(commands))
        return connection

    def test_a_client_may_send_a_long_pipeline_before_it_reads(self) -> None:
        key, count = "p" * 4000, 6000  # both directions exceed the buffers of the sockets
        self.connect().set(key, key)
        connection = self.send(1, *[("GET", key)] * count)
        for _ in range(count):
            self.assertEqual(connection.read_response(), key.encode())

    def test_commands_without_keys_keep_their_place_in_a_transaction(self) -> None:
        commands = [("MULTI",), ("PING",), ("SET", "m", "1"), ("CLIENT", "SETNAME", "me"), ("INFO",), ("INCR", "m"),
                    ("PUBLISH", "c", "x"), ("FLUSHDB",), ("GET", "m"), ("DBSIZE",), ("KEYS", "*"), ("EXEC",), ("PING",)]
        for node in self.cluster.numbers():  # the primary runs the transaction itself, and the other node forwards it
            connection = self.send(node, *commands)
            *_, replies, last = [connection.read_response() for _ in commands]
            self.assertIn(b"# Keyspace", replies.pop(3))
            self.assertEqual((replies, last), ([b"PONG", b"OK", b"OK", 2, 0, b"OK", None, 0, []], b"PONG"))

    def test_a_key_stays_watched_after_select(self) -> None:
        other = str(self.create_database("watched", strategy="full", primaries="one"))
        for change, expected in ((("PING",), [0]), (("SET", "w", "1"), None)):
            connection = self.send(1, ("WATCH", "w"), change, ("SELECT", other), ("MULTI",), ("EXISTS", "x"),
                                   ("EXEC",))
            self.assertEqual([connection.read_response() for _ in range(6)][-1], expected)

    def test_commands_on_several_slots_of_a_spread_keyspace(self) -> None:
        client = self.connect(1, self.create_database("spread", strategy="full", primaries="spread"))
        keys = ["a", "b", "", LONG_KEY]
        pipeline = client.pipeline(transaction=False)
        for key in keys:
            pipeline.set(key, "text").append(key, "!")
        self.assertEqual(pipeline.execute(), [True, 5] * len(keys))
        client.rpush("list", "x")
        self.assertEqual(client.mget([*keys, "list", "none"]), [b"text!"] * len(keys) + [None, None])
        self.assertEqual(client.exists(*keys, "list", "none"), len(keys) + 1)
        self.assertEqual(client.lcs("a", LONG_KEY), b"text!")
        with self.assertRaisesRegex(redis.ResponseError, "same slot"):
            client.mset({"a": 1, "b": 2})
        self.assertEqual(client.delete("a", "", "list", "none"), 3)
        self.assertTrue(client.flushdb())
        self.assertEqual(client.exists(*keys), 0)

    def test_replies_keep_their_order_when_the_shards_stop_at_different_commands(self) -> None:
        large = "v" * 300_000  # a few of these end a request
        for order in "connection", "slot":
            database = self.create_database(order, strategy="consistent", replication_factor=1, pipeline_order=order)
            client = self.connect(1, database)
            script = client.script_load(f"return redis.call('incr', KEYS[1]) -- {order}")
            client.set("large", large)
            pipeline = client.pipeline(transaction=False)
            expected: list[typing.Any] = []
            for number in range(100):
                pipeline.incr(f"k{number % 10}").evalsha(script, 1, f"k{number % 10}").echo(number)
                expected += [number // 10 * 2 + 1, number // 10 * 2 + 2, b"%d" % number]
                if number % 4 == 0:
                    pipeline.get("large")
                    expected.append(large.encode())
            self.assertTrue(pipeline.execute() == expected, order)

    def test_a_pipeline_that_is_ordered_per_slot_needs_few_requests(self) -> None:
        def count_requests() -> float:
            lines = self.cluster.client(1).ask("GET", "/metrics").body.splitlines()
            return sum(float(line.split()[-1]) for line in lines if line.startswith(b"brusio_requests_total"))

        database = self.create_database("shared", strategy="full", primaries="spread", pipeline_order="slot")
        before = count_requests()
        connection = self.send(1, ("SELECT", str(database)), *[("SET", f"k{number}", "1") for number in range(1000)])
        self.assertEqual({connection.read_response() for _ in range(1001)}, {b"OK"})
        self.assertLess(count_requests() - before, 200)

    def test_an_optimistic_keyspace_refuses_what_could_lose_updates(self) -> None:
        client = self.connect(1, self.create_database("eventual", mode="optimistic"))
        self.assertTrue(client.set("a", "text", ex=100))
        self.assertIsNone(client.set("b", "text", xx=True))
        self.assertEqual((client.strlen("a"), client.type("a"), client.mget("a", "b")), (4, b"string", [b"text", None]))
        self.assertIn(client.ttl("a"), range(90, 101))
        for words in (("GETDEL", "a"), ("MSET", "a", "1"), ("HSET", "h", "f", "v")):
            with self.assertRaisesRegex(redis.ResponseError, "^'eventual' is optimistic: "):
                client.execute_command(*words)
        with self.assertRaisesRegex(redis.ResponseError, "^a key must have 1 to 480 bytes"):
            client.get(LONG_KEY)

    def test_a_blocked_command_holds_back_the_rest_of_its_pipeline(self) -> None:
        connection = self.send(2, ("SET", "before", "1"), ("BLPOP", "jobs", "0"), ("GET", "after"),
                               ("BLPOP", "jobs", "0.05"))
        self.assertEqual(connection.read_response(), b"OK")
        self.connect().pipeline().set("after", "2").rpush("jobs", "job").execute()
        self.assertEqual([connection.read_response() for _ in range(3)], [[b"jobs", b"job"], b"2", None])

    def test_a_client_that_disconnects_pops_nothing(self) -> None:
        client = self.connect()
        connection = self.send(1, ("CLIENT", "SETNAME", "leaver"), ("ECHO", "x"), ("BLPOP", "kept", "0"))
        self.assertEqual([connection.read_response() for _ in range(2)], [b"OK", b"x"])
        cluster.wait_for("the client to block", lambda: any(row["cmd"] == "blpop" for row in client.client_list()))
        connection.disconnect()
        cluster.wait_for("the client to leave", lambda: all(row["name"] != "leaver" for row in client.client_list()))
        client.rpush("kept", "job")
        self.assertEqual(client.lpop("kept"), b"job")

    def test_command_getkeys_finds_movable_keys(self) -> None:
        connection = self.send(1, ("COMMAND", "GETKEYS", "BLMPOP", "0", "2", "a", "b", "LEFT"))
        self.assertEqual(connection.read_response(), [b"a", b"b"])


class PausedNodeTest(cluster.ClusterTest):
    def test_no_write_of_a_pipeline_follows_a_refused_one(self) -> None:
        redis_ports = ports.free(3)
        nodes = daemons.Daemons(3, "--durability", "interval", redis_ports=redis_ports,
                                lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.start()
        other = redis.Redis(port=redis_ports[1], password=nodes.token, socket_timeout=SECONDS)
        self.addCleanup(other.close)

        def others_have_taken_over() -> bool:
            try:
                return bool(other.set("probe", 1))
            except redis.RedisError:
                return False

        with socket.create_connection(("127.0.0.1", redis_ports[0]), timeout=SECONDS) as connection:
            connection.sendall(f"AUTH {nodes.token}\r\n".encode())
            replies = connection.makefile("rb")
            self.addCleanup(replies.close)
            self.assertEqual(replies.readline(), b"+OK\r\n")
            nodes.send(1, signal.SIGSTOP)
            # The pipeline's last command is only half sent when the node resumes.
            connection.sendall(b"SET row 1\r\n" * 2000 + b"SET last 1\r\nSET las")
            cluster.wait_for("the other nodes to take over", others_have_taken_over)
            nodes.send(1, signal.SIGCONT)
            nodes.await_serving(1)
            with contextlib.suppress(ConnectionError):
                connection.sendall(b"t 1\r\nSET last 1\r\n")
                self.assertEqual(replies.read(), b"")
        self.assertEqual(other.exists("row", "last"), 0)


if __name__ == "__main__":
    unittest.main()
