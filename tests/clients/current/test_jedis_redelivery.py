"""Jedis closes its connections with a reset. It must still get each job once."""

import os
import subprocess
import unittest

import redis  # type: ignore[import]

import applications
import cluster
import daemons
import ports

JOBS = 200


class JedisRedelivery(cluster.ClusterTest):
    def test_no_delivered_job_returns(self) -> None:
        redis_ports = ports.free(3)
        nodes = daemons.Daemons(3, redis_ports=redis_ports)
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.start()
        client = self.enterContext(redis.Redis(port=redis_ports[0], password=nodes.token,
                                               socket_timeout=cluster.ANSWER_SECONDS))
        for port in redis_ports[:2]:  # the primary and a replica
            client.lpush("jobs", *range(JOBS))
            output = subprocess.check_output(applications.java("JedisPops", f"127.0.0.1:{port}"), text=True,
                                             env={**os.environ, "TOKEN": nodes.token},
                                             timeout=applications.START_SECONDS)
            self.assertEqual([int(job) for job in output.split()], list(range(JOBS)))
        self.assertIsNone(client.brpop("jobs", timeout=14))  # an unconfirmed pop would return within this time


if __name__ == "__main__":
    unittest.main()
