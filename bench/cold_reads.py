"""Measures random GETs from 50 connections on data that is not in the page cache, and the same GETs once it is.

Usage: python3 bench/cold_reads.py BUILD_DIRECTORY...

All builds read the same store, so list older ones first.
"""

import glob
import json
import os
import socket
import subprocess
import sys
import tempfile

import servers

KEYS = 200000
VALUE = b"v" * 3000  # takes one page
READS = 20000
PIPELINE = 100
RUNS = 3
TOKEN = "bench"


def cluster(build: str, directory: str, *words: str) -> None:
    subprocess.run([os.path.join(build, "brusio"), "cluster", *words, "--dir", directory], check=True,
                   stdout=subprocess.DEVNULL)


def start(build: str, directory: str, ports: list[int]) -> servers.Servers:
    cluster(build, directory, "start", "--nodes", "1", "--token", TOKEN, "--durability", "interval",
            "--http-port", str(ports[0]), "--peer-port", str(ports[1]), "--redis-port", str(ports[2]))
    with open(os.path.join(directory, "cluster.json"), encoding="utf-8") as stream:
        node = json.load(stream)["nodes"][0]
    return servers.Servers([node["pid"]], {"http": [ports[0]], "redis": [ports[2]]}, TOKEN)


def fill(group: servers.Servers) -> None:
    with socket.create_connection(("127.0.0.1", group.ports["redis"][0])) as connection:
        replies = connection.makefile("rb")
        connection.sendall(f"AUTH {TOKEN}\r\n".encode())
        assert replies.readline() == b"+OK\r\n"
        for first in range(0, KEYS, PIPELINE):
            connection.sendall(b"".join(b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$%d\r\n%s\r\n"
                                        % (number, len(VALUE), VALUE) for number in range(first, first + PIPELINE)))
            assert replies.read(5 * PIPELINE) == b"+OK\r\n" * PIPELINE
    servers.wait_until("the flush to LMDB", group.is_flushed)


def evict(directory: str) -> None:
    """Works only while no process has the file mapped."""
    for path in glob.glob(os.path.join(directory, "**", "data.mdb"), recursive=True):
        with open(path, "rb") as stream:
            os.fsync(stream.fileno())
            os.posix_fadvise(stream.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def read(group: servers.Servers, keys: int, count: int) -> tuple[float, float]:
    """Returns the GETs per second, and the node's CPU time per GET in microseconds."""
    before = group.cpu_seconds()
    output = subprocess.check_output(
        ["redis-benchmark", "-p", str(group.ports["redis"][0]), "-a", TOKEN, "-c", str(servers.CONNECTIONS),
         "-r", str(keys), "-n", str(count), "--csv", "-t", "get"], text=True, stderr=subprocess.DEVNULL)
    return float(output.splitlines()[-1].split(",")[1].strip('"')), (group.cpu_seconds() - before) * 1e6 / count


def measure(build: str, directory: str, ports: list[int]) -> list[tuple[float, float]]:
    evict(directory)
    group = start(build, directory, ports)
    try:
        cold = read(group, KEYS, READS)
        read(group, KEYS // 100, READS)
        return [cold, read(group, KEYS // 100, 5 * READS)]
    finally:
        cluster(build, directory, "stop")


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    ports = servers.free_ports(3)
    with tempfile.TemporaryDirectory() as directory:
        group = start(sys.argv[1], directory, ports)
        try:
            fill(group)
        finally:
            cluster(sys.argv[1], directory, "stop")
        print("| Build | Uncached GETs per second | CPU per GET | Cached GETs per second | CPU per GET |")
        print("| --- " + "| ---: " * 4 + "|")
        for build in sys.argv[1:]:
            for _ in range(RUNS):
                cells = [f"{rate:,.0f} | {cpu_us:.1f} µs" for rate, cpu_us in measure(build, directory, ports)]
                print(f"| {build} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
