"""Runs the commands of a page of the manual, one section at a time."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import cluster
import doc_pages


def without_counts(line: str) -> str:
    """A zero stays, because it is a result and not an example."""
    return re.sub(r"[1-9]\d*", "N", line.strip())


class Section:
    """A running `sh` block, and the output that the page shows for it."""

    def __init__(self, test: unittest.TestCase, text: str, environment: dict[str, str]) -> None:
        (_, script), (_, self.shown) = doc_pages.FENCED_BLOCK.findall(text)
        self.test = test
        self.log = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory(prefix="brusio-page-")), "log")
        # A single command replaces the shell, so that it gets the signals.
        script = f"exec {script}" if script.count("\n") == 1 else script
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(["sh", "-ec", script], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=environment)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    def await_output(self, text: str, seconds: float = cluster.DEADLINE_SECONDS) -> None:
        cluster.wait_for(text, lambda: text in self.log.read_text() or self.process.poll() is not None, seconds)
        self.test.assertIn(text, self.log.read_text())

    def succeed(self, seconds: float = cluster.COMMAND_SECONDS) -> "Section":
        self.test.assertEqual(self.process.wait(seconds), 0, self.log.read_text())
        return self

    def finish_following(self) -> "Section":
        self.process.send_signal(signal.SIGUSR1)
        return self.succeed()

    def check_output(self) -> None:
        printed = [without_counts(line) for line in self.log.read_text().splitlines()]
        for line in self.shown.splitlines():
            self.test.assertIn(without_counts(line), printed)


class Page:
    def __init__(self, test: unittest.TestCase, path: str, nodes: cluster.Cluster, redis_url: str = "") -> None:
        self.test = test
        self.sections = dict(text.split("\n", 1) for text in doc_pages.read(path).split("\n## ") if "```sh" in text)
        self.environment = {
            **os.environ, "PATH": f"{os.path.dirname(cluster.BRUSIO)}:{os.environ['PATH']}", "REDIS_URL": redis_url,
            "BRUSIO_ENDPOINT": ",".join(f"http://127.0.0.1:{nodes.http_port(node)}" for node in nodes.numbers()),
            "BRUSIO_TOKEN": nodes.token,
            "BRUSIO_URL": f"redis://default:{nodes.token}@127.0.0.1:{nodes.described[0].get('redis_port')}"}

    def start(self, heading: str) -> Section:
        """Removes the section from `sections`."""
        return Section(self.test, self.sections.pop(heading), self.environment)

    def check(self, heading: str) -> None:
        self.start(heading).succeed().check_output()
