"""`brusio verify`, reads and backups find damage in a node's files, and other replicas repair it."""

import os
import pathlib
import re
import unittest

import cluster
import damaged_nodes


class Case(damaged_nodes.DamagedNodesTest):
    def brusio(self, *arguments: str) -> cluster.Command:
        return cluster.run_program(cluster.BRUSIO, "--endpoint", f"127.0.0.1:{self.nodes.client(1).port}",
                                   "--token-file", self.nodes.path("token"), *arguments)

    def write_all(self, prefix: bytes) -> None:
        for number in range(10, 40):
            self.put(1, f"key-{number}", b"%s value %d" % (prefix, number))
        self.assertEqual(self.brusio("compact").status, 0)

    def store(self, node: int) -> pathlib.Path:
        return pathlib.Path(self.nodes.home(node, "data", "data.mdb"))

    def corrupt(self, node: int, key: str) -> None:
        damaged_nodes.overwrite(str(self.store(node)), self.store(node).read_bytes().index(self.values[key]), b"?")

    def page_of(self, node: int, key: str) -> int:
        return self.store(node).read_bytes().index(self.values[key]) & -damaged_nodes.PAGE_BYTES


class VerifyTest(Case):
    def setUp(self) -> None:
        super().setUp()
        self.begin()
        self.write_all(b"former")

    def test_damage_on_two_nodes_is_repaired_and_reported(self) -> None:
        self.assertEqual(self.brusio("verify").output, "node 1: intact\nnode 2: intact\nnode 3: intact\n")
        self.corrupt(1, "key-11")
        self.corrupt(2, "key-11")
        self.corrupt(3, "key-12")
        self.assertEqual(self.nodes.client(3).get("key-12").body, self.values["key-12"])
        ran = self.brusio("verify")
        self.assertEqual(ran.status, 0, ran)
        self.assertIn("node 1: intact after 1 repair", ran.output)
        self.expect_all_values(1, 2, 3)
        self.await_log(2, "has been repaired")
        cluster.wait_for("the report", lambda: "node 2: its store has needed 1 repair" in self.brusio("nodes").output)
        self.assertIn(b"\nbrusio_damage_repairs_total 1\n", self.nodes.client(1).ask("GET", "/metrics").body)
        self.assertNotIn("rebuild", self.nodes.log(1))

    def test_a_backup_does_not_save_a_lost_page_write(self) -> None:
        self.write_all(b"second")
        start = self.page_of(1, "key-20")
        former = self.store(1).read_bytes()[start:start + damaged_nodes.PAGE_BYTES]
        self.write_all(b"newest")
        damaged_nodes.overwrite(str(self.store(1)), self.page_of(1, "key-20") + 8, former[8:])
        path = self.nodes.home(3, "backup")
        ran = self.brusio("backup", path)
        if ran.status != 0:  # unless a scrub has come first
            self.assertIn("run 'brusio verify'", ran.errors)
            self.assertFalse(os.path.exists(path))
            self.assertEqual(self.brusio("verify").status, 0)
            self.assertEqual(self.brusio("backup", path).status, 0)
        self.assertIn(self.values["key-20"], pathlib.Path(path).read_bytes())
        self.expect_all_values(1)

    def test_a_backup_that_every_node_refuses_names_the_cause(self) -> None:
        self.nodes.kill(3)
        self.put(1, "missed", b"by node 3")
        for node in (1, 2):
            self.corrupt(node, "key-13")
        self.assertIn("is unreadable", self.brusio("verify").output)
        ran = self.brusio("backup", self.nodes.home(3, "backup"))
        self.assertNotEqual(ran.status, 0)
        self.assertIn("brusio verify", ran.errors)

    def test_an_optimistic_keyspace_is_repaired_in_place(self) -> None:
        def has_note(node: int, key: str) -> bool:
            return bool(self.nodes.client(node).kv("GET", key, keyspace="notes").body == self.values[key])

        self.assertEqual(self.brusio("keyspaces", "create", "notes", "--mode", "optimistic").status, 0)
        for key in ("cold", "read"):
            self.values[key] = b"an optimistic value that is " + key.encode()
            self.expect(self.nodes.client(1).kv("PUT", key, self.values[key], keyspace="notes"), 201)
        cluster.wait_for("gossip", lambda: all(has_note(node, key) for node in (2, 3) for key in ("cold", "read")))
        self.assertEqual(self.brusio("compact").status, 0)
        self.nodes.kill(3)  # empties its read cache
        self.corrupt(3, "read")
        self.nodes.start_node(3)
        cluster.wait_for("the repair after a read", lambda: has_note(3, "read"))
        self.corrupt(2, "cold")
        self.assertEqual(self.brusio("verify").status, 0)
        self.await_log(2, "optimistic keyspace were discarded")
        cluster.wait_for("the repair after a scrub", lambda: has_note(2, "cold"))
        self.assertNotIn("rebuild", self.nodes.log(2) + self.nodes.log(3))

    def test_a_key_without_a_copy_is_named_and_can_be_deleted(self) -> None:
        for node in (1, 2, 3):
            self.corrupt(node, "key-13")
        del self.values["key-13"]
        ran = self.brusio("verify")
        self.assertEqual(ran.status, 1, ran)
        self.assertIn("the key \"key-13\" in keyspace 'default' is unreadable", ran.output)
        self.assertEqual(self.nodes.client(2).get("key-13").status, 500)
        self.expect_all_values(1, 2, 3)
        self.assertEqual(self.nodes.client(2).kv("DELETE", "key-13").status, 204)
        self.assertEqual(self.brusio("verify").status, 0)
        self.nodes.kill(3)
        self.assertEqual(self.brusio("verify").status, 5)


class SingleNodeTest(Case):
    def test_lost_optimistic_keys_fail_until_they_are_written_or_given_up(self) -> None:
        def status(method: str, path: str, body: bytes | None = None, **headers: str) -> int:
            return int(self.nodes.client(1).ask(method, f"/v1/kv/{path}", body, **headers).status)

        self.begin(count=1)
        for name in ("carts", "notes"):
            self.assertEqual(self.brusio("keyspaces", "create", name, "--mode", "optimistic").status, 0)
        for path in ("carts/a", "carts/b", "notes/c"):
            self.values[path] = b"the value of " + path.encode()
            self.assertEqual(status("PUT", path, self.values[path]), 201)
        self.assertEqual(self.brusio("compact").status, 0)
        for path in self.values:
            self.corrupt(1, path)
        self.assertEqual(self.brusio("verify").status, 1)
        self.assertEqual(status("PUT", "carts/a", b"again"), 201)
        self.nodes.kill(1)
        self.nodes.start_node(1)
        cluster.wait_for("the problem", lambda: "has lost the key" in self.brusio("nodes").output)
        ran = self.brusio("verify")
        self.assertEqual(ran.status, 1, ran)
        self.assertIn("keyspace 'notes' is damaged and has lost the key \"c\"", ran.output)
        self.assertEqual([status("GET", f"carts/{key}") for key in "abc"], [200, 503, 404])
        self.assertEqual(status("PUT", "carts/b", b"free?", If_None_Match="*"), 503)
        self.assertEqual(status("DELETE", "carts/b"), 204)
        self.assertEqual(self.brusio("keyspaces", "resume", "notes", "--yes").status, 0)
        self.assertEqual([status("GET", path) for path in self.values], [200, 404, 404])
        self.assertEqual(self.brusio("verify").status, 0)

    def test_no_reader_takes_a_damaged_keyspace_for_complete(self) -> None:
        self.begin(count=1)
        self.assertEqual(self.brusio("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins").status, 0)
        for seat in ("1A", "2A"):
            self.values[seat] = b"the holder of " + seat.encode()
            ran = self.brusio("put", "--keyspace", "seats", seat, self.values[seat].decode(), "--wait", "25s")
            self.assertEqual(ran.status, 0, ran)
        cursor = self.nodes.client(1).ask("GET", "/v1/changes/seats").json()["cursor"]
        self.assertEqual(self.brusio("compact").status, 0)
        for match in re.finditer(self.values["1A"], self.store(1).read_bytes()):
            damaged_nodes.overwrite(str(self.store(1)), match.start(), b"?")
        self.assertEqual(self.brusio("verify").status, 1)
        client = self.nodes.client(1)
        for path in ("kv/seats?", "changes/seats?", f"changes/seats?cursor={cursor}&", "rejected/seats?"):
            answer = client.ask("GET", f"/v1/{path}")
            self.assertEqual((answer.status, b"damaged" in answer.body), (503, True), path)
            self.assertEqual(client.ask("GET", f"/v1/{path}prefix=2").status, 200, path)
        for words in (("backup", self.nodes.path("night")),
                      ("export", self.nodes.path("out.jsonl"), "--keyspace", "seats")):
            ran = self.brusio(*words, "--timeout", "1")
            self.assertNotEqual(ran.status, 0, ran)
            self.assertIn("damaged", ran.errors)
        self.assertEqual(self.brusio("keyspaces", "resume", "seats", "--yes").status, 0)
        cluster.wait_for("the loss is accepted", lambda: client.ask("GET", "/v1/kv/seats").status == 200)
        self.assertEqual(self.brusio("backup", self.nodes.path("night")).status, 0)


if __name__ == "__main__":
    unittest.main()
