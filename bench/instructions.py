"""Counts the instructions that a node's event loop executes per Redis command, with Valgrind's callgrind.

Usage: python3 bench/instructions.py [--bench build/release] [--out DIRECTORY] BUILD_DIRECTORY...

Timings cannot resolve a change of a few percent, but these counts repeat to within about 1%, even on a busy machine.
The last column compares the last build with the first. All builds should have the same compiler flags. One client
sends pipelines of 100 commands to a single node. The rows marked "alone" have no pipeline, and show the fixed cost of a
request. The node's clock is slowed down to match Valgrind's speed, by a library in the build that --bench names. --out
keeps the profiles for callgrind_annotate.
"""

import argparse
import contextlib
import functools
import os
import random
import shutil
import signal
import subprocess
import tempfile
import typing

import servers
import single_server

ELEMENTS = 10000
HASHES = 1000
COMMANDS = 5000
PIPELINE = 100
VALUE = "v" * 100
Command = typing.Callable[[int], tuple[object, ...]]

FILLS: list[Command] = [
    lambda n: ("SET", f"key:{n}", VALUE),
    lambda n: ("HSET", "hash", f"field:{n}", VALUE),
    lambda n: ("ZADD", "board", n * 7919 % ELEMENTS, f"member:{n}"),
    lambda n: ("HSET", f"user:{n % HASHES}", f"field:{n // HASHES}", VALUE[:20]),
]
# The reads come first, so that the writes do not move their data into the memtables.
CASES: dict[str, Command] = {
    "GET": lambda n: ("GET", f"key:{n}"),
    "MGET of 10 keys": lambda n: ("MGET", *(f"key:{(n + 997 * i) % ELEMENTS}" for i in range(10))),
    "HGET": lambda n: ("HGET", "hash", f"field:{n}"),
    "HGETALL of 10 fields": lambda n: ("HGETALL", f"user:{n % HASHES}"),
    "ZRANK": lambda n: ("ZRANK", "board", f"member:{n}"),
    "SET": lambda n: ("SET", f"key:{n}", f"{n:0100}"),
    "INCR": lambda n: ("INCR", f"counter:{n % HASHES}"),
    "HSET": lambda n: ("HSET", f"user:{n % HASHES}", f"field:{n % 10}", f"{n:020}"),
    "LPUSH": lambda n: ("LPUSH", "queue", f"{n:0100}"),
    "ZADD": lambda n: ("ZADD", "board", n * 31 % ELEMENTS, f"member:{n}"),
}
ALONE = {f"{name}-alone": CASES[name] for name in ("HGET", "INCR")}


def send(connection: single_server.Connection, command: Command, numbers: list[int], pipeline: int = PIPELINE) -> None:
    for first in range(0, len(numbers), pipeline):
        connection.run([command(number) for number in numbers[first:first + pipeline]])


class Profiler:
    def __init__(self, pid: int, directory: str):
        self.pid = pid
        self.directory = directory
        self.dumps = 0

    def control(self, option: str) -> None:
        subprocess.run(["callgrind_control", option, str(self.pid)], check=True, stdout=subprocess.DEVNULL,
                       stderr=subprocess.DEVNULL)

    def last_profile(self) -> str:
        """Returns the path of the main thread's profile."""
        return os.path.join(self.directory, f"profile.{self.dumps}-01")

    def count(self, work: typing.Callable[[], None]) -> float:
        self.control("--zero")
        work()
        self.control("--dump")
        self.dumps += 1
        return servers.number_after("totals:", servers.read_text(self.last_profile()))


def measure(build: str, clock: str, out: str | None) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        bench = servers.Bench(build, stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(bench.end)
        bench.environment.update(LD_PRELOAD=clock)
        node = single_server.start_brusio(
            bench, "node", ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes",
                            "--callgrind-out-file=profile", os.path.join(build, "brusiod")],
            "--init", "--lease-ms", "10s", "--memory", "1GiB", "--store-bytes-max", str(2 << 30))
        # The node's helper process would write a profile of its own into the directory that is being removed.
        for child in servers.read_text(f"/proc/{node.pids[0]}/task/{node.pids[0]}/children").split():
            stack.callback(os.kill, int(child), signal.SIGKILL)
        connection = stack.enter_context(contextlib.closing(single_server.Connection(node)))
        connection.run([("CONFIG", "SET", "slowlog-log-slower-than", -1)])
        for fill in FILLS:
            send(connection, fill, list(range(ELEMENTS)))
        servers.wait_until("the flush to LMDB", node.is_flushed)
        for name in ("GET", "HGET", "HGETALL of 10 fields", "ZRANK"):
            send(connection, CASES[name], list(range(ELEMENTS)))
        profiler = Profiler(node.pids[0], os.path.join(bench.directory, "node"))
        profiler.control("--instr=on")
        counts = {}
        for name, command in (CASES | ALONE).items():
            numbers = random.Random(name).choices(range(ELEMENTS), k=COMMANDS)
            work = functools.partial(send, connection, command, numbers, 1 if name in ALONE else PIPELINE)
            counts[name] = profiler.count(work) / COMMANDS
            if out:
                shutil.copy(profiler.last_profile(), os.path.join(out, f"{os.path.basename(build)}.{name.split()[0]}"))
    return counts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bench", default="build/release")
    parser.add_argument("--out")
    parser.add_argument("builds", nargs="+")
    arguments = parser.parse_args()
    builds = [build for build in arguments.builds if os.path.exists(os.path.join(build, "brusiod"))]
    for build in set(arguments.builds) - set(builds):
        print(f"{build} has no brusiod, and is left out.")
    clock = os.path.abspath(os.path.join(arguments.bench, "bench", "libslow_clock.so"))
    if not os.path.exists(clock):
        raise SystemExit(f"cannot find {clock}: build the target `benches` with -DBRUSIO_BENCH=ON")
    columns = [measure(os.path.abspath(build), clock, arguments.out) for build in builds]
    print(f"\n| Instructions per command | {' | '.join(builds)} | Change |")
    print("| --- |" + " ---: |" * (len(builds) + 1))
    for name in CASES | ALONE if columns else ():
        cells = " | ".join(f"{column[name]:,.0f}" for column in columns)
        print(f"| {name} | {cells} | {columns[-1][name] / columns[0][name] - 1:+.1%} |")


if __name__ == "__main__":
    main()
