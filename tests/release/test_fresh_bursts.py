"""Mixes bursts by seeds that no earlier run has tried. Set BRUSIO_SEED to repeat a printed seed."""

import contextlib
import http.client
import os
import random
import secrets
import subprocess
import unittest

import bursts
import cluster

STARVED_NICE = 5


def seed():
    return int(os.environ.get("BRUSIO_SEED", secrets.randbelow(1 << 32)))


class Bursts(bursts.BurstTest):
    def test_256_mib(self):
        self.run_seed(seed(), 256)

    def test_256_mib_with_seven_bursts_at_once(self):
        self.run_seed(seed(), 256, together=7)

    def test_1_gib(self):
        self.run_seed(seed(), 1024)


class StarvedNodes(bursts.BurstTest):
    """Nodes that get little CPU time may be slow or fail over, but must keep running within their memory limit."""

    def starve(self) -> None:
        processor = {min(os.sched_getaffinity(0))}
        rival = self.enterContext(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
        self.addCleanup(rival.kill)
        os.sched_setaffinity(rival.pid, processor)
        for node in self.nodes.numbers():
            for thread in map(int, os.listdir(f"/proc/{self.nodes.pid(node)}/task")):
                with contextlib.suppress(ProcessLookupError):
                    os.sched_setaffinity(thread, processor)
                    os.setpriority(os.PRIO_PROCESS, thread, os.nice(0) + STARVED_NICE)

    def test_memory_and_survival(self) -> None:
        number, self.mib = seed(), 256
        print(f"seed {number}", flush=True)
        rng = random.Random(number)
        self.start(rng)
        self.starve()
        names = rng.sample([name for name in dir(self) if name.startswith("burst_")], 7)
        with contextlib.suppress(AssertionError, OSError, http.client.HTTPException):
            self.mix([(name, rng.randint(1, 3)) for name in names])
        self.assertLess(self.peak, self.mib)
        cluster.wait_for("all nodes serve", lambda: all(map(self.nodes.serves, self.nodes.numbers())), bursts.SECONDS)


if __name__ == "__main__":
    unittest.main()
