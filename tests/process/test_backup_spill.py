"""A backup of a node whose clients overwrite more than fits in its memory."""

import os
import subprocess
import unittest

import cluster
import daemons

VALUES = 40  # of 1 MiB; a snapshot may keep 18 MiB in memory


class BackupSpill(cluster.ClusterTest):
    def test_a_slow_reader_gets_the_values_from_before_the_writes(self) -> None:
        nodes = daemons.Daemons(1, "--request-memory", "144MiB")
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)
        nodes.start()
        brusio = [cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{nodes.http_port(1)}", "--token", nodes.token]

        def overwrite() -> None:
            for number in range(VALUES):
                self.assertLess(nodes.client(1).put(f"key:{number}", os.urandom(1 << 20)).status, 300)
        overwrite()
        digests = cluster.run_program(*brusio, "digest", "--json").json()["keyspaces"]
        with subprocess.Popen([*brusio, "backup", "-"], stdout=subprocess.PIPE) as backup:
            assert backup.stdout is not None
            saved = backup.stdout.read(1 << 20)
            overwrite()
            saved += backup.stdout.read()
        self.assertEqual(backup.returncode, 0)
        ran = cluster.run_program(cluster.BRUSIO, "inspect-backup", "-", "--json", standard_input=saved)
        self.assertEqual(ran.json()["keyspaces"], digests)


if __name__ == "__main__":
    unittest.main()
