"""A watch reports the same changes with full replication and under consistent hashing."""

import json
import socket
from typing import Any

import redis  # type: ignore[import]

import cluster
import ports


class Watch:
    """An open watch of the keyspace `default`. It maintains a copy of the keys' versions."""

    def __init__(self, client: cluster.Client, query: str = "", token: str | None = None) -> None:
        self.connection = socket.create_connection(("127.0.0.1", client.port), timeout=cluster.DEADLINE_SECONDS)
        self.connection.sendall(f"GET /v1/watch/default?{query} HTTP/1.0\r\nHost: t\r\n"
                                f"Authorization: Bearer {token or client.token}\r\n\r\n".encode())
        self.lines = self.connection.makefile("r", encoding="utf-8")
        self.status = int(self.lines.readline().split()[1])
        self.id = ""
        self.versions: dict[str, str] = {}

    def close(self) -> None:
        self.lines.close()
        self.connection.close()

    def next(self) -> tuple[str, str | None]:
        """Returns the next event's name and key. Fails if a key's version does not increase."""
        name = ""
        for line in self.lines:
            field, _, value = line.rstrip("\n").partition(": ")
            if field == "id":
                self.id = value
            elif field == "event":
                name = value
            elif field == "data":
                change = json.loads(value)
                self.apply(name, change)
                return name, change.get("key")
        return "end", None

    def apply(self, name: str, change: dict[str, Any]) -> None:
        if name == "reset":
            self.versions.clear()
        elif name == "put":
            former = self.versions.get(change["key"], "0-0")
            assert int(change["version"].split("-")[0], 16) > int(former.split("-")[0], 16), (change, former)
            self.versions[change["key"]] = change["version"]
        elif name != "current":
            self.versions.pop(change["key"], None)

    def until(self, name: str, key: str | None = None) -> list[tuple[str, str | None]]:
        events = [self.next()]
        while events[-1] != (name, key):
            assert events[-1][0] != "end", events[-5:]
            events.append(self.next())
        return events


class FullReplicationTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def setUp(self) -> None:
        self.redis = redis.Redis(port=self.cluster.described[0]["redis_port"], password=self.cluster.token,
                                 socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(self.redis.close)

    def watch(self, node: int, query: str = "", token: str | None = None) -> Watch:
        watch = Watch(self.cluster.client(node), query, token)
        self.addCleanup(watch.close)
        self.assertEqual(watch.status, 200)
        return watch

    def test_a_collection_is_reported_as_one_key(self) -> None:
        watch = self.watch(2, "prefix=hash")
        self.redis.hset("hash", mapping={f"field{number}": "x" * 100 for number in range(500)})
        self.assertEqual(watch.next(), ("put", "hash"))
        self.redis.hset("hash", "field7", "y" * 100)
        self.assertEqual(watch.next(), ("put", "hash"))
        self.redis.hdel("hash", *(f"field{number}" for number in range(500)))
        self.assertEqual(watch.next(), ("delete", "hash"))

    def test_long_keys_are_reported_in_full(self) -> None:
        keys = [f"long{{a}}{number}" + "\x01" * 65000 for number in range(12)]
        keys += [f"long{{a}}{number}" + "k" * 600 for number in range(250)]
        self.redis.mset(dict.fromkeys(keys, ""))
        watch = self.watch(2, "prefix=long&from=0")
        self.assertEqual(len(watch.until("current")), len(keys) + 2)
        self.assertTrue(set(watch.versions) == set(keys))
        self.redis.delete(keys[0])
        self.assertTrue(watch.next() == ("delete", keys[0]))
        self.redis.pexpire(keys[1], 1)
        self.assertLessEqual(len(watch.until("expired", keys[1])), 2)

    def test_a_page_of_a_listing_can_end_at_a_long_key(self) -> None:
        keys = ["{paged}" + letter * 600 for letter in "abc"]
        self.redis.mset(dict.fromkeys(keys, ""))
        entries = self.cluster.client(2).pages(prefix="{paged}", limit=1)
        self.assertCountEqual([entry["key"] for entry in entries], keys)

    def test_a_flush_removes_all_keys_from_the_watchers_copy(self) -> None:
        self.redis.set("flushed", "")
        watch = self.watch(3, "prefix=flushed&from=0")
        watch.until("current")
        self.assertEqual(list(watch.versions), ["flushed"])
        self.redis.flushdb()
        self.assertIn(watch.next(), [("reset", None), ("delete", "flushed")])
        self.redis.set("flushed later", "")
        watch.until("put", "flushed later")
        self.assertEqual(list(watch.versions), ["flushed later"])

    def test_a_listing_during_writes_misses_no_change(self) -> None:
        groups = [[f"busy{{{tag}}}{number}" for number in range(50)] for tag in range(10)]
        keys = [key for group in groups for key in group]

        def write() -> None:
            for group in 4 * groups:
                self.redis.mset(dict.fromkeys(group, ""))

        write()
        threads = cluster.Threads()
        threads.start(write)
        watch = self.watch(2, "prefix=busy&from=0")
        watch.until("current")
        threads.join()
        final = self.watch(3, "prefix=busy&from=0")
        final.until("current")
        self.assertEqual(set(final.versions), set(keys))
        while watch.versions != final.versions:
            self.assertEqual(watch.next()[0], "put")

    def test_a_scoped_token_sees_only_its_prefix(self) -> None:
        token = self.cluster.succeed("--json", "tokens", "create", "watcher", "--role", "read",
                                     "--prefix", "mine/").json()["token"]
        cluster.wait_for("node 2 knows the token",
                         lambda: b"watcher" in self.cluster.client(2).ask("GET", "/v1/tokens").body)
        watch = self.watch(2, "from=0", token)
        self.assertEqual(watch.until("current")[-2:], [("reset", None), ("current", None)])
        self.redis.set("{a}theirs", "")
        self.redis.set("mine/{a}", "")
        self.assertEqual(watch.next(), ("put", "mine/{a}"))


class ConsistentHashingTest(FullReplicationTest):
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.succeed("strategy", "consistent", "--replication-factor", "2")
        cls.cluster.settle()

    def test_an_event_id_resumes_on_another_node(self) -> None:
        keys = [f"resumed{number}" for number in range(30)]
        watch = self.watch(1, "prefix=resumed")
        for key in keys:
            self.redis.set(key, "")
        before = [watch.next() for _ in range(10)]
        resumed = self.watch(2, f"prefix=resumed&from={watch.id}")
        after = [resumed.next() for _ in range(20)]
        self.assertCountEqual(before + after, [("put", key) for key in keys])
        self.assertEqual(self.watch(2, f"from={watch.id}.1").next(), ("reset", None))

    def test_a_map_with_the_same_primaries_does_not_reset_the_watch(self) -> None:
        watch = self.watch(1, "prefix=steady")
        self.expect(self.cluster.client(1).post("/v1/tokens", {"name": "new-map", "role": "read"}), 201)
        keys = {f"steady{number}" for number in range(30)}
        for key in keys:
            self.redis.set(key, "")
        while set(watch.versions) != keys:
            self.assertEqual(watch.next()[0], "put")

    def test_the_watch_continues_after_a_failover(self) -> None:
        keys = {f"moved{number}" for number in range(30)}
        watch = self.watch(1, "prefix=moved")
        self.fail_node(3)
        self.addCleanup(self.cluster.settle)
        self.addCleanup(self.recover_node, 3)
        for key in keys:
            self.redis.set(key, "")
        while set(watch.versions) != keys:
            self.assertNotEqual(watch.next()[0], "end")
