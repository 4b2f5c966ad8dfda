"""Nodes whose pages a browser opens, for the tests in tests/page."""

import os
import shutil
import subprocess
import types
import unittest

import cluster
import fleet

SCRIPTS = os.path.join(cluster.ROOT, "tests", "page")
LIBRARIES = os.path.join(cluster.ROOT, "tools", "npm", "node_modules", "playwright-core")
SCRIPT_SECONDS = 1800
# The headless shell has the same engine, but does not build a browser window for every test.
BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")


def browser() -> str:
    """Where it is; without one, or what drives it, the test is skipped."""
    found = next(filter(None, map(shutil.which, BROWSERS)), None)
    if found is None or shutil.which("node") is None or not os.path.isdir(LIBRARIES):
        raise unittest.SkipTest("chromium, node or tools/npm/node_modules is missing: run tools/install-deps test-long")
    return found


class Served:
    """Members 1 to `members`, and then as many roaming peers, each with a user of its own."""

    def __init__(self, members: int, peers: int) -> None:
        browser()  # skips the test before any node starts
        self.fleet = fleet.Fleet()
        self.members = members
        self.peers = peers

    def share_author(self, *nodes: int) -> None:
        """Before they start: the same key makes their users one author."""
        key = os.urandom(32)
        for node in nodes:
            os.makedirs(self.fleet.home(node))
            with open(self.fleet.home(node, "author.key"), "wb") as stream:
                stream.write(key)

    def __enter__(self) -> "Served":
        self.fleet.begin(self.members)
        for node in range(self.members + 1, self.members + self.peers + 1):
            self.fleet.start_node(node, "--peer", join=1)
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: types.TracebackType | None) -> None:
        self.fleet.end()

    def run(self, script: str) -> None:
        run_script(script, self.fleet)


def run_script(script: str, nodes: cluster.Cluster, **environment: str) -> None:
    """Runs a browser test against the nodes. If it fails, raises an error with the test's output."""
    addresses = [f"http://127.0.0.1:{nodes.http_port(node)}" for node in nodes.numbers()]
    redis_ports = [str(node.get("redis_port", 0)) for node in nodes.described]
    ran = subprocess.run(["node", os.path.join(SCRIPTS, script)], capture_output=True, text=True, check=False,
                         timeout=SCRIPT_SECONDS, env={**os.environ, "BRUSIO_PAGES": " ".join(addresses),
                                                      "BRUSIO_TOKEN": nodes.token,
                                                      "BRUSIO_REDIS_PORTS": " ".join(redis_ports),
                                                      "BRUSIO_PROGRAM": cluster.BRUSIOD,
                                                      "BRUSIO_COMMAND": cluster.BRUSIO,
                                                      "BRUSIO_FILES": nodes.directory,
                                                      "BRUSIO_CHROMIUM": browser(), **environment})
    if ran.returncode != 0:
        raise AssertionError(f"{script}:\n{ran.stdout}\n{ran.stderr}")
