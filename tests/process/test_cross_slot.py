"""Sharding needs a confirmation if recent commands had keys in several slots."""

from typing import Any

import redis  # type: ignore[import]

import cluster
import ports

SHARD = ("keyspaces", "change", "default", "--strategy", "consistent")


class CrossSlot(cluster.ClusterTest):
    def start(self, count: int) -> None:
        self.nodes = self.new_cluster(count, "--durability", "interval", "--redis-port", ports.redis_block())

    def connect(self, node: int, database: int = 0) -> Any:
        return self.enterContext(redis.Redis(port=self.nodes.described[node - 1]["redis_port"], db=database,
                                             password=self.nodes.token, socket_timeout=cluster.ANSWER_SECONDS))

    def counted(self, keyspace: str = "default") -> object:
        answer = self.nodes.client(1).ask("GET", f"/v1/cluster/cross-slot?keyspace={keyspace}")
        return self.expect(answer, 200).json()["commands"]

    def test_commands_that_keep_working_need_no_confirmation(self) -> None:
        self.start(1)
        client = self.connect(1)

        def run_application() -> None:
            client.mset({"{a}1": 1, "{a}2": 2})
            client.pipeline().set("{b}1", 1).get("{b}2").execute()
            client.pipeline(transaction=False).set("a", 1).set("b", 1).mget("a", "b").execute()
            for command in ("EXISTS", "TOUCH", "LCS", "UNLINK", "DEL"):
                client.execute_command(command, "a", "b")
        run_application()
        self.connect(1, 3).mset({"a": 1, "b": 2})
        self.assertEqual((self.counted(), self.counted("db3")), ({}, {"mset": 1}))
        self.nodes.succeed(*SHARD)
        run_application()

    def test_the_commands_of_all_nodes_are_named_and_need_a_confirmation(self) -> None:
        self.start(3)
        for node in self.nodes.numbers():
            self.connect(node).mset({"a": 1, "b": 2})
        client = self.connect(2)
        client.eval("return 1", 2, "a", "b")
        client.pipeline().incr("a").incr("b").execute()
        with client.pipeline() as watcher:
            watcher.watch("a")
            watcher.multi()
            watcher.incr("b").execute()
        client.sinter("x", "y")
        self.assertEqual(self.counted(), {"mset": 3, "eval": 1, "exec": 2, "sinter": 1})
        for words in (SHARD, ("keyspaces", "change", "default", "--primaries", "spread")):
            refused = self.nodes.command(*words)
            self.assertEqual(refused.status, 2, refused)
            self.assertRegex(refused.errors, r"CROSSSLOT: mset \(3\).*--yes")
        self.assertTrue(client.mset({"a": 1, "b": 2}))
        self.assertIn("mset (4)", self.nodes.succeed(*SHARD, "--yes").errors)
        self.nodes.succeed(*SHARD, "--replication-factor", "2")

    def test_the_strategy_route_and_command_proceed_and_report_the_count(self) -> None:
        self.start(1)
        self.connect(1).mset({"a": 1, "b": 2})
        answer = self.expect(self.nodes.client(1).post("/set_replication_strategy", {"strategy": "consistent"}),
                             200).json()
        self.assertEqual(answer["cross_slot"], {"calls": 1, "commands": {"mset": 1}, "missing": []})
        self.assertRegex(self.nodes.succeed("strategy", "consistent").output, "CROSSSLOT; the last day had 1\n")
