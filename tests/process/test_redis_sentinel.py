"""The Sentinel port, and the roles that the nodes report."""

import unittest

import redis  # type: ignore[import]

import cluster
import ports
import sentinels


class SentinelTest(cluster.ClusterTest):
    def connect(self, port: int, password: str = "") -> redis.Redis:
        client = redis.Redis(port=port, password=password, socket_timeout=60, decode_responses=True)
        self.addCleanup(client.close)
        return client

    def test_by_default_it_needs_a_token_and_lists_no_replica(self) -> None:
        nodes = sentinels.start(self)
        self.assertRaises(redis.AuthenticationError, self.connect(nodes.sentinel_ports[1]).sentinel_masters)
        self.assertEqual(self.connect(nodes.sentinel_ports[1], nodes.token).sentinel_slaves("mymaster"), [])
        self.assertEqual([self.connect(port, nodes.token).role()[0] for port in nodes.redis_ports], ["master"] * 3)
        replica = self.connect(nodes.redis_cluster_ports[1], nodes.token)
        cluster.wait_for("the Redis Cluster port follows the primary",
                         lambda: replica.info().get("master_port") == nodes.redis_cluster_ports[0])
        offset = replica.info()["master_repl_offset"]
        cluster.wait_for("the offset grows", lambda: replica.role()[-1] > offset)

    def test_a_public_port_serves_only_discovery(self) -> None:
        nodes = sentinels.start(self, "--sentinel-public", "--report-replica")
        sentinel, master = self.connect(nodes.sentinel_ports[2]), self.connect(nodes.redis_ports[0], nodes.token)
        self.assertEqual((sentinel.info()["redis_mode"], sentinel.role()), ("sentinel", ["sentinel", ["mymaster"]]))
        self.assertEqual([each["port"] for each in sentinel.sentinel_sentinels("mymaster")], nodes.sentinel_ports[:2])
        self.assertEqual([each["port"] for each in sentinel.sentinel_slaves("mymaster")], nodes.redis_ports[1:])
        self.assertEqual([int(port) for _, port, _ in master.role()[2]], nodes.redis_ports[1:])
        self.assertEqual(self.connect(nodes.redis_ports[1], nodes.token).role()[:3],
                         ["slave", "127.0.0.1", nodes.redis_ports[0]])
        for command in "CLIENT TRACKING ON BCAST", "CLIENT NO-EVICT ON", "CLIENT INFO", "COMMAND COUNT":
            self.assertTrue(sentinel.execute_command(command))
        self.assertEqual(sentinel.client_info()["flags"], "N")  # it learns no key names
        self.assertRaises(redis.AuthenticationError, sentinel.client_list)
        self.assertTrue(self.connect(nodes.sentinel_ports[2], nodes.token).client_list())
        for command in "GET k", "MULTI", "PUBLISH a b", "CLIENT KILL ID 1", "CONFIG GET save", "SELECT 1":
            self.assertRaisesRegex(redis.ResponseError, "unknown command", sentinel.execute_command, *command.split())
        self.assertEqual(sentinel.info("keyspace"), {})

        events = self.enterContext(sentinel.pubsub())
        events.psubscribe("*")
        next(events.listen())
        self.assertEqual(master.publish("secret", "text"), 0)
        nodes.stop_node(1)
        self.assertEqual(next(events.listen())["channel"], "+switch-master")

    def test_a_local_cluster_keeps_its_sentinel_ports_and_gives_one_to_a_new_node(self) -> None:
        first = ports.redis_block()
        nodes = self.new_cluster(1, "--redis-port", ports.redis_block(), "--sentinel-port", first)
        self.assertIn("requires --redis-port", nodes.command("cluster", "start", "--sentinel-port", first).errors)
        nodes.stop()
        nodes.start().add()
        table = nodes.succeed("cluster", "status").output
        for node in nodes.succeed("--json", "cluster", "status").json()["nodes"]:
            self.assertRegex(table, rf" {node['redis_port']} +{node['redis_cluster_port']} +{node['sentinel_port']}\n")
            with redis.Redis(port=node["sentinel_port"], password=nodes.token) as sentinel:
                cluster.wait_for("the sentinels meet", lambda: len(sentinel.sentinel_sentinels("mymaster")) == 1)


if __name__ == "__main__":
    unittest.main()
