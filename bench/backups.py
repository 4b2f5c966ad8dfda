"""Measures a backup and a restore on one node with the memory settings of a 1 GiB container, under steady writes.

Usage: python3 bench/backups.py BUILD_DIRECTORY KEYS...

A client overwrites 4,000 random keys per second, in commands of 10 keys, or of up to 400 when it has fallen behind.
The node is first filled slot by slot, which is much faster than a random order.
The restore goes into a second keyspace of the same node.
Memory is the peak of anonymous memory, which excludes the page cache.
"""

import array
import binascii
import contextlib
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
import typing

import listings
import servers

COMMAND_KEYS = 10
COMMAND_KEYS_MAX = 400
KEYS_PER_SECOND = 4000
IDLE_SECONDS = 5
SLOTS = 16384


def anonymous_mib(pid: int) -> float:
    """Returns 0 for a process that has just exited."""
    return sum(map(int, re.findall(r"RssAnon:\s*(\d+)", servers.read_text(f"/proc/{pid}/status")))) / 1024


@contextlib.contextmanager
def writer(group: servers.Servers) -> typing.Iterator[typing.Callable[[typing.Iterable[int]], None]]:
    """Yields a function that writes the keys with the given numbers in one command."""
    with socket.create_connection(("127.0.0.1", group.ports["redis"][0])) as connection:
        replies = connection.makefile("rb")

        def ask(words: list[bytes]) -> None:
            connection.sendall(b" ".join(words) + b"\r\n")
            assert replies.readline() == b"+OK\r\n"
        ask([b"AUTH", group.token.encode()])
        yield lambda numbers: ask([b"MSET", *(listings.key_of(number) + b" " + listings.VALUE for number in numbers)])


def fill(group: servers.Servers, keys: int) -> None:
    slots = [array.array("I") for _ in range(SLOTS)]
    for number in range(keys):
        slots[binascii.crc_hqx(listings.key_of(number), 0) % SLOTS].append(number)
    ordered = array.array("I", b"".join(slots))
    with writer(group) as write:
        for at in range(0, keys, COMMAND_KEYS_MAX):
            write(ordered[at:at + COMMAND_KEYS_MAX])
    servers.wait_until("the flush to LMDB", group.is_flushed)


def measure(group: servers.Servers, keys: int, command: list[str]) -> str:
    """Writes while the command runs, and returns the cells of its row."""
    latencies: list[float] = []
    written = 0
    node_mib = command_mib = 0.0
    began, cpu_before = time.monotonic(), group.cpu_seconds()
    with writer(group) as write, subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        while process.poll() is None:
            overdue = int((time.monotonic() - began) * KEYS_PER_SECOND) - written
            count = min(max(overdue, COMMAND_KEYS), COMMAND_KEYS_MAX)
            written += count
            numbers = [random.randrange(keys) for _ in range(count)]
            sent = time.monotonic()
            write(numbers)
            latencies.append(time.monotonic() - sent)
            node_mib = max(node_mib, anonymous_mib(group.pids[0]))
            command_mib = max(command_mib, anonymous_mib(process.pid))
            time.sleep(max(0, began + written / KEYS_PER_SECOND - time.monotonic()))
    if process.returncode != 0:
        sys.exit(f"{' '.join(command)} has failed")
    seconds = time.monotonic() - began
    p99_ms = sorted(latencies)[len(latencies) * 99 // 100] * 1000
    return (f"{seconds:.1f} s | {group.cpu_seconds() - cpu_before:.1f} s | {node_mib:.0f} MiB | {command_mib:.0f} MiB"
            f" | {written / seconds:,.0f} | {p99_ms:.1f} ms")


def run(build: str, keys: int) -> None:
    with contextlib.ExitStack() as stack:
        bench = servers.Bench(build, stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(bench.end)
        bench.environment.update(BRUSIOD_MEMORY="256MiB", BRUSIOD_REQUEST_MEMORY="624MiB")
        group = bench.start_brusio("interval", 1)
        fill(group, keys)
        brusio = [os.path.join(build, "brusio"), "--dir", group.directory]
        path = os.path.join(bench.directory, "backup")
        for name, command in (("None", ["sleep", str(IDLE_SECONDS)]),
                              ("Backup", [*brusio, "backup", path]),
                              ("Dry run", [*brusio, "restore", path, "--replace", "--dry-run"]),
                              ("Restore", [*brusio, "restore", path, "--keyspace", "default", "--as", "copy"])):
            print(f"| {name} | {keys:,} | {measure(group, keys, command)} |", flush=True)


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    print("| Task | Keys | Time | Node's CPU time | Node's memory | Command's memory | Keys written per second | p99 |")
    print("| --- " + "| ---: " * 7 + "|")
    for keys in sys.argv[2:]:
        run(sys.argv[1], int(keys))


if __name__ == "__main__":
    main()
