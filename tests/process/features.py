"""The features that test_whole_product.py uses together on one cluster.

To add a feature, add a subclass of Feature. Its `use` runs once, on a new cluster. Its `check` runs right after that,
and again after a crash of every node, after a node replacement, and on a new cluster restored from a backup.
"""

import contextlib
import json
import os
import socket
import unittest
from typing import Any

import redis  # type: ignore[import]

import cluster

HOUR_SECONDS = 3600


class Site:
    """The cluster under test, with shortcuts for its three interfaces."""

    def __init__(self, nodes: cluster.Cluster, is_restored: bool = False) -> None:
        self.cluster = nodes
        self.is_restored = is_restored

    @property
    def nodes(self) -> list[int]:
        return list(self.cluster.numbers())

    def brusio(self, *words: str) -> Any:
        return self.cluster.succeed("--json", *words).json()

    def http(self, node: int = 1) -> Any:
        return self.cluster.client(node)

    def redis(self, node: int = 1, database: int = 0, token: str | None = None) -> redis.Redis:
        port = self.cluster.described[self.cluster.place(node)]["redis_port"]
        return redis.Redis(port=port, db=database, password=token or self.cluster.token,
                           socket_timeout=cluster.ANSWER_SECONDS)

    def create_keyspace(self, name: str, **settings: Any) -> None:
        answer = self.http().post("/v1/keyspaces", {"name": name, **settings})
        if answer.status != 201:
            raise AssertionError(f"cannot create keyspace {name}: {answer!r}")
        for node in self.nodes:
            cluster.wait_for(f"node {node} knows {name}", lambda: name in self.keyspaces(node))

    def keyspaces(self, node: int = 1) -> dict[str, Any]:
        return {each["name"]: each for each in self.http(node).ask("GET", "/v1/keyspaces").json()["keyspaces"]}

    def path(self, name: str) -> str:
        return os.path.join(self.cluster.scratch, name)


class Feature:
    """One instance lives through all stages, so `use` can record what `check` should expect."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.test = test

    def use(self, site: Site) -> None:
        """A feature that keeps no state needs only `check`."""

    def check(self, site: Site) -> None:
        raise NotImplementedError


class StrongKeys(Feature):
    VALUES = {b"plain": b"value", b"\x00/\xff": bytes(range(256)), b"empty": b"", b"large": b"x" * 200_000}

    def use(self, site: Site) -> None:
        site.create_keyspace("sharded", strategy="consistent", replication_factor=2, min_in_sync=2)
        for keyspace in ("default", "sharded"):
            for key, value in {**self.VALUES, b"deleted": b"1"}.items():
                site.http().kv("PUT", key, value, keyspace)
            site.http().kv("DELETE", "deleted", keyspace=keyspace)

    def check(self, site: Site) -> None:
        for node in site.nodes:
            for keyspace in ("default", "sharded"):
                for key, value in self.VALUES.items():
                    answer = site.http(node).get(key, keyspace=keyspace)
                    self.test.assertEqual((answer.status, answer.body), (200, value))
                self.test.assertEqual(site.http(node).get("deleted", keyspace=keyspace).status, 404)
        settings = site.keyspaces()["sharded"]
        self.test.assertEqual([settings[name] for name in ("strategy", "replication_factor", "min_in_sync")],
                              ["consistent", 2, 2])
        self.test.assertEqual(len(site.http().pages("sharded")), len(self.VALUES))


class RedisDatabases(Feature):
    def use(self, site: Site) -> None:
        for name in ("dropped", "sessions"):
            site.create_keyspace(name)
        self.numbers = {name: each["database"] for name, each in site.keyspaces().items()}
        site.http().ask("DELETE", "/v1/keyspaces/dropped")
        with site.redis(database=self.numbers["sessions"]) as client:
            client.set("owner", "sessions")

    def check(self, site: Site) -> None:
        with site.redis(site.nodes[-1], self.numbers["sessions"]) as client:
            self.test.assertEqual(client.get("owner"), b"sessions")
        with site.redis(database=self.numbers["dropped"]) as client:
            self.test.assertRaisesRegex(redis.ResponseError, "out of range", client.get, "owner")


class Transactions(Feature):
    def use(self, site: Site) -> None:
        site.create_keyspace("accounts", strategy="full", primaries="one")
        self.database = site.keyspaces()["accounts"]["id"]
        self.transfers = 0
        with site.redis(database=self.database) as client:
            client.mset({"ann": 100, "bob": 0})

    def check(self, site: Site) -> None:
        self.transfers += 1
        with site.redis(site.nodes[-1], self.database) as client, client.pipeline() as pipeline:
            pipeline.watch("ann")
            pipeline.multi()
            self.test.assertEqual(pipeline.decr("ann").incr("bob").execute(), [100 - self.transfers, self.transfers])


class Expiry(Feature):
    def use(self, site: Site) -> None:
        with site.redis() as client:
            client.set("expires-later", 1, ex=HOUR_SECONDS)
            client.set("expires-now", 1, px=1)
            self.expiry_ms = client.execute_command("PEXPIRETIME", "expires-later")
            cluster.wait_for("the key expires", lambda: client.get("expires-now") is None)

    def check(self, site: Site) -> None:
        with site.redis(site.nodes[-1]) as client:
            self.test.assertEqual(client.execute_command("PEXPIRETIME", "expires-later"), self.expiry_ms)
            self.test.assertIsNone(client.get("expires-now"))


class ConditionalWrites(Feature):
    def use(self, site: Site) -> None:
        self.etags = [site.http().put("balance", b"0").etag]

    def check(self, site: Site) -> None:
        current = site.http().get("balance").etag
        # A restore writes every key again, so the key gets a new version.
        self.test.assertEqual(current == self.etags[-1], not site.is_restored)
        written = site.http().put("balance", b"1", If_Match=current)
        self.test.assertEqual(written.status, 204)
        for stale in self.etags:
            self.test.assertEqual(site.http().put("balance", b"2", If_Match=stale).status, 412)
        self.etags.append(written.etag)


class Locks(Feature):
    fence = 0

    def check(self, site: Site) -> None:
        fence = int(site.cluster.succeed("lock", "job", "--", "sh", "-c", "echo $BRUSIO_FENCE").output)
        self.test.assertGreater(fence, self.fence)
        self.fence = fence


class Tokens(Feature):
    def use(self, site: Site) -> None:
        site.create_keyspace("shop")
        fields: dict[str, Any] = {"role": "write", "keyspaces": ["shop"], "prefix": "cart/"}
        self.token = site.http().post("/v1/tokens", {"name": "shop", **fields}).json()["token"]
        self.revoked = site.http().post("/v1/tokens", {"name": "former", **fields}).json()["token"]
        site.http().ask("DELETE", "/v1/tokens/former")
        self.listing = site.http().ask("GET", "/v1/tokens").json()

    def check(self, site: Site) -> None:
        def status(token: str, keyspace: str, key: str) -> int:
            return site.http(site.nodes[-1]).put(key, b"1", keyspace=keyspace, Authorization=f"Bearer {token}").status

        self.test.assertIn(status(self.token, "shop", "cart/1"), (201, 204))
        self.test.assertEqual(status(self.token, "shop", "other"), 403)
        self.test.assertEqual(status(self.token, "default", "cart/1"), 403)
        self.test.assertEqual(status(self.revoked, "shop", "cart/1"), 401)
        self.test.assertEqual(site.http().ask("GET", "/v1/tokens").json(), self.listing)
        with site.redis(database=site.keyspaces()["shop"]["id"], token=self.token) as client:
            self.test.assertEqual(client.get("cart/1"), b"1")


class Lease(Feature):
    def use(self, site: Site) -> None:
        site.brusio("lease", "1200")
        site.brusio("time-limit", "20s")

    def check(self, site: Site) -> None:
        self.test.assertEqual(site.http().ask("GET", "/v1/lease").json()["lease_ms"], 1200)
        self.test.assertEqual(site.http().ask("GET", "/v1/time-limit").json()["time_limit_ms"], 20000)


class OptimisticKeys(Feature):
    NAMES = ("carts", "team/docs/plans")

    def use(self, site: Site) -> None:
        site.create_keyspace("carts", mode="optimistic", retention_ms=1000 * HOUR_SECONDS)
        site.create_keyspace("team/docs", mode="optimistic", family=True)
        for name in self.NAMES:
            for node in site.nodes:
                site.http(node).put(f"from-{node}", b"1", keyspace=name)
        site.http().ask("PUT", f"/v1/kv/carts/expiring?ttl={HOUR_SECONDS}", b"1")
        self.expires = site.http().get("expiring", keyspace="carts").headers["Brusio-Expires"]
        self.keys = [f"from-{node}" for node in site.nodes]

    def check(self, site: Site) -> None:
        def is_everywhere() -> bool:
            return all(site.http(node).get(key, keyspace=name).status == 200
                       for node in site.nodes for name in self.NAMES for key in self.keys)

        cluster.wait_for("every node has the keys", is_everywhere)
        self.test.assertIsNotNone(self.expires)
        self.test.assertEqual(site.http().get("expiring", keyspace="carts").headers["Brusio-Expires"], self.expires)
        self.test.assertEqual(site.keyspaces()["carts"]["retention_ms"], 1000 * HOUR_SECONDS)
        site.brusio("bundle", "export", site.path("carts.bundle"), "--keyspace", "carts")
        site.brusio("bundle", "import", site.path("carts.bundle"), "--keyspace", "carts")


class Annotations(Feature):
    LINK = "https://example.org/talk"
    LARGEST = {"link": "https://example.org/" + "x" * 4076, "text": "y" * 4096,
               "tags": [f"{number}" + "z" * 62 for number in range(10, 26)]}
    MUTED = "ab" * 16

    def use(self, site: Site) -> None:
        def add(node: int, **fields: Any) -> Any:
            return site.http(node).post("/v1/annotations", {"channel": "talks", **fields}).json()["annotation"]

        site.brusio("annotate", "name", "Owner")
        site.brusio("annotate", "subscribe", "quiet")
        site.brusio("annotate", "mute", self.MUTED)
        question = add(1, link=self.LINK, text="question", rating=4)
        notes = [question, add(site.nodes[-1], link=self.LINK, text="answer", replies_to=question["id"]),
                 add(1, **self.LARGEST)]
        self.authors = {note["text"]: note["author"] for note in notes}

    def check(self, site: Site) -> None:
        def listed(node: int) -> dict[str, Any]:
            found = site.http(node).ask("GET", "/v1/annotations?channel=talks").json().get("annotations", [])
            return {note["text"]: note for note in found} if len(found) == len(self.authors) else {}

        for node in site.nodes:
            notes = cluster.wait_for(f"node {node} has the annotations", lambda: listed(node))
            self.test.assertEqual({text: note["signed_by"] or note["author"] for text, note in notes.items()},
                                  self.authors)
            self.test.assertEqual(notes["answer"]["replies_to"], notes["question"]["id"])
            self.test.assertEqual(notes["question"]["rating"], 4)
        by_link = site.http().ask("GET", "/v1/annotations?link=" + cluster.encoded(self.LINK)).json()
        self.test.assertEqual(len(by_link["annotations"]), 2)
        channels = site.http().ask("GET", "/v1/channels").json()
        self.test.assertEqual(channels["author_name"], "Owner")
        self.test.assertEqual({each["name"]: each["subscribed"] for each in channels["channels"]},
                              {"talks": False, "quiet": True})
        self.test.assertEqual(site.http().ask("GET", "/v1/authors/muted").json()["authors"], [self.MUTED])


class ExportAndImport(Feature):
    ROWS = [{"key": "a", "value": "1"}, {"key": "käse", "value": "two\nlines"}]

    def use(self, site: Site) -> None:
        site.create_keyspace("imported")
        lines = "".join(json.dumps(row) + "\n" for row in self.ROWS)
        site.cluster.succeed("import", "-", "--keyspace", "imported", standard_input=lines.encode())

    def check(self, site: Site) -> None:
        lines = site.cluster.succeed("export", "-", "--keyspace", "imported").output.splitlines()
        self.test.assertCountEqual([json.loads(line) for line in lines], self.ROWS)


class Watches(Feature):
    def check(self, site: Site) -> None:
        client = site.http(site.nodes[-1])
        with socket.create_connection(("127.0.0.1", client.port), cluster.ANSWER_SECONDS) as connection:
            connection.sendall(f"GET /v1/watch/default?prefix=watched HTTP/1.0\r\nHost: test\r\n"
                               f"Authorization: Bearer {client.token}\r\n\r\n".encode())
            with connection.makefile("rb") as lines:
                self.test.assertIn(b" 200 ", lines.readline())
                site.http().put("watched-key", b"1")
                self.test.assertTrue(any(b"watched-key" in line for line in lines))


class PubSub(Feature):
    def check(self, site: Site) -> None:
        with site.redis() as publisher, site.redis(site.nodes[-1]) as other, \
                contextlib.closing(other.pubsub(ignore_subscribe_messages=True)) as subscriber:
            def receive() -> Any:
                publisher.publish("news", "hello")
                return subscriber.get_message(timeout=cluster.POLL_SECONDS_MAX)

            subscriber.subscribe("news")
            self.test.assertEqual(cluster.wait_for("the message arrives", receive)["data"], b"hello")


class Monitoring(Feature):
    def check(self, site: Site) -> None:
        for node in site.nodes:
            cluster.wait_for(f"node {node} is ready", lambda: site.http(node).ask("GET", "/readyz").status == 200)
            for path in ("/metrics", "/v1/cluster", "/v1/cluster/events", "/v1/history"):
                self.test.assertEqual(site.http(node).ask("GET", path).status, 200, path)


class Compaction(Feature):
    """The next stage checks all other features on the compacted stores."""

    def check(self, site: Site) -> None:
        self.test.assertEqual([node["node_id"] for node in site.brusio("compact")["nodes"]], sorted(site.nodes))


class Drills(Feature):
    """The drill runs last, so that the state of all other features goes through it."""

    def use(self, site: Site) -> None:
        site.brusio("fail", str(site.nodes[-1]))
        site.http().put("during-drill", b"1")
        site.brusio("recover", str(site.nodes[-1]))
        site.cluster.settle()

    def check(self, site: Site) -> None:
        self.test.assertEqual(site.http(site.nodes[-1]).get("during-drill", local=True).body, b"1")
