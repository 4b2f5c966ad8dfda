"""Runs the unit tests that depend on the kernel in a virtual machine. tools/run-tests emulates the others directly."""

import pathlib
import tempfile
import unittest

import cluster
import machines

SUITE_SECONDS = 1800


class KernelTest(unittest.TestCase):
    def run_suites(self, folder: str) -> None:
        machine = machines.Machine(1, "ext4", self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(machine.cut_power)
        machine.boot()
        self.assertIn(" 16 kB", machine.run("grep -m 1 KernelPageSize /proc/self/smaps"))
        sources = sorted(pathlib.Path(cluster.ROOT, folder).rglob("test_*.c"))
        self.assertTrue(sources)
        for source in sources:
            suite = source.relative_to(cluster.ROOT).with_suffix("")
            with self.subTest(str(suite)):
                self.assertNotIn("SKIPPED", machine.run(f"TMPDIR=/disk /build/{suite}", SUITE_SECONDS))

    def test_adapters(self) -> None:
        self.run_suites("tests/adapter")

    def test_child_processes(self) -> None:
        """Under QEMU's emulation of system calls, posix_spawn returns before the child has run its program."""
        self.run_suites("tests/cli/util")

    def test_servers(self) -> None:
        """They use TCP_INFO, which QEMU's emulation of system calls does not pass on in full."""
        self.run_suites("tests/front")

    def test_store(self) -> None:
        self.run_suites("tests/store")


if __name__ == "__main__":
    unittest.main()
