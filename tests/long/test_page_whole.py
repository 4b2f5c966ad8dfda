"""Every part of the page in a real browser, on three members and two roaming peers of one author."""

import json
import signal
import unittest

import cluster
import pages

MEMBERS = 3
HERE, THERE = 4, 5  # the roaming peers


class Page(unittest.TestCase):
    served: pages.Served

    @classmethod
    def setUpClass(cls) -> None:
        cls.served = pages.Served(MEMBERS, 2)
        cls.served.share_author(HERE, THERE)
        cls.enterClassContext(cls.served)

    def test_links(self) -> None:
        self.served.run("links.mjs")

    def test_cluster(self) -> None:
        self.served.run("cluster.mjs")

    def test_keys(self) -> None:
        self.served.run("keys.mjs")

    def test_key_tree(self) -> None:
        self.served.run("key_tree.mjs")

    def test_access(self) -> None:
        self.served.run("access.mjs")

    def test_files(self) -> None:
        self.served.run("files.mjs")

    def test_roaming(self) -> None:
        self.served.run("roaming.mjs")

    def test_accessibility(self) -> None:
        self.served.run("accessibility.mjs")

    def test_conflicts(self) -> None:
        self.write_apart()
        self.served.run("conflicts.mjs")

    # What the author does at two machines.

    def ask(self, node: int, method: str, path: str, fields: dict[str, str] | None = None) -> cluster.Answer:
        return self.served.fleet.client(node).ask(method, path, None if fields is None else json.dumps(fields).encode())

    def answers(self, node: int) -> bool:
        try:
            return self.ask(node, "GET", "/v1/channels").status == 200
        except OSError:
            return False

    def write_apart(self) -> None:
        """Each changes the note while nobody else hears of it."""
        nodes = self.served.fleet
        note = {"channel": "apart", "link": "https://example.org/apart", "text": "before"}
        path = "/v1/annotations/" + self.ask(HERE, "POST", "/v1/annotations", note).json()["annotation"]["id"]
        self.assertEqual(self.ask(THERE, "POST", "/v1/channels", {"name": "apart"}).status // 100, 2)
        cluster.wait_for("the other peer has it", lambda: self.ask(THERE, "GET", path).status == 200)
        nodes.stop_node(THERE)  # a peer shows a received note before it is durable, so a kill could lose it
        try:
            for member in range(1, MEMBERS + 1):
                nodes.send(member, signal.SIGSTOP)
            self.assertEqual(self.ask(HERE, "PATCH", path, {"text": "said here"}).status, 200)
            nodes.send(HERE, signal.SIGSTOP)
            nodes.launch(THERE, "--peer")
            cluster.wait_for("the other peer answers", lambda: self.answers(THERE))
            self.assertEqual(self.ask(THERE, "PATCH", path, {"text": "said there"}).status, 200)
        finally:
            for node in range(1, HERE + 1):
                nodes.send(node, signal.SIGCONT)
        nodes.await_serving(*range(1, MEMBERS + 1))
        cluster.wait_for("both versions", lambda: self.ask(HERE, "GET", path).json()["annotation"]["conflicts"])


if __name__ == "__main__":
    unittest.main()
