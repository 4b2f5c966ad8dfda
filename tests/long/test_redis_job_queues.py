"""Celery, Sidekiq and BullMQ run unchanged, with their producers and workers connected to different nodes."""

import contextlib
import importlib.util
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import cluster
import ports

TIMEOUT_SECONDS = 300
CLIENTS = os.path.join(cluster.ROOT, "tests", "clients")
HAS_BULLMQ = os.path.isdir(os.path.join(cluster.ROOT, "tools", "npm", "node_modules", "bullmq"))
MISSING = "{} is not installed: run tools/install-deps test-long"


class JobQueues(cluster.ClusterTest):
    def start_nodes(self) -> list[str]:
        """Starts a cluster, and returns the Redis URLs of its nodes."""
        nodes = self.new_cluster(3, *self.ARGUMENTS, "--redis-port", ports.redis_block())
        return [f"redis://:{nodes.token}@127.0.0.1:{node['redis_port']}/0" for node in nodes.described]

    def run_application(self, *command: str) -> str:
        """Runs a program that must succeed, and returns its output. Its worker processes do not outlive it."""
        with tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as log:
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                  start_new_session=True) as process:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(TIMEOUT_SECONDS)
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGTERM)
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(cluster.COMMAND_SECONDS)
                    os.killpg(process.pid, signal.SIGKILL)
            log.seek(0)
            output = log.read()
        self.assertEqual(process.returncode, 0, output)
        return output

    @unittest.skipUnless(importlib.util.find_spec("celery"), MISSING.format("Celery"))
    def test_celery(self) -> None:
        self.run_application(sys.executable, os.path.join(CLIENTS, "celery_tasks.py"), *self.start_nodes()[1:])

    @unittest.skipUnless(shutil.which("sidekiq"), MISSING.format("Sidekiq"))
    def test_sidekiq(self) -> None:
        # Another Ruby in PATH may not see Debian's libraries.
        ruby = shutil.which("/usr/bin/ruby") or "ruby"
        self.run_application(ruby, os.path.join(CLIENTS, "sidekiq_jobs.rb"), *self.start_nodes()[1:])

    @unittest.skipUnless(HAS_BULLMQ, MISSING.format("BullMQ"))
    def test_bullmq(self) -> None:
        self.run_application("node", os.path.join(CLIENTS, "bullmq.mjs"), *self.start_nodes())

    @unittest.skipUnless(HAS_BULLMQ, MISSING.format("BullMQ"))
    def test_the_bullmq_example_loses_no_job_when_the_primary_is_killed(self) -> None:
        output = self.run_application("node", os.path.join(cluster.ROOT, "examples", "bullmq-failover.mjs"),
                                      "--jobs", "1000", "--kills", "2", "--brusio", cluster.BRUSIO,
                                      "--redis-port", ports.redis_block())
        self.assertIn("1000 of 1000 acknowledged jobs completed after 2 kills", output)


if __name__ == "__main__":
    unittest.main()
