#!/usr/bin/python3
"""Measures the CPU time per request of the primary's event loop and of its whole process, with and without I/O threads.

usage: [BRUSIO_BUILD_DIR=build/release] bench/io_threads.py [--threads 1] [--requests 100000] [--rounds 5]

Starts two clusters of three nodes, loads them in turn with 50 connections of redis-benchmark, and prints the medians.
"""

import argparse
import glob
import os
import pathlib
import statistics
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "process"))

import daemons  # noqa: E402
import ports  # noqa: E402


def cpu_us(pid: int) -> list[float]:
    """Returns the CPU time of the main thread and of all threads."""
    return [sum(int(pathlib.Path(path).read_bytes().split()[0]) / 1000
                for path in glob.glob(f"/proc/{pid}/task/{task}/schedstat")) for task in (pid, "*")]


def measure(nodes: daemons.Daemons, command: str, requests: int) -> list[float]:
    before = cpu_us(nodes.pid(1))
    subprocess.run(["redis-benchmark", "-p", str(nodes.redis_ports[0]), "-a", nodes.token, "-t", command,
                    "-n", str(requests), "-r", "10000", "-d", "100"], check=True, stdout=subprocess.DEVNULL)
    return [(end - start) / requests for start, end in zip(before, cpu_us(nodes.pid(1)))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--requests", type=int, default=100000)
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()
    clusters = [daemons.Daemons(3, "--durability", "interval", "--io-threads", str(threads),
                                redis_ports=ports.free(3)).start() for threads in (0, arguments.threads)]
    for command in "SET", "GET":
        rounds = [[measure(nodes, command, arguments.requests) for nodes in clusters] for _ in range(arguments.rounds)]
        for part, name in enumerate(("event loop", "process")):
            plain, threaded = (statistics.median(costs[part] for costs in runs) for runs in zip(*rounds))
            print(f"{command}, {name}: {plain:.1f} µs without threads, {threaded:.1f} µs with ({threaded / plain:.2f})")


if __name__ == "__main__":
    main()
