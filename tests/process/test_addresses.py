"""Nodes find each other by one command line for all and for ever, and after their addresses have changed."""

import os
import shutil
import unittest

import cluster
import daemons

FIND_SECONDS = 40
LINES_MAX = 40  # after the cluster has formed, for a node that has restarted at most once
LINES_PER_FURTHER_START = 22


class Movers(daemons.Daemons):
    """Every node is told of every address, its own among them, at each start; `--init` begins the cluster once."""

    tells = True

    def every_address(self) -> str:
        return ",".join(self.address(node, self.peer_port(node)) for node in self.numbers())

    def role(self, node: int) -> list[str]:
        begins = [word for word in super().role(node) if word == "--init"]
        return begins or (["--join", self.every_address()] if self.tells else [])

    def rotate(self) -> None:
        """Each node gets the ports of the next one."""
        self.described = self.described[1:] + self.described[:1]

    def renew(self) -> None:
        self.described = []
        for _ in self.numbers():
            self.add_ports()

    def await_voters(self) -> None:
        """Until then the first one can go on alone, and nobody can without it."""
        cluster.wait_for("every node votes", lambda: all(
            node["voter"] for node in self.client(1).ask("GET", "/v1/nodes").json()["nodes"]))


class Equals(Movers):
    """One command line for all nodes, for ever."""

    def role(self, node: int) -> list[str]:
        return ["--init", "--join", self.every_address()]


class AddressesTest(cluster.ClusterTest):
    formation_logs: dict[int, str]

    def begin(self, nodes: int) -> Movers:
        movers = Movers(nodes, "--durability", "interval", lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [movers]
        self.addCleanup(movers.end)
        movers.start()
        # The cluster forms with a short lease, so on a busy machine its nodes go down and come back meanwhile.
        self.formation_logs = {node: movers.log(node) for node in movers.numbers()}
        return movers

    def expect_short_log(self, movers: Movers, node: int) -> None:
        log = movers.log(node).removeprefix(self.formation_logs.get(node, ""))
        further_starts = max(0, log.count("opening the store") - 1)
        self.assertLess(len(log.splitlines()), LINES_MAX + further_starts * LINES_PER_FURTHER_START, log)

    def start_anew(self, movers: Movers) -> None:
        for node in movers.numbers():
            movers.spawn(node)
        movers.await_serving(*movers.numbers())
        movers.settle()

    def expect_all_moved(self, movers: Movers) -> None:
        """What each says about every node is where it listens now."""
        told = {node["node_id"]: node["peer_address"]
                for node in movers.client(1).ask("GET", "/v1/nodes").json()["nodes"]}
        self.assertEqual(told, {node: movers.address(node, movers.peer_port(node)) for node in movers.numbers()})
        for node in movers.numbers():
            self.expect_short_log(movers, node)

    def test_addresses_that_went_round(self) -> None:
        """As containers get theirs in the order of their start; nobody is told of any."""
        for nodes in (2, 3):
            with self.subTest(nodes=nodes):
                movers = self.begin(nodes)
                self.write_all({"before": "the move"}, movers)
                movers.stop()
                movers.tells = False
                movers.rotate()
                self.start_anew(movers)
                self.expect_values({"before": "the move"}, movers)
                self.expect_all_moved(movers)

    def test_new_addresses_for_all(self) -> None:
        movers = self.begin(3)
        self.write_all({"before": "the move"}, movers)
        movers.await_voters()
        # Stopped in good order, the last one would go on alone.
        movers.kill_silently(*movers.numbers())
        movers.renew()
        movers.tells = False
        for node in movers.numbers():
            movers.spawn(node)
        for node in movers.numbers():
            cluster.wait_for(f"node {node} says what to do", lambda node=node: "start this node with --join" in
                             movers.log(node))
        movers.stop()
        movers.tells = True
        self.start_anew(movers)
        self.expect_values({"before": "the move"}, movers)
        self.expect_all_moved(movers)

    def test_a_copy_beside_its_original_is_named(self) -> None:
        movers = self.begin(2)
        movers.stop_node(2)
        shutil.copytree(movers.path("node-2"), movers.path("node-3"))
        movers.restart(2)
        movers.add_place()
        movers.tells = False
        movers.spawn(3)
        for node in (2, 3):
            cluster.wait_for(f"node {node} names the copy", lambda node=node: "this node is running at 127.0.0.1" in
                             movers.log(node))
            self.expect_short_log(movers, node)
        self.assertEqual(movers.processes[3].wait(cluster.DEADLINE_SECONDS), 1)

    def test_one_that_moved_alone(self) -> None:
        movers = self.begin(3)
        movers.tells = False
        movers.stop_node(2)
        movers.described[1] = Movers(1).described[0]
        movers.restart(2)
        movers.settle()
        self.expect_all_moved(movers)

    def one_cluster(self, equals: Equals) -> set[str]:
        """The ids of all the clusters that the nodes are in."""
        return {equals.client(node).ask("GET", "/v1/nodes").json()["cluster"] for node in equals.running()}

    def test_one_command_line_for_all_nodes_begins_one_cluster(self) -> None:
        equals = Equals(3, "--durability", "interval")
        self.own_clusters = [equals]
        self.addCleanup(equals.end)
        equals.spawn(1)
        equals.spawn(2)
        # One may be in a cluster that the others have left out.
        cluster.wait_for("the first two have met", lambda: "connected" in equals.log(1))
        self.assertEqual(equals.client(1).ask("GET", "/v1/nodes").status, 503)
        equals.spawn(3)
        equals.await_serving(1, 2, 3)
        equals.settle()
        self.assertEqual(len(self.one_cluster(equals)), 1)
        self.write_all({"before": "the loss"}, equals)
        # The disk of the first one is not mounted, and another node is away.
        equals.await_voters()
        equals.kill_silently(*equals.numbers())
        os.rename(equals.path("node-1"), equals.path("unmounted"))
        equals.spawn(1)
        equals.spawn(2)
        met = equals.log(1).count("connected")
        cluster.wait_for("the two have met", lambda: equals.log(1).count("connected") > met)
        self.assertFalse(equals.serves(1))
        equals.spawn(3)
        equals.await_serving(1, 2, 3)
        equals.settle()
        self.assertEqual(len(self.one_cluster(equals)), 1)
        self.expect_values({"before": "the loss"}, equals)
        self.assertIn("if the data disk is just not mounted, stop this node now", equals.log(1))

    def test_a_node_that_moved_and_meets_itself_goes_on(self) -> None:
        """It is no copy of itself, though the map still has it elsewhere."""
        movers = self.begin(2)
        movers.stop_node(2)
        movers.described[1] = Movers(1).described[0]
        itself, other = f"localhost:{movers.peer_port(2)}", movers.address(1, movers.peer_port(1))
        setattr(movers, "every_address", lambda: f"{itself},{other}")
        movers.kill(1)
        movers.spawn(2)
        cluster.wait_for("node 2 has met itself", lambda: "is this node itself" in movers.log(2))
        movers.spawn(1)
        movers.await_serving(1, 2)
        movers.settle()
        self.expect_all_moved(movers)

    def test_an_address_that_went_over_to_another_cluster(self) -> None:
        movers = self.begin(2)
        other = Movers(1, "--durability", "interval")
        self.own_clusters.append(other)
        self.addCleanup(other.end)
        shutil.copy(movers.path("key"), other.path("key"))
        other.start()
        foreign = other.address(1, other.peer_port(1))
        setattr(movers, "every_address", lambda: f"{foreign},{movers.address(1, movers.peer_port(1))}")
        movers.stop_node(2)
        movers.restart(2)
        movers.settle()
        # Who finds nobody of its own is in the wrong place.
        movers.stop_node(2)  # first, so that node 1 cannot hand its vote over
        movers.stop_node(1)
        movers.spawn(2)
        self.assertEqual(movers.processes[2].wait(cluster.DEADLINE_SECONDS), 1, movers.log(2))
        self.assertIn("belongs to another cluster", movers.log(2))
        self.assertEqual(len(other.client(1).nodes()), 1)

    def test_a_node_that_listens_everywhere_is_told_by_the_host_that_nodes_use(self) -> None:
        movers = Movers(1)
        self.own_clusters = [movers]
        self.addCleanup(movers.end)
        movers.options = ("--http", f":{movers.http_port(1)}")
        [node] = movers.start().client(1).ask("GET", "/v1/nodes").json()["nodes"]
        self.assertEqual(node["http_address"], f"127.0.0.1:{movers.http_port(1)}")

    def test_a_malformed_address_is_refused(self) -> None:
        movers = Movers(1)
        self.own_clusters = [movers]
        self.addCleanup(movers.end)
        common = ["--data", movers.path("node-1"), "--token-file", movers.path("token"), "--key-file",
                  movers.path("key")]
        good = {"--http": "127.0.0.1:0", "--listen": "127.0.0.1:0", "--join": "127.0.0.1:5100"}
        for option in (*good, "--advertise-peer", "--advertise-http"):
            for bad in ("", "127.0.0.1:", "http://127.0.0.1:5100", "127.0.0.1:65536", "a host:5100", "h" * 300 + ":1",
                        "[::1", "::1", *([] if option == "--advertise-http" else ["127.0.0.1", "[::1]"]),
                        *([] if option == "--http" else ["::1:5100", ":5100"])):
                with self.subTest(option=option, address=bad):
                    words = [word for pair in {**good, option: bad}.items() for word in pair]
                    ran = cluster.run_program(cluster.BRUSIOD, *common, *words)
                    self.assertEqual(ran.status, 2, ran)
                    self.assertIn(f"brusiod: {option}: ", ran.errors)
                    self.assertEqual(len(ran.errors.splitlines()), 1, ran)
        for joined in (["--join", "127.0.0.1:1,"], ["--join", "127.0.0.1:1,,127.0.0.1:2"], ["--join", "127.0.0.1:0"],
                       ["--join", "127.0.0.1:1"] * 16):
            words = [word for option in ("--http", "--listen") for word in (option, good[option])]
            self.assertEqual(cluster.run_program(cluster.BRUSIOD, *common, *words, *joined).status, 2, joined)


if __name__ == "__main__":
    unittest.main()
