"""Many keys at once: `brusio export`, `import`, `delete --prefix` and `keyspaces delete`."""

from __future__ import annotations

import base64
import json
import os
import shutil
import tempfile

import cluster

KEYS = 3000


def line(key: bytes, value: bytes) -> dict[str, str]:
    """As the file has it."""
    written = {}
    for name, text in (("key", key), ("value", value)):
        try:
            written[name] = text.decode()
        except UnicodeDecodeError:
            written[f"{name}_base64"] = base64.b64encode(text).decode()
    return written


class Dump(cluster.ClusterTest):
    NODES = 3

    def setUp(self) -> None:
        self.scratch = tempfile.mkdtemp(prefix="brusio-process-")
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.cluster.succeed("delete", "--prefix", "", "--yes")

    def write(self, text: bytes) -> str:
        path = os.path.join(self.scratch, "in.jsonl")
        with open(path, "wb") as stream:
            stream.write(text)
        return path

    def exported(self, *options: str) -> list[dict[str, str]]:
        path = os.path.join(self.scratch, "out.jsonl")
        self.cluster.succeed("export", path, *options)
        self.assertFalse(os.path.exists(path + ".part"))
        with open(path, encoding="utf-8") as stream:
            return sorted(map(json.loads, stream), key=str)

    def test_what_was_exported_comes_back(self) -> None:
        values = {f"key-{number}".encode(): b"value" * (number % 50) for number in range(KEYS)}
        values.update({b"\xff\x00": bytes(range(256)), b"big": b"x" * (5 << 20)})
        values["\u00fcber \U0001f426".encode()] = b'"\\\n'
        lines = sorted((line(key, value) for key, value in values.items()), key=str)
        path = self.write(b"\n".join(json.dumps(each).encode() for each in lines))
        self.assertEqual(self.cluster.succeed("--json", "import", path).json()["keys"], len(values))
        self.assertEqual(self.exported(), lines)
        self.assertEqual(len(self.exported("--prefix", "key-29")), 111)
        self.assertEqual(self.cluster.succeed("--json", "delete", "--prefix", "key-").json()["keys"], KEYS)
        self.assertEqual(len(self.exported()), 3)

    def test_an_optimistic_export_includes_writes_at_other_nodes(self) -> None:
        self.cluster.succeed("keyspaces", "create", "slow", "--mode", "optimistic", "--rumor", "1h",
                             "--anti-entropy", "1h")
        for number, node in enumerate(self.cluster.all_clients()):
            cluster.wait_for("a write", lambda: node.kv("PUT", str(number), b"1", keyspace="slow").status < 300)
        self.assertEqual(len(self.exported("--keyspace", "slow")), self.NODES)

    def test_a_file_as_an_editor_saves_it(self) -> None:
        text = '\ufeff{"key": "a", "value": "1"}\r\n\r\n{"value":"2","key":"b"}'
        self.cluster.succeed("import", self.write(text.encode()))
        self.assertEqual(self.exported(), [{"key": "a", "value": "1"}, {"key": "b", "value": "2"}])

    def test_keys_that_are_there_can_stay(self) -> None:
        self.cluster.succeed("put", "a", "old")
        path = self.write(b'{"key":"a","value":"new"}\n{"key":"b","value":"new"}\n')
        self.assertEqual(self.cluster.succeed("--json", "import", "--if-absent", path).json()["keys"], 1)
        self.assertEqual(self.exported(), [{"key": "a", "value": "old"}, {"key": "b", "value": "new"}])

    def test_tables_and_commands_bring_the_same_back(self) -> None:
        values = {b"a": "=1,\u00fc\n".encode(), b"\xff": b"\x00", b"c": b""}
        for key, value in values.items():
            self.cluster.client(1).put(key, value)
        before = self.exported()
        for name in ("keys.csv", "keys.tsv", "keys.resp"):
            path = os.path.join(self.scratch, name)
            self.cluster.succeed("export", path)
            self.cluster.succeed("delete", "--prefix", "", "--yes")
            self.cluster.succeed("import", path)
            self.assertEqual(self.exported(), before)
        with open(path, "rb") as stream:
            self.assertIn(b"*3\r\n$3\r\nSET\r\n$1\r\nc\r\n$0\r\n\r\n", stream.read())

    def test_lifetimes_go_along(self) -> None:
        self.cluster.succeed("put", "lives", "1", "--ttl", "3600")
        before = self.exported()
        self.assertRegex(before[0]["expires"], "^20.*Z$")
        for name in ("keys.jsonl", "keys.csv", "keys.resp"):
            path = os.path.join(self.scratch, name)
            self.cluster.succeed("export", path)
            self.cluster.succeed("delete", "--prefix", "", "--yes")
            self.cluster.succeed("import", path)
            self.assertEqual(self.exported(), before, name)
        path = self.write(b'{"key":"over","value":"1","expires":"2020-01-01T00:00:00Z"}')
        self.assertEqual(self.cluster.succeed("--json", "import", path).json()["keys"], 0)
        self.assertEqual(self.cluster.succeed("--json", "import", "--if-absent", path).json()["keys"], 0)
        self.assertEqual(self.exported(), before)

    def test_a_keyspace_goes_also_where_a_node_was_away(self) -> None:
        self.use_default_lease()
        for words in (["passing"], ["loose", "--mode", "optimistic"]):
            self.cluster.succeed("keyspaces", "create", *words)
            self.cluster.succeed("put", "a", "1", "--keyspace", words[0])
            asked = self.cluster.command("keyspaces", "delete", words[0])
            self.assertEqual(asked.status, 2)
            self.assertIn("1 key would be permanently deleted", asked.errors)
        self.cluster.kill(3)
        for name in ("passing", "loose"):
            self.assertIn("1 key will be", self.cluster.succeed("keyspaces", "delete", name, "--yes").output)
            self.assertIn("there is no keyspace", self.cluster.command("get", "a", "--keyspace", name).errors)
            self.cluster.succeed("keyspaces", "create", name)
        self.cluster.restart(3)
        self.cluster.settle()
        for node in self.cluster.all_clients():
            for name in ("passing", "loose"):
                self.assertEqual(node.kv("GET", "a", keyspace=name).status, 404)
        self.cluster.succeed("keyspaces", "create", "annotations", "--mode", "optimistic", "--family", "--signed")
        for name in ("default", "annotations"):
            refused = self.cluster.command("keyspaces", "delete", name, "--yes")
            self.assertEqual(refused.status, 1)
            self.assertIn(f'built-in keyspace "{name}"', refused.errors)

    def test_a_refusal_names_no_line(self) -> None:
        path = self.write(b'{"key":"a","value":"1"}')
        ran = self.cluster.command("import", path, "--keyspace", "none")
        self.assertEqual(ran.status, 1)
        self.assertRegex(ran.errors, "^brusio: there is no keyspace")

    def test_a_bad_line_is_named(self) -> None:
        for bad in (b'{"value":2}', b'["b", "2"]', b'{"key":"","value":""}', b"b,2", b'{"key":"b"'):
            with self.subTest(bad):
                ran = self.cluster.command("import", self.write(b'{"key":"a","value":"1"}\n' + bad + b"\n"))
                self.assertEqual(ran.status, 1)
                self.assertRegex(ran.errors, "line 2: .*(an object such as|the key is empty)")

    def test_an_export_that_fails_leaves_the_former_file(self) -> None:
        path = os.path.join(self.scratch, "kept")
        with open(path, "w", encoding="utf-8") as stream:
            stream.write("former")
        self.assertNotEqual(self.cluster.command("export", path, "--keyspace", "none").status, 0)
        self.assertEqual(os.listdir(self.scratch), ["kept"])
        with open(path, encoding="utf-8") as stream:
            self.assertEqual(stream.read(), "former")
