"""Runs `brusio import --follow` in the background."""

import json
import pathlib
import signal
import subprocess
import tempfile
import unittest
from typing import Any

import cluster


class Follower:
    def __init__(self, test: unittest.TestCase, nodes: cluster.Cluster, *words: str) -> None:
        scratch = test.enterContext(tempfile.TemporaryDirectory(prefix="brusio-follow-"))
        self.log = pathlib.Path(scratch, "log")
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [cluster.BRUSIO, "--dir", nodes.directory, "--json", "import", "--follow", *words],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    def reports(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1]]

    def await_report(self, seconds: float = cluster.DEADLINE_SECONDS, **wanted: Any) -> None:
        def has_reported() -> bool:
            assert self.process.poll() is None, self.log.read_text()
            return any(wanted.items() <= report.items() for report in self.reports())
        cluster.wait_for(f"the import reports {wanted}", has_reported, seconds)

    def await_exit(self, succeeds: bool) -> dict[str, Any]:
        """Returns the last report."""
        assert (self.process.wait(cluster.COMMAND_SECONDS) == 0) == succeeds, self.log.read_text()
        return self.reports()[-1]

    def finish(self) -> dict[str, Any]:
        self.process.send_signal(signal.SIGUSR1)
        return self.await_exit(succeeds=True)
