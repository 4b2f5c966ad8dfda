"""`brusio lock`: only one job runs at a time, and all its processes exit before the lock is free."""

import os
import pty
import signal
import subprocess
import time
import unittest
from typing import Any

import cluster

HELD = 4  # exit codes
LOST = 5
RUNS = 5
COMPETITORS = 2
# A shell whose child ignores SIGTERM and has left the process group. It writes the child's pid to the file $0.
STUBBORN = """timeout 100 sh -c 'trap "" TERM; echo $$ > "$0"; exec sleep 100' "$0"; echo finished"""


class LockTest(cluster.ClusterTest):
    NODES = 3
    cluster: Any

    def path(self, name: str) -> str:
        return os.path.join(self.cluster.scratch, name)

    def begin(self, *words: str) -> "subprocess.Popen[bytes]":
        process = subprocess.Popen([cluster.BRUSIO, "--dir", self.cluster.directory, "lock", *words],
                                   cwd=self.cluster.scratch)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def read(self, name: str) -> list[int]:
        if not os.path.exists(self.path(name)):
            return []
        with open(self.path(name), encoding="utf-8") as stream:
            return [int(line) for line in stream.read().split()]

    def test_one_runs_at_a_time(self) -> None:
        threads = cluster.Threads()
        alone = "mkdir alone && echo $BRUSIO_FENCE >> fences && rmdir alone"

        def compete() -> None:
            for _ in range(RUNS):
                if self.begin("work", "--", "sh", "-c", alone).wait(cluster.COMMAND_SECONDS) != 0:
                    raise AssertionError("two ran at once")

        for _ in range(COMPETITORS):
            threads.start(compete)
        threads.join()
        fences = self.read("fences")
        self.assertEqual(len(fences), RUNS * COMPETITORS)
        self.assertEqual(fences, sorted(set(fences)))

    def test_a_holder_that_is_killed_is_followed(self) -> None:
        holder = self.begin("--ttl", "3", "frail", "--", "sh", "-c", "echo $$ $BRUSIO_FENCE > held; exec sleep 1000")
        held, fence = cluster.wait_for("it holds the lock", lambda: self.read("held"))
        refused = self.begin("--no-wait", "frail", "--", "true")
        self.assertEqual(refused.wait(cluster.COMMAND_SECONDS), HELD)
        holder.send_signal(signal.SIGKILL)
        cluster.wait_for("its command ends with it", lambda: not cluster.is_alive(held))
        next_one = self.begin("frail", "--", "sh", "-c", "echo $BRUSIO_FENCE > next; exit 7")
        self.assertEqual(next_one.wait(cluster.COMMAND_SECONDS), 7)
        self.assertGreater(self.read("next")[0], fence)

    def begin_stubborn(self, name: str, ttl: str) -> tuple["subprocess.Popen[bytes]", int]:
        holder = self.begin(name, "--ttl", ttl, "--", "sh", "-c", STUBBORN, name)
        child = cluster.wait_for("the job to start", lambda: self.read(name))[0]
        self.addCleanup(lambda: cluster.end_by_force([child] if cluster.is_alive(child) else []))
        return holder, child

    def expect_gone_when_the_lock_is_free(self, name: str, pid: int) -> None:
        cluster.wait_for("the lock to be free", lambda: self.cluster.client(1).get(name).status == 404)
        self.assertFalse(cluster.is_alive(pid))

    def test_descendants_are_gone_before_the_lock_expires(self) -> None:
        for stop in (signal.SIGKILL, signal.SIGSTOP):
            with self.subTest(stop.name):
                holder, child = self.begin_stubborn(stop.name, "4s")
                holder.send_signal(stop)
                self.expect_gone_when_the_lock_is_free(stop.name, child)
                holder.send_signal(signal.SIGCONT)
                self.assertEqual(holder.wait(cluster.COMMAND_SECONDS), LOST if stop == signal.SIGSTOP else -stop)

    def test_a_repeated_sigterm_kills_the_job(self) -> None:
        holder, child = self.begin_stubborn("terminated", "1m")

        def exits_on_sigterm() -> bool:
            # A further signal would interrupt the release of the lock.
            if cluster.is_alive(child):
                holder.terminate()
            return holder.poll() is not None

        cluster.wait_for("the holder to exit", exits_on_sigterm)
        self.assertEqual(holder.returncode, 128 + signal.SIGTERM)
        self.assertFalse(cluster.is_alive(child))
        self.expect(self.cluster.client(1).get("terminated"), 404)

    def test_the_job_is_killed_with_its_supervisor(self) -> None:
        holder = self.begin("orphan", "--", "sh", "-c", "sleep 100 & echo $! $PPID > orphan; wait")
        child, supervisor = cluster.wait_for("the job to start", lambda: self.read("orphan"))
        os.kill(supervisor, signal.SIGKILL)
        self.expect_gone_when_the_lock_is_free("orphan", child)
        self.assertEqual(holder.wait(cluster.COMMAND_SECONDS), 128 + signal.SIGKILL)

    def test_a_lock_that_is_overwritten_stops_the_job(self) -> None:
        holder, child = self.begin_stubborn("stolen", "3")
        self.expect(self.cluster.client(1).put("stolen", b"another holder"), 204)
        self.assertEqual(holder.wait(cluster.COMMAND_SECONDS), LOST)
        self.assertFalse(cluster.is_alive(child))
        self.assertEqual(self.cluster.client(1).get("stolen").body, b"another holder")

    def test_background_processes_are_stopped_but_daemons_are_not(self) -> None:
        script = "sleep 100 & echo $! > left; setsid sh -c 'echo $$ >> left; exec sleep 100' >&- 2>&- & " \
                 "until [ $(wc -l < left) = 2 ]; do sleep 0.01; done"
        self.assertEqual(self.begin("left", "--", "sh", "-c", script).wait(cluster.COMMAND_SECONDS), 0)
        background, daemon = self.read("left")
        self.addCleanup(cluster.end_by_force, [daemon])
        self.assertEqual((cluster.is_alive(background), cluster.is_alive(daemon)), (False, True))

    def test_an_interactive_command_owns_the_terminal_and_ctrl_c(self) -> None:
        here, there = pty.openpty()
        self.addCleanup(os.close, here)
        script = "trap 'echo 2 >> typed' INT; echo 1 > typed; until read code < /dev/tty; do :; done; exit $code"
        holder = subprocess.Popen(["setsid", "--ctty", cluster.BRUSIO, "--dir", self.cluster.directory, "lock", "typed",
                                   "--", "sh", "-c", script], stdin=there, cwd=self.cluster.scratch)
        os.close(there)
        self.addCleanup(holder.wait)
        self.addCleanup(holder.kill)
        cluster.wait_for("the job to start", lambda: self.read("typed"))
        os.write(here, b"\x03")
        cluster.wait_for("the job to handle Ctrl-C", lambda: self.read("typed") == [1, 2])
        self.assertEqual(self.begin("--no-wait", "typed", "--", "true").wait(cluster.COMMAND_SECONDS), HELD)
        os.write(here, b"7\n")
        self.assertEqual(holder.wait(cluster.COMMAND_SECONDS), 7)

    def test_the_lock_survives_a_short_loss_of_quorum(self) -> None:
        self.use_default_lease()
        self.addCleanup(self.cluster.settle)
        holder = self.begin("outage", "--ttl", "20", "--endpoint", f"127.0.0.1:{self.cluster.http_port(1)}", "--",
                            "sh", "-c", "echo 1 > outage; until [ -e outage-over ]; do sleep 0.2; done")
        cluster.wait_for("the job to start", lambda: self.read("outage"))
        renewal = time.monotonic() + 20 / 3
        first = self.cluster.client(1).get("outage").etag
        pids = [node["pid"] for node in self.cluster.described[1:]]
        try:
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            cluster.wait_for("a renewal to fail", lambda: time.monotonic() > renewal + 1)
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)
        cluster.wait_for("a renewal", lambda: holder.poll() is not None
                         or self.cluster.client(1).get("outage").etag not in (first, None))
        with open(self.path("outage-over"), "wb"):
            self.assertEqual(holder.wait(cluster.COMMAND_SECONDS), 0)


if __name__ == "__main__":
    unittest.main()
