"""Password tokens, which stand for the users of Redis, and their description by ACL."""

import hashlib
import os
import pathlib
from typing import Any

import redis  # type: ignore[import]

import cluster
import ports

NoPermission = redis.exceptions.NoPermissionError


def hash_of(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


class PasswordTokens(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = self.new_cluster(1, "--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, name: str | None, password: str, nodes: cluster.Cluster | None = None) -> Any:
        port = (nodes or self.nodes).described[0]["redis_port"]
        client = self.enterContext(redis.Redis(port=port, username=name, password=password, decode_responses=True,
                                               socket_timeout=cluster.ANSWER_SECONDS))
        client.response_callbacks.clear()
        return client

    def create(self, name: str, password: str = "pw", role: str = "write", **fields: object) -> None:
        body = {"name": name, "role": role, "password": True, "sha256": hash_of(password), **fields}
        self.expect(self.nodes.client(1).post("/v1/tokens", body), 201)

    def expect_refused(self, name: str | None, password: str, message: str = "invalid username-password") -> None:
        self.assertRaisesRegex(redis.RedisError, message, self.connect(name, password).ping)

    def test_a_chosen_password_is_valid_only_with_its_name_on_the_redis_port(self) -> None:
        path = pathlib.Path(self.nodes.scratch, "password")
        path.write_text("short\n")
        for name in ("Shop@eu", "billing"):
            ran = self.nodes.succeed("tokens", "create", name, "--role", "write", "--password-file", str(path))
            self.assertNotIn("short", ran.output + ran.errors)
            self.assertEqual(self.connect(name, "short").execute_command("ACL WHOAMI"), name)
        self.expect_refused(None, "short")
        self.expect_refused("billing", "other")
        self.expect_refused("billing", self.nodes.token)
        http = cluster.Client(self.nodes.http_port(1), "short")
        self.addCleanup(http.close)
        self.expect_error(http.get("key"), 401)
        self.assertNotEqual(self.nodes.command("tokens", "create", "billing", "--password-file", str(path)).status, 0)
        self.nodes.succeed("tokens", "create", "default", "--password-file", str(path))
        self.assertRaises(NoPermission, self.connect(None, "short").set, "a", 1)
        self.assertEqual(self.connect(None, self.nodes.token).set("a", 1), "OK")
        self.nodes.succeed("tokens", "revoke", "Shop@eu")
        self.expect_refused("Shop@eu", "short")

    def test_guesses_block_even_the_right_password(self) -> None:
        self.create("shop")
        random = self.nodes.succeed("tokens", "create", "random").output.strip()
        for guess in range(30):
            self.expect_refused("shop", str(guess), "invalid username-password|too many failed logins")
        self.expect_refused("shop", "pw", "too many failed logins")
        self.assertEqual(self.connect("random", random).ping(), "PONG")

    def test_command_rules_apply_to_commands_transactions_and_scripts(self) -> None:
        self.create("app", scripts=True, commands="+@all -@dangerous -del")
        client = self.connect("app", "pw")
        self.assertEqual(client.eval("return redis.call('set', 'a', 1)", 0), "OK")
        for command in ("KEYS *", "INFO", "FLUSHALL", "DEL a", "CONFIG GET save"):
            self.assertRaises(NoPermission, client.execute_command, command)
        self.assertRaises(NoPermission, client.pipeline().set("a", 2).delete("a").execute)
        self.assertRaises(NoPermission, client.pipeline(transaction=False).get("a").delete("a").execute)
        for script in ("redis.call('del', 'a')", "redis.call('info')"):
            self.assertRaisesRegex(redis.ResponseError, "no permissions", client.eval, script, 0)
        self.assertIsNone(client.eval("return redis.acl_check_cmd('del', 'a')", 0))
        self.assertEqual(client.get("a"), "1")
        self.expect_error(self.nodes.client(1).post("/v1/tokens", {"name": "a", "role": "read", "commands": "+get"}),
                          400)

    def test_a_pattern_outside_the_prefix_matches_no_key(self) -> None:
        self.create("shop", prefix="shop:")
        self.connect(None, self.nodes.token).mset({"shop:1": 1, "other:1": 1})
        client = self.connect("shop", "pw")
        self.assertEqual((client.keys("other:*"), client.scan(0, "other:1", 1000)[1]), ([], []))
        self.assertEqual(client.keys("s*"), ["shop:1"])

    def test_only_the_listed_channels_are_allowed(self) -> None:
        self.create("app", prefix="app:", scripts=True, only_pubsub=True, pubsub="news")
        self.create("admin", role="admin", only_pubsub=True)
        client = self.connect("app", "pw")
        self.assertEqual(client.publish("news", 1), 0)
        for command in ("PUBLISH app:news 1", "SUBSCRIBE app:news", "PSUBSCRIBE __keyspace@0__:*"):
            self.assertRaises(NoPermission, client.execute_command, command)
        self.assertRaises(redis.ResponseError, client.eval, "redis.call('publish', 'app:news', 1)", 0)
        self.assertRaises(NoPermission, self.connect("admin", "pw").publish, "news", 1)

    def test_acl_describes_all_tokens_to_an_administrator(self) -> None:
        self.create("shop", prefix="shop:", scripts=True, commands="+@all -@dangerous", only_pubsub=True, pubsub="a,b*",
                    more_sha256=[hash_of("next")])
        token = self.nodes.succeed("tokens", "create", "cache", "--keyspace", "db3", "--scripts").output.strip()
        root = self.connect(None, self.nodes.token)
        self.assertEqual(root.execute_command("ACL USERS"), ["cache", "default", "shop"])
        cache, default, shop = root.execute_command("ACL LIST")
        self.assertRegex(cache, rf"^user cache on #{hash_of(token)} ~\* resetchannels db=3 \+@all .*-@write")
        self.assertEqual(default, "user default on ~* &* +@all")
        self.assertEqual(shop, f"user shop on #{hash_of('pw')} #{hash_of('next')} ~shop:* resetchannels &a &b* "
                               "+@all -@dangerous")
        self.assertEqual(root.execute_command("ACL GETUSER", "shop"),
                         ["flags", ["on"], "passwords", [hash_of("pw"), hash_of("next")], "commands",
                          "+@all -@dangerous", "keys", "~shop:*", "channels", "&a &b*", "selectors", []])
        self.assertIsNone(root.execute_command("ACL GETUSER", "nobody"))
        self.assertRaises(NoPermission, self.connect("cache", token).execute_command, "ACL LIST")
        self.assertRaisesRegex(redis.ResponseError, "unknown subcommand", root.execute_command, "ACL SETUSER a")

    def test_a_backup_keeps_the_passwords_and_rules(self) -> None:
        self.create("shop", commands="+@read +ping", only_pubsub=True, more_sha256=[hash_of("next")])
        self.create("probe", role="read", commands="+ping", nopass=True)
        restored = self.new_cluster(1, "--redis-port", ports.redis_block())
        path = os.path.join(self.nodes.scratch, "backup")
        self.nodes.succeed("backup", path)
        restored.succeed("restore", path)
        self.assertEqual(*(self.connect(None, nodes.token, nodes).execute_command("ACL LIST")
                           for nodes in (self.nodes, restored)))
        self.assertEqual(self.connect("shop", "next", restored).ping(), "PONG")
        self.assertEqual(self.connect("probe", "anything", restored).ping(), "PONG")
