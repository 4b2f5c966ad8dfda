"""A cluster with every kind of data and a roaming peer, on which a test follows the procedures of the manual."""

import functools
import os
import re
import shutil
import unittest
from typing import Any

import cluster
import fleet
import people
import small_disks

MEMBERS = (1, 2, 3)
PEER = 4
DISK_BYTES = 200 << 20
KEYS = 12
JOBS = [f"job-{number:0500}" for number in range(50)]
QUICK = "--mode optimistic --rumor 100ms --stability 100ms"
KEYSPACES = {"sharded": "--strategy consistent --replication-factor 3", "lists": QUICK, "teams": f"{QUICK} --family",
             "seats": f"{QUICK} --first-wins"}
WRITTEN = ("default", "sharded", "lists", "teams/red", "seats")


class Site(fleet.Fleet):
    """Each member has a small file system of its own. The methods take the numbers of machines, and not node IDs."""

    def __init__(self, test: unittest.TestCase, *options: str) -> None:
        super().__init__()
        self.test = test
        self.options = (*options, "--permanent-exit-status", "3")
        self.values: dict[tuple[str, str], bytes] = {}
        self.app_token = self.person_token = ""
        test.addCleanup(self.end)
        for node in MEMBERS:
            small_disks.mount(test, self.home(node), DISK_BYTES)
        test.addCleanup(self.stop)

    def numbers(self) -> list[int]:
        return [node for node in self.processes if node != PEER]

    def run(self, node: int, *words: str) -> cluster.Command:
        return cluster.run_program(cluster.BRUSIO, "--endpoint", self.address(node, self.http_port(node)), "--token",
                                   self.token, *words)

    def brusio(self, node: int, *words: str) -> Any:
        ran = self.run(node, "--json", *words)
        self.test.assertEqual(ran.status, 0, ran)
        return ran.json()

    def wipe(self, node: int) -> None:
        for entry in os.scandir(self.home(node)):
            (shutil.rmtree if entry.is_dir() else os.remove)(entry.path)

    def problems(self, node: int) -> dict[str, Any]:
        try:
            listed = self.client(node).ask("GET", "/v1/nodes").json()
        except OSError:
            self.disconnect()
            return {}
        return {problem["cause"]: problem for problem in listed.get("problems", [])}

    def await_problem(self, cause: str, text: str) -> None:
        """Every running member must show the problem in `brusio nodes`, on the web page and in its metrics."""
        def is_shown(node: int) -> bool:
            return (cause in self.problems(node) and text in self.run(node, "nodes").output
                    and text[1:] in self.client(node).ask("GET", "/v1/cluster").json()["sentence"]
                    and f'brusio_problem{{cause="{cause}",'.encode() in self.client(node).ask("GET", "/metrics").body)

        for node in self.numbers():
            cluster.wait_for(f"node {node} reports {text!r}", functools.partial(is_shown, node))

    def put(self, node: int, keyspace: str, key: str) -> None:
        value = self.values[keyspace, key] = f"<{key} in {keyspace}>".encode()
        cluster.wait_for(f"a write to {keyspace}",
                         lambda: self.client(node).put(key, value, keyspace=keyspace).status < 300)

    def missing(self, node: int, is_stable: bool = False) -> list[tuple[str, str]]:
        def read(keyspace: str, key: str) -> bytes:
            view = "?view=stable" if is_stable and keyspace == "seats" else ""
            return bytes(self.client(node).ask("GET", f"/v1/kv/{cluster.encoded(keyspace)}/{key}{view}").body)

        return [name for name, value in self.values.items()
                if (node != PEER or name[0] in ("lists", "seats")) and read(*name) != value]

    def await_values(self) -> None:
        for node in self.processes:
            cluster.wait_for(f"node {node} has all values", lambda node=node: not self.missing(node, is_stable=True))

    def call(self, node: int, *command: str) -> Any:
        return self.brusio(node, "call", *command)

    def populate(self) -> None:
        self.begin(len(MEMBERS))
        for name, options in KEYSPACES.items():
            self.brusio(1, "keyspaces", "create", name, *options.split())
        self.start_node(PEER, "--peer", join=1)
        for keyspace in WRITTEN:
            for number in range(KEYS):
                self.put(MEMBERS[number % len(MEMBERS)], keyspace, f"key-{number}")
        self.put(PEER, "seats", "by-peer")
        self.call(1, "RPUSH", "queue", *JOBS)
        self.app_token = people.ask(self.client(1), "POST", "/v1/tokens", {"name": "app", "role": "read"}, 201)["token"]
        people.write(self.client(1), "films", "welcome")
        person = {"name": "Anna", "channels": ["films"], "role": "write"}
        self.person_token = people.ask(self.client(1), "POST", "/v1/people", person, 201)["token"]
        self.await_values()
        for node in MEMBERS:
            people.await_texts(self.client(node), "films", "welcome")
        self.await_healthy()

    def await_healthy(self) -> None:
        """Follows "Checking the result" in the manual."""
        self.settle()
        node = self.numbers()[0]

        def is_complete() -> bool:
            rows = [line for line in self.run(node, "nodes").output.splitlines() if line.split()[0].isdigit()]
            return len(rows) == len(self.numbers()) and all("100%" in row for row in rows)

        cluster.wait_for("every node is at 100%", is_complete)

    def compare(self) -> None:
        """A healthy cluster must have all data at once, and must take new writes of each kind."""
        self.await_healthy()
        for node in self.numbers():
            self.test.assertEqual(self.missing(node), [], f"node {node}")
            self.test.assertEqual(list(people.notes(self.client(node), "films")), ["welcome"])
            self.test.assertEqual(re.findall(r"job-\d+", str(self.call(node, "LRANGE", "queue", "0", "-1"))), JOBS)
            for token, path in ((self.app_token, "/v1/kv/default/key-0"),
                                (self.person_token, "/v1/annotations?channel=films")):
                self.test.assertEqual(self.client(node).ask("GET", path, Authorization=f"Bearer {token}").status, 200)
        last = self.numbers()[-1]
        self.brusio(last, "verify")
        for keyspace in WRITTEN:
            self.put(last, keyspace, "afterwards")
        self.put(PEER, "seats", "by-peer-afterwards")
        self.await_values()
        cluster.wait_for("no node reports a problem", lambda: not any(map(self.problems, self.numbers())))
