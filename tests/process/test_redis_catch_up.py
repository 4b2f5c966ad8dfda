"""A Redis write waits for as long as a replica that it needs is catching up (rule 85)."""

import os
import time
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports

LASTING_OUTAGE_SECONDS = 4
KEYS = [f"key-{number}" for number in range(240)]


class CatchUp(cluster.ClusterTest):
    def lose_a_primary_during_a_catch_up(self, count: int, *options: str) -> redis.Redis:
        """Returns a client of node 2. The last node needs about 9 seconds to catch up."""
        redis_ports = ports.free(count)
        nodes = daemons.Daemons(count, "--redis-no-password", "--sync-rate", "1", *options, redis_ports=redis_ports,
                                lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.start()
        self.expect(nodes.client(1).ask("PATCH", "/v1/keyspaces/default", b'{"pipeline_order": "slot"}'), 200)
        client = self.enterContext(redis.Redis(port=redis_ports[1], socket_timeout=cluster.ANSWER_SECONDS))
        nodes.stop_node(count)
        for key in KEYS:
            client.set(key, os.urandom(count * 12_500))
        nodes.restart(count)
        nodes.kill(1)
        cluster.wait_for("the failover has ended", lambda: all(nodes.client(2).primary(key) != 1 for key in KEYS[:20]))
        self.began = time.monotonic()
        return client

    def assert_outage_lasted(self) -> None:
        self.assertGreater(time.monotonic() - self.began, LASTING_OUTAGE_SECONDS, "the catch-up was too short")

    def test_a_write_waits_with_default_settings(self) -> None:
        client = self.lose_a_primary_during_a_catch_up(3)
        self.assertEqual(client.incr("counter"), 1)
        self.assert_outage_lasted()

    def test_a_pipeline_for_several_shards_waits(self) -> None:
        client = self.lose_a_primary_during_a_catch_up(4, "--strategy", "consistent", "--min-in-sync", "2")
        pipeline = client.pipeline(transaction=False)
        for key in KEYS:
            pipeline.incr(f"counter of {key}")
        self.assertEqual(pipeline.execute(), [1] * len(KEYS))
        self.assert_outage_lasted()


if __name__ == "__main__":
    unittest.main()
