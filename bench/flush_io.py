"""Counts the pages that flushes write per random overwrite of a 100-byte value, for several settings of --memory.

Usage: python3 bench/flush_io.py BUILD_DIRECTORY KEYS MEMORY...

One I/O writes a run of adjacent pages. The WAL is not counted.
"""

import contextlib
import os
import random
import statistics
import sys
import tempfile

import backups
import servers

PAGE_BYTES = 4096


def flush_counter(pid: int, name: str) -> float:
    """Sums an I/O counter over all threads but the event loop, which writes the WAL and the sockets."""
    return sum(servers.number_after(name, servers.read_text(f"/proc/{pid}/task/{thread}/io"))
               for thread in os.listdir(f"/proc/{pid}/task") if int(thread) != pid)


def overwrite(group: servers.Servers, keys: int) -> float:
    """Makes as many writes as there are keys. Returns the mean size of the memtables."""
    sizes = []
    with backups.writer(group) as write:
        for _ in range(keys // backups.COMMAND_KEYS_MAX):
            write(random.choices(range(keys), k=backups.COMMAND_KEYS_MAX))
            sizes += group.metric("brusio_store_backlog_bytes")
    return statistics.mean(sizes)


def run(build: str, keys: int, memory: str) -> None:
    with contextlib.ExitStack() as stack:
        bench = servers.Bench(build, stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(bench.end)
        bench.environment.update(BRUSIOD_MEMORY=memory)
        group = bench.start_brusio("interval", 1)
        backups.fill(group, keys)
        overwrite(group, keys)
        before = {name: flush_counter(group.pids[0], name) for name in ("wchar:", "syscw:")}
        memtable_bytes = overwrite(group, keys)
        written, calls = ((flush_counter(group.pids[0], name) - count) / keys for name, count in before.items())
        ratio = group.metric("brusio_store_used_bytes")[0] / memtable_bytes
        print(f"| {memory} | {ratio:.0f} | {written / PAGE_BYTES:.2f} | {calls:.2f} |", flush=True)


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    print("| Memory | Store divided by memtables | Pages per write | I/Os per write |")
    print("| ---: " * 4 + "|")
    for memory in sys.argv[3:]:
        run(sys.argv[1], int(sys.argv[2]), memory)


if __name__ == "__main__":
    main()
