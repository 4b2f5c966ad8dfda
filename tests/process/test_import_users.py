"""`brusio import` takes over the users of a Redis server or of its files."""

import hashlib
import os
import pathlib
import tempfile
from typing import Any

import redis  # type: ignore[import]

import cluster
import ports
import redis_servers

USERS = {"all": "~* &* +@all", "reader": "~* +@read +@connection", "safe": "~* &* +@all -@dangerous +info",
         "Shop@eu": "~shop:* &orders &news.* +@all -@admin -keys -flushall -flushdb",
         "logs": "%R~shop:* +@all -@dangerous",
         "relay": "&* +@all -@dangerous", "hashes": "~* +@hash +@scripting -hdel +client|id"}
PROBES = ("PING", "SELECT 0", "GET shop:a", "GET other", "SET shop:a 1", "SET other 1", "HSET shop:h a 1",
          "HDEL shop:h a", "KEYS *", "INFO server", "CLIENT ID", "CLIENT SETNAME a", "PUBLISH orders 1",
          "PUBLISH news.eu 1", "PUBLISH shop:a 1", "EVAL return(1) 0", "EVAL redis.call('get','other') 0",
          "EVAL redis.call('set','shop:a',1) 0", "EVAL redis.call('publish','other',1) 0", "WATCH other", "UNWATCH",
          "SLOWLOG LEN", "ACL USERS", "FLUSHDB")


def is_allowed(client: Any, probe: str) -> bool:
    try:
        client.execute_command(*probe.split())
    except redis.ResponseError:
        return False
    return True


class ImportUsers(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = self.new_cluster(1, "--durability", "interval", "--redis-port", ports.redis_block())
        self.port = self.nodes.described[0]["redis_port"]
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start_source(self, *options: str, **users: str) -> None:
        self.source_port = redis_servers.start(self, str(self.scratch), *options).port
        self.url = f"redis://127.0.0.1:{self.source_port}"
        self.source = self.enterContext(redis.Redis(port=self.source_port, single_connection_client=True))
        self.source.set("key", 1)
        for name, rules in users.items():
            self.set_user(name, f"on >secret {rules}")

    def set_user(self, name: str, rules: str) -> None:
        self.source.execute_command("ACL", "SETUSER", name, *rules.split())

    def connect(self, name: str | None, password: str = "secret", port: int = 0) -> Any:
        return self.enterContext(redis.Redis(port=port or self.port, username=name, password=password,
                                             socket_timeout=cluster.ANSWER_SECONDS))

    def tokens(self) -> list[str]:
        return sorted(token["name"] for token in self.nodes.client(1).ask("GET", "/v1/tokens").json()["tokens"])

    def warnings(self, status: int, *words: str, **options: Any) -> list[tuple[str, str]]:
        ran = self.nodes.command("--json", "import", *words, **options)
        self.assertEqual(ran.status, status, ran)
        return [(each["code"], each.get("user", "")) for each in ran.json()["warnings"] if "user" in each["code"]]

    def test_each_user_may_do_what_redis_allows(self) -> None:
        self.start_source(**USERS)
        self.assertIn("user 'reader' -> role read", self.nodes.succeed("import", self.url, "--dry-run").output)
        self.assertEqual(self.tokens(), [])
        self.assertEqual(self.warnings(0, self.url), [])
        self.assertEqual(self.warnings(0, self.url, "--compare"), [])
        for name in USERS:
            with self.subTest(user=name):
                old, new = self.connect(name, port=self.source_port), self.connect(name)
                self.assertEqual([probe for probe in PROBES if is_allowed(new, probe)],
                                 [probe for probe in PROBES if is_allowed(old, probe)])

    def test_a_rule_that_no_token_can_express_stops_the_import(self) -> None:
        self.start_source(plain="~* +@all", two="~app:a* ~app:b* +@all", globs="~* &a?b +@all", **{"a/b": "~* +@all"})
        self.set_user("former", "off >secret ~a ~b +@all")
        expected = [("user", "a/b (an unsupported name)"), ("user_rule", "globs &a?b"),
                    ("user_keys", "two ~app:a* ~app:b*")]
        self.assertEqual(self.warnings(4, self.url), expected)
        self.assertIn("[user_keys]",
                      self.nodes.command("import", self.url, "--follow", "--ignore", "user,user_rule").errors)
        self.assertEqual((self.tokens(), self.nodes.client(1).get("key").status), ([], 404))
        self.assertEqual(self.warnings(0, self.url, "--ignore", "user,user_rule,user_keys"), expected)
        self.assertEqual(self.tokens(), ["globs", "plain", "two"])
        self.assertEqual([is_allowed(self.connect("two"), f"GET {key}") for key in ("app:c", "other")], [True, False])

    def test_only_replace_changes_the_tokens_of_a_rehearsal(self) -> None:
        self.start_source(shop="~* +@all", former="~* +@all", deleted="~* +@all")
        self.warnings(0, self.url)
        self.set_user("shop", "resetpass >newer")
        self.set_user("former", "off")
        self.source.execute_command("ACL DELUSER deleted")
        changes = [("user", "former"), ("user", "shop"), ("extra_user", "deleted")]
        self.assertEqual(self.warnings(4, self.url, "--compare"), changes)
        self.assertEqual(self.warnings(4, self.url), changes)
        self.assertEqual(self.warnings(0, self.url, "--users", "--replace"), changes[2:])
        self.assertEqual(self.tokens(), ["deleted", "shop"])
        self.assertTrue(self.connect("shop", "newer").ping())
        self.nodes.succeed("tokens", "create", "random")
        self.set_user("random", "on >secret")
        self.assertIn(("user", "random"), self.warnings(4, self.url, "--replace"))

    def test_the_default_user_keeps_its_password(self) -> None:
        self.start_source()
        self.source.config_set("requirepass", "secret")
        self.warnings(0, self.url.replace("//", "//:secret@"))
        self.assertEqual(self.connect(None).get("key"), b"1")

    def test_users_that_cannot_be_imported_are_named(self) -> None:
        self.start_source(shop="~* +@all", mover="~* +@all -acl")
        self.assertEqual(self.warnings(0, f"{self.url}/0"), [("omitted_user", "mover"), ("omitted_user", "shop")])
        self.assertEqual(self.warnings(0, self.url.replace("//", "//mover:secret@")), [("unknown_users", "")])
        writer = self.nodes.succeed("tokens", "create", "writer", "--role", "write").output.strip()
        self.assertEqual(self.warnings(4, self.url, "--token", writer), [("user", "mover"), ("user", "shop")])
        self.assertEqual(self.tokens(), ["writer"])

    def test_more_databases_than_clients_can_select_are_reported(self) -> None:
        self.start_source("--databases", "64")
        self.assertIn('setting "databases 64"', self.nodes.succeed("import", self.url).errors)

    def test_an_acl_file_and_a_configuration_file(self) -> None:
        digest = hashlib.sha256(b"hashed").hexdigest()
        users = self.scratch / "users.acl"
        users.write_text(f"user shop on #{digest} >it's ~shop:* +@all\nuser probe on nopass +ping\n")
        self.assertIn("imported 2 users", self.nodes.succeed("import", str(users)).output)
        for name, password in (("shop", "hashed"), ("shop", "it's"), ("probe", "any")):
            self.assertTrue(self.connect(name, password).ping())
        settings = self.scratch / "settings"
        settings.write_text(f'port 1\nrequirepass "two words"\naclfile {users}\n')
        self.assertEqual(self.warnings(0, str(settings), "--users"), [])
        self.assertTrue(self.connect(None, "two words").set("a", 1))
        self.assertIn("no line that starts", self.nodes.command("import", os.devnull, "--users").errors)
