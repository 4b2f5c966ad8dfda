"""Scheduled backups to a real S3 server on loopback, which needs rclone 1.65 or later."""

import os
import shutil
import signal
import socket
import subprocess
import unittest

import cluster
import off_site
import ports


class S3Backups(off_site.OffSiteTest):
    def setUp(self) -> None:
        if not shutil.which("rclone") or "--auth-key" not in cluster.run_program("rclone", "serve", "s3", "-h").output:
            self.skipTest("rclone 1.65 or later is not installed")
        super().setUp()
        self.port, = ports.free(1)
        self.settings.update(RESTIC_REPOSITORY=f"s3:http://127.0.0.1:{self.port}/bucket", RESTIC_PACK_SIZE="4",
                             AWS_ACCESS_KEY_ID="tester", AWS_SECRET_ACCESS_KEY="test-secret",
                             AWS_DEFAULT_REGION="us-east-1")
        self.start_server()
        self.succeed("restic", "init")

    def start_server(self) -> None:
        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0
        self.server = self.enterContext(subprocess.Popen(
            ["rclone", "serve", "s3", "--quiet", "--config=", f"--addr=127.0.0.1:{self.port}",
             "--auth-key=tester,test-secret", str(self.remote)]))
        self.addCleanup(self.server.kill)
        cluster.wait_for("the S3 server listens", listens)

    def start_upload(self) -> "subprocess.Popen[bytes]":
        """Returns when the server has received a part of a new backup."""
        self.write_random(150)
        before = set(self.remote.glob("bucket/data/*/*"))
        job = self.start_job()
        cluster.wait_for("the upload begins", lambda: set(self.remote.glob("bucket/data/*/*")) - before)
        return job

    def expect_restorable(self) -> None:
        self.assertTrue(self.run_job("--rehearse").endswith(self.succeed("brusio", "digest")))
        self.succeed("restic", "check", "--read-data")
        self.assertEqual(len(self.snapshots()), 1)

    def test_a_node_that_dies_during_the_upload_leaves_the_last_backup(self) -> None:
        self.run_job()
        before = self.state()
        job = self.start_upload()
        self.server.send_signal(signal.SIGSTOP)
        self.nodes.kill(1)
        self.server.send_signal(signal.SIGCONT)
        self.expect_failure(job)
        self.nodes.restart(1)
        self.assertEqual(self.state(), before)
        self.run_job(keep=1)
        self.expect_restorable()

    def test_a_job_that_is_killed_during_an_outage_stores_nothing(self) -> None:
        job = self.start_upload()
        self.server.kill()
        self.server.wait()
        os.kill(off_site.await_child(job, "restic"), signal.SIGKILL)
        self.start_server()
        self.expect_failure(job)
        self.assertEqual(self.state(), ([], 0))
        self.run_job()
        self.expect_restorable()


if __name__ == "__main__":
    unittest.main()
