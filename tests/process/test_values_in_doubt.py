"""A damaged member that repairs itself from an outdated roaming peer restores no deleted value."""

import glob
import os
import pathlib
import unittest

import cluster
import daemons
import small_disks

MEMBER, PEER, AUDITOR = 1, 2, 3
DISK_BYTES = 256 << 20
NOTES = {"name": "notes", "mode": "optimistic", "rumor_ms": 50, "anti_entropy_ms": 200, "stability_ms": 50,
         "retention_ms": 100, "audit_ms": 500}
KEYS = ("shopping", "letter", "password")


class OneMember(daemons.MemberAndPeers):
    def role(self, node):
        if node == MEMBER:
            return [] if os.listdir(self.path("node-1")) else ["--init"]
        return super().role(node)


class ValuesInDoubt(cluster.ClusterTest):
    def value(self, node, key):
        answer = self.nodes.client(node).get(key, keyspace="notes")
        return answer.body.decode() if answer.status == 200 else answer.status

    def brusio(self, *words):
        return cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(MEMBER)}",
                                   "--token", self.nodes.token, *words)

    def is_collected(self):
        report = self.nodes.client(MEMBER).ask("GET", "/v1/keyspaces/notes/stability").json()
        counts = report["operations"]
        return counts["horizon"] == counts["known"] and not report["versions"]["certificates"]

    def setUp(self):
        """The member deletes `password` while the peer is away, and then loses the other two keys."""
        self.nodes = OneMember(3)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        small_disks.mount(self, self.nodes.path("node-1"), DISK_BYTES)
        self.addCleanup(self.nodes.stop)
        self.nodes.restart(MEMBER)
        self.expect(self.nodes.client(MEMBER).post("/v1/keyspaces", NOTES), 201)
        for key in KEYS:
            self.expect(self.nodes.client(MEMBER).put(key, f"text of {key}", keyspace="notes"), 201)
        for node in (PEER, AUDITOR):
            self.nodes.restart(node)
            cluster.wait_for("the peer has all keys",
                             lambda node=node: all(self.value(node, key) == f"text of {key}" for key in KEYS))
        self.nodes.stop_node(PEER)
        self.expect(self.nodes.client(MEMBER).kv("DELETE", "password", keyspace="notes"), 204)
        cluster.wait_for("the tombstone is collected", self.is_collected)
        self.nodes.stop_node(AUDITOR)
        self.assertEqual(self.brusio("compact").status, 0)
        self.nodes.stop_node(MEMBER)
        for path in map(pathlib.Path, glob.glob(self.nodes.path("node-1/data/*"))):
            if ".log" not in path.name and b"text of" in path.read_bytes():
                path.write_bytes(path.read_bytes().replace(b"text of", b"TEXT OF"))
        self.nodes.restart(MEMBER)
        self.assertEqual(self.brusio("verify").status, 1)
        self.nodes.restart(PEER)

    def test_an_operator_chooses_the_values_that_return(self):
        resume = ("keyspaces", "resume", "notes")
        cluster.wait_for("the member reports doubts", lambda: "either lost or deleted" in self.brusio("nodes").output)
        preview = self.brusio(*resume, "--dry-run").output
        self.assertIn("text of letter", preview)
        self.assertNotIn("password", preview)
        self.assertEqual([self.value(MEMBER, key) for key in KEYS], [503, 503, 404])
        self.assertIn("name the keys to restore", self.brusio(*resume, "--yes").errors)
        self.assertIn("is not in doubt", self.brusio(*resume, "--yes", "shoping").errors)
        self.expect_error(self.nodes.client(MEMBER).post("/v1/keyspaces/notes/doubts", {"restore": ["x"]}), 400)
        self.assertEqual(self.brusio(*resume, "--yes", "shopping").status, 0)
        expected = ["text of shopping", 404, 404]
        for node in (MEMBER, PEER):
            cluster.wait_for("only the chosen value is left",
                             lambda node=node: [self.value(node, key) for key in KEYS] == expected)


if __name__ == "__main__":
    unittest.main()
