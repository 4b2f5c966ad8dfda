"""Three nodes with Sentinel ports."""

import redis  # type: ignore[import]

import cluster
import daemons
import ports


class Sentinels(daemons.Daemons):
    def __init__(self, *options: str) -> None:
        free = ports.free(9)
        self.sentinel_ports = free[6:]
        super().__init__(3, "--durability", "interval", *options, redis_ports=free[:3], redis_cluster_ports=free[3:6])

    def role(self, node: int) -> list[str]:
        return [*super().role(node), "--sentinel", self.address(node, self.sentinel_ports[node - 1])]


def start(test: cluster.ClusterTest, *options: str) -> Sentinels:
    """Returns when every sentinel knows the others."""
    nodes = Sentinels(*options)
    test.own_clusters = [nodes]
    test.addCleanup(nodes.end)
    nodes.start()
    for port in nodes.sentinel_ports:
        with redis.Redis(port=port, password=nodes.token) as sentinel:
            cluster.wait_for("the sentinels meet", lambda: len(sentinel.sentinel_sentinels("mymaster")) == 2)
    return nodes
