"""WAITAOF counts a copy only after its disk has synced."""

import signal
import time
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports
import slow_disks

SLOW_SYNC_SECONDS = 0.5


class WaitAofTest(cluster.ClusterTest):
    def test_it_waits_for_the_disks_that_it_counts(self) -> None:
        nodes = daemons.Daemons(3, "--durability", "interval", redis_ports=ports.free(3),
                                redis_cluster_ports=ports.free(3))
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        disks = slow_disks.SlowDisks(nodes)
        nodes.start()
        for port, slow_node, wanted in (nodes.redis_cluster_ports[0], 3, (0, 2)), (nodes.redis_ports[1], 1, (1, 0)):
            client = self.enterContext(redis.Redis(port=port, password=nodes.token, socket_timeout=60))
            disks.set_slow(slow_node)
            for timeout_ms in 1, 0:
                began = time.monotonic()
                client.incr("counter")
                local, replicas = client.execute_command("WAITAOF", *wanted, timeout_ms)
                if local >= wanted[0] and replicas >= wanted[1]:
                    self.assertGreaterEqual(time.monotonic() - began, SLOW_SYNC_SECONDS)
                else:
                    self.assertNotEqual(timeout_ms, 0)
            disks.set_fast(slow_node)
        transaction = client.pipeline().incr("counter").execute_command("WAITAOF", 1, 2, 0)
        transaction.execute_command("WAITAOF", 1, 9, 0)
        self.assertEqual(transaction.execute(), [5, [1, 2], [1, 2]])
        for words in "2 0 0", "x 0 0", "0 -1 0", "0 0 -1":
            self.assertRaises(redis.ResponseError, client.execute_command, "WAITAOF", *words.split())
        nodes.send(3, signal.SIGSTOP)
        self.assertEqual(client.execute_command("WAITAOF", 1, 1, 2900), [1, 1])
        nodes.kill(3)
        self.assertEqual(client.execute_command("WAITAOF", 1, 2, 0), [1, 1])


if __name__ == "__main__":
    unittest.main()
