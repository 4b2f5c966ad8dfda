"""The numbers of Redis databases, of which 0 to 15 work without set-up."""

import os
import re

import redis  # type: ignore[import]

import cluster
import daemons
import ports


def connect(nodes: cluster.Cluster, node: int, database: int, token: str | None = None) -> redis.Redis:
    return redis.Redis(port=nodes.described[node - 1]["redis_port"], password=token or nodes.token, db=database,
                       socket_timeout=cluster.ANSWER_SECONDS)


class DatabasesTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int, database: int, token: str | None = None) -> redis.Redis:
        assert self.cluster is not None
        client = connect(self.cluster, node, database, token)
        self.addCleanup(client.close)
        return client

    def keyspaces(self) -> list[str]:
        return [each["name"] for each in self.cluster.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]]

    def create_token(self, name: str, *options: str) -> str:
        token = str(self.cluster.succeed("--json", "tokens", "create", name, *options).json()["token"])
        cluster.wait_for("node 1 knows the token",
                         lambda: name.encode() in self.cluster.client(1).ask("GET", "/v1/tokens").body)
        return token

    def test_an_unused_database_reads_as_empty_and_creates_nothing(self) -> None:
        client = self.connect(1, 15)
        self.assertEqual([client.get("a"), client.mget("a", "b"), client.hgetall("a"), client.ttl("a"), client.dbsize(),
                          client.scan(), client.randomkey(), client.flushdb()],
                         [None, [None, None], {}, -2, 0, (0, []), None, True])
        self.assertEqual(client.pipeline().get("a").llen("b").execute(), [None, 0])
        self.assertNotIn("db15", self.keyspaces())
        self.assertRaisesRegex(redis.ResponseError, "out of range", self.connect(1, 99).ping)

    def test_concurrent_first_writes_create_one_keyspace_with_multi_key_commands(self) -> None:
        threads = cluster.Threads()
        for node in self.cluster.numbers():
            threads.start(self.connect(node, 3).incr, "count")
        threads.join()
        client = self.connect(2, 3)
        self.assertTrue(client.mset({"a": 1, "b": 2}))
        self.assertEqual(client.pipeline().rename("a", "c").get("count").execute(), [True, b"3"])
        self.assertEqual(client.info("keyspace")["db3"]["keys"], 3)
        self.assertEqual(self.cluster.client(1).get("c", keyspace="db3").body, b"1")
        self.assertIsNone(self.connect(2, 0).get("c"))
        self.assertTrue(client.flushall())
        self.assertEqual(client.dbsize(), 0)

    def test_every_kind_of_first_command_creates_the_keyspace(self) -> None:
        pipeline = self.connect(1, 4).pipeline(transaction=False)
        self.assertEqual(pipeline.exists("a").set("a", 1).get("a").execute(), [0, True, b"1"])
        self.assertEqual(self.connect(1, 5).pipeline().get("a").incr("a").execute(), [None, 1])
        with self.connect(1, 6).pipeline() as watcher:
            watcher.watch("a")
            self.connect(2, 6).set("a", 1)
            watcher.multi()
            self.assertRaises(redis.WatchError, watcher.incr("a").execute)
        popped: list[object] = []
        threads = cluster.Threads()
        threads.start(lambda: popped.append(self.connect(1, 7).blpop("jobs")))
        cluster.wait_for("the blocked command has created the keyspace", lambda: "db7" in self.keyspaces())
        self.connect(2, 7).rpush("jobs", "job")
        threads.join()
        self.assertEqual(popped, [(b"jobs", b"job")])

    def test_keyspace_events_carry_the_database_number(self) -> None:
        client = self.connect(1, 8)
        client.config_set("notify-keyspace-events", "KEA")
        with client.pubsub() as subscriber:
            subscriber.subscribe("__keyspace@8__:a")
            subscriber.get_message(timeout=cluster.ANSWER_SECONDS)
            client.set("a", 1)
            self.assertEqual(subscriber.get_message(timeout=cluster.ANSWER_SECONDS)["data"], b"set")

    def test_only_a_token_for_all_keyspaces_creates_one(self) -> None:
        confined = self.connect(1, 9, self.create_token("confined", "--role", "write", "--keyspace", "default"))
        self.assertRaises(redis.exceptions.NoPermissionError, confined.set, "a", 1)
        self.assertNotIn("db9", self.keyspaces())
        self.assertTrue(self.connect(1, 9, self.create_token("shop", "--role", "write", "--prefix", "a")).set("a", 1))
        self.assertRaises(redis.exceptions.NoPermissionError, confined.get, "a")

    def test_a_keyspace_has_one_number_that_is_not_its_id(self) -> None:
        nodes = self.new_cluster(1, "--redis-port", ports.redis_block())
        first = self.enterContext(connect(nodes, 1, 1))
        first.set("job", "waiting")
        own_id = nodes.client(1).ask("GET", "/v1/keyspaces/db1").json()["keyspace"]["id"]
        with connect(nodes, 1, own_id) as alias:
            self.assertRaisesRegex(redis.ResponseError, "out of range", alias.flushdb)
        nodes.succeed("keyspaces", "create", "db40")
        self.assertTrue(self.enterContext(connect(nodes, 1, 40)).set("a", 1))
        self.assertEqual(first.info("databases"),
                         {"keyspace_of_db0": "default", "keyspace_of_db1": "db1", "keyspace_of_db40": "db40"})
        self.assertEqual(list(first.info("keyspace")), ["db1", "db40"])
        self.assertNotIn("keyspace_of_db0", first.info())
        self.assertRegex(nodes.succeed("keyspaces").output,
                         r"DATABASE .* PRIMARY(.*\n)+db40 +40 +strong +full +1 +1 +1 ")

    def test_a_named_keyspace_takes_a_low_number_only_on_request(self) -> None:
        nodes = self.new_cluster(1, "--redis-port", ports.redis_block())
        for name, *options in (("orders",), ("carts", "--mode", "optimistic")):
            number = int(re.findall(r"SELECT (\d+)", nodes.succeed("keyspaces", "create", name, *options).output)[0])
            self.assertGreaterEqual(number, 1024)
            self.assertTrue(self.enterContext(connect(nodes, 1, number)).set("key", name))
            self.assertEqual(nodes.client(1).get("key", keyspace=name).body, name.encode())
        before = self.enterContext(connect(nodes, 1, 1024))
        self.assertEqual(before.get("key"), b"orders")
        self.assertIn("SELECT 2\n", nodes.succeed("keyspaces", "change", "orders", "--database", "2").output)
        self.assertEqual(self.enterContext(connect(nodes, 1, 2)).get("key"), b"orders")
        self.assertRaises(redis.ResponseError, before.set, "key", "lost")
        client = nodes.client(1)
        self.expect_error(client.post("/v1/keyspaces", {"name": "other", "database": 2}), 409)
        self.expect_error(client.post("/v1/keyspaces", {"name": "other", "database": 0}), 400)
        self.expect_error(client.post("/v1/keyspaces", {"name": "lists", "mode": "optimistic", "family": True,
                                                        "database": 3}), 400)
        for arguments in (("carts", "--database", "2"), ("default", "--database", "3"),
                          ("orders", "--database", "3", "--eviction", "allkeys-lru")):
            self.assertNotEqual(nodes.command("keyspaces", "change", *arguments).status, 0)

    def test_info_counts_more_databases_than_one_round_of_requests(self) -> None:
        nodes = daemons.Daemons(1, "--durability", "interval", "--redis-databases", "64", redis_ports=ports.free(1))
        self.addCleanup(nodes.end)
        nodes.start()
        client = self.enterContext(redis.Redis(port=nodes.redis_ports[0], password=nodes.token,
                                               single_connection_client=True))
        for number in range(24, 64):
            client.select(number)
            client.mset({str(key): 1 for key in range(number)})
        self.assertRaisesRegex(redis.ResponseError, "out of range", client.select, 64)
        self.assertEqual({name: each["keys"] for name, each in client.info("keyspace").items()},
                         {f"db{number}": number for number in range(24, 64)})

    def test_a_token_can_be_scoped_to_an_unused_database(self) -> None:
        token = self.create_token("cache", "--role", "write", "--keyspace", "db11")
        self.assertTrue(self.connect(1, 11, token).set("a", 1))
        self.assertRaises(redis.exceptions.NoPermissionError, self.connect(1, 0, token).get, "a")

    def test_a_restore_keeps_the_numbers_and_the_permissions_for_scripts_and_channels(self) -> None:
        source, restored = (self.new_cluster(1, "--redis-port", ports.redis_block()) for _ in range(2))
        self.expect(source.client(1).post("/v1/keyspaces", {"name": "sessions"}), 201)
        number = source.client(1).ask("GET", "/v1/keyspaces/sessions").json()["keyspace"]["database"]
        token = source.succeed("--json", "tokens", "create", "worker", "--scripts").json()["token"]
        source.succeed("tokens", "create", "shop", "--role", "write", "--prefix", "shop:", "--pubsub", "orders-*")
        source.succeed("keyspaces", "create", "orders", "--database", "40")
        source.succeed("keyspaces", "create", "carts", "--mode", "optimistic", "--database", "41")
        for database in (12, number, 10, 40):
            with connect(source, 1, database) as client:
                client.set("database", database)
        path = os.path.join(source.scratch, "backup")
        source.succeed("backup", path)
        restored.succeed("restore", path)
        self.assertRegex(restored.succeed("tokens", "list").output, r"\nshop .* orders-\* +-\n")
        self.assertRegex(restored.succeed("keyspaces").output, r"\ncarts +41 ")
        for database in (12, number, 10, 40):
            with connect(restored, 1, database, token) as client:
                self.assertEqual(client.eval("return redis.call('get', KEYS[1])", 1, "database"), b"%d" % database)
