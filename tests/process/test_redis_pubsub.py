"""Pub/sub across the nodes of a cluster: counts, bursts, large writes and scoped tokens."""

import os
import signal
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import ports

SECONDS = 60


class PubSubTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int = 1, token: str = "") -> redis.Redis:
        client = redis.Redis(port=self.cluster.described[node - 1]["redis_port"], password=token or self.cluster.token,
                             socket_timeout=SECONDS)
        self.addCleanup(client.close)
        return client

    def subscribe(self, node: int, name: str, token: str = "") -> typing.Any:
        subscriber = self.connect(node, token).connection_pool.make_connection()
        self.addCleanup(subscriber.disconnect)
        subscriber.send_command("PSUBSCRIBE" if "*" in name else "SUBSCRIBE", name)
        subscriber.read_response()
        return subscriber

    def create_token(self, name: str, *options: str) -> str:
        created = self.cluster.succeed("--json", "tokens", "create", name, "--role", "write", *options)
        token = str(created.json()["token"])
        for node in self.cluster.numbers():
            client = cluster.Client(self.cluster.http_port(node), token)
            self.addCleanup(client.close)
            cluster.wait_for("the node knows the token", lambda: client.ask("GET", "/v1/nodes").status != 401)
        return token

    def test_counts_include_the_subscribers_of_all_nodes(self) -> None:
        client = self.connect(1)
        self.assertEqual(client.publish("count:a", "x"), 0)
        for node, name in (2, "count:a"), (3, "count:a"), (3, "count:b"), (2, "count:*"), (3, "count:*"):
            self.subscribe(node, name)
        self.assertEqual(client.pubsub_channels("count:*"), [b"count:a", b"count:b"])
        self.assertEqual(client.pubsub_numsub("count:a", "count:c"), [(b"count:a", 2), (b"count:c", 0)])
        self.assertEqual(client.pubsub_numpat(), 1)
        for is_transaction in False, True:
            with client.pipeline(transaction=is_transaction) as pipeline:
                pipeline.publish("count:a", "x").publish("count:b", "x").set("k", 1).publish("other", "x")
                self.assertEqual(pipeline.execute(), [4, 3, True, 0])

    def test_a_large_write_disconnects_no_subscriber(self) -> None:
        chats = [self.subscribe(node, "chat") for node in self.cluster.numbers()]
        events = self.subscribe(2, "__keyevent@0__:set")
        keys = {f"many:{i}".encode() for i in range(5000)}
        self.connect().mset(dict.fromkeys(keys, 1))
        self.assertEqual({events.read_response()[-1] for _ in keys}, keys)
        self.assertEqual(self.connect().publish("chat", "hello"), len(chats))
        self.assertEqual([chat.read_response()[-1] for chat in chats], [b"hello"] * len(chats))

    def test_a_burst_arrives_completely_and_in_order(self) -> None:
        subscriber = self.subscribe(2, "burst")
        texts = [b"%d" % i + b"x" * (20000 if i % 100 == 0 else 0) for i in range(10000)]
        with self.connect(1).pipeline(transaction=False) as pipeline:
            for text in texts:
                pipeline.publish("burst", text)
            self.assertEqual(pipeline.execute(), [1] * len(texts))
        self.assertEqual([subscriber.read_response()[-1] for _ in texts], texts)

    def test_a_token_can_use_the_channels_within_its_prefix(self) -> None:
        token = self.create_token("shop", "--prefix", "shop:", "--scripts")
        shop = self.connect(1, token)
        subscriber = self.subscribe(2, "shop:*", token)
        self.subscribe(3, "shop:orders", token)
        self.subscribe(3, "bank:orders")
        self.assertEqual(shop.publish("shop:orders", "direct"), 2)
        shop.eval("redis.call('publish', 'shop:orders', 'scripted')", 0)
        self.assertEqual([subscriber.read_response()[-1] for _ in range(2)], [b"direct", b"scripted"])
        self.assertEqual(shop.pubsub_channels(), [b"shop:orders"])
        for command in ("PUBLISH bank:orders x", "SUBSCRIBE shop:a bank:orders", "PSUBSCRIBE shop*",
                        "PUBSUB NUMSUB bank:orders", "EVAL redis.call('publish','bank:orders','x') 0"):
            with self.subTest(command):
                self.assertRaises(redis.exceptions.NoPermissionError, shop.execute_command, *command.split())
        with shop.pipeline(transaction=False) as pipeline:
            replies = pipeline.publish("shop:a", "x").publish("bank:orders", "x").execute(raise_on_error=False)
        self.assertIsInstance(replies[1], redis.exceptions.NoPermissionError)

    def test_a_token_without_a_prefix_cannot_leave_its_keyspaces(self) -> None:
        confined = self.connect(1, self.create_token("confined", "--keyspace", "default"))
        self.assertRaises(redis.exceptions.NoPermissionError, confined.publish, "a", "x")

    def test_publish_returns_while_a_member_is_stopped(self) -> None:
        self.use_default_lease()
        subscriber = self.subscribe(2, "stopped")
        pid = self.cluster.described[2]["pid"]
        os.kill(pid, signal.SIGSTOP)
        try:
            self.assertEqual(self.connect(1).publish("stopped", "x"), 1)
        finally:
            os.kill(pid, signal.SIGCONT)
        self.assertEqual(subscriber.read_response()[-1], b"x")


if __name__ == "__main__":
    unittest.main()
