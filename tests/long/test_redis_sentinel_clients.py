"""Predis, which checks the role of every node that Sentinel names, continues after a failover."""

import os
import shutil
import subprocess
import unittest

import cluster
import sentinels

PROGRAM = ["php", os.path.join(cluster.ROOT, "tests", "clients", "failover", "predis.php")]


@unittest.skipUnless(shutil.which("php"), "PHP is not installed: run tools/install-deps test-long")
class Predis(cluster.ClusterTest):
    def test_writes_and_replica_reads_continue(self) -> None:
        nodes = sentinels.start(self, "--sentinel-public", "--report-replica")
        nodes.set_lease(cluster.DEFAULT_LEASE_MS)
        addresses = [f"127.0.0.1:{port}" for port in nodes.sentinel_ports]
        with subprocess.Popen([*PROGRAM, nodes.token, *addresses], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as client:
            assert client.stdout is not None
            print("before", file=client.stdin, flush=True)
            self.assertEqual(client.stdout.readline(), "before\n")
            nodes.kill(1)
            print("after", file=client.stdin, flush=True)
            self.assertEqual(client.stdout.readline(), "after\n")


if __name__ == "__main__":
    unittest.main()
