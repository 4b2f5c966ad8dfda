"""Redis commands through POST /v1/call and `brusio call`, on nodes without a Redis port."""

import json
import unittest
from typing import Any

import cluster

PATH = "/v1/call/default"


class Call(cluster.ClusterTest):
    NODES = 2

    def call(self, body: str, client: cluster.Client | None = None, path: str = PATH) -> Any:
        answer = (client or self.cluster.client(2)).ask("POST", path, body.encode())
        self.expect(answer, 200)
        return answer.json()["replies"]

    def test_each_format_carries_any_bytes(self) -> None:
        commands = [["RPUSH", "list", "caffè", 7, {"base64": "AP8="}], ["LRANGE", "list", 0, -1], ["GET", "absent"]]
        self.assertEqual(self.call(json.dumps({"commands": commands})), [3, ["caffè", "7", {"base64": "AP8="}], None])
        self.assertEqual(self.call('LPOS list "\\x00\\xff"\n\nMULTI\nLLEN list\nEXEC'), [2, "OK", "QUEUED", [3]])
        answer = self.cluster.client(1).ask("POST", PATH, b"*2\r\n$4\r\nRPOP\r\n$4\r\nlist\r\n")
        self.assertEqual(answer.body, b"$2\r\n\0\xff\r\n")
        self.assertEqual(self.call("HELLO 3\nZADD z 1.5 a\nZSCORE z a\nHSET h a b\nHGETALL h")[2::2],
                         ["1.5", ["a", "b"]])

    def test_a_long_pipeline_keeps_its_order(self) -> None:
        self.assertEqual(self.call("INCR counter\n" * 3000), list(range(1, 3001)))

    def test_a_malformed_request_runs_nothing(self) -> None:
        for body in ("", 'SET bad 1\nGET "open', "SET bad 1\n*2\r\n$3\r\nGET\r\n", "SET bad 1\n" * 10001,
                     '{"commands": [["SET", "bad", 1], []]}', '{"commands": [["SET", "bad", 1.5]]}', '{"x": 1}'):
            self.expect_error(self.cluster.client(1).ask("POST", PATH, body.encode()), 400, body[:40])
        self.expect_error(self.cluster.client(1).ask("POST", "/v1/call/absent", b"PING"), 404)
        self.expect_error(self.cluster.client(1).ask("POST", PATH, b"INCR bad", Idempotency_Key="once"), 400)
        self.assertEqual(self.call("EXISTS bad"), [0])

    def test_no_command_outlives_the_request(self) -> None:
        self.assertEqual(self.call("BLPOP none 0\nXREAD BLOCK 0 STREAMS none $\nPUBLISH news x\nPING"),
                         [None, None, 0, "PONG"])
        for reply in self.call("SUBSCRIBE news\nMONITOR\nQUIT\nRESET\nAUTH x\nCLIENT REPLY OFF"):
            self.assertIn("not available over HTTP", reply["error"])
        self.assertIn("connected_clients:1\r\n", self.call("INFO clients")[0])

    def test_the_token_limits_each_command(self) -> None:
        made = self.cluster.succeed("tokens", "create", "reader", "--prefix", "mine:", "--json").json()
        reader = cluster.Client(self.cluster.http_port(1), made["token"])
        self.addCleanup(reader.close)
        self.call("MSET mine:a 1 other 2")
        self.assertEqual(self.call("GET mine:a\nKEYS *\nACL WHOAMI", reader), ["1", ["mine:a"], "reader"])
        for reply in self.call("GET other\nSET mine:a 2\nEVAL_RO 'return 1' 0\nCONFIG RESETSTAT", reader):
            self.assertRegex(reply["error"], "^NOPERM")

    def test_the_command_line(self) -> None:
        self.cluster.succeed("keyspaces", "create", "shop")
        call = ("call", "--keyspace", "shop")
        self.assertEqual(self.cluster.succeed(*call, "ZADD", "ranks", "-inf", "a", "-2", "b").output, "2\n")
        self.assertEqual(self.cluster.succeed(*call, "ZRANGE", "ranks", "0", "-1").output, "a\nb\n")
        self.assertEqual(self.cluster.succeed("call", "EXISTS", "ranks", "--json").json()["reply"], 0)
        for options in ((), ("--json",)):
            failed = self.cluster.command(*call, "GET", "ranks", *options)
            self.assertEqual(failed.status, 1)
            self.assertIn("WRONGTYPE", repr(failed))


if __name__ == "__main__":
    unittest.main()
