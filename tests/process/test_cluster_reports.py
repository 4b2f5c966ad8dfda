"""GET /v1/cluster/history, /commands and /clients, which collect a report from every member."""

import os
import signal
import unittest
from typing import Any

import cluster
import test_redis

TOPICS = ("history", "commands", "clients")


class ClusterReports(test_redis.RedisTest):
    def reports(self, topic: str, client: cluster.Client | None = None) -> Any:
        return self.expect((client or self.cluster.client(1)).ask("GET", f"/v1/cluster/{topic}"), 200).json()

    def test_a_silent_node_is_named(self) -> None:
        def has_reports(ids: list[int], missing: list[int]) -> bool:
            return all(([node["node_id"] for node in answer["nodes"]], answer["missing"]) == (ids, missing)
                       for answer in map(self.reports, TOPICS))
        os.kill(self.cluster.pid(3), signal.SIGSTOP)
        try:
            cluster.wait_for("the reports of two nodes", lambda: has_reports([1, 2], [3]))
        finally:
            os.kill(self.cluster.pid(3), signal.SIGCONT)
        cluster.wait_for("the reports of all nodes", lambda: has_reports([1, 2, 3], []))

    def test_unrecorded_calls_leave_only_their_writes_in_the_slow_log(self) -> None:
        client = self.new_client(2)
        client.config_set("slowlog-log-slower-than", 0)
        self.addCleanup(client.config_set, "slowlog-log-slower-than", 10000)
        hidden = b"SADD hidden a\nSCARD hidden\nHLEN hidden\nMULTI\nSPOP hidden\nEXEC\nEVAL 'return 1' 0\nTIME"
        self.expect(self.cluster.client(2).ask("POST", "/v1/call/default?record=false", hidden), 200)
        self.expect(self.cluster.client(2).ask("POST", "/v1/call/default", b'STRLEN "\\xff"'), 200)
        self.expect_error(self.cluster.client(2).ask("POST", "/v1/call/default?record=no", b"PING"), 400)
        report = next(node for node in self.reports("commands")["nodes"] if node["node_id"] == 2)
        self.assertEqual(report["slow_log"][0]["words"], [{"word": "STRLEN"}, {"word_base64": "/w=="}])
        sent = {"sadd", "scard", "hlen", "multi", "exec", "eval", "time", "strlen"}
        self.assertEqual({total["name"] for total in report["commands"]} & sent, {"strlen"})
        self.assertEqual({entry["words"][0]["word"].lower() for entry in report["slow_log"]} & sent,
                         {"sadd", "exec", "eval", "strlen"})

    def test_a_scoped_token_sees_only_its_own_clients(self) -> None:
        token = self.cluster.succeed("tokens", "create", "shop", "--prefix", "shop:", "--json").json()["token"]
        reader = cluster.Client(self.cluster.http_port(1), token)
        self.addCleanup(reader.close)
        self.new_client(2).client_setname("private")
        self.assertIn("name=private", str(self.reports("clients")))
        self.assertNotIn("name=private", str(self.reports("clients", reader)))
        self.expect_error(reader.ask("GET", "/v1/cluster/commands"), 403)


if __name__ == "__main__":
    unittest.main()
