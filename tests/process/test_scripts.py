"""Lua scripts and functions on a cluster: the script cache, failover, backups, runaway scripts and tokens."""

import hashlib
import tempfile
import typing

import redis  # type: ignore[import]

import cluster
import ports

INCREMENT = "return redis.call('incrby', KEYS[1], ARGV[1])"
RUNAWAYS = ["while true do end", "while true do pcall(function() while true do end end) end",
            "return string.rep('a', 100000):match('.-.-.-b')", "local t = {} while true do t = {t, t} end"]


def library(name: str, body: str) -> str:
    return f"#!lua name={name}\nredis.register_function('{name}', function(keys) {body} end)"


class ScriptsTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int, token: str | None = None, database: int = 0) -> redis.Redis:
        client = redis.Redis(port=self.cluster.described[node - 1]["redis_port"], password=token or self.cluster.token,
                             db=database, socket_timeout=cluster.ANSWER_SECONDS)
        self.addCleanup(client.close)
        return client

    def state(self) -> dict[str, typing.Any]:
        return dict(self.cluster.client(1).ask("GET", "/v1/nodes").json())

    def test_a_script_is_loaded_and_flushed_for_all_nodes_and_databases(self) -> None:
        loaded = self.connect(1).script_load("return 'loaded'")
        self.assertEqual(self.connect(1).eval("return redis.sha1hex('')", 0)[:4], b"da39")
        evaluated = self.connect(1).eval("return redis.sha1hex(ARGV[1])", 0, "return redis.sha1hex('')").decode()
        clients = [self.connect(2), self.connect(3, database=5)]
        for client in clients:
            self.assertEqual(client.script_exists(loaded, evaluated, "0" * 40), [True, True, False])
            self.assertEqual(client.evalsha(loaded, 0), b"loaded")
            self.assertEqual(client.evalsha(evaluated, 0)[:4], b"da39")
        self.connect(2).script_flush()
        for client in clients:
            self.assertEqual(client.script_exists(loaded), [False])
            cluster.wait_for("the script is unknown", lambda: isinstance(
                client.pipeline(transaction=False).evalsha(loaded, 0).execute(raise_on_error=False)[0],
                redis.exceptions.NoScriptError))

    def test_new_scripts_run_once_and_in_order_in_pipelines_and_transactions(self) -> None:
        client = self.connect(2)
        for transaction in (False, True):
            key = f"order-{transaction}"
            digest = client.script_load(f"{INCREMENT} -- {transaction}")
            pipeline = client.pipeline(transaction=transaction).incr(key).evalsha(digest, 1, key, 10)
            pipeline.eval(f"{INCREMENT} -- new {transaction}", 1, key, 100).evalsha("0" * 40, 0).incr(key)
            replies = pipeline.execute(raise_on_error=False)
            self.assertIsInstance(replies.pop(3), redis.exceptions.NoScriptError)
            self.assertEqual(replies, [1, 11, 111, 112])

    def test_a_transaction_can_run_a_script_that_it_loads(self) -> None:
        digest = hashlib.sha1(b"return 'queued'").hexdigest()
        pipeline = self.connect(2).pipeline().ping().script_load("return 0").script_load("return 'queued'")
        self.assertEqual(pipeline.evalsha(digest.upper(), 0).execute()[2:], [digest, b"queued"])

    def test_a_loaded_script_runs_exactly_once_per_call_across_a_failover(self) -> None:
        self.use_default_lease()
        primary = next(node["node_id"] for node in self.state()["nodes"] if node["slots_primary"] > 0)
        digest = self.connect(primary).script_load(INCREMENT)
        survivors = [node for node in self.cluster.numbers() if node != primary]
        clients = [self.connect(node) for node in survivors for _ in range(2)]
        replies: list[int] = []
        threads = cluster.Threads()
        for client in clients:
            threads.start(lambda own: replies.extend(own.evalsha(digest, 1, "calls", 1) for _ in range(300)), client)
        cluster.wait_for("the first calls have returned", lambda: replies)
        self.cluster.kill(primary)
        try:
            threads.join()
            replies.append(clients[0].evalsha(digest, 1, "calls", 1))
        finally:
            self.cluster.restart(primary)
            self.cluster.settle()
        self.assertEqual(sorted(replies), list(range(1, 300 * len(clients) + 2)))

    def test_runaway_scripts_have_no_effect_and_change_no_map(self) -> None:
        self.use_default_lease()

        def run_away(client: redis.Redis, source: str) -> None:
            with self.assertRaisesRegex(redis.ResponseError, "the script was stopped and had no effect"):
                client.eval(f"redis.call('set', 'runaway', 1) {source}", 0)

        self.addCleanup(self.cluster.succeed, "time-limit", "10s")
        self.cluster.succeed("time-limit", "300ms")
        self.cluster.settle()
        epoch = self.state()["epoch"]
        threads = cluster.Threads()
        # Together these scripts take longer than a lease.
        for number, source in enumerate(RUNAWAYS * 2):
            threads.start(run_away, self.connect(1 + number % self.NODES), source)
        threads.join()
        self.assertIsNone(self.connect(2).get("runaway"))
        self.assertEqual(self.connect(3).eval("return 1", 0), 1)
        self.assertEqual(self.state()["epoch"], epoch)

    def test_a_token_needs_the_permission_and_keeps_its_scope(self) -> None:
        def create(name: str, *options: str) -> redis.Redis:
            token = self.cluster.succeed("--json", "tokens", "create", name, *options).json()["token"]
            cluster.wait_for("node 2 knows the token", lambda: name.encode() in self.cluster.client(2).ask(
                "GET", "/v1/tokens").body)
            return self.connect(2, token)

        plain = create("plain", "--role", "write")
        reader = create("reader", "--scripts")
        shop = create("shop", "--role", "write", "--scripts", "--prefix", "shop:")
        self.assertRaisesRegex(redis.ResponseError, "--scripts", plain.eval, "return 1", 0)
        self.assertRaisesRegex(redis.ResponseError, "--scripts", plain.script_load, "return 1")
        self.assertEqual(shop.evalsha(shop.script_load(INCREMENT), 1, "shop:stock", 3), 3)
        self.assertEqual(reader.eval("return redis.call('get', 'shop:stock')", 0), b"3")
        for refused in (lambda: reader.eval(INCREMENT, 1, "shop:stock", 1), shop.script_flush,
                        lambda: shop.eval("return redis.call('get', 'other')", 0)):
            self.assertRaises(redis.exceptions.NoPermissionError, refused)
        self.assertRegex(self.cluster.succeed("tokens", "list").output, r"\nshop +write .* yes +- +-\n")

    def test_a_script_publishes_only_if_it_commits(self) -> None:
        with self.connect(3).pubsub(ignore_subscribe_messages=True) as subscriber:
            subscriber.subscribe("news")
            subscriber.get_message(timeout=cluster.ANSWER_SECONDS)
            client = self.connect(2)
            with self.assertRaisesRegex(redis.ResponseError, "was stopped"):
                client.eval("redis.call('publish', 'news', 'lost') string.rep('x', 2^30)", 0)
            client.eval("redis.call('publish', 'news', 'sent')", 0)
            self.assertEqual(subscriber.get_message(timeout=cluster.ANSWER_SECONDS)["data"], b"sent")

    def test_a_transaction_never_calls_a_function_that_it_has_replaced(self) -> None:
        client = self.connect(1)
        client.function_load(library("queued", "return 1"), replace=True)
        self.addCleanup(client.function_delete, "queued")
        newer = library("queued", "return 2")
        with self.assertRaisesRegex(redis.ResponseError, "change the library before MULTI"):
            client.pipeline().function_load(newer, replace=True).fcall("queued", 0).execute()
        self.assertEqual(client.pipeline().fcall("queued", 0).function_load(newer, replace=True).execute()[0], 1)
        self.assertEqual(client.fcall("queued", 0), 2)

    def test_a_replaced_function_is_never_called_and_survives_a_failover(self) -> None:
        self.use_default_lease()
        self.cluster.succeed("keyspaces", "create", "parts", "--strategy", "consistent", "--replication-factor", "3")
        listed = self.cluster.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]
        databases = (0, 7, next(each["id"] for each in listed if each["name"] == "parts"))
        self.cluster.settle()
        self.addCleanup(self.cluster.succeed, "keyspaces", "delete", "parts", "--yes")
        for version in (1, 2, 3):
            self.connect(version).function_load(library("versions", f"return {version}"), replace=True)
            for database in databases:
                pipeline = self.connect(version % 3 + 1, database=database).pipeline(transaction=version == 2)
                self.assertEqual(pipeline.set("k", 1).fcall("versions", 1, "k").fcall("VERSIONS", 0).execute(),
                                 [True, version, version])
        victim = max(self.state()["nodes"], key=lambda node: node["slots_primary"])["node_id"]
        self.cluster.kill(victim)
        survivor = self.connect(victim % 3 + 1, database=7)
        cluster.wait_for("the function runs", lambda: survivor.pipeline(transaction=False).fcall(
            "versions", 0).execute(raise_on_error=False) == [3])
        self.cluster.restart(victim)
        self.cluster.settle()
        survivor.flushall()
        self.assertEqual(survivor.fcall("versions", 0), 3)
        survivor.function_delete("versions")
        self.assertRaisesRegex(redis.ResponseError, "Function not found", survivor.fcall, "versions", 0)

    def test_a_backup_restores_the_functions(self) -> None:
        client = self.connect(1)
        self.addCleanup(client.function_flush)
        for name in ("kept", "dropped"):
            client.function_load(library(name, "return redis.call('get', keys[1])"))
        client.function_delete("dropped")
        client.flushdb()
        client.set("greeting", "hello")
        other = self.new_cluster(1, "--redis-port", ports.redis_block())
        with tempfile.TemporaryDirectory() as folder:
            self.cluster.succeed("backup", f"{folder}/saved")
            other.succeed("restore", f"{folder}/saved")
        with redis.Redis(port=other.described[0]["redis_port"], password=other.token) as restored:
            self.assertEqual(restored.function_list(withcode=True), client.function_list(withcode=True))
            self.assertEqual(restored.fcall("kept", 1, "greeting"), b"hello")
            self.assertEqual(restored.keys(), [b"greeting"])
