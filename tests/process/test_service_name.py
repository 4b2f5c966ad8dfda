"""With one host name for all nodes, `--init --join` asks every address of the name."""

from __future__ import annotations

import unittest

import cluster
import containers

NAME = "all.test"


class ServiceName(cluster.ClusterTest):
    def begin(self, count: int, name: str = NAME) -> containers.Containers:
        nodes = containers.Containers(self, count)
        self.own_clusters = [nodes]
        for node in nodes.numbers():
            nodes.commands[node] = [
                cluster.BRUSIOD, "--data", nodes.path(f"node-{node}"), "--token-file", nodes.path("token"),
                "--key-file", nodes.path("key"), "--http", f":{containers.HTTP_PORT}",
                "--listen", f"0.0.0.0:{containers.PEER_PORT}",
                "--advertise-peer", nodes.address(node, containers.PEER_PORT),
                "--init", "--join", f"{name}:{containers.PEER_PORT}"]
        return nodes

    def test_a_node_that_lost_its_disk_rejoins(self) -> None:
        nodes = self.begin(3)
        for node in nodes.numbers():
            nodes.spawn(node)
        # The name appears after the nodes have started. They do not listen on its IPv6 addresses.
        cluster.wait_for("a failed lookup", lambda: "cannot resolve" in nodes.log(1))
        nodes.publish([(host, NAME) for host in (*nodes.hosts, "fd00::1", "fd00::2", "fd00::3")])
        nodes.await_serving(*nodes.numbers())
        nodes.settle()
        self.expect(nodes.client(1).put("key", b"value"), 201)
        nodes.stop_node(1)
        nodes.wipe(1)
        nodes.restart(1)
        self.assertEqual(nodes.client(1).get("key").body, b"value")

    def test_bootstrap_waits_until_a_silent_address_is_removed(self) -> None:
        nodes = self.begin(4)
        nodes.publish([(host, NAME) for host in nodes.hosts])
        for node in 1, 2, 3:
            nodes.spawn(node)
        nodes.await_refusal_to_bootstrap(1)
        nodes.publish([(host, NAME) for host in nodes.hosts[:3]])
        nodes.await_serving(1, 2, 3)

    def test_a_name_that_lists_only_the_empty_node_starts_no_cluster(self) -> None:
        nodes = self.begin(1)
        nodes.publish([(nodes.hosts[0], NAME)])
        nodes.spawn(1)
        nodes.await_refusal_to_bootstrap(1)
        self.assertIn("must list at least three nodes", nodes.log(1))

    def test_localhost_is_one_node(self) -> None:
        nodes = self.begin(1, "localhost")
        nodes.publish([("::1", "localhost"), ("127.0.0.1", "localhost")])
        nodes.restart(1)
        self.assertEqual(len(nodes.client(1).ask("GET", "/v1/nodes").json()["nodes"]), 1)


if __name__ == "__main__":
    unittest.main()
