"""`--durability quorum` on real processes. The simulator covers the loss of unsynced writes."""

import socket
import unittest

import cluster
import daemons
import ports
import slow_disks

QUORUM = ("--durability", "quorum")


class QuorumDurabilityTest(cluster.ClusterTest):
    def adopt(self, nodes):
        self.nodes = nodes
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)

    def warning(self):
        return self.nodes.client(1).ask("GET", "/v1/nodes").json().get("warning", "")

    def test_writes_and_reads_continue_while_any_one_disk_hangs(self):
        self.adopt(daemons.Daemons(3, *QUORUM, redis_ports=ports.free(3)))
        disks = slow_disks.SlowDisks(self.nodes)
        self.nodes.start()
        redis = self.enterContext(socket.create_connection(("127.0.0.1", self.nodes.redis_ports[0])))
        replies = self.enterContext(redis.makefile("rb"))
        redis.sendall(f"AUTH {self.nodes.token}\r\n".encode())
        self.assertEqual(replies.readline(), b"+OK\r\n")

        def synced_copies(value, timeout_ms):
            redis.sendall(b"SET key %d\r\nWAITAOF 1 2 %d\r\n" % (value, timeout_ms))
            lines = [replies.readline() for _ in range(4)]
            self.assertEqual(lines[0], b"+OK\r\n")
            return int(lines[2][1:]) + int(lines[3][1:])

        for node in self.nodes.numbers():
            self.assertEqual(synced_copies(0, 0), 3)
            with disks.hanging(node):
                self.assertLess(synced_copies(node, 200), 3)
                self.assertEqual(self.nodes.client(node).get("key").body, b"%d" % node)
                members = self.nodes.client(node).ask("GET", "/v1/nodes").json()["nodes"]
                self.assertEqual([member["state"] for member in members], ["up"] * 3)

    def test_any_two_nodes_resume_after_all_were_killed(self):
        self.adopt(daemons.Daemons(3, *QUORUM, lease_ms=cluster.DEFAULT_LEASE_MS))
        self.nodes.start()
        for absent in self.nodes.numbers():
            value = b"%d" % absent
            others = [node for node in self.nodes.numbers() if node != absent]
            cluster.wait_for("a write", lambda value=value: self.nodes.client(1).put("key", value).status < 300)
            self.nodes.kill_silently(1, 2, 3)
            for node in others:
                self.nodes.spawn(node)
            self.nodes.await_serving(*others)
            for node in others:
                cluster.wait_for("a read",
                                 lambda node=node, value=value: self.nodes.client(node).get("key").body == value)
            self.nodes.restart(absent)
            self.nodes.settle()

    def test_the_list_of_nodes_names_those_in_another_mode(self):
        self.adopt(daemons.Daemons(2, lease_ms=cluster.DEFAULT_LEASE_MS))
        self.nodes.start()
        self.nodes.options = QUORUM
        self.nodes.stop_node(1)
        self.nodes.restart(1)
        cluster.wait_for("the warning", lambda: "restart node 2 with --durability quorum" in self.warning())
        self.nodes.stop_node(2)
        self.nodes.restart(2)
        cluster.wait_for("no warning", lambda: self.warning() == "")


if __name__ == "__main__":
    unittest.main()
