"""Redis commands on an upgraded node, while other members still run an older release.

BRUSIO_OLDER_DIR contains the brusiod of that release, as in test_upgrade.py.
"""

import itertools
import os
import unittest
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import ports

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
SECONDS = 60
WRITERS = 4
ROUNDS = 25
ELEMENTS = 1000
SPUBLISH = "return redis.call('spublish', 'news', 'text')"
HSETEX = "HSETEX expiring EX 100 FIELDS 1 a 1"
TOKEN_WITH_CHANNELS = {"name": "app", "role": "write", "prefix": "app:", "pubsub": "news"}


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class RedisUpgrade(cluster.ClusterTest):
    def setUp(self) -> None:
        self.redis_ports = ports.free(3)
        self.nodes = daemons.Daemons(3, "--durability", "interval", redis_ports=self.redis_ports)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = {node: OLDER for node in self.nodes.numbers()}
        self.nodes.start()
        self.rounds = itertools.count()
        self.pool = ThreadPoolExecutor()
        self.addCleanup(self.pool.shutdown, wait=False)

    def upgrade(self, node: int) -> None:
        self.nodes.stop_node(node)
        self.nodes.programs[node] = cluster.BRUSIOD
        self.nodes.restart(node)
        self.nodes.settle()

    def connect(self, node: int, database: int = 0) -> redis.Redis:
        client = redis.Redis(port=self.redis_ports[node - 1], db=database, password=self.nodes.token,
                             socket_timeout=SECONDS)
        self.addCleanup(client.close)
        return client

    def check_single_commands(self, new: redis.Redis, old: redis.Redis) -> None:
        self.assertTrue(new.set("a", 1, ex=100))
        self.assertEqual([new.incrby("a", 5), new.decr("a"), new.append("a", "0"), new.incrbyfloat("a", 0.5)],
                         [6, 5, 2, 50.5])
        self.assertTrue(new.expire("a", 200))
        self.assertIn(old.ttl("a"), range(101, 201))
        self.assertEqual([new.persist("a"), new.getset("a", "x"), new.set("a", "y", nx=True)], [True, b"50.5", None])
        self.assertEqual([new.mset({"b": 1, "c": 2}), new.msetnx({"c": 3, "d": 4})], [True, False])
        self.assertEqual([new.rename("b", "d"), new.getdel("c"), new.expire("a", 0)], [True, b"2", True])
        self.assertEqual(old.mget("a", "b", "c", "d"), [None, None, None, b"1"])

    def check_watch(self, new: redis.Redis, old: redis.Redis) -> None:
        for key in ("d", "absent"):
            with new.pipeline() as pipeline, self.assertRaises(redis.WatchError):
                pipeline.watch(key)
                old.set(key, 2)
                pipeline.multi()
                pipeline.set("guarded", 1).execute()
        self.assertIsNone(old.get("guarded"))

    def check_concurrent_transactions(self) -> None:
        threads = cluster.Threads()

        def transfer(client: redis.Redis) -> None:
            for _ in range(ROUNDS):
                left, _, right = client.pipeline().decr("left").ping().incr("right").execute()
                self.assertEqual(left + right, 0)

        for writer in range(WRITERS):
            threads.start(transfer, self.connect(writer % 3 + 1))
        threads.stop()
        self.assertEqual(int(self.connect(2).get("right")), WRITERS * ROUNDS)

    def check_collections_and_scripts(self, one: redis.Redis, other: redis.Redis) -> None:
        """The collections have several pages."""
        numbers = [b"%d" % number for number in range(ELEMENTS)]
        fields = dict(zip(numbers, numbers))
        transaction = one.pipeline().delete("list", "set", "hash", "zset", "stream")
        transaction.rpush("list", *numbers).sadd("set", *numbers).hset("hash", mapping=fields)
        transaction.zadd("zset", fields).xadd("stream", {"a": 1}, id="1-0").execute()
        self.assertEqual([other.lrange("list", 0, -1), other.smembers("set"), other.hgetall("hash"),
                          other.zrange("zset", 0, -1), other.xrange("stream")],
                         [numbers, set(numbers), fields, numbers, [(b"1-0", {b"a": b"1"})]])
        script = one.script_load("return {redis.call('LPOP', KEYS[1]), redis.call('HINCRBY', KEYS[2], '7', 1)}")
        self.assertEqual(one.evalsha(script, 2, "list", "hash"), [b"0", 8])

    def check_messages(self, publisher: redis.Redis, subscriber: redis.Redis) -> None:
        with subscriber.pubsub() as subscription:
            subscription.subscribe("news")
            self.assertEqual(subscription.get_message(timeout=SECONDS)["type"], "subscribe")
            publisher.publish("news", "hello")
            self.assertEqual(subscription.get_message(timeout=SECONDS)["data"], b"hello")

    def block(self, node: int, key: str) -> Future[Any]:
        """Starts a BLPOP, and returns its future reply once the node counts the client as blocked."""
        observer = self.connect(node)
        cluster.wait_for("no blocked client", lambda: observer.info("clients")["blocked_clients"] == 0)
        reply = self.pool.submit(self.connect(node).blpop, key, SECONDS)
        cluster.wait_for("a blocked client", lambda: observer.info("clients")["blocked_clients"] == 1)
        return reply

    def check_functions_and_paged_strings(self, one: redis.Redis, other: redis.Redis) -> None:
        one.function_load("#!lua name=library\nredis.register_function('answer', function() return 42 end)", True)
        self.assertEqual(other.fcall("answer", 0), 42)
        one.pipeline().delete("paged").setrange("built", 100000, "end").rename("built", "paged").execute()
        self.assertEqual(other.get("paged"), bytes(100000) + b"end")

    def check_edits_and_long_lists(self, one: redis.Redis, other: redis.Redis) -> None:
        """A newer primary sends these edits as deltas, and stores the list in larger leaves."""
        value = os.urandom(10000)
        elements = [b"%050d" % number for number in range(ELEMENTS)]
        one.pipeline().set("edited", value).delete("long list").rpush("long list", *elements).execute()
        for _ in range(ROUNDS):
            one.append("edited", b"x")
            value += b"x"
            self.assertTrue(other.get("edited") == value)
        self.assertTrue(other.lrange("long list", 0, -1) == elements)

    def check_mixed_cluster(self, new_node: int, old_node: int) -> None:
        new, old = self.connect(new_node), self.connect(old_node)
        self.assertTrue(new.flushdb())
        self.check_single_commands(new, old)
        self.check_watch(new, old)
        self.check_features_of_the_older_release(new_node)
        self.check_concurrent_transactions()
        for one, other, other_node in ((new, old, old_node), (old, new, new_node)):
            self.check_collections_and_scripts(one, other)
            self.check_functions_and_paged_strings(one, other)
            self.check_edits_and_long_lists(one, other)
            self.check_messages(one, other)
            reply = self.block(other_node, "jobs")
            one.rpush("jobs", "job")
            self.assertEqual(reply.result(), (b"jobs", b"job"))

    def check_features_of_the_older_release(self, node: int) -> None:
        client, http = self.connect(node), self.nodes.client(node)
        self.assertEqual([client.eval(SPUBLISH, 0), client.execute_command(HSETEX),
                          client.setbit("bitmap", 2 ** 26, 1)], [0, 1, 0])
        self.assertEqual(client.info("server")["redis_version"], "7.4.0")
        self.expect(http.post("/v1/tokens", {**TOKEN_WITH_CHANNELS, "name": f"app-{next(self.rounds)}"}), 201)
        self.assertTrue(client.config_set("maxmemory", "1gb"))
        client.execute_command("CLIENT TRACKING ON NOLOOP")
        self.assertTrue(client.set("tracked", 1))

    def databases(self, node: int) -> dict[str, int]:
        listed = self.nodes.client(node).ask("GET", "/v1/keyspaces").json()["keyspaces"]
        return {each["name"]: each["database"] for each in listed}

    def test_keyspaces_keep_their_database_numbers(self) -> None:
        old, new = self.nodes.client(3), self.nodes.client(2)
        self.expect(old.post("/v1/keyspaces", {"name": "orders"}), 201)
        self.connect(3, 2).set("name", "db2")
        self.upgrade(2)
        self.connect(2, 3).set("name", "db3")
        self.expect(new.post("/v1/keyspaces", {"name": "carts"}), 201)
        self.expect_error(new.post("/v1/keyspaces", {"name": "db40", "database": 40}), 503)
        numbers = {"default": 0, "orders": 1, "db2": 2, "db3": 3, "carts": 1024}
        self.assertEqual(self.databases(2), numbers)
        for name, number in numbers.items():
            self.connect(2, number).set("name", name)
            self.assertEqual(self.connect(3, number).get("name"), name.encode())
        self.upgrade(1)
        self.upgrade(3)
        cluster.wait_for("the upgrade to end", lambda: "all members run the new release" in self.nodes.log(2))
        self.expect(new.post("/v1/keyspaces", {"name": "db16"}), 201)
        self.assertEqual(self.databases(2), {**numbers, "db16": 16})
        self.assertIsNone(self.connect(2, 16).get("name"))

    def primary(self) -> int:
        return int(self.nodes.client(3).replicas("any")[0])

    def test_commands_work_with_a_primary_of_either_release(self) -> None:
        first = self.primary()
        second, third = (node for node in self.nodes.numbers() if node != first)
        self.upgrade(second)
        self.assertEqual(self.primary(), first)
        self.check_mixed_cluster(second, third)

        # A client stays blocked while its primary is upgraded, and another while the cluster version rises.
        on_old_node = self.block(third, "for-old")
        self.upgrade(first)
        self.connect(first).rpush("for-old", "job")
        self.assertEqual(on_old_node.result(), (b"for-old", b"job"))
        cluster.wait_for("a primary of the new release", lambda: self.primary() != third)
        self.check_mixed_cluster(second, third)

        for command in ("CONFIG SET maxmemory-policy volatile-ttl", "MSETEX 1 a 1", "XDELEX none IDS 1 1"):
            self.assertTrue(self.connect(second).execute_command(*command.split()))

        on_new_node = self.block(second, "for-new")
        self.upgrade(third)
        cluster.wait_for("the upgrade to end", lambda: "all members run the new release" in self.nodes.log(second))
        self.connect(third).rpush("for-new", "job")
        self.assertEqual(on_new_node.result(), (b"for-new", b"job"))
        self.assertEqual(self.connect(second).incr("right"), WRITERS * ROUNDS + 1)
        self.assertEqual(self.connect(second).eval(SPUBLISH, 0), 0)
        self.assertEqual(self.connect(second).execute_command(HSETEX), 1)
        self.expect(self.nodes.client(second).post("/v1/tokens", TOKEN_WITH_CHANNELS), 201)


if __name__ == "__main__":
    unittest.main()
