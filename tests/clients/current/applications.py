"""Runs the programs that tools/install-clients has built, and follows their progress.

A program takes arguments of the form MODE=HOST:PORT,... with the modes single, sentinel and cluster, and finds its
token in TOKEN. It names its workloads LIBRARY/MODE/KIND, and prints these lines:

    workload NAME       the workload exists
    ready               all workloads have been named
    ok NAME VALUE       a step has succeeded; for the kind "list", VALUE was appended to the list NAME
    error NAME TEXT     the library has reported an error to the application
"""

import collections
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time

import cluster

SOURCES = pathlib.Path(__file__).resolve().parent
INSTALLED = pathlib.Path(cluster.ROOT) / "build/clients"
START_SECONDS = 240
RECOVERY_SECONDS = 45
LAST_OUTPUT_SECONDS = 2
RUNNING_LOG_LINES = 60

Success = collections.namedtuple("Success", "time value")


def python(name, *arguments):
    return [sys.executable, "-B", SOURCES / "python" / name, *arguments]


def java(name: str, *arguments: str) -> list[str]:
    classes = f"{INSTALLED}/java/classes:{(INSTALLED / 'java/classpath').read_text()}"
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes, f"clients.{name}", *arguments]


def all_commands(setups):
    return [java("Main", *setups),
            [INSTALLED / "go-clients", *setups],
            python("redis_workloads.py", *setups),
            *(python("celery_workloads.py", part, setup)
              for setup in setups if not setup.startswith("cluster") for part in ("producer", "worker"))]


class Applications:
    def __init__(self):
        self.processes = []
        self.readers = {}  # by process
        self.ready = []
        self.successes = {}  # by workload
        self.errors = []  # pairs of workload and text
        self.logs = {}  # all other output, by process

    def start(self, commands, token):
        for command in commands:
            process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                env={**os.environ, "TOKEN": token}, text=True, start_new_session=True)
            self.processes.append(process)
            self.logs[process] = []
            self.readers[process] = [
                threading.Thread(target=self.follow, args=[stream, self.logs[process]], daemon=True)
                for stream in (process.stdout, process.stderr)]
            for reader in self.readers[process]:
                reader.start()
            self.wait_until_none(lambda: [] if process.stdout in self.ready else ["a program's start"], START_SECONDS)
        self.await_progress(seconds=START_SECONDS)

    def end(self):
        for process in self.processes:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def follow(self, stream, log):
        with stream:
            for line in stream:
                match line.rstrip().split(" ", 2):
                    case ["workload", name]:
                        self.successes.setdefault(name, [])
                    case ["ready"]:
                        self.ready.append(stream)
                    case ["ok", name, value]:
                        self.successes[name].append(Success(time.monotonic(), value))
                    case ["error", name, text]:
                        self.errors.append((name, text))
                    case _:
                        log.append(line)

    def output_of(self, process):
        """Returns all that an exited program has logged, or the last lines of a running one."""
        if process.poll() is None:
            return "".join(self.logs[process][-RUNNING_LOG_LINES:])
        for reader in self.readers[process]:
            reader.join(LAST_OUTPUT_SECONDS)  # a child process may keep the pipe open
        return "".join(self.logs[process])

    def wait_until_none(self, find_missing, seconds):
        def is_complete():
            for process in self.processes:
                if process.poll() is not None:
                    raise AssertionError(f"a program has exited: {process.args[0]} ... {process.args[-2:]}")
            return not find_missing()
        try:
            cluster.wait_for("the applications make progress", is_complete, seconds)
        except AssertionError as error:
            last_errors = {name: dict(self.errors).get(name) for name in find_missing()}
            exited = [process for process in self.processes if process.poll() is not None]
            output = "".join(map(self.output_of, exited or self.processes))
            raise AssertionError(f"{output}{error}; waiting for {last_errors}") from None

    def await_progress(self, except_mode=None, seconds=RECOVERY_SECONDS):
        """Waits for several successes of each workload, because the first may have begun earlier."""
        goals = {name: len(done) + 3 for name, done in self.successes.items() if name.split("/")[1] != except_mode}
        self.wait_until_none(lambda: [name for name in goals if len(self.successes[name]) < goals[name]], seconds)

    def longest_stall(self, name, since):
        times = [since, *(success.time for success in self.successes[name] if success.time > since)]
        return max(later - earlier for earlier, later in zip(times, times[1:]))
