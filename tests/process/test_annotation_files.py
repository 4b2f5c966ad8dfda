"""`annotate import` and `annotate export`: dry runs, second imports, reports and limits."""

import json
import os
import subprocess
import unittest
from typing import Any

import cluster
import daemons

TABLE = "url,comment,date,mood\nhttps://example.org/a,{},2024-03-04,happy\n"


class Files(unittest.TestCase):
    def setUp(self) -> None:
        self.network = daemons.Daemons(1)
        self.addCleanup(self.network.end)
        self.network.start()

    def annotate(self, *words: str, stdin: str = "", status: int = 0) -> Any:
        environment = {**os.environ, "BRUSIO_TOKEN": self.network.token,
                       "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.network.http_port(1)}"}
        ran = subprocess.run([cluster.BRUSIO, "annotate", *words, "--json"], env=environment, input=stdin.encode(),
                             capture_output=True, timeout=cluster.COMMAND_SECONDS, check=False)
        self.assertEqual(ran.returncode, status, ran)
        return json.loads(ran.stdout or ran.stderr)

    def import_table(self, comment: str, *options: str) -> Any:
        return self.annotate("import", "-", "--channel", "c", *options, stdin=TABLE.format(comment))

    def notes(self) -> Any:
        return self.annotate("ls")["annotations"]

    def test_the_routes_for_the_web_page_match_the_commands(self) -> None:
        client = self.network.client(1)
        path = "/v1/annotation-files?channel=c"
        converted = client.ask("POST", path, TABLE.format("first").encode()).json()
        self.assertEqual(converted["report"]["unused_fields"], {"mood": 1})
        self.assertEqual(self.notes(), [])
        item = {"@context": "http://www.w3.org/ns/anno.jsonld", **converted["items"][0]}
        self.assertEqual(client.post("/v1/annotations/import", item).json()["created"], 1)
        self.assertEqual(self.import_table("first")["unchanged"], 1)

        [edited] = client.ask("POST", path, TABLE.format("second").encode()).json()["items"]
        self.assertEqual(client.post("/v1/annotations/import", {**item, **edited}).json()["replaced"], 1)
        file = self.network.path("c.csv")
        self.annotate("export", "c", "--file", file)
        with open(file, "rb") as stream:
            self.assertEqual(client.ask("GET", path + "&format=csv").body, stream.read())

        many = "".join(f"https://example.org/{number}\n" for number in range(20001)).encode()
        for status, method, query, body in ((400, "POST", "", b"no links here"), (400, "POST", "", b""),
                                            (400, "POST", "&dates=never", b"https://example.org/"),
                                            (413, "POST", "", many), (400, "GET", "&format=pdf", None)):
            self.assertEqual(client.ask(method, path + query, body).status, status, query)

    def test_a_dry_run_predicts_the_import_and_changes_nothing(self) -> None:
        keyspaces = self.network.client(1).ask("GET", "/v1/keyspaces").json()
        predicted = self.import_table("first", "--dry-run")
        self.assertEqual(self.network.client(1).ask("GET", "/v1/keyspaces").json(), keyspaces)
        self.assertEqual((predicted["created"], predicted["unused_fields"]), (1, {"mood": 1}))
        self.assertEqual(self.import_table("first"), {**predicted, "dry_run": False})

        self.assertEqual(self.import_table("second", "--dry-run")["replaced"], 1)
        self.assertEqual([note["text"] for note in self.notes()], ["first"])
        self.assertEqual(self.import_table("second")["replaced"], 1)
        [note] = self.notes()
        self.assertEqual(note["text"], "second")

        self.annotate("edit", note["id"], "edited in the channel")
        self.assertIn("newer version", self.import_table("third")["warnings"][0])
        self.assertEqual([note["text"] for note in self.notes()], ["edited in the channel"])

    def test_edited_exports_are_applied_or_reported(self) -> None:
        parent = self.annotate("add", "https://example.org", "question", "--channel", "c")["annotation"]
        self.annotate("add", "https://example.org", "answer", "--channel", "c", "--reply-to", parent["id"])
        texts = {}
        for extension in ("json", "tsv", "html"):
            path = self.network.path("c." + extension)
            self.assertEqual(self.annotate("export", "c", "--file", path)["incomplete"], extension == "html")
            with open(path, encoding="utf-8") as stream:
                texts[extension] = stream.read().replace("answer", "better answer")
        self.assertIn("\tbetter answer\t", texts["tsv"])
        report = self.annotate("import", "-", stdin=texts["json"])
        self.assertEqual((report["unchanged"], len(report["warnings"])), (2, 1))
        report = self.annotate("import", "-", "--channel", "c", stdin=texts["tsv"])
        self.assertEqual((report["replaced"], report["unchanged"]), (1, 1))
        self.assertEqual({note["text"]: note["replies_to"] for note in self.notes()},
                         {"question": None, "better answer": parent["id"]})

        path = self.network.path("huge.html")
        with open(path, "wb") as sparse:
            sparse.truncate(5 << 30)
        self.assertIn("limit of 1 GiB", self.annotate("import", path, "--channel", "c", status=1)["message"])


if __name__ == "__main__":
    unittest.main()
