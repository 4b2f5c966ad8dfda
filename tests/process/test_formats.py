"""Directories that earlier releases wrote open whole.

tests/formats holds one archive for each store format: small clusters of three nodes, killed while node 3 was failed
by a drill, one for each durability. Their log is of another boot of the machine, so that nodes with durability
`interval` come back as after a loss of power. An archive is never made again: it is what that release wrote.

format-3-in-flight.tar.xz is a cluster of commit 27053bd that was killed during a transaction. Nodes 1 (the primary) and
2 had logged the transaction, node 3 had not received it, and the client had no reply.
"""

import os
import shutil
import tarfile
import unittest
import urllib.parse

import cluster
import daemons

FORMATS = os.path.join(cluster.ROOT, "tests", "formats")


class OldDirectories(cluster.ClusterTest):
    """Each test starts this release on the directories of an older one."""

    def open_archive(self, name: str, durability: str) -> None:
        """Starts all nodes together, as one does after an upgrade, at other addresses than before."""
        self.nodes = daemons.Daemons(3, "--durability", durability)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        with tarfile.open(os.path.join(FORMATS, name)) as archive:
            archive.extractall(self.nodes.scratch)
        written = os.path.join(self.nodes.scratch, durability)
        for entry in os.listdir(written):
            shutil.move(os.path.join(written, entry), self.nodes.path(entry))
        with open(self.nodes.path("token"), encoding="utf-8") as stream:
            self.nodes.token = stream.read().strip()
        for node in self.nodes.numbers():
            self.nodes.spawn(node)
        cluster.wait_for("nodes 1 and 2 serve", lambda: self.nodes.serves(1) and self.nodes.serves(2))

    def expect_format(self, name: str, durability: str, **more: str) -> None:
        """All that was acknowledged is there, through each node, and the drill goes on until it is ended."""
        self.open_archive(name, durability)
        failed = {node["node_id"]: node["status"] for node in self.nodes.client(1).nodes()}
        self.assertEqual(failed, {1: "alive", 2: "alive", 3: "dead"})
        self.recover_node(3, cluster=self.nodes)
        self.nodes.settle()
        values: dict[str, str | None] = {f"key-{number}": f"value-{number}" for number in range(4, 10)}
        values.update({"key-1": "again", "key-2": None, "key-3": "while-3-was-failed", "käse": "Bergkäse",
                       "large": "x" * 20000, **more})
        self.expect_values(values, self.nodes)
        for client in self.nodes.all_clients():
            self.assertEqual(client.get("entry", keyspace="ledger").body, b"1")
            self.assertEqual(client.get("shopping", keyspace="notes").body, b"bread")
            self.expect(client.get("gone", keyspace="notes"), 404, "a deleted note:")
            notes = client.ask("GET", "/v1/annotations?channel=linux").json()
            self.assertEqual([note["text"] for note in notes["annotations"]], ["start here"])
            link = urllib.parse.quote(notes["annotations"][0]["link"]["original"], safe="")
            found = client.ask("GET", f"/v1/annotations?link={link}").json()
            self.assertEqual([note["text"] for note in found["annotations"]], ["start here"])
        self.write_all({"key-1": "new", "key-2": "new too"}, self.nodes)
        self.expect_values({"key-1": "new", "key-2": "new too"}, self.nodes)

    def expect_bundle(self) -> None:
        """Commit 27053bd exported the bundle from a copy of this cluster, after a put and a delete."""
        client = self.nodes.client(1)
        with open(os.path.join(FORMATS, "format-3.bundle"), "rb") as stream:
            self.expect(client.ask("POST", "/v1/keyspaces/notes/bundle", stream.read()), 200)
        self.assertEqual(client.get("carried", keyspace="notes").body, b"by hand")
        self.expect(client.get("shopping", keyspace="notes"), 404)

    def test_format_2_with_durability_commit_opens_whole(self) -> None:
        self.expect_format("format-2.tar.xz", "commit")

    def test_format_2_with_durability_interval_opens_whole(self) -> None:
        self.expect_format("format-2.tar.xz", "interval")

    def test_format_3_with_durability_commit_opens_whole(self) -> None:
        self.expect_format("format-3.tar.xz", "commit", late="in the log", longest="y" * (3 << 20))
        self.expect_bundle()

    def test_format_3_with_durability_interval_opens_whole(self) -> None:
        self.expect_format("format-3.tar.xz", "interval", late="in the log", longest="y" * (3 << 20))

    def test_a_transaction_that_was_in_flight_commits_whole(self) -> None:
        """The transaction moves 30 from `left` to `right`, deletes `ticket` and creates `receipt`."""
        self.open_archive("format-3-in-flight.tar.xz", "commit")
        self.nodes.settle()
        self.expect_values({"left": "70", "right": "30", "ticket": None, "receipt": "paid", "other": "untouched"},
                           self.nodes)
        self.write_all({"left": "new", "ticket": "new too"}, self.nodes)
        self.expect_values({"left": "new", "right": "30", "ticket": "new too"}, self.nodes)


if __name__ == "__main__":
    unittest.main()
