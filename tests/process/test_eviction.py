"""Size limits and eviction, on a cluster of three nodes. Each test has a database of its own."""

import itertools
import os
import subprocess
from typing import Any

import cluster
import ports
from differential.connection import Connection

OK = b"+OK"
OOM = b"-OOM command not allowed when used memory > 'maxmemory'."
LIMIT = 200_000
VALUE = "v" * 930  # a key with this value takes about 1,000 bytes


def run_all(connection: Connection, lines: list[str]) -> list[Any]:
    return list(connection.pipeline([line.encode().split() for line in lines]))


def run(connection: Connection, line: str) -> Any:
    return run_all(connection, [line])[0]


def fill(connection: Connection, prefix: str, count: int, options: str = "") -> list[Any]:
    return run_all(connection, [f"SET {prefix}{i} {VALUE} {options}" for i in range(count)])


def count_existing(connection: Connection, prefix: str, count: int) -> int:
    return run_all(connection, [f"EXISTS {prefix}{i}" for i in range(count)]).count(b":1")


def info(connection: Connection) -> dict[str, str]:
    lines = run(connection, "INFO memory stats").decode().splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


class Eviction(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())
    cluster: Any
    databases = itertools.count(1)

    def setUp(self) -> None:
        self.database = next(self.databases)
        self.name = f"db{self.database}"

    def connect(self, node: int, database: int | None = None, token: str | None = None) -> Connection:
        connection = Connection(self.cluster.described[node - 1]["redis_port"], token or self.cluster.token, 3)
        self.addCleanup(connection.close)
        self.assertEqual(run(connection, f"SELECT {self.database if database is None else database}"), OK)
        return connection

    def describe(self, node: int = 1) -> Any:
        return self.cluster.client(node).ask("GET", f"/v1/keyspaces/{self.name}").json().get("keyspace", {})

    def limit(self, policy: str, limit: int = LIMIT) -> Connection:
        connection = self.connect(1)
        self.assertEqual(run(connection, f"CONFIG SET maxmemory {limit} maxmemory-policy {policy}"), OK)
        cluster.wait_for("all nodes know the limit", lambda: all(
            self.describe(node).get("size_limit_bytes") == limit for node in self.cluster.numbers()))
        return connection

    def await_size(self, least: float, most: int) -> None:
        cluster.wait_for("all nodes report the size", lambda: all(
            least <= (self.describe(node)["size_bytes"] or 0) <= most for node in self.cluster.numbers()))

    def test_no_policy_evicts_a_lock(self) -> None:
        cache = self.limit("noeviction")
        holder = self.enterContext(subprocess.Popen(
            [cluster.BRUSIO, "--dir", self.cluster.directory, "lock", "--keyspace", self.name, "--ttl", "900",
             "nightly", "--", "cat"], stdin=subprocess.PIPE))
        cluster.wait_for("the lock is held", lambda: run(cache, "EXISTS nightly") == b":1")
        long_name = "n" * 5000
        self.assertEqual(run(cache, f"SET {long_name} brusio-lock:other EX 900"), OK)
        # In the last round, keys with a TTL are so rare that the primary finds them in the expiry index.
        for policy, options, replies in (("volatile-lru", "EX 3600", {OK}), ("allkeys-lru", "", {OK}),
                                         ("volatile-lru", "", {OOM})):
            self.limit(policy)
            cluster.wait_for("all nodes know the policy", lambda: all(
                self.describe(node)["eviction"] == policy for node in self.cluster.numbers()))
            self.assertEqual(set(fill(cache, policy, 1000, options)[-100:]), replies)
            self.assertEqual(run(cache, f"EXISTS nightly {long_name}"), b":2", policy)
        holder.communicate()
        self.assertEqual(holder.returncode, 0)

    def test_a_cache_evicts_and_other_databases_do_not(self) -> None:
        cache, queue = self.limit("allkeys-lru"), self.connect(1, 0)
        self.assertEqual(set(fill(queue, "job", 300) + fill(cache, "page", 1000)), {OK})
        self.await_size(0.99 * LIMIT, LIMIT)
        self.assertEqual(count_existing(queue, "job", 300), 300)
        self.assertEqual((info(queue)["maxmemory"], info(queue)["maxmemory_policy"]), ("0", "noeviction"))
        fields = info(cache)
        self.assertEqual((fields["maxmemory"], fields["maxmemory_policy"]), (str(LIMIT), "allkeys-lru"))
        self.assertEqual(int(fields["used_memory"]), self.describe()["size_bytes"])
        self.assertGreaterEqual(int(fields["evicted_keys"]), 800)
        self.assertIn(int(fields["used_memory_peak"]), range(LIMIT, int(fields["total_system_memory"])))
        self.assertEqual(fields["used_memory_peak_perc"],
                         f"{100 * int(fields['used_memory']) / int(fields['used_memory_peak']):.2f}%")
        self.assertRegex(fields["used_memory_peak_human"], r"^[1-9]\d*\.\d\dM$")
        self.assertRegex(self.cluster.succeed("keyspaces").output, rf"{self.name} .* KiB +195.3 KiB +allkeys-lru")
        metrics = b"".join(client.ask("GET", "/metrics").body for client in self.cluster.all_clients()).decode()
        self.assertRegex(metrics, rf'brusio_evicted_keys_total{{keyspace="{self.name}"}} [1-9]')
        self.assertIn(f'brusio_keyspace_size_limit_bytes{{keyspace="{self.name}",eviction="allkeys-lru"}}', metrics)

    def test_volatile_ttl_keeps_the_keys_that_expire_last(self) -> None:
        """In the second round, the primary uses the expiry index, which has the sessions' first TTLs."""
        connection = self.limit("volatile-ttl", 5 * LIMIT)
        for permanent, sessions in ((0, 600), (900, 30)):
            run(connection, "FLUSHDB")
            fill(connection, "kept", permanent)
            for seconds in (500, 86400):
                fill(connection, "session", sessions, f"EX {seconds}")
            for batch in range(100):
                self.assertEqual(set(fill(connection, f"page{batch}:", 10, "EX 900")), {OK})
            self.await_size(4 * LIMIT, 5 * LIMIT)
            self.assertEqual(count_existing(connection, "kept", permanent), permanent)
            self.assertGreaterEqual(count_existing(connection, "session", sessions), 0.9 * sessions)

    def test_lfu_keeps_the_keys_that_any_replica_reads_often(self) -> None:
        connection = self.limit("allkeys-lfu", 5 * LIMIT)
        nodes = {node: self.connect(node) for node in self.cluster.numbers()}
        for node, reader in nodes.items():
            fill(connection, f"hot{node}:", 20)
            run_all(reader, [f"GET hot{node}:{i}" for i in range(20)] * 50)
            self.assertGreater(int(run(reader, f"OBJECT FREQ hot{node}:0")[1:]), 5)
        for batch in range(60):
            self.assertEqual(set(fill(connection, f"page{batch}:", 50)), {OK})
        self.await_size(4 * LIMIT, 5 * LIMIT)
        self.assertEqual([count_existing(connection, f"hot{node}:", 20) for node in nodes], [20] * 3)
        self.assertEqual(info(connection)["maxmemory_policy"], "allkeys-lfu")

    def test_a_random_policy_ignores_the_age_of_keys(self) -> None:
        connection = self.limit("volatile-random", 5 * LIMIT)
        for prefix, options in (("kept", ""), ("old", "EX 900"), ("new", "EX 9000")):
            fill(connection, prefix, 300, options)
        self.limit("volatile-random", 3 * LIMIT)
        self.await_size(2 * LIMIT, 3 * LIMIT)
        self.assertEqual(count_existing(connection, "kept", 300), 300)
        for prefix in ("old", "new"):
            self.assertIn(count_existing(connection, prefix, 300), range(100, 200))

    def test_without_a_policy_only_writes_that_add_data_are_refused(self) -> None:
        connection = self.limit("noeviction")
        self.assertEqual(fill(connection, "key", 210), [OK] * 201 + [OOM] * 9)
        self.assertEqual(run(self.connect(2), "LPUSH list x"), OOM)
        self.assertIn(OOM[1:], run(connection, "EVAL redis.call('SET','a','b') 0"))
        self.assertIn(b"size limit", self.expect(self.cluster.client(3).put("a", b"b", keyspace=self.name), 507).body)
        self.assertEqual(run_all(connection, ["DEL key0", "SET a b"]), [b":1", OK])
        self.assertIn(OOM, fill(connection, "more", 3))
        self.assertEqual(run(connection, "FLUSHDB"), OK)
        self.assertEqual(set(fill(connection, "new", 150)), {OK})

    def test_keys_without_a_ttl_are_kept_until_writes_are_refused(self) -> None:
        """So few keys have a TTL that they are found through the expiry index."""
        connection = self.limit("volatile-lru")
        self.assertEqual(set(fill(connection, "kept", 190)), {OK})
        for batch in range(20):
            self.assertEqual(set(fill(connection, f"session{batch}:", 5, "EX 9999")), {OK})
        numbers = itertools.count()
        cluster.wait_for("a refusal", lambda: fill(connection, f"more{next(numbers)}:", 1) == [OOM])
        self.assertEqual((count_existing(connection, "kept", 190), run(connection, "KEYS session*")), (190, [b"*"]))
        run_all(connection, [f"EXPIRE kept{i} 9999" for i in range(50)])
        self.assertEqual(run(connection, "SET a b"), OK)

    def test_an_eviction_is_notified_and_invalidates_caches(self) -> None:
        connection = self.limit("allkeys-lru")
        subscriber, reader = self.connect(2), self.connect(3)
        channel = f"__keyspace@{self.database}__:only"
        run(subscriber, f"SUBSCRIBE {channel}")
        run(connection, "SET only 1")
        self.assertEqual(run_all(reader, ["CLIENT TRACKING on", "GET only"]), [OK, b"$1"])
        cluster.wait_for("the eviction",
                         lambda: fill(connection, "key", 400) and run(connection, "EXISTS only") == b":0")
        for event in (b"$set", b"$evicted"):
            self.assertEqual(subscriber.read(), [b">", b"$message", b"$" + channel.encode(), event])
        self.assertEqual(reader.read(), [b">", b"$invalidate", [b"*", b"$only"]])

    def test_a_lower_limit_spares_read_keys_but_not_inspected_ones(self) -> None:
        connection = self.limit("allkeys-lru")
        run_all(connection, [f"HSET read{i} field {VALUE}" for i in range(20)])
        fill(connection, "inspected", 20)
        fill(connection, "other", 150)
        for node in self.cluster.numbers():
            run_all(self.connect(node), [f"HGET read{i} field" for i in range(20)] +
                    [f"{command} inspected{i}" for i in range(20) for command in ("TTL", "TYPE", "EXISTS")])
        self.limit("allkeys-lru", LIMIT // 2)
        self.await_size(0.49 * LIMIT, LIMIT // 2)
        self.assertEqual((count_existing(connection, "read", 20), count_existing(connection, "inspected", 20)), (20, 0))

    def test_one_hash_tag_may_use_the_limit_of_a_sharded_keyspace(self) -> None:
        connection = self.limit("allkeys-lru")
        self.cluster.succeed("keyspaces", "change", self.name, "--strategy", "consistent", "--replication-factor", "1")
        self.cluster.settle()
        self.assertEqual(set(fill(connection, "{tag}", 180)), {OK})
        self.await_size(0.9 * LIMIT, LIMIT)
        self.assertEqual(count_existing(connection, "{tag}", 180), 180)
        self.assertEqual(set(fill(connection, "key", 400)), {OK})
        self.await_size(0.9 * LIMIT, LIMIT)

    def test_a_keyspace_above_its_limit_is_restored_whole(self) -> None:
        fill(self.connect(1), "key", 300)
        self.limit("noeviction")
        path = os.path.join(self.cluster.scratch, "backup")
        self.cluster.succeed("backup", path, "--keyspace", self.name)
        size = self.describe()["size_bytes"]
        self.name = "restored"
        self.cluster.succeed("restore", path, "--keyspace", self.name)
        self.cluster.succeed("restore", path, "--keyspace", self.name, "--replace")
        self.await_size(size, size)
        cluster.wait_for("the restored limit", lambda: self.describe()["size_limit_bytes"] == LIMIT)

    def test_config_set_changes_all_of_its_settings_or_none(self) -> None:
        connection = self.connect(1)
        self.assertIn(b"must be a memory value", run(connection, "CONFIG SET maxmemory 1.5gb"))
        self.assertIn(b"must be one of", run(connection, "CONFIG SET maxmemory 1mb maxmemory-policy oldest"))
        self.assertEqual(self.describe(), {})
        replies = run_all(connection, ["MULTI", "CONFIG SET maxmemory 1mb slowlog-max-len 7", "PING", "EXEC"])
        self.assertEqual(replies[-1], [b"*", OK, b"+PONG"])
        self.assertEqual(self.describe()["size_limit_bytes"], 1 << 20)
        self.assertIn(b"$7", run(connection, "CONFIG GET slowlog-max-len"))
        token = self.cluster.client(1).post("/v1/tokens", {"name": "app", "role": "write"}).json()["token"]
        self.assertIn(b"NOPERM", run(self.connect(1, token=token), "CONFIG SET maxmemory 0"))
