"""Restarts three nodes with uncached data in turn, under a steady rate of writes and with the default lease.

Exits with status 1 if a request fails, a healthy node is marked as down, or a catch-up reads 5 % of the store or more.
The reads include those of the concurrent writes, so a store with few keys exceeds that share. TMPDIR must be on a disk.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import signal
import socket
import sys
import tempfile
import threading
import time
import typing

import cold_reads
import servers

NODES = (1, 2, 3)
VALUE = b"v" * 100
PIPELINE = 1000
WRITERS = 20
READ_SHARE_MAX = 0.05
HEADERS = {"Authorization": f"Bearer {cold_reads.TOKEN}"}


class Cluster:
    def __init__(self, build: str, directory: str) -> None:
        self.build = build
        self.directory = directory
        self.redis_port = servers.free_ports(len(NODES))[0]

    def run(self, *words: str) -> None:
        cold_reads.cluster(self.build, self.directory, *words)

    def start(self, *options: str) -> None:
        self.run("start", *options)
        servers.wait_until("all nodes in sync", self.is_in_sync)

    def connect(self, node: int) -> http.client.HTTPConnection:
        return http.client.HTTPConnection("127.0.0.1", self.lookup(node, "http_port"), timeout=30)

    def describe(self, node: int) -> typing.Any:
        with contextlib.closing(self.connect(node)) as connection:
            connection.request("GET", "/v1/nodes", headers=HEADERS)
            return json.load(connection.getresponse())

    def is_in_sync(self) -> bool:
        return all(view.get("moves_left") == 0 and view["answered_by"]["serving"]
                   and all(member["state"] == "up" for member in view["nodes"]) for view in map(self.describe, NODES))

    def lookup(self, node: int, field: str) -> int:
        return int(json.loads(servers.read_text(f"{self.directory}/cluster.json"))["nodes"][node - 1][field])

    def read_bytes(self, node: int) -> float:
        return servers.number_after("read_bytes:", servers.read_text(f"/proc/{self.lookup(node, 'pid')}/io"))

    def times_down(self, node: int, witness: int) -> int:
        return servers.read_text(f"{self.directory}/node-{witness}.log").count(f"Node {node} is down")

    def fill(self, keys: int) -> None:
        with socket.create_connection(("127.0.0.1", self.redis_port)) as connection:
            replies = connection.makefile("rb")
            connection.sendall(f"AUTH {cold_reads.TOKEN}\r\n".encode())
            assert replies.readline() == b"+OK\r\n"
            for first in range(0, keys, PIPELINE):
                numbers = range(first, min(keys, first + PIPELINE))
                connection.sendall(b"".join(b"SET key-%d %s\r\n" % (number, VALUE) for number in numbers))
                assert all(replies.readline() == b"+OK\r\n" for _ in numbers)
        group = servers.Servers([], {"http": [self.lookup(node, "http_port") for node in NODES]}, cold_reads.TOKEN)
        servers.wait_until("the flush to LMDB", group.is_flushed)


def write(connection: http.client.HTTPConnection, options: argparse.Namespace,
          stop: threading.Event) -> collections.Counter[bool]:
    """Overwrites random keys until `stop` is set. Counts the successes and the failures."""
    outcomes: collections.Counter[bool] = collections.Counter()
    due = time.monotonic()
    with contextlib.closing(connection):
        while not stop.wait(max(0, due - time.monotonic())):
            due += WRITERS / options.rate
            try:
                connection.request("PUT", f"/v1/kv/default/key-{random.randrange(options.keys)}", VALUE, HEADERS)
                response = connection.getresponse()
                response.read()
                outcomes[response.status < 300] += 1
            except (OSError, http.client.HTTPException):
                connection.close()
                outcomes[False] += 1
    return outcomes


def has_exited(pid: int) -> bool:
    try:
        return not servers.read_text(f"/proc/{pid}/cmdline")
    except OSError:
        return True


def restart(cluster: Cluster, node: int) -> float:
    """Returns the seconds from the node's start until it is in sync."""
    pid = cluster.lookup(node, "pid")
    os.kill(pid, signal.SIGTERM)
    servers.wait_until(f"the exit of node {node}", lambda: has_exited(pid))
    cold_reads.evict(f"{cluster.directory}/node-{node}")
    started = time.monotonic()
    cluster.run("restart", str(node))
    servers.wait_until(f"the catch-up of node {node}", cluster.is_in_sync)
    return time.monotonic() - started


def measure(cluster: Cluster, node: int, options: argparse.Namespace) -> bool:
    """Prints one row, and returns whether it meets the goals."""
    first, second = (other for other in NODES if other != node)
    down_before = cluster.times_down(first, second) + cluster.times_down(second, first)
    read_before = {other: cluster.read_bytes(other) for other in (first, second)}
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        writers = [pool.submit(write, cluster.connect((first, second)[i % 2]), options, stop) for i in range(WRITERS)]
        try:
            seconds = restart(cluster, node)
        finally:
            stop.set()
    outcomes = sum((writer.result() for writer in writers), collections.Counter[bool]())
    down = cluster.times_down(first, second) + cluster.times_down(second, first) - down_before
    read = max(cluster.read_bytes(other) - read_before.get(other, 0) for other in NODES)
    share = read / os.path.getsize(f"{cluster.directory}/node-{node}/data/data.mdb")
    print(f"| {node} | {seconds:.1f} s | {read / 2**20:.1f} MiB | {share:.1%} | {outcomes[True]} | {outcomes[False]} "
          f"| {down} |", flush=True)
    return share < READ_SHARE_MAX and outcomes[False] == 0 and down == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory of the programs")
    parser.add_argument("--keys", type=int, default=5_000_000, help="the number of keys (default: %(default)s)")
    parser.add_argument("--rate", type=int, default=1000, help="writes per second (default: %(default)s)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(options.build, directory)
        try:
            cluster.start("--nodes", str(len(NODES)), "--token", cold_reads.TOKEN, "--http-port", "0",
                          "--redis-port", str(cluster.redis_port))
            cluster.fill(options.keys)
            cluster.run("stop")
            cold_reads.evict(directory)
            cluster.start()
            print("| Node | Catch-up | Most read by a node | Of its store | Writes | Failed | Healthy nodes down |")
            print("| ---: " * 7 + "|")
            results = [measure(cluster, node, options) for node in NODES]
        finally:
            cluster.run("stop")
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
