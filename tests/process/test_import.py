"""`brusio import` and `export` against a node: repeated keys, the report, limits and batched reads."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile

import cluster


class Import(cluster.ClusterTest):
    NODES = 1

    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="brusio-process-")
        self.addCleanup(scratch.cleanup)
        self.scratch = scratch.name
        self.cluster.succeed("delete", "--prefix", "", "--yes")

    def write(self, name: str, text: str) -> str:
        path = os.path.join(self.scratch, name)
        with open(path, "w", encoding="utf-8") as stream:
            stream.write(text)
        return path

    def stored(self, *options: str) -> dict[str, str]:
        lines = self.cluster.succeed("export", "-", *options).output.splitlines()
        values = {row["key"]: row["value"] for row in map(json.loads, lines)}
        self.assertEqual(len(values), len(lines))
        return values

    def test_the_last_row_of_a_repeated_key_wins(self) -> None:
        keys = [f"key-{number}" for number in range(100)]
        rows = [f"{key},{value}," for value in ("old", "new") for key in keys] + ["gone,1,", "gone,2,1000000000"]
        path = self.write("a.csv", "\n".join(["key,value,expires", *rows]))
        for options in ("--if-absent", ""):
            report = self.cluster.succeed("--json", "import", path, "--ignore", "repeated_key",
                                          *options.split()).json()
            self.assertEqual(self.stored(), dict.fromkeys(keys, "new"))
            self.assertEqual(report["keys"], 100)
            self.assertEqual([(warning["code"], warning["count"]) for warning in report["warnings"]],
                             [("repeated_key", 101), ("expired", 1)])

    def test_an_import_that_would_lose_data_writes_nothing(self) -> None:
        for code, name, text, accepted in (
                ("ignored_field", "a.csv", "key,value,owner\na,1,\nb,2,Ada\n", {"a": "1", "b": "2"}),
                ("repeated_key", "a.csv", "key,value\na,1\na,2\n", {"a": "2"}),
                ("zero_ttl", "a.csv", "key,value,ttl\na,1,0\n", {"a": "1"}),
                ("total_row", "a.csv", "key,value\na,1\nTotal,1\n", {"a": "1", "Total": "1"}),
                ("null_value", "a.json", '[{"key":"a","value":"1"},{"key":"b","value":null}]', {"a": "1"}),
                ("lease", "a.json", '{"kvs":[{"key":"YQ==","value":"MQ==","lease":7}]}', {"a": "1"}),
                ("partial_listing", "a.json", '{"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true}', {"a": "1"})):
            with self.subTest(code):
                self.cluster.succeed("delete", "--prefix", "", "--yes")
                path = self.write(name, text)
                for options in ((), ("--dry-run",), ("--ignore", "too_large")):
                    ran = self.cluster.command("import", path, *options)
                    self.assertEqual((ran.status, ran.errors.split()[-1], self.stored()), (4, code, {}), ran)
                self.assertEqual(self.cluster.command("--json", "import", path).json()["status"], "refused")
                self.cluster.succeed("import", path, "--ignore", code)
                self.assertEqual(self.stored(), accepted)

    def test_what_is_skipped_on_purpose_is_no_loss(self) -> None:
        table = "My keys\nkey,value,expires\na,1,\n\na,1,\nold,2,2020-01-01T00:00:00Z\n"
        self.cluster.succeed("import", self.write("a.csv", table))
        etcd = {"header": {"revision": 2}, "count": 1,
                "kvs": [{"key": "Yg==", "create_revision": 2, "mod_revision": 2, "version": 1, "value": "Mg=="}]}
        self.cluster.succeed("import", self.write("a.json", json.dumps(etcd)))
        self.cluster.succeed("import", self.write("a.json", '[{"key":"c","flags":0,"value":"Mw=="}]'))
        self.assertEqual(self.stored(), {"a": "1", "b": "2", "c": "3"})

    def test_no_character_set_is_guessed(self) -> None:
        city = "\u0141\u00f3d\u017a"
        for text in (f"key,value\ncity,{city}\n", f'\n{{"key":"city","value":"{city}"}}'):
            ran = self.cluster.command("import", "-", standard_input=text.encode("cp1250"))
            self.assertEqual((ran.status, self.stored()), (1, {}))
            self.assertRegex(ran.errors, "line 2.*--charset windows-1252")
            self.assertIn("line 2 is not valid ascii", self.cluster.command(
                "import", "-", "--charset", "ascii", standard_input=text.encode("cp1250")).errors)
            for encoding, options in (("cp1250", ("--charset", "windows-1250")), ("utf-16", ()),
                                      ("utf-16-be", ("--charset", "utf-16be"))):
                self.cluster.succeed("import", "-", *options, standard_input=text.encode(encoding))
                self.assertEqual(self.stored(), {"city": city})
                self.cluster.succeed("delete", "city")

    def test_a_dry_run_reports_the_same_and_writes_nothing(self) -> None:
        self.cluster.succeed("put", "a", "old")
        path = self.write("a.csv", "key,value,owner,expires_at\na,1,,\nb,2,x,\nc,3,y,2020-01-01T00:00:00Z\n")
        ignore = ("--ignore", "ignored_field")
        ran = self.cluster.succeed("import", path, *ignore, "--dry-run")
        self.assertEqual(ran.output, "would import 2 keys\n")
        self.assertIn('line 3 and 1 more: the field "owner" was not imported', ran.errors)
        dry = self.cluster.succeed("--json", "import", path, *ignore, "--if-absent", "--dry-run").json()
        self.assertEqual(self.stored(), {"a": "old"})
        self.assertEqual((dry["keys"], dry["existing"], dry["warnings"][0]["field"]), (1, 1, "owner"))
        self.assertEqual(self.cluster.succeed("--json", "import", path, *ignore, "--if-absent").json(),
                         {**dry, "dry_run": False})
        self.assertEqual(self.cluster.command("import", path, "--dry-run", "--keyspace", "none").status, 1)

    def test_a_file_with_an_error_changes_nothing(self) -> None:
        rows = "".join(f"key-{number},1\n" for number in range(200))
        ran = self.cluster.command("import", self.write("a.csv", f'key,value\n{rows}last,"open\n'))
        self.assertEqual(ran.status, 1)
        self.assertIn("line 202: a quote is not closed", ran.errors)
        self.assertEqual(self.stored(), {})

    def test_a_pipe_is_imported_like_a_file(self) -> None:
        source = self.write("source", "SET a old\n" * 10000 + "SET a new\n")
        pipe = os.path.join(self.scratch, "pipe")
        os.mkfifo(pipe)
        with subprocess.Popen(["cp", source, pipe]) as writer:
            try:
                self.cluster.succeed("import", pipe)
            finally:
                writer.kill()
        self.assertEqual(self.stored(), {"a": "new"})

    def test_the_limits_are_named(self) -> None:
        for name, start, length, limit in (("a.jsonl", '{"key":"a","value":"', 17, "16 MiB"),
                                           ("a.csv", "key,value\na,", 9, "8 MiB"),
                                           ("a.resp", "SET a ", 34, "8 MiB")):
            ran = self.cluster.command("import", self.write(name, start + "x" * (length << 20) + '"}'))
            self.assertEqual(ran.status, 1)
            self.assertIn(limit, ran.errors)

    def test_a_tsv_export_has_tabs(self) -> None:
        self.cluster.succeed("put", "a", "1")
        path = os.path.join(self.scratch, "a.tsv")
        self.cluster.succeed("export", path)
        with open(path, "rb") as stream:
            self.assertEqual(stream.read(), b"key\tvalue\tencoding\texpires\r\na\t1\t\t\r\n")

    def test_an_export_continues_after_full_requests_and_responses(self) -> None:
        values = {f"{number} &+=%/" + "\u00fc" * 200: "x" * (100_000 if number % 20 == 0 else 1)
                  for number in range(300)}
        path = self.write("a.json", json.dumps([{"key": key, "value": value} for key, value in values.items()]))
        self.cluster.succeed("keyspaces", "create", "loose", "--mode", "optimistic")
        for keyspace in ("default", "loose"):
            self.cluster.succeed("import", path, "--keyspace", keyspace)
            self.assertEqual(self.stored("--keyspace", keyspace), values)

    def test_an_export_by_an_administrator_shows_one_moment(self) -> None:
        rows = "".join(f"k{number},1\n" for number in range(3000))
        self.cluster.succeed("import", self.write("a.csv", "key,value\nz,job\n" + rows))
        threads = cluster.Threads()

        def rename() -> None:
            while not threads.stopping.is_set():
                self.cluster.succeed("call", "RENAME", "z", "a")
                self.cluster.succeed("call", "RENAME", "a", "z")

        threads.start(rename)
        self.addCleanup(threads.stop)
        for _ in range(10):
            self.assertEqual(list(self.stored().values()).count("job"), 1)
        self.assertTrue(self.cluster.succeed("--json", "export", os.devnull).json()["one_moment"])
        self.assertEqual(len(self.stored("--prefix", "k299")), 11)

    def test_an_empty_prefix_deletes_nothing_without_confirmation(self) -> None:
        self.cluster.succeed("put", "a", "1")
        ran = self.cluster.command("delete", "--prefix", "")
        self.assertEqual((ran.status, "--yes" in ran.errors, self.stored()), (2, True, {"a": "1"}))
        self.assertIn("must not be empty", cluster.run_program(cluster.BRUSIO, "--dir", "", "nodes").errors)

    def test_a_scoped_read_token_exports_its_keys(self) -> None:
        self.cluster.succeed("import", self.write("a.csv", "key,value\nshop:a,1\nother,2\n"))
        token = self.cluster.succeed("--json", "tokens", "create", "shop", "--role", "read", "--keyspace", "default",
                                     "--prefix", "shop:").json()["token"]
        self.assertEqual(self.stored("--token", token, "--prefix", "shop:"), {"shop:a": "1"})
        reader = cluster.Client(self.cluster.http_port(1), token)
        self.addCleanup(reader.close)
        self.assertEqual(reader.ask("GET", "/v1/values/default?key=shop:a&key=other").status, 403)
