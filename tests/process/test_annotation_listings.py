"""Listings and exports of annotations that span several pages."""

import json
import os
import subprocess
import unittest
from typing import Any

import cluster
import daemons

NOTES = {"b": 1100, "a": 40}
PADDING = "x" * 200  # so that the export of "b" has three pages


class Listings(unittest.TestCase):
    network: daemons.Daemons

    @classmethod
    def setUpClass(cls) -> None:
        cls.network = daemons.Daemons(1)
        cls.addClassCleanup(cls.network.end)
        cls.network.start()
        for channel, count in NOTES.items():
            rows = "".join(f"https://example.org/{i},note {i} {PADDING},{i % 6},{1700000000 + i % 50}\n"
                           for i in range(count))
            cls.brusio("import", "-", "--channel", channel, stdin="url,comment,rating,date\n" + rows)

    @classmethod
    def brusio(cls, *words: str, stdin: str = "") -> Any:
        environment = {**os.environ, "BRUSIO_TOKEN": cls.network.token,
                       "BRUSIO_ENDPOINT": f"http://127.0.0.1:{cls.network.http_port(1)}"}
        ran = subprocess.run([cluster.BRUSIO, "annotate", *words, "--json"], env=environment, input=stdin.encode(),
                             capture_output=True, timeout=cluster.COMMAND_SECONDS, check=False)
        assert ran.returncode == 0, ran
        return json.loads(ran.stdout)

    def get(self, path: str, status: int = 200) -> Any:
        answer = self.network.client(1).ask("GET", path)
        self.assertEqual(answer.status, status, answer)
        return answer.json()

    def pages(self, path: str) -> list[list[tuple[str, str]]]:
        pages, cursor = [], ""
        while True:
            page = self.get(path + cursor)
            pages.append([(note["channel"], note["id"]) for note in page["annotations"]])
            if page["cursor"] is None:
                return pages
            cursor = "&cursor=" + page["cursor"]

    def test_a_scan_returns_every_note_once(self) -> None:
        pages = self.pages("/v1/annotations/scan?muted=show")
        self.assertEqual([len(page) for page in pages], [1000, 140])
        self.assertEqual(len(set(pages[0] + pages[1])), 1140)
        self.assertEqual([len(page) for page in self.pages("/v1/annotations/scan?channel=a&q=%22note%203%22")], [11])
        self.get("/v1/annotations/scan?sort=time", status=400)
        self.get("/v1/annotations/scan?cursor=AAAA", status=400)
        self.get("/v1/annotations/scan?channel=absent", status=404)

    def test_a_long_listing_has_the_order_of_the_server(self) -> None:
        for sort, order in (("rating", "asc"), ("time", "desc")):
            first, second = self.pages(f"/v1/annotations?limit=1000&sort={sort}&order={order}")
            listed = self.brusio("ls", "--limit", "1100", "--sort", sort, "--order", order)["annotations"]
            self.assertEqual([(note["channel"], note["id"]) for note in listed], (first + second)[:1100])

    def test_only_the_first_page_of_an_export_counts_the_channel(self) -> None:
        first = self.get("/v1/annotations/export?channel=b")
        self.assertEqual(first["partOf"]["total"], 1100)
        # A page that counted the rest of the channel would notice that a note is missing.
        page = self.get(first["next"])
        while "next" in page:
            page = self.get(page["next"])
        victim = page["items"][-1]
        self.brusio("rm", victim["id"].rsplit(":", 1)[1], "--channel", "b")
        self.assertEqual(self.get(first["next"])["partOf"]["total"], 1100)
        self.brusio("import", "-", stdin=json.dumps({"@context": page["@context"], **victim}))


if __name__ == "__main__":
    unittest.main()
