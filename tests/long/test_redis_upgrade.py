"""Redis commands on an upgraded node, while other members still run an older release.

BRUSIO_OLDER_DIR contains the brusiod of that release, as in test_upgrade.py.
"""

import os
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
SECONDS = 60
WRITERS = 4
ROUNDS = 25


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class RedisUpgrade(cluster.ClusterTest):
    def setUp(self) -> None:
        self.redis_ports = ports.free(3)
        self.nodes = daemons.Daemons(3, "--durability", "interval", redis_ports=self.redis_ports)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = {node: OLDER for node in self.nodes.numbers()}
        self.nodes.start()
        self.upgrade(3)

    def upgrade(self, node: int) -> None:
        self.nodes.stop_node(node)
        self.nodes.programs[node] = cluster.BRUSIOD
        self.nodes.restart(node)
        self.nodes.settle()

    def connect(self, node: int) -> redis.Redis:
        client = redis.Redis(port=self.redis_ports[node - 1], password=self.nodes.token, socket_timeout=SECONDS)
        self.addCleanup(client.close)
        return client

    def check_single_commands(self, new: redis.Redis, old: redis.Redis) -> None:
        self.assertTrue(new.set("a", 1, ex=100))
        self.assertEqual([new.incrby("a", 5), new.decr("a"), new.append("a", "0"), new.incrbyfloat("a", 0.5)],
                         [6, 5, 2, 50.5])
        self.assertIn(old.ttl("a"), range(40, 101))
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
            threads.start(transfer, self.connect(3 if writer > 0 else 1))
        threads.stop()
        self.assertEqual(int(self.connect(2).get("right")), WRITERS * ROUNDS)

    def test_commands_work_before_and_after_the_last_member_is_upgraded(self) -> None:
        new, old = self.connect(3), self.connect(1)
        self.check_single_commands(new, old)
        self.check_watch(new, old)
        self.check_concurrent_transactions()
        with self.assertRaisesRegex(redis.ResponseError, "^'hset' is not available yet: some members still run"):
            new.hset("hash", "field", 1)
        self.upgrade(1)
        self.upgrade(2)
        cluster.wait_for("the upgrade to end", lambda: "all members run the new release" in self.nodes.log(3))
        self.assertEqual([new.hset("hash", "field", 1), new.incr("right")], [1, WRITERS * ROUNDS + 1])


if __name__ == "__main__":
    unittest.main()
