#!/usr/bin/python3
"""Measures a channel in which many people write.

The script starts three members on the loopback interface, adds the people, and lets each of them write one note with
their personal token. CPU time is the sum over the three members.
"""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

MEMBERS = 3


class Cluster:
    def __init__(self, build: str, directory: str, port: int) -> None:
        self.command = [os.path.join(build, "brusio"), "--dir", directory]
        self.run("cluster", "start", "--nodes", str(MEMBERS), "--http-port", str(port), "--peer-port", str(port + 10))
        self.token = pathlib.Path(directory, "token").read_text().strip()
        self.pids = [node["pid"] for node in json.loads(pathlib.Path(directory, "cluster.json").read_text())["nodes"]]
        self.connections = [http.client.HTTPConnection("127.0.0.1", port + member) for member in range(MEMBERS)]

    def run(self, *words: str) -> None:
        subprocess.run([*self.command, *words], check=True, stdout=subprocess.DEVNULL)

    def ask(self, member: int, token: str, method: str, path: str, fields: Any = None) -> Any:
        connection = self.connections[member % MEMBERS]
        connection.request(method, path, fields and json.dumps(fields), {"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        answer = json.load(response)
        if response.status >= 300:
            raise SystemExit(f"{method} {path}: {answer}")
        return answer

    def cpu_seconds(self) -> float:
        fields = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in self.pids]
        return sum(int(own[11]) + int(own[12]) for own in fields) / os.sysconf("SC_CLK_TCK")

    @contextlib.contextmanager
    def measure(self, what: str) -> Iterator[None]:
        began, cpu = time.monotonic(), self.cpu_seconds()
        yield
        print(f"{what:36}{time.monotonic() - began:8.2f} s{self.cpu_seconds() - cpu:8.2f} s CPU", flush=True)


def await_notes(cluster: Cluster, count: int) -> None:
    for member in range(MEMBERS):
        while cluster.ask(member, cluster.token, "GET", "/v1/channels")["channels"][0]["annotations"] != count:
            time.sleep(0.5)


def measure(cluster: Cluster, count: int, backup: str) -> None:
    with cluster.measure(f"add {count} people"):
        people = ({"name": f"Person {number}", "channels": ["all"]} for number in range(count))
        added = [cluster.ask(number, cluster.token, "POST", "/v1/people", fields)
                 for number, fields in enumerate(people)]
    with cluster.measure("write and replicate one note each"):
        for number, person in enumerate(added):
            note = {"channel": "all", "link": f"https://example.org/{number}", "text": "Worth reading."}
            cluster.ask(number, person["token"], "POST", "/v1/annotations", note)
        await_notes(cluster, count)
    with cluster.measure("list the newest 100 notes"):
        cluster.ask(0, added[0]["token"], "GET", "/v1/annotations?channel=all&limit=100")
    with cluster.measure("ban an author on all members"):
        cluster.ask(0, cluster.token, "PUT", "/v1/moderation/all/bans/" + added[0]["person"]["id"])
        await_notes(cluster, count - 1)
    with cluster.measure("list the people"):
        cluster.run("people", "list")
    with cluster.measure("back up"):
        cluster.run("backup", backup)
    print(f"{'size of the backup':36}{os.path.getsize(backup) / 1e6:8.1f} MB")
    time.sleep(20)
    with cluster.measure("idle for 20 s"):
        time.sleep(20)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build", help="directory with brusio and brusiod")
    parser.add_argument("--people", type=int, default=10000)
    parser.add_argument("--port", type=int, default=28700, help="first of 18 ports")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as work, contextlib.ExitStack() as stack:
        cluster = Cluster(options.build, f"{work}/cluster", options.port)
        stack.callback(cluster.run, "cluster", "stop")
        measure(cluster, options.people, f"{work}/backup")
        restored = Cluster(options.build, f"{work}/restored", options.port + 5)
        stack.callback(restored.run, "cluster", "stop")
        with restored.measure("restore into a new cluster"):
            restored.run("restore", f"{work}/backup")
        await_notes(restored, options.people - 1)


if __name__ == "__main__":
    main()
