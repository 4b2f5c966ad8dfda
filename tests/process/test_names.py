"""Names that are never answered hold up neither those that are, nor the end of a node.

The test runs itself once more in a network and a mount namespace of its own, where the system's resolver asks a socket
that only listens.
"""

import os
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

import cluster
import daemons

INSIDE = "BRUSIO_TEST_NAMES_INSIDE"
RESOLVER = "127.0.0.1"
SILENT_NAMES = 6
GIVES_UP_SECONDS = 30  # the system's resolver, for the first time
ENDS_SECONDS = 10


def why_not() -> str | None:
    """Why this machine gives the test no namespaces; None when it does."""
    if os.geteuid() != 0 or shutil.which("unshare") is None:
        return "that needs root, and unshare (util-linux)"
    ran = subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, text=True, check=False)
    return None if ran.returncode == 0 else ran.stderr.strip()


class Told(daemons.Daemons):
    """Nodes after the first one are told to join through `names`."""

    names = ""

    def role(self, node: int) -> list[str]:
        return ["--join", self.names] if node > 1 else super().role(node)


class NamesTest(cluster.ClusterTest):
    def setUp(self) -> None:
        if INSIDE not in os.environ:
            return
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder)
        for path, text in (("/etc/resolv.conf", f"nameserver {RESOLVER}\noptions timeout:{GIVES_UP_SECONDS}\n"),
                           ("/etc/nsswitch.conf", "hosts: files dns\n"),
                           ("/etc/hosts", "127.0.0.1 localhost seed.test\n")):
            mounted = os.path.join(folder, os.path.basename(path))
            with open(mounted, "w", encoding="utf-8") as stream:
                stream.write(text)
            subprocess.run(["mount", "--bind", mounted, path], check=True)
            self.addCleanup(subprocess.check_call, ["umount", path])
        self.resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(self.resolver.close)
        self.resolver.bind((RESOLVER, 53))
        self.resolver.settimeout(cluster.DEADLINE_SECONDS)

    def is_outside(self) -> bool:
        """Outside, the test runs inside."""
        if INSIDE in os.environ:
            return False
        why = why_not()
        if why is not None:
            self.skipTest(f"no namespaces of its own: {why}")
        ran = cluster.run_program("unshare", "--net", "--mount", sys.executable, os.path.abspath(__file__),
                                  f"NamesTest.{self._testMethodName}",
                                  environment={INSIDE: "1", "BRUSIO_BUILD_DIR": cluster.BUILD})
        self.assertEqual(ran.status, 0, ran.errors + ran.output)
        return True

    def begin(self, names: str) -> Told:
        told = Told(2, "--durability", "interval")
        told.names = names.format(port=told.peer_port(1))
        self.own_clusters = [told]
        self.addCleanup(told.end)
        return told

    def test_a_node_joins_through_the_name_that_has_an_address(self) -> None:
        if self.is_outside():
            return
        told = self.begin("".join(f"silent-{number}.test:5," for number in range(SILENT_NAMES)) + "seed.test:{port}")
        told.start()
        asked: set[int] = set()
        while len(asked) < SILENT_NAMES:
            query = self.resolver.recv(512)
            asked |= {number for number in range(SILENT_NAMES) if b"silent-%d" % number in query}
        self.assertLess(told.stop_node(2), ENDS_SECONDS)

    def test_an_end_waits_for_no_name(self) -> None:
        if self.is_outside():
            return
        told = self.begin("silent.test:5")
        told.spawn(2)
        self.assertIn(b"silent", self.resolver.recv(512))
        self.assertLess(told.stop_node(2), ENDS_SECONDS)


if __name__ == "__main__":
    unittest.main()
