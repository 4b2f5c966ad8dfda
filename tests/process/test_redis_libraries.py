"""What Java, .NET and Go libraries rely on: shared connections, pub/sub in scripts, NOLOOP and channel scopes."""

import json
import re
import tempfile
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import doc_pages
import ports
import redis_servers
from differential.connection import Connection

OK, QUEUED = b"+OK", b"+QUEUED"
# A transaction covers one keyspace. Redis refuses MONITOR too, but only at EXEC.
NOT_IN_MULTI = {"flushall", "monitor"}
# A script runs on the primary of one keyspace, and has no connection.
NOT_IN_SCRIPTS = {"flushall", "command", "lastsave", "asking", "readonly", "readwrite"}
# WAITAOF is missing in Redis 7.0, and later releases differ in whether scripts may call it.
NOT_TRIED = {"quit", "reset", "exec", "waitaof"}


def run(connection: Connection, commands: str) -> typing.Any:
    """Sends commands that are separated by semicolons as one pipeline, and returns the last reply."""
    return connection.pipeline([command.encode().split() for command in commands.split(";")])[-1]


def call(*words: str) -> str:
    return "EVAL return(redis.call(unpack(ARGV))) 0 " + " ".join(words)


class LibrariesTest(cluster.ClusterTest):
    NODES = 3
    ARGUMENTS = ("--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int, commands: str = "PING", token: str = "") -> Connection:
        connection = Connection(self.cluster.described[node - 1]["redis_port"], token or self.cluster.token, 3)
        self.addCleanup(connection.close)
        run(connection, commands)
        return connection

    def create_token(self, name: str, *options: str) -> str:
        token = self.cluster.succeed("--json", "tokens", "create", name, "--role", "write", *options).json()["token"]
        for node in self.cluster.numbers():
            client = cluster.Client(self.cluster.http_port(node), token)
            self.addCleanup(client.close)
            cluster.wait_for("the node knows the token", lambda: client.ask("GET", "/v1/nodes").status != 401)
        return str(token)

    def test_pipelined_transactions_share_requests(self) -> None:
        requests = 'brusio_requests_total{kind="run",outcome="ok"}'
        block = [[b"MULTI"], [b"INCR", b"shared"], [b"EXPIRE", b"shared", b"600"], [b"EXEC"]]
        before = self.cluster.client(2).metrics()[requests]
        replies = self.connect(2).pipeline(block * 500)
        self.assertEqual(replies, [x for i in range(1, 501) for x in (OK, QUEUED, QUEUED, [b"*", b":%d" % i, b":1"])])
        self.assertLess(self.cluster.client(2).metrics()[requests] - before, 30)

    def test_a_transaction_that_fails_does_not_affect_its_neighbors(self) -> None:
        good = "MULTI;INCR near;EXEC"
        for bad in "MULTI;INCR near;GET;EXEC", "MULTI;INCR near;DISCARD", "WATCH w;INCR w;MULTI;INCR near;EXEC":
            self.assertEqual(run(self.connect(2), f"DEL near;{good};{bad};{good}"), [b"*", b":2"])

    def test_a_transaction_selects_only_its_own_database(self) -> None:
        self.assertEqual(run(self.connect(2), f"MULTI;{call('SELECT 0')};SELECT 0;SET t 1;EXEC"), [b"*", OK, OK, OK])
        self.assertIn(b"EXECABORT", run(self.connect(2), "MULTI;SELECT 1;SET t 1;EXEC"))
        for node in 1, 2:
            self.assertEqual(run(self.connect(node), "SELECT 3;SET only 1;MULTI;RANDOMKEY;SCAN 0;EXEC"),
                             [b"*", b"$only", [b"*", b"$0", [b"*", b"$only"]]])

    def test_scripts_and_transactions_have_the_commands_that_redis_allows(self) -> None:
        server = redis_servers.start(self, self.enterContext(tempfile.TemporaryDirectory()))
        reference = self.enterContext(redis.Redis(port=server.port))
        ours = {name[1:].decode() for name in run(self.connect(1), "COMMAND LIST")[1:]}
        not_in_multi, not_in_scripts = set(), set()
        for name, entry in reference.command().items():
            if name not in ours or (entry["subcommands"] and entry["arity"] < -1) or name in NOT_TRIED:
                continue
            command = name + " 0" * (abs(entry["arity"]) - 1)
            connection = self.connect(2)
            if "noscript" not in entry["flags"] and re.search(
                    "Unknown Redis command|not allowed from script", str(run(connection, call(command)))):
                not_in_scripts.add(name)
            if "no_multi" not in entry["flags"] and b"within a transaction" in run(connection, "MULTI;" + command):
                not_in_multi.add(name)
        self.assertEqual((not_in_multi, not_in_scripts), (NOT_IN_MULTI, NOT_IN_SCRIPTS))

    def test_a_script_counts_the_subscribers_of_all_nodes(self) -> None:
        def await_count(command: str, count: int) -> None:
            cluster.wait_for(f"{command} returns {count}", lambda: run(publisher, call(command)) == b":%d" % count)

        publisher = self.connect(2)
        self.connect(2, "PSUBSCRIBE go*")
        sharded, plain = self.connect(3, "SSUBSCRIBE gone"), self.connect(3, "SUBSCRIBE gone")
        await_count("SPUBLISH gone x", 1)
        self.assertEqual(sharded.read(), [b">", b"$smessage", b"$gone", b"$x"])
        await_count("PUBLISH gone x", 2)
        self.assertEqual(run(publisher, call("PUBSUB NUMSUB gone")), [b"*", b"$gone", b":1"])
        plain.close()
        await_count("PUBLISH gone x", 1)

    def test_a_script_lists_the_subscriptions_that_its_token_may_see(self) -> None:
        def await_reply(command: str, expected: object) -> None:
            cluster.wait_for(f"{command} returns {expected!r}", lambda: run(app, call(command)) == expected)

        app = self.connect(2, token=self.create_token("lister", "--prefix", "seen:", "--scripts"))
        self.addCleanup(self.cluster.succeed, "tokens", "revoke", "lister")
        for node in 1, 3:
            self.connect(node, "SUBSCRIBE hidden;PSUBSCRIBE se*;PSUBSCRIBE seen:?;SUBSCRIBE seen:b")
        self.connect(1, "SSUBSCRIBE seen:shard")
        leaving = self.connect(2, "SUBSCRIBE seen:a")
        await_reply("PUBSUB CHANNELS", [b"*", b"$seen:a", b"$seen:b"])
        await_reply("PUBSUB CHANNELS *b", [b"*", b"$seen:b"])
        await_reply("PUBSUB SHARDCHANNELS", [b"*", b"$seen:shard"])
        await_reply("PUBSUB NUMPAT", b":1")
        self.assertEqual(run(self.connect(2), call("PUBSUB CHANNELS hid*")), [b"*", b"$hidden"])
        leaving.close()
        await_reply("PUBSUB CHANNELS", [b"*", b"$seen:b"])

    def test_a_restarted_node_learns_the_counts_again(self) -> None:
        count = "EVAL_RO return(redis.call('pubsub','numsub','kept')[2]) 0"
        self.connect(1, "SUBSCRIBE kept")
        self.connect(3, "SUBSCRIBE kept")
        cluster.wait_for("both are counted", lambda: run(self.connect(2), count) == b":2")
        self.cluster.kill(3)
        self.cluster.restart(3)
        self.cluster.settle()
        for node in 2, 3:
            connection = self.connect(node)
            cluster.wait_for("one is counted", lambda: run(connection, count) == b":1")

    def test_noloop_reports_only_the_writes_of_others(self) -> None:
        for node, mode in (1, ""), (2, ""), (2, "BCAST PREFIX lock"):
            holder = self.connect(node, f"GET lock;CLIENT TRACKING ON NOLOOP {mode};MGET lock lock2")
            self.assertEqual(run(holder, f"SET lock me;{call('PEXPIRE lock 60000')};GET lock"), b"$me")
            for key in "lock2", "lock":
                self.connect(3, f"SET {key} other")
                self.assertEqual(holder.read(), [b">", b"$invalidate", [b"*", b"$" + key.encode()]])

    def test_the_undeclared_keys_of_a_script_are_tracked(self) -> None:
        reader = self.connect(2, f"CLIENT TRACKING ON;{call('GET undeclared')}")
        self.connect(3, "SET undeclared 1")
        self.assertEqual(reader.read(), [b">", b"$invalidate", [b"*", b"$undeclared"]])

    def test_a_token_for_one_database_uses_its_channels_and_sees_its_own_keys(self) -> None:
        self.connect(1, "SELECT 1;SET a 1")
        token = self.create_token("app", "--keyspace", "db1", "--scripts", "--pubsub", "task-*,jobs")
        listener, app = self.connect(2, "PSUBSCRIBE task-*", token), self.connect(3, "SELECT 1", token)
        self.assertEqual(run(app, "PUBLISH task-1 done"), b":1")
        self.assertEqual(listener.read()[-1], b"$done")
        self.assertEqual(run(app, "PUBLISH jobs x"), b":0")
        for command in "SUBSCRIBE jobs2", "PSUBSCRIBE jobs*", "PSUBSCRIBE *", "PUBLISH __keyevent@1__:set a":
            self.assertIn(b"NOPERM", run(app, command))
        self.connect(1, "SUBSCRIBE private")
        self.assertEqual(run(app, call("PUBLISH private x")), b":0")
        events = self.connect(2, "PSUBSCRIBE __keyevent@*", token)
        self.connect(1, "SET foreign 1;PUBLISH __keyevent@1__:set forged;SELECT 1;SET own 1")
        self.assertEqual(events.read()[-1], b"$own")
        listed = self.cluster.succeed("--json", "tokens", "list").json()["tokens"]
        self.assertEqual([entry["pubsub"] for entry in listed], ["task-*,jobs"])
        for channels in "", "a*b", "a,,b", "x" * 129:
            self.expect(self.cluster.client(1).post(
                "/v1/tokens", {"name": "bad", "role": "read", "prefix": "p", "pubsub": channels}), 400)

    def test_the_dashboard_sees_redis_commands(self) -> None:
        before = self.cluster.client(3).metrics()
        self.connect(3, "HSET h f 1;HGET h f;GET missing;INCR h;MULTI;SET a 1;SET b 1;EXEC;BLPOP empty 0.01")
        self.connect(3).send([[b"BLPOP", b"empty", b"0"]])
        cluster.wait_for("the client blocks",
                         lambda: self.cluster.client(3).metrics()["brusio_redis_blocked_clients"] == 1)
        grown = {name: value - before.get(name, 0) for name, value in self.cluster.client(3).metrics().items()}
        for kind, outcome, count in ("write", "ok", 3), ("write", "error", 1), ("read", "ok", 2):
            self.assertEqual(grown[f'brusio_client_operations_total{{class="{kind}",outcome="{outcome}"}}'], count)
        panels = json.dumps(json.loads(doc_pages.read("packaging/grafana.json"))["panels"])
        plotted = set(re.findall(r"brusio_(?:client|redis)_\w+", panels))
        self.assertEqual(len(plotted), 7)
        self.assertLessEqual(plotted, {name.partition("{")[0] for name, change in grown.items() if change != 0})


if __name__ == "__main__":
    unittest.main()
