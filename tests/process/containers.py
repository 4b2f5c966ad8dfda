"""Runs nodes as an orchestrator does: each has its own IP address and the same ports, and they find each other by name.

Each node runs in a network namespace. A hosts file that the test can rewrite stands in for DNS.
"""

from __future__ import annotations

import shutil
import subprocess
import unittest

import cluster
import daemons
import namespaces

HTTP_PORT = 5000
PEER_PORT = 5100
RESOLVER_FILES = ("hosts", "nsswitch.conf", "host.conf")


class Containers(daemons.Daemons):
    def __init__(self, test: unittest.TestCase, nodes: int, spare_addresses: int = 0) -> None:
        try:
            self.network = namespaces.Network(nodes + spare_addresses)
        except namespaces.Impossible as why:
            test.skipTest(str(why))
        test.addCleanup(self.network.end)
        super().__init__(nodes, hosts=self.network.hosts()[:nodes], prefixes=self.network.prefixes()[:nodes])
        test.addCleanup(self.end)
        self.described = [{"http_port": HTTP_PORT, "peer_port": PEER_PORT}] * nodes
        self.commands: dict[int, list[str]] = {}
        self.write("nsswitch.conf", "hosts: files\n")
        self.write("host.conf", "multi on\n")
        self.publish([])

    def write(self, name: str, text: str) -> None:
        with open(self.path(name), "w", encoding="utf-8") as stream:
            stream.write(text)

    def publish(self, records: list[tuple[str, str]]) -> None:
        """Replaces all pairs of an IP address and a name.

        The file is overwritten in place at a fixed size, so that a running node never reads an empty file.
        """
        text = "".join(f"{address} {name}\n" for address, name in records)
        with open(self.path("hosts"), "a", encoding="utf-8"), open(self.path("hosts"), "r+b", buffering=0) as stream:
            stream.write(text.encode().ljust(2048, b"\n"))

    def move(self, node: int) -> None:
        """Gives a stopped node an IP address that no node has."""
        place = next(i for i, host in enumerate(self.network.hosts()) if host not in self.hosts)
        self.disconnect()
        self.hosts[node - 1] = self.network.hosts()[place]
        self.prefixes[node - 1] = self.network.prefixes()[place]

    def wipe(self, node: int) -> None:
        shutil.rmtree(self.path(f"node-{node}"))

    def spawn(self, node: int) -> None:
        self.disconnect()
        mounts = "".join(f'mount --bind "$0/{name}" /etc/{name} && ' for name in RESOLVER_FILES)
        command = [*self.prefixes[node - 1], "unshare", "--mount", "sh", "-c", mounts + 'exec "$@"', self.directory,
                   *self.commands[node]]
        with open(self.path(f"node-{node}.log"), "ab") as log:
            self.processes[node] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_refusal_to_bootstrap(self, node: int) -> None:
        """Waits until a node that was just spawned warns that it has no cluster. It must not serve meanwhile."""
        before = self.log(node).count("no cluster yet")

        def has_warned() -> bool:
            if self.serves(node):
                raise AssertionError(f"node {node} has bootstrapped a cluster")
            return self.log(node).count("no cluster yet") > before
        cluster.wait_for(f"node {node} warns that it has no cluster", has_warned)
