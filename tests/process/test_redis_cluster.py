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
from differential.connection import Connection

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
        self.cluster.succeed("keyspaces", "change", "default", "--strategy", "full", "--primaries", primaries, "--yes")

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

    def connect(self, port: int, token: str | None = None) -> Connection:
        connection = Connection(port, token or self.cluster.token, 2)
        self.addCleanup(connection.close)
        return connection

    def test_every_primary_accepts_the_same_change_of_a_library(self) -> None:
        self.choose_primaries("spread")
        self.await_routes(NODES)
        primaries = [self.connect(port) for port in self.entrances]

        def broadcast(*words: bytes) -> list[typing.Any]:
            return [primary.pipeline([[b"FUNCTION", *words]])[0] for primary in primaries]

        code = b"#!lua name=shop\nredis.register_function('one', function() return 1 end)"
        self.assertEqual(broadcast(b"LOAD", code), [b"$shop"] * NODES)
        self.assertEqual(broadcast(b"LOAD", code + b" "), [b"-ERR Library 'shop' already exists"] * NODES)
        payload = broadcast(b"DUMP")[0][1:]
        self.assertEqual(broadcast(b"DELETE", b"shop"), [b"+OK"] * NODES)
        self.assertEqual(broadcast(b"LIST"), [[b"*"]] * NODES)
        self.assertEqual(broadcast(b"RESTORE", payload), [b"+OK"] * NODES)
        self.assertEqual(broadcast(b"LOAD", b"REPLACE", code + b" "), [b"$shop"] * NODES)
        self.assertEqual(broadcast(b"RESTORE", payload), [b"-ERR Library shop already exists"] * NODES)

    def test_replicas_of_a_master(self) -> None:
        self.choose_primaries("one")
        (route,) = self.await_routes(1)
        owner, replica = self.client(route.owner), self.client(route.replicas[0])
        lines = [line for line in owner.execute_command("CLUSTER", "NODES").splitlines() if " slave " in line]
        self.assertEqual(len(lines), NODES - 1)
        self.assertEqual(owner.execute_command("CLUSTER", "REPLICAS", owner.execute_command("CLUSTER", "MYID")), lines)
        for name, error in (replica.execute_command("CLUSTER", "MYID"), "not a master"), ("x", "Unknown node x"):
            self.assertRaisesRegex(redis.ResponseError, error, owner.execute_command, "CLUSTER", "SLAVES", name)

    def test_keys_of_a_slot(self) -> None:
        self.choose_primaries("one")
        (route,) = self.await_routes(1)
        owner = self.client(route.owner)
        keys, slot = [f"{number}{{slot}}" for number in range(1500)], redis.crc.key_slot(b"slot")
        owner.mset(dict.fromkeys(keys + KEYS, 1))
        self.addCleanup(owner.delete, *keys, *KEYS)
        self.assertEqual(owner.execute_command("CLUSTER", "KEYSLOT", "foo"), 12182)
        self.assertIn("cluster_state:ok", owner.execute_command("CLUSTER", "INFO"))
        self.assertEqual([owner.execute_command("CLUSTER", "COUNTKEYSINSLOT", at) for at in (slot - 1, slot)],
                         [0, 1500])
        for at, count, expected in (slot, 9999, 1500), (slot, 1200, 1200), (slot, 0, 0), (slot - 1, 5, 0):
            self.assertEqual(owner.execute_command("CLUSTER", "GETKEYSINSLOT", at, count), sorted(keys)[:expected])
        self.assertRaisesRegex(redis.ResponseError, "Invalid slot",
                               owner.execute_command, "CLUSTER", "COUNTKEYSINSLOT", SLOTS)
        token = self.cluster.succeed(
            "tokens", "create", "slot", "--role", "read", "--prefix", "999", "--json").json()["token"]
        scoped = self.connect(route.owner, token)
        self.assertEqual(scoped.require(b"CLUSTER", b"COUNTKEYSINSLOT", b"%d" % slot), b":1")
        self.assertEqual(scoped.require(b"CLUSTER", b"GETKEYSINSLOT", b"%d" % slot, b"9"), [b"*", b"$999{slot}"])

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
