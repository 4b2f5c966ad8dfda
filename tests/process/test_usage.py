"""`brusio usage` and GET /v1/usage: which keys take the space of a keyspace."""

import json
import os
import signal
import subprocess
import unittest
from typing import Any

import cluster
import test_redis

SESSIONS = 2500


def catches_interrupts(pid: int) -> bool:
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        mask = next(line.split()[1] for line in status if line.startswith("SigCgt:"))
    return int(mask, 16) & 1 << (signal.SIGINT - 1) != 0


class Usage(test_redis.RedisTest):
    NODES = 2

    def setUp(self) -> None:
        self.redis = self.new_client(2)
        writes = self.redis.pipeline(transaction=False).flushdb()
        for number in range(SESSIONS):
            writes.set(f"session:{number:04}", "x" * 8, ex=9000)
        writes.rpush("shop:orders/open", "x" * 90000).hset("shop:[a]:1", "f", "v").set("shop:a:1", "v")
        writes.set(b"\xff\0:binary", "v").set("plain", "v").execute()

    def usage(self, *options: str) -> Any:
        return self.cluster.succeed("usage", "--json", *options).json()

    def test_the_sums_are_those_of_memory_usage(self) -> None:
        sizes = {key: self.redis.memory_usage(key) for key in self.redis.scan_iter(count=1000)}
        report = self.usage()
        self.assertTrue(report["complete"])
        self.assertEqual(report["total"], {
            "keys": len(sizes), "bytes": sum(sizes.values()), "keys_without_ttl": 5,
            "bytes_without_ttl": sum(size for key, size in sizes.items() if not key.startswith(b"session:"))})
        self.assertEqual([(row.get("prefix", row.get("prefix_base64")), row["keys"]) for row in report["prefixes"]],
                         [("shop:", 3), ("session:", SESSIONS), ("/wA6", 1), ("", 1)])
        self.assertEqual({row["type"]: row["keys"] for row in report["types"]},
                         {"list": 1, "string": SESSIONS + 3, "hash": 1})
        self.assertEqual(report["largest"][0], {"key": "shop:orders/open", "type": "list", "has_ttl": False,
                                                "bytes": sizes[b"shop:orders/open"]})
        self.assertEqual(self.usage("--limit", "1")["other_prefixes"]["keys"], SESSIONS + 2)
        self.assertRegex(self.cluster.succeed("usage").output, r"(?s)^Keys: 2505 .* 2500 +0 +session:\n")

    def test_a_prefix_is_plain_text(self) -> None:
        self.assertEqual({row["prefix"] for row in self.usage("--prefix", "shop:")["prefixes"]},
                         {"shop:orders/", "shop:[a]:", "shop:a:"})
        self.assertEqual([row["key"] for row in self.usage("--prefix", "shop:[a]")["largest"]], ["shop:[a]:1"])
        self.assertEqual(self.usage("--prefix", "absent")["total"]["keys"], 0)

    def test_a_sample_says_so(self) -> None:
        report = self.usage("--sample", "1")
        self.assertFalse(report["complete"])
        self.assertLess(report["total"]["keys"], SESSIONS)
        self.assertIn("This is a sample of", self.cluster.succeed("usage", "--sample", "1").output)

    def test_an_interrupt_prints_a_sample_and_fails(self) -> None:
        words = [cluster.BRUSIO, "--dir", self.cluster.directory, "usage", "--json"]
        for node in self.cluster.numbers():  # the command cannot finish while the nodes are stopped
            os.kill(self.cluster.pid(node), signal.SIGSTOP)
            self.addCleanup(os.kill, self.cluster.pid(node), signal.SIGCONT)
        with subprocess.Popen(words, stdout=subprocess.PIPE) as program:
            cluster.wait_for("the signal handler", lambda: catches_interrupts(program.pid))
            program.send_signal(signal.SIGINT)
            self.assertFalse(json.loads(program.communicate()[0])["complete"])
        self.assertEqual(program.returncode, 1)

    def test_each_key_counts_once_in_every_layout(self) -> None:
        self.redis.mset({f"{{tag}}:{number}": "v" for number in range(2500)})
        self.addCleanup(self.set_strategy, "full")
        self.set_strategy("consistent", 1)
        self.assertEqual(self.usage()["total"]["keys"], SESSIONS + 2505)
        self.cluster.succeed("keyspaces", "create", "notes", "--mode", "optimistic")
        self.expect(self.cluster.client(1).put("note:1", b"text", keyspace="notes"), 201)
        cluster.wait_for("the note", lambda: self.usage("--keyspace", "notes")["total"]["keys"] == 1)

    def test_a_scoped_token_measures_only_its_keys(self) -> None:
        made = self.cluster.succeed("tokens", "create", "shop", "--prefix", "shop:", "--json").json()
        reader = cluster.Client(self.cluster.http_port(1), made["token"])
        self.addCleanup(reader.close)
        for query in ("", "s", "shop:"):
            groups, cursor = [], "0"
            while cursor is not None:
                page = self.expect(reader.ask("GET", f"/v1/usage/default?prefix={query}&cursor={cursor}"), 200).json()
                groups += [group["prefix"] for group in page["groups"]]
                cursor = page["cursor"]
            self.assertCountEqual(groups, ["shop:orders/", "shop:[a]:", "shop:a:"])
        self.expect_error(reader.ask("GET", "/v1/usage/default?prefix=session:"), 403)

    def test_a_page_asks_for_a_pause_only_beside_other_clients(self) -> None:
        client = self.cluster.client(1)

        def pause_ms() -> int:
            return int(self.expect(client.ask("GET", "/v1/usage/default"), 200).json()["pause_ms"])
        cluster.wait_for("a page without a pause", lambda: pause_ms() == 0)
        self.expect(client.get("absent"), 404)
        self.assertIn(pause_ms(), range(1, 1001))

    def test_bad_requests(self) -> None:
        for path, status in (("absent", 404), ("default?cursor=-1", 400), ("default?cursor=x", 400),
                             ("default?limit=0", 400)):
            self.expect_error(self.cluster.client(1).ask("GET", "/v1/usage/" + path), status, path)


if __name__ == "__main__":
    unittest.main()
