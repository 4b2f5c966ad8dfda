"""Named tokens, on nodes that each have a network of their own: whoever holds one gets exactly what its role allows,
at every node, however fast they ask.
"""

from __future__ import annotations

import threading
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import namespaces
import ports

NODES = 3
ROUNDS = 6
REVOKED_SECONDS_MAX = 1
ROLES = ("read", "write", "drill", "admin")

# What is asked, with a body, and which roles may.
Ask = typing.Tuple[str, str, typing.Optional[bytes], typing.Tuple[str, ...]]
ASKED: tuple[Ask, ...] = (
    ("GET", "/v1/kv/default/there", None, ROLES),
    ("GET", "/v1/kv/notes/there", None, ROLES),
    ("GET", "/v1/nodes", None, ROLES),
    ("PUT", "/v1/kv/default/{role}", b"1", ("write", "admin")),
    ("PUT", "/v1/kv/notes/{role}", b"1", ("write", "admin")),
    ("DELETE", "/v1/kv/default/{role}", None, ("write", "admin")),
    ("POST", "/recover/1", None, ("drill", "admin")),
    ("GET", "/v1/tokens", None, ("admin",)),
    ("GET", "/v1/scrub", None, ("admin",)),
    ("POST", "/v1/scrub", None, ("admin",)),
    ("POST", "/v1/compaction", None, ("admin",)),
    ("PUT", "/v1/time-limit", b'{"time_limit_ms":10000}', ("admin",)),
    ("PUT", "/v1/lease", b'{"lease_ms":1000}', ("admin",)),
)


class Impatient(threading.Thread):
    """Asks everything at every node again and again, without a pause."""

    def __init__(self, nodes: daemons.Daemons, role: str, token: str) -> None:
        super().__init__()
        self.nodes, self.role, self.token = nodes, role, token
        self.wrong: list[str] = []
        self.asked = 0

    def run(self) -> None:
        clients = [cluster.Client(self.nodes.http_port(node), self.token, self.nodes.hosts[node - 1])
                   for node in self.nodes.numbers()]
        for _ in range(ROUNDS):
            for client in clients:
                for asked in ASKED:
                    self.ask(client, asked)
        for client in clients:
            client.close()

    def ask(self, client: cluster.Client, asked: Ask) -> None:
        method, path, body, roles = asked
        answer = client.ask(method, path.format(role=self.role), body)
        may = self.role in roles
        good = answer.status < 300 if may else answer.status == 403 and answer.json()["error"] == "forbidden"
        self.asked += 1
        if not good:
            self.wrong.append(f"{self.role}: {method} {path}: {answer}")


class TokensTest(cluster.ClusterTest):
    nodes: daemons.Daemons
    redis_ports: list[int]

    def setUp(self) -> None:
        try:
            network = namespaces.Network(NODES)
        except namespaces.Impossible as why:
            self.skipTest(f"no network of its own for each node: {why}")
        self.addCleanup(network.end)
        self.redis_ports = list(ports.free(NODES))
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", hosts=network.hosts(),
                                     prefixes=network.prefixes(), redis_ports=self.redis_ports)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        admin = self.nodes.client(1)
        self.expect(admin.post("/v1/keyspaces", {"name": "notes", "mode": "optimistic"}), 201)
        self.expect(admin.put("there", b"1"), 201)
        for client in self.nodes.all_clients():
            cluster.wait_for("it knows the notes", lambda client=client:
                             client.kv("PUT", "there", b"1", keyspace="notes").status < 300)

    def make(self, **fields: object) -> str:
        answer = self.expect(self.nodes.client(1).post("/v1/tokens", fields), 201)
        return str(answer.json()["token"])

    def await_status(self, token: str, status: int, seconds: float) -> None:
        """At every node."""
        for node in self.nodes.numbers():
            client = cluster.Client(self.nodes.http_port(node), token, self.nodes.hosts[node - 1])
            self.addCleanup(client.close)
            cluster.wait_for(f"node {node} answers {status}", lambda client=client:
                             client.ask("GET", "/v1/nodes").status == status, seconds)

    def redis(self, node: int, name: str, token: str) -> redis.Redis:
        client = redis.Redis(host=self.nodes.hosts[node - 1], port=self.redis_ports[node - 1], username=name,
                             password=token)
        self.addCleanup(client.close)
        return client

    def test_each_gets_what_its_role_allows(self) -> None:
        tokens = {role: self.make(name=role, role=role) for role in ROLES}
        for token in tokens.values():
            self.await_status(token, 200, REVOKED_SECONDS_MAX)
        clients = [Impatient(self.nodes, role, token) for role, token in tokens.items()]
        for client in clients:
            client.start()
        for client in clients:
            client.join()
        self.assertEqual([line for client in clients for line in client.wrong], [])
        self.assertEqual({client.asked for client in clients}, {ROUNDS * NODES * len(ASKED)})
        for node in self.nodes.numbers():
            self.assertNotIn("brusio_", self.nodes.log(node))
        for role, token in tokens.items():
            self.check_redis(role, token)
        self.check_revoked("write", tokens["write"])

    def check_redis(self, role: str, token: str) -> None:
        for node in self.nodes.numbers():
            client = self.redis(node, role, token)
            self.assertEqual(client.get("there"), b"1")
            if role in ("write", "admin"):
                self.assertTrue(client.set("by-redis", role))
            else:
                with self.assertRaises(redis.exceptions.NoPermissionError):
                    client.set("by-redis", role)
            with self.assertRaises(redis.exceptions.ResponseError):
                self.redis(node, "somebody", token).ping()

    def check_revoked(self, name: str, token: str) -> None:
        """Refused everywhere, soon and after a restart, also over connections that were there."""
        held = self.redis(2, name, token).client()
        self.assertTrue(held.ping())
        self.expect(self.nodes.client(1).ask("DELETE", f"/v1/tokens/{name}"), 204)
        self.await_status(token, 401, REVOKED_SECONDS_MAX)
        with self.assertRaises(redis.exceptions.RedisError):
            held.get("there")
        self.nodes.kill(3)
        self.nodes.restart(3)
        self.await_status(token, 401, REVOKED_SECONDS_MAX)

    def test_some_keys_only(self) -> None:
        token = self.make(name="shop", role="write", keyspaces=["notes"], prefix="shop:")
        self.await_status(token, 200, REVOKED_SECONDS_MAX)
        for node in self.nodes.numbers():
            client = cluster.Client(self.nodes.http_port(node), token, self.nodes.hosts[node - 1])
            self.addCleanup(client.close)
            self.assertLess(client.kv("PUT", "shop:1", b"1", keyspace="notes").status, 300)
            self.assertEqual([entry["key"] for entry in client.page("notes").json()["keys"]], ["shop:1"])
            for keyspace, key in (("notes", "there"), ("default", "shop:1")):
                for method in ("GET", "PUT", "DELETE"):
                    answer = client.kv(method, key, b"1" if method == "PUT" else None, keyspace=keyspace)
                    self.expect_error(answer, 403, f"{method} {keyspace}/{key}:")


if __name__ == "__main__":
    unittest.main()
