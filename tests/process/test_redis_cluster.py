"""Redis Cluster clients, which route each key to its node: redis-cli -c, redis-py and redis-benchmark --cluster."""

import logging
import os
import re
import subprocess
import typing
import unittest

import redis  # type: ignore[import]
import redis.cluster  # type: ignore[import]

import cluster
import daemons
import ports

NODES = 3
SECONDS = 60
SLOTS = 16384
KEYS = [f"key-{number}" for number in range(30)]

logging.getLogger("redis").addHandler(logging.NullHandler())  # it tells of every MOVED


class Route(typing.NamedTuple):
    first: int
    last: int
    owner: int  # by their ports
    replicas: list[int]


class RedisClusterCase(cluster.ClusterTest):
    """A cluster that accepts Redis Cluster clients. tests/long/test_redis_cluster_failover.py uses it too."""

    NODES = NODES
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    entrances: list[int]  # ports, by node

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.entrances = [described["redis_cluster_port"] for described in cls.cluster.described]

    def client(self, port: int) -> redis.Redis:
        client = redis.Redis(port=port, password=self.cluster.token, socket_timeout=SECONDS, decode_responses=True)
        self.addCleanup(client.close)
        return client

    def routes(self, port: int) -> list[Route]:
        told = self.client(port).connection_pool.get_connection("")
        try:
            told.send_command("CLUSTER", "SLOTS")
            return [Route(first, last, owner[1], [replica[1] for replica in replicas])
                    for first, last, owner, *replicas in told.read_response()]
        finally:
            told.disconnect()

    def await_routes(self, owners: int) -> list[Route]:
        """What all nodes say, once as many as that own slots."""
        def agreed() -> list[Route] | None:
            told = [self.routes(port) for port in self.entrances]
            is_whole = sum(route.last + 1 - route.first for route in told[0]) == SLOTS
            same = all(each == told[0] for each in told) and is_whole
            return told[0] if same and len({route.owner for route in told[0]}) == owners else None

        return typing.cast(list[Route], cluster.wait_for(f"all name {owners} owners", agreed))

    def choose_primaries(self, primaries: str) -> None:
        self.cluster.succeed("keyspaces", "change", "default", "--strategy", "full", "--primaries", primaries)

    def new_cluster_client(self) -> redis.cluster.RedisCluster:
        client = redis.cluster.RedisCluster(
            startup_nodes=[redis.cluster.ClusterNode("127.0.0.1", port) for port in self.entrances],
            password=self.cluster.token, socket_timeout=SECONDS, decode_responses=True)
        self.addCleanup(client.close)
        return client


class RedisClusterTest(RedisClusterCase):
    def test_one_primary_owns_all(self) -> None:
        self.choose_primaries("one")
        (route,) = self.await_routes(1)
        self.assertEqual((route.first, route.last, len(route.replicas)), (0, SLOTS - 1, NODES - 1))
        owner, replica = self.client(route.owner), self.client(route.replicas[0])
        self.assertTrue(owner.set("a", 1))
        with self.assertRaisesRegex(redis.ResponseError, f"^MOVED 15495 127.0.0.1:{route.owner}$"):
            replica.execute_command("GET", "a")
        connection = replica.connection_pool.get_connection("")
        for said, heard in (("READONLY", "OK"), ("GET a", "1"), ("READWRITE", "OK")):
            connection.send_command(*said.split())
            self.assertEqual(connection.read_response(), heard)
        replica.connection_pool.release(connection)
        self.assertTrue(owner.execute_command("MSET", "a", 1, "b", 2))

        nodes = owner.execute_command("CLUSTER NODES")
        self.assertEqual(len(nodes), NODES)
        self.assertEqual(nodes[f"127.0.0.1:{route.owner}"]["slots"], [["0", str(SLOTS - 1)]])
        (shard,) = owner.execute_command("CLUSTER", "SHARDS")
        self.assertEqual(shard[1], [0, SLOTS - 1])
        self.assertEqual(owner.info("server")["redis_mode"], "cluster")
        self.assertEqual(owner.info("cluster")["cluster_enabled"], 1)
        with self.assertRaisesRegex(redis.ResponseError, "^SELECT is not allowed"):
            owner.execute_command("SELECT", 1)

    def test_spread_primaries_share_the_slots(self) -> None:
        self.choose_primaries("spread")
        routes = self.await_routes(NODES)
        client = self.new_cluster_client()
        for number, key in enumerate(KEYS):
            self.assertTrue(client.set(key, number))
        for route in routes[:4]:
            self.assertEqual(route.replicas, [])
        listed = self.cluster.client(1).pages()
        self.assertEqual(client.dbsize(target_nodes="primaries"), len(listed))
        self.assertEqual(sorted(client.keys("key-*", target_nodes="primaries")), sorted(KEYS))
        self.assertEqual(sorted(client.scan_iter("key-*")), sorted(KEYS))
        self.assertEqual(client.mget_nonatomic(KEYS), [str(number) for number in range(len(KEYS))])
        with self.assertRaisesRegex(redis.ResponseError, "^CROSSSLOT "):
            self.client(routes[0].owner).execute_command("MSET", *self.keys_of(routes[0]))

    @staticmethod
    def keys_of(route: Route) -> list[str]:
        """Two pairs of keys of this route's slots, but not of the same slot."""
        found = [key for key in map(str, range(SLOTS))
                 if route.first <= redis.crc.key_slot(key.encode()) <= route.last]
        return [found[0], "x", found[1], "x"]

    def test_programs_of_redis(self) -> None:
        self.choose_primaries("spread")
        routes = self.await_routes(NODES)
        environment = {**os.environ, "REDISCLI_AUTH": self.cluster.token}
        said = "".join(f"SET {key} cli\nGET {key}\n" for key in KEYS)
        ran = subprocess.run(["redis-cli", "-c", "-p", str(routes[0].owner)], input=said, capture_output=True,
                             text=True, timeout=SECONDS, env=environment, check=True)
        self.assertEqual(re.findall("^(OK|cli)$", ran.stdout, re.MULTILINE), ["OK", "cli"] * len(KEYS), ran)
        checked = subprocess.run(["redis-cli", "--cluster", "check", f"127.0.0.1:{routes[0].owner}"], text=True,
                                 capture_output=True, timeout=SECONDS, env=environment, check=False)
        self.assertIn("All 16384 slots covered", checked.stdout)
        measured = subprocess.run(["redis-benchmark", "--cluster", "-p", str(routes[0].owner), "-a", self.cluster.token,
                                   "-t", "set,get", "-n", "2000", "-c", "9", "-q"], capture_output=True, text=True,
                                  timeout=SECONDS, check=False)
        self.assertEqual((measured.returncode, measured.stdout.count("requests per second")), (0, 2), measured)
        self.assertNotIn("rror", measured.stdout + measured.stderr)


class AddressTest(cluster.ClusterTest):
    def test_clients_are_told_where_they_can_connect(self) -> None:
        (port,) = ports.free(1)
        told: dict[str, list[str]] = {"127.0.0.1": [], "redis.example": ["--advertise-redis", f"redis.example:{port}"]}
        for host, words in told.items():
            node = daemons.Daemons(1, "--redis-cluster", f":{port}", *words)
            self.own_clusters = [node]
            self.addCleanup(node.end)
            node.start()
            client = redis.Redis(port=port, password=node.token, decode_responses=True)
            ((first, last, owner),) = client.execute_command("CLUSTER SLOTS")
            client.close()
            self.assertEqual((first, last, owner[:2]), (0, SLOTS - 1, [host, port]))
            node.stop()


if __name__ == "__main__":
    unittest.main()
