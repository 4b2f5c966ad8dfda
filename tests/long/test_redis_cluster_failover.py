"""The Redis Cluster clients redis-py, ioredis and node-redis keep writing while a node is killed and restarted."""

import itertools
import os
import subprocess
import unittest

import redis  # type: ignore[import]

import cluster
import test_redis_clients
from test_redis_cluster import KEYS, NODES, SECONDS, RedisClusterCase

SCRIPTS = {"ioredis": "ioredis-cluster.mjs", "node-redis": "node-redis-cluster.mjs"}


class Failover(RedisClusterCase):
    LEASE_MS = cluster.DEFAULT_LEASE_MS

    def run_writer(self, name: str) -> "subprocess.Popen[str]":
        return test_redis_clients.begin_writer(self, "node", os.path.join(test_redis_clients.SCRIPTS, SCRIPTS[name]),
                                               listening=self.entrances, token=self.cluster.token)

    def test_they_go_on_when_a_node_was_killed(self) -> None:
        if not os.path.isdir(os.path.join(test_redis_clients.LIBRARIES, "ioredis")):
            self.skipTest("no ioredis in tools/npm/node_modules: run tools/install-deps test-long")
        self.choose_primaries("one")
        (route,) = self.await_routes(1)
        threads = cluster.Threads()
        kept: dict[str, str] = {}

        def write() -> None:
            client = self.new_cluster_client()
            for number in itertools.count():
                key = f"redis-py-{number % len(KEYS)}"
                if threads.stopping.is_set():
                    return
                kept.pop(key, None)  # after an error it may be there, or not
                try:
                    client.set(key, number)
                    kept[key] = str(number)
                except redis.RedisError:
                    pass
                except redis.exceptions.RedisClusterException:
                    client = self.new_cluster_client()  # Debian's does not get over a node that it has lost

        def number_of(key: str) -> int:
            found = self.cluster.client(self.cluster.numbers()[reader]).get(key)
            return int(found.body) if found.status == 200 else -1

        def go_on() -> None:
            for name in ("redis-py", *writers):
                key = f"{name}-0" if name == "redis-py" else f"{name}-cluster-0"
                before = number_of(key)
                cluster.wait_for(f"{name} goes on",
                                 lambda key=key, before=before: threads.problems or number_of(key) > before)

        killed = self.entrances.index(route.owner)
        reader = (killed + 1) % NODES
        writers = {name: self.run_writer(name) for name in SCRIPTS}
        threads.start(write)
        go_on()
        self.cluster.kill(self.cluster.numbers()[killed])
        go_on()
        self.cluster.restart(self.cluster.numbers()[killed])
        go_on()
        threads.stop()
        for name, writer in writers.items():
            printed, _ = writer.communicate(timeout=SECONDS)
            self.assertEqual(writer.returncode, 0, name)
            written = dict(line.split() for line in printed.splitlines())
            self.assertGreater(len(written), 0, name)
            kept.update(written)
        for number in self.cluster.numbers():
            for key, value in kept.items():
                self.assertEqual(self.cluster.client(number).get(key).body, value.encode(), f"{key} at node {number}")


if __name__ == "__main__":
    unittest.main()
