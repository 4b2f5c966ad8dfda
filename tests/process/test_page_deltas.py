"""Changes to collections, strings and TTLs are sent and logged as deltas, and --memory bounds their cache."""

import functools
import random

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import test_redis

NODES = 3
CACHE_BYTES = (4 << 20) * 15 // 16  # a quarter of --memory, without the pool of freed blocks


class PageDeltasTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", "--memory", "16MiB",
                                     redis_ports=ports.free(NODES))
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        self.random = random.Random(1)

    def connect(self, node: int) -> redis.Redis:
        client = test_redis.redis_client(self.nodes.redis_ports[node - 1], self.nodes.token)
        self.addCleanup(client.close)
        return client

    def sent_bytes(self) -> float:
        return sum(self.nodes.client(node).metrics()["brusio_peer_sent_bytes_total"] for node in self.nodes.numbers())

    def crash_all(self) -> None:
        self.nodes.kill_silently(*self.nodes.numbers())
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        self.nodes.await_serving(*self.nodes.numbers())
        self.nodes.settle()

    def test_a_new_ttl_omits_the_string_and_survives_a_crash_of_all_nodes(self) -> None:
        size, rounds, expiry = 50_000, 20, 4_000_000_000
        values = {key: self.random.randbytes(size) for key in ("session", "long" * 200)}
        client = self.connect(1)
        client.mset(values)
        before = self.sent_bytes()
        for key in list(values) * rounds:
            self.assertTrue(client.expire(key, 1000) and client.persist(key) and client.expireat(key, expiry))
            self.assertTrue(client.getex(key, exat=expiry) == values[key])
        self.assertLess(self.sent_bytes() - before, rounds * size)
        # The value also changes, in the same transaction or in the same batch.
        for key, is_transaction in ("multi", True), ("pipeline", False):
            client.set(key, bytes(size))
            values[key] = self.random.randbytes(size)
            client.pipeline(is_transaction).expire(key, 1000).set(key, values[key]).expireat(key, expiry).execute()
        self.crash_all()
        for node in self.nodes.numbers():
            client = self.connect(node)
            for key, value in values.items():
                self.assertTrue(client.get(key) == value)
                self.assertEqual(client.execute_command("EXPIRETIME", key), expiry)

    def test_edits_of_a_string_are_cheap_and_survive_a_crash_of_all_nodes(self) -> None:
        size, rounds = 10_000, 30
        value = bytearray(self.random.randbytes(size))
        clients = [self.connect(node) for node in self.nodes.numbers()]
        clients[0].set("log", bytes(value))
        clients[0].pfadd("visitors", *range(5000))
        before = self.sent_bytes()
        for number in range(rounds):
            edits = clients[0].pipeline().append("log", b"x").setrange("log", number * 300, b"edit")
            edits.expire("log", 1000).execute()
            clients[0].pfadd("visitors", f"new {number}")
            value += b"x"
            value[number * 300:number * 300 + 4] = b"edit"
        self.assertLess(self.sent_bytes() - before, rounds * size / 2)
        visitors = clients[0].get("visitors")
        self.crash_all()
        for node in self.nodes.numbers():
            self.assertTrue(self.connect(node).mget("log", "visitors") == [value, visitors])

    def test_a_long_string_that_is_read_again_is_cached_until_it_is_replaced(self) -> None:
        size = 200_000
        writer, reader = self.connect(1), self.connect(2)

        def cached_strings() -> int:
            return round(self.nodes.client(2).metrics()["brusio_cache_bytes"] / size)

        def is_cached_after_a_read(value: bytes) -> bool:
            self.assertTrue(reader.get("page") == value)
            return cached_strings() == 1
        for _ in range(2):
            value = self.random.randbytes(size)
            writer.set("page", value)
            self.assertEqual(cached_strings(), 0)
            cluster.wait_for("the string is cached", functools.partial(is_cached_after_a_read, value))
            self.assertTrue(reader.getrange("page", 100_000, 100_009) == value[100_000:100_010])

    def test_small_changes_are_cheap_and_survive_a_crash_of_all_nodes(self) -> None:
        keys, rounds, record_bytes = 200, 10, 3000
        fields = {b"%d" % number: self.random.randbytes(100) for number in range(record_bytes // 100)}
        pipeline = self.connect(1).pipeline(transaction=False)
        for key in range(keys):
            pipeline.hset(key, mapping=fields)
        pipeline.execute()
        before = self.sent_bytes()
        for _ in range(rounds):
            for key in range(keys):
                pipeline.hincrby(key, "visits")
            pipeline.execute()
        self.assertLess(self.sent_bytes() - before, keys * rounds * (NODES - 1) * record_bytes / 2)
        self.crash_all()
        for node in self.nodes.numbers():
            pipeline = self.connect(node).pipeline(transaction=False)
            for key in range(keys):
                pipeline.hgetall(key)
            self.assertEqual(pipeline.execute(), [{**fields, b"visits": b"%d" % rounds}] * keys)

    def test_a_collection_may_exceed_the_cache(self) -> None:
        values = [self.random.randbytes(2000) for _ in range(3000)]
        client = self.connect(2)
        for first in range(0, len(values), 500):
            client.rpush("list", *values[first:first + 500])
        for _ in range(2):
            self.assertTrue(client.lrange("list", 0, -1) == values)
        self.assertEqual(self.nodes.client(2).metrics()["brusio_cache_limit_bytes"], CACHE_BYTES)
        fullest = max(self.nodes.client(node).metrics()["brusio_cache_bytes"] for node in self.nodes.numbers())
        self.assertTrue(CACHE_BYTES / 2 < fullest <= CACHE_BYTES, fullest)
