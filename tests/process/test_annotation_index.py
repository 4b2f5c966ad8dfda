"""Listings from a channel's index must equal those of a scan, wherever the notes come from."""

import json
import os
import pathlib
import subprocess
import unittest
from typing import Any

import cluster
import fleet
import people
from people import ask

PEER, SMALL = 2, 3
# Every note's link contains this word, and a search always scans.
EVERY_NOTE = "&q=example"


def sample_rows(count: int) -> list[dict[str, Any]]:
    return [{"url": f"https://example.org/{i // 2}", "title": f"note {i}", "rating": 1 + i % 5,
             "tags": [("red", "Red", "blue")[i % 3]], "date": 1700000000 + i % 7} for i in range(count)]


class Index(people.PeopleTest):
    cluster: fleet.Fleet

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = fleet.Fleet()
        cls.addClassCleanup(cls.cluster.end)
        cls.cluster.begin(1)
        cls.cluster.set_lease(cls.LEASE_MS)
        people.write(cls.cluster.client(1), "start", "creates the keyspace")

    def start_peer(self, node: int, channel: str, *options: str) -> cluster.Client:
        self.cluster.launch(node, "--peer", "--keyspace", "annotations/" + channel, *options, join=1)

        def has_channel() -> bool:
            try:
                return channel in people.channels(self.cluster.client(node))
            except OSError:
                return False
        cluster.wait_for(f"peer {node} has {channel}", has_channel)
        return self.cluster.client(node)

    def brusio(self, node: int, *words: str, stdin: str = "") -> None:
        environment = {**os.environ, "BRUSIO_TOKEN": self.cluster.token,
                       "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.cluster.http_port(node)}"}
        ran = subprocess.run([cluster.BRUSIO, "annotate", *words], env=environment, input=stdin.encode(),
                             capture_output=True, timeout=cluster.COMMAND_SECONDS, check=False)
        self.assertEqual(ran.returncode, 0, ran)

    def add_notes(self, node: int, channel: str, rows: list[dict[str, Any]]) -> None:
        self.brusio(node, "import", "-", "--channel", channel, stdin="".join(json.dumps(row) + "\n" for row in rows))

    def expect_total(self, node: int, channel: str, total: int) -> None:
        """Waits for the total, and then compares the index with a scan."""
        client = self.cluster.client(node)
        cluster.wait_for(f"node {node} lists {total} notes", lambda: ask(
            client, "GET", f"/v1/annotations?limit=1&channel={channel}")["total"] == total)
        for query in ("annotations?limit=7", "annotations?sort=rating&order=asc", "annotations?tag=RED", "tags?",
                      "annotations?since=2023-11-14T22:13:24Z"):
            path = f"/v1/{query}&channel={channel}".replace("?&", "?")
            cluster.wait_for(f"the index and a scan agree on {path}", lambda path=path: people.ask_index(
                client, path) == ask(client, "GET", path + EVERY_NOTE))
        counts = {item["name"]: item["annotations"] for item in people.ask_index(client, "/v1/channels")["channels"]}
        self.assertEqual(counts[channel], ask(client, "GET", f"/v1/annotations?muted=show&channel={channel}")["total"])

    def test_the_index_follows_peers_moderators_and_restarts(self) -> None:
        owner = self.cluster.client(1)
        note = people.write(owner, "books", "first", tags=["red"])
        self.start_peer(PEER, "books")
        self.add_notes(PEER, "books", sample_rows(300))  # a ban of so many notes starts a pass
        self.expect_total(1, "books", 301)
        author = ask(self.cluster.client(PEER), "GET", "/v1/channels")["author"]
        for path, total in ((f"/v1/authors/{author}/mute", 1), ("/v1/moderation/books/bans/" + author, 1),
                            ("/v1/moderation/books/hidden/" + note["id"], 300)):
            ask(owner, "PUT", path)
            self.expect_total(1, "books", total)
            ask(owner, "DELETE", path)
            self.expect_total(1, "books", 301)
        ask(owner, "PATCH", "/v1/annotations/" + note["id"], {"tags": ["green"], "rating": 2})
        self.expect_total(1, "books", 301)
        self.cluster.stop_node(PEER)
        ask(owner, "DELETE", "/v1/annotations/" + note["id"], status=204)
        self.start_peer(PEER, "books")
        self.expect_total(PEER, "books", 300)

    def test_a_copy_counts_for_the_author_who_signed_it(self) -> None:
        other = fleet.Fleet()
        self.addCleanup(other.end)
        other.begin(1)
        signer = people.write(other.client(1), "moved", "signed elsewhere", tags=["red"])["author"]
        exported = ask(other.client(1), "GET", "/v1/annotations/export?channel=moved")
        self.brusio(1, "import", "-", stdin=json.dumps(exported))
        owner = self.cluster.client(1)
        people.write(owner, "moved", "written here")
        self.expect_total(1, "moved", 2)
        for path in f"/v1/authors/{signer}/mute", "/v1/moderation/moved/bans/" + signer:
            ask(owner, "PUT", path)
            self.expect_total(1, "moved", 1)
            ask(owner, "DELETE", path)
            self.expect_total(1, "moved", 2)

    def test_a_channel_that_exceeds_the_memory_is_scanned(self) -> None:
        rows = [{**row, "tags": [f"{i}-{k}" for k in range(16)]} for i, row in enumerate(sample_rows(400))]
        self.add_notes(1, "large", rows)
        small = self.start_peer(SMALL, "large", "--request-memory", "16MiB")
        self.addCleanup(self.cluster.stop_node, SMALL)
        cluster.wait_for("all notes", lambda: people.channels(small)["large"]["annotations"] == len(rows))
        log = pathlib.Path(self.cluster.path(f"node-{SMALL}.log"))
        cluster.wait_for("the warning", lambda: b'the index of the channel "large" does not fit' in log.read_bytes())
        self.assertEqual(small.metrics()['brusio_request_memory_bytes{use="index"}'], 0)
        self.assertEqual(ask(small, "GET", "/v1/tags"),
                         people.ask_index(self.cluster.client(1), "/v1/tags?channel=large"))


if __name__ == "__main__":
    unittest.main()
