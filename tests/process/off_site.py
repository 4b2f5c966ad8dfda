"""A site with one node, whose scheduled backups go to a restic repository."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import cluster
import daemons

SCRIPT = os.path.join(cluster.ROOT, "packaging", "scheduled-backup")


class OffSiteTest(cluster.ClusterTest):
    def setUp(self) -> None:
        if shutil.which("restic") is None:
            self.skipTest("restic is not installed")
        self.own_clusters = []
        self.remote = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="brusio-remote-")))
        self.settings = {"RESTIC_REPOSITORY": str(self.remote / "repository"), "RESTIC_PASSWORD": "a long password"}
        self.new_site()
        self.nodes.start()

    def new_site(self) -> None:
        self.nodes = daemons.Daemons(1)
        self.own_clusters.append(self.nodes)
        self.addCleanup(self.nodes.end)

    def environment(self) -> dict[str, str]:
        return {**os.environ, **self.settings, "PATH": f"{cluster.BUILD}:{os.environ['PATH']}",
                "BRUSIO_ENDPOINT": f"http://127.0.0.1:{self.nodes.http_port(1)}", "BRUSIO_TOKEN": self.nodes.token,
                "RESTIC_CACHE_DIR": self.nodes.path("cache"), "TMPDIR": self.nodes.scratch}

    def succeed(self, *words: str) -> str:
        ran = cluster.run_program(*words, environment=self.environment())
        self.assertEqual(ran.status, 0, ran)
        return str(ran.output)

    def snapshots(self) -> list[str]:
        return [each["id"] for each in json.loads(self.succeed("restic", "snapshots", "--no-lock", "--json"))]

    def run_job(self, *options: str, keep: int = 7) -> str:
        return self.succeed(SCRIPT, *options, self.nodes.scratch, str(keep))

    def start_job(self) -> "subprocess.Popen[bytes]":
        """Starts a backup that would replace all others."""
        job = self.enterContext(subprocess.Popen([SCRIPT, self.nodes.scratch, "1"], env=self.environment(),
                                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                 start_new_session=True))

        def kill_group() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(job.pid, signal.SIGKILL)
        self.addCleanup(kill_group)
        return job

    def expect_failure(self, job: "subprocess.Popen[bytes]") -> None:
        """The output ends only when the job's children have exited too."""
        output, _ = job.communicate(timeout=cluster.COMMAND_SECONDS)
        self.assertNotEqual(job.returncode, 0, output)

    def state(self) -> tuple[list[str], float]:
        """Returns what only a complete backup may change."""
        return self.snapshots(), self.nodes.client(1).metrics()["brusio_last_backup_timestamp_seconds"]

    def write_random(self, megabytes: int) -> None:
        for number in range(megabytes):
            self.assertLess(self.nodes.client(1).put(f"random:{number}", os.urandom(1 << 20)).status, 300)


def await_child(job: "subprocess.Popen[bytes]", program: str) -> int:
    """Returns the pid of the job's `PROGRAM backup`."""
    def find() -> int:
        for pid in cluster.children_of(job.pid):
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")[:2] == [program, "backup"]:
                    return pid
        return 0
    return int(cluster.wait_for(f"{program} runs", find))
