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
        return self.annotate("import", "-", "--channel", "c", "--ignore", "ignored_field", *options,
                             stdin=TABLE.format(comment))

    def notes(self) -> Any:
        return self.annotate("ls")["annotations"]

    def test_the_routes_for_the_web_page_match_the_commands(self) -> None:
        client = self.network.client(1)
        path = "/v1/annotation-files?channel=c"
        converted = client.ask("POST", path, TABLE.format("first").encode()).json()
        self.assertEqual(converted["report"]["unused_fields"], {"mood": 1})
        self.assertEqual([loss["code"] for loss in converted["report"]["losses"]], ["ignored_field"])
        self.assertEqual(self.notes(), [])
        item = {"@context": "http://www.w3.org/ns/anno.jsonld", **converted["items"][0]}
        self.assertEqual(client.post("/v1/annotations/import", item).json()["created"], 1)
        self.assertEqual(self.import_table("first")["unchanged"], 1)

        [edited] = client.ask("POST", path, TABLE.format("second").encode()).json()["items"]
        self.assertEqual(client.post("/v1/annotations/import", {**item, **edited}).json()["replaced"], 1)
        file = self.network.path("c.csv")
        self.annotate("export", "c", "--file", file)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        with open(file, "rb") as stream:
            self.assertEqual(client.ask("GET", path + "&format=csv").body, stream.read())

        many = "".join(f"https://example.org/{number}\n" for number in range(20001)).encode()
        for status, method, query, body in ((400, "POST", "", b"no links here"), (400, "POST", "", b""),
                                            (400, "POST", "&dates=never", b"https://example.org/"),
                                            (413, "POST", "", many), (400, "GET", "&format=pdf", None)):
            self.assertEqual(client.ask(method, path + query, body).status, status, query)

    def test_an_import_that_would_lose_data_writes_nothing(self) -> None:
        for code, row in (("invalid_item", "not a link,text,,,"), ("internal_link", "javascript:go(),text,,,"),
                          ("too_long", "https://b.example," + "word " * 1200 + ",,,"),
                          ("invalid_date", "https://b.example,text,3. \u0159\u00edjna 2019,,"),
                          ("invalid_rating", "https://b.example,text,,good,"),
                          ("rounded_rating", "https://b.example,text,,4.5,"),
                          ("repeated_item", "https://a.example,fine,2024-03-04,2,"),
                          ("ignored_field", "https://b.example,text,,,happy")):
            with self.subTest(code):
                table = f"url,comment,date,rating,mood\nhttps://a.example,fine,2024-03-04,5,\n{row}\n"
                before = self.notes()
                report = self.annotate("import", "-", "--channel", code, "--ignore", "foreign", stdin=table, status=4)
                self.assertEqual((report["status"], [loss["code"] for loss in report["losses"]]), ("refused", [code]))
                self.assertEqual(self.notes(), before)
                self.annotate("import", "-", "--channel", code, "--ignore", code, stdin=table)
                self.assertGreater(len(self.notes()), len(before))

    def test_an_export_is_refused_if_it_cannot_bring_back_the_note_of_another_author(self) -> None:
        self.annotate("add", "https://example.org", "own", "--channel", "c")
        token = self.network.client(1).post("/v1/people", {"name": "Ada", "channels": ["c"]}).json()["token"]
        other = self.annotate("add", "https://example.org", "other", "--channel", "c", "--token", token)["annotation"]
        path = self.network.path("c.json")
        self.annotate("export", "c", "--file", path)
        self.assertEqual(self.annotate("import", path)["losses"], [])
        for note in self.notes():
            self.annotate("rm", note["id"], *(("--token", token) if note["id"] == other["id"] else ()))
        self.assertEqual((self.annotate("import", path, status=4)["losses"][0]["code"], self.notes()), ("foreign", []))
        self.assertEqual(self.annotate("import", path, "--ignore", "foreign")["created"], 1)

    def test_metadata_and_private_items_are_no_loss(self) -> None:
        bookmarks = """<DL><DT><H3 PERSONAL_TOOLBAR_FOLDER="true">Toolbar</H3><DD>Add bookmarks to this folder
            <DL><DT><A HREF="place:sort=8">Most Visited</A>
            <DT><A HREF="https://a.example" ADD_DATE="0" ICON="data:x" ICON_URI="x" LAST_CHARSET="UTF-8">A</A>
            <DT><A HREF="https://b.example" PRIVATE="1" TOREAD="0">B</A></DL></DL>"""
        report = self.annotate("import", "-", "--channel", "c", stdin=bookmarks)
        self.assertEqual((report["created"], report["private"], report["losses"]), (1, 1, []))

    def test_no_character_set_is_guessed(self) -> None:
        city, path = "\u0141\u00f3d\u017a", self.network.path("cities.csv")
        table = f"url,comment\nhttps://example.org/,{city}\n".encode("cp1250")
        with open(path, "wb") as stream:
            stream.write(table)
        self.assertRegex(self.annotate("import", path, "--channel", "c", status=1)["message"],
                         "line 2 is not valid UTF-8.*--charset windows-1252")
        for query, status in (("", 400), ("&charset=klingon", 400), ("&charset=%00", 400), ("&charset=cp1250", 200)):
            answer = self.network.client(1).ask("POST", "/v1/annotation-files?channel=c" + query, table)
            self.assertEqual(answer.status, status, answer)
        self.annotate("import", path, "--channel", "c", "--charset", "windows-1250")
        self.assertEqual([note["text"] for note in self.notes()], [city])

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
