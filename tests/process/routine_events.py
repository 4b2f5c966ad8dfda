"""A test case with its own three nodes, which have all Redis ports."""

import cluster
import sentinels
from differential.connection import Connection


def run(connection, line):
    return connection.pipeline([line.encode().split()])[0]


class RoutineEventsCase(cluster.ClusterTest):
    def setUp(self):
        self.nodes = sentinels.start(self)
        self.await_replicas(3)

    def connect(self, node, *commands, ports=None):
        connection = Connection((ports or self.nodes.redis_ports)[node - 1], self.nodes.token, 3)
        self.addCleanup(connection.close)
        for command in commands:
            connection.require(*command.encode().split())
        return connection

    def await_replicas(self, count):
        cluster.wait_for("the slots have moved", lambda: all(
            (state := self.nodes.client(node).ask("GET", "/v1/nodes").json())["moves_left"] == 0
            and sum(member["slots_in_sync"] for member in state["nodes"]) == count * 16384 for node in (1, 2, 3)))

    def primary(self, asked=3):
        return self.nodes.client(asked).primary("k")

    def await_master(self, master):
        port = b"$%d" % self.nodes.redis_ports[master - 1]
        connections = [self.connect(node) for node in (1, 2, 3)]
        cluster.wait_for(f"all sentinels name node {master}", lambda: all(
            run(each, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")[-1] == port for each in connections))

    def change_keyspace(self, body):
        self.expect(self.nodes.client(3).ask("PATCH", "/v1/keyspaces/default", body), 200)
