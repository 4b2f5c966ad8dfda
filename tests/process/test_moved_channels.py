"""A channel of annotations that moves to another cluster, with the signatures of its authors."""

import json
import os
import subprocess
import unittest
from typing import Any

import cluster
import daemons

LINK = "https://example.org/talk"


class MovedChannels(unittest.TestCase):
    old: daemons.Daemons
    new: daemons.Daemons

    @classmethod
    def setUpClass(cls) -> None:
        cls.old = daemons.Daemons(2)
        cls.addClassCleanup(cls.old.end)
        cls.old.start()
        cls.new = daemons.Daemons(1)
        cls.addClassCleanup(cls.new.end)
        cls.new.start()

    def brusio(self, network: daemons.Daemons, *words: str) -> Any:
        environment = {**os.environ, "BRUSIO_TOKEN": network.token,
                       "BRUSIO_ENDPOINT": f"http://127.0.0.1:{network.http_port(1)}"}
        ran = subprocess.run([cluster.BRUSIO, *words, "--json"], env=environment, capture_output=True,
                             timeout=cluster.COMMAND_SECONDS, check=False)
        self.assertEqual(ran.returncode, 0, ran)
        return json.loads(ran.stdout)

    def add(self, node: int, text: str, **more: str) -> Any:
        answer = self.old.client(node).post("/v1/annotations", {"channel": "talks", "link": LINK, "text": text, **more})
        self.assertEqual(answer.status, 201, answer)
        return answer.json()["annotation"]

    def listed(self, network: daemons.Daemons, channel: str = "talks") -> Any:
        answer = network.client(1).ask("GET", "/v1/annotations?channel=" + channel)
        return {note["text"]: note for note in answer.json()["annotations"]} if answer.status == 200 else {}

    def counts(self, network: daemons.Daemons, path: str, *options: str) -> list[int]:
        """Created, unchanged, foreign, unproven."""
        answer = self.brusio(network, "annotate", "import", path, *options)
        return [answer[name] for name in ("created", "unchanged", "foreign", "unproven")]

    def test_notes_keep_what_their_authors_signed(self) -> None:
        question = self.add(1, "question?")
        cluster.wait_for("the question is at node 2", lambda: self.old.client(2).ask(
            "GET", "/v1/annotations/" + question["id"]).status == 200)
        answer = self.add(2, "answer", replies_to=question["id"])
        cluster.wait_for("the answer is at node 1", lambda: len(self.listed(self.old)) == 2)
        path = self.old.path("talks.json")
        self.brusio(self.old, "annotate", "export", "talks", "--file", path)
        self.assertEqual(self.counts(self.old, path), [0, 1, 1, 0])

        self.assertEqual(self.counts(self.new, path), [2, 0, 0, 0])
        moved = self.listed(self.new)
        for note in (question, answer):
            copy = moved[note["text"]]
            self.assertEqual((copy["signed_by"], copy["via"]), (note["author"], "urn:brusio:author:" + note["author"]))
            self.assertEqual((copy["created"], copy["link"]), (note["created"], note["link"]))
            self.assertNotEqual(copy["author"], note["author"])
        self.assertEqual(moved["answer"]["replies_to"], moved["question?"]["id"])
        self.assertEqual(self.counts(self.new, path), [0, 2, 0, 0])

        # They go on to others as they came, and those who have them already need no copy.
        back = self.new.path("talks.json")
        self.brusio(self.new, "annotate", "export", "talks", "--file", back)
        self.assertEqual(self.counts(self.old, back), [0, 0, 2, 0])

        # Whose words they are is whom readers ask for, and mute.
        signer, importer = question["author"], moved["question?"]["author"]
        self.assertEqual(list(self.listed(self.new, f"talks&author={signer}")), ["question?"])
        self.assertEqual(list(self.listed(self.new, f"talks&author={signer}&link={LINK}")), ["question?"])
        self.assertEqual(self.listed(self.new, f"talks&author={importer}"), {})
        client = self.new.client(1)
        client.ask("PUT", f"/v1/authors/{signer}/mute")
        client.ask("PUT", f"/v1/authors/{importer}/mute")
        self.assertEqual(list(self.listed(self.new)), ["answer"])
        client.ask("DELETE", f"/v1/authors/{signer}/mute")
        client.ask("DELETE", f"/v1/authors/{importer}/mute")

        # What an importer says is not what the author said.
        changed = self.brusio(self.new, "annotate", "edit", moved["answer"]["id"], "another answer")["annotation"]
        self.assertEqual((changed["signed_by"], changed["via"], changed["text"]), (None, None, "another answer"))
        with open(path, encoding="utf-8") as stream:
            document = json.load(stream)
        first, second = document["first"]["items"]
        first["body"][0]["value"] += "!"
        second["id"] = second["id"][:-4] + "0000"
        with open(path, "w", encoding="utf-8") as stream:
            json.dump(document, stream)
        self.assertEqual(self.counts(self.new, path, "--ignore", "unproven"), [0, 0, 0, 2])

    def digest(self, network: daemons.Daemons) -> Any:
        return self.brusio(network, "digest", "--keyspace", "annotations/saved")["keyspaces"]

    def test_backups_take_them_along(self) -> None:
        authors = {f"by {node}": self.add(node, f"by {node}", channel="saved")["author"] for node in (1, 2)}
        cluster.wait_for("both notes are at node 1", lambda: len(self.listed(self.old, "saved")) == 2)
        path = self.old.path("saved.backup")
        self.brusio(self.old, "backup", path, "--keyspace", "annotations/saved")
        self.assertEqual(self.brusio(self.new, "restore", path)["keys"], 2)
        self.assertEqual(self.digest(self.new), self.digest(self.old))
        self.assertEqual({text: note["signed_by"] for text, note in self.listed(self.new, "saved").items()}, authors)
