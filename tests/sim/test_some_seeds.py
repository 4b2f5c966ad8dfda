"""Runs a few seeds of each simulator under the sanitizers. tests/long runs many more in an optimized build."""

import os
import subprocess
import unittest

import seeds


class Strong(seeds.SeedsTest):
    command = ["strong"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 8, 10)


class Mixed(seeds.SeedsTest):
    command = ["run"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 2, "--with", "counters,jobs,renames,expiry,bit-rot", "--without", "idle-hours")

    def test_backups_and_listings_on_the_real_engine(self) -> None:
        self.run_all(seeds.CHECKED, 1, 2, "--with", "backups,listings,gossip,heal-quorum,real-engine",
                     "--without", "others", "--only", "crash,power-loss", "--nodes", "3", "--rounds", "1")


class Commands(seeds.SeedsTest):
    command = ["commands"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 3)


class Optimistic(seeds.SeedsTest):
    command = ["optimistic"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 2)


class Liveness(unittest.TestCase):
    def test_some_seeds(self) -> None:
        command = [seeds.CHECKED, "liveness", "--seeds", "5..8"]
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((ran.returncode, ran.stdout), (0, "4 seeds passed, 0 failed\n"), ran.stderr)


class Recovery(unittest.TestCase):
    def test_some_seeds(self) -> None:
        command = [seeds.CHECKED, "recovery", "--seeds", "9..11"]
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((ran.returncode, ran.stdout), (0, "3 seeds passed, 0 failed\n"), ran.stderr)


class JobsAndClocks(unittest.TestCase):
    def test_one_seed_of_each(self):
        for name in ("damage", "eviction", "expiry", "jobs", "connections", "pipelines", "clocks"):
            ran = subprocess.run([seeds.CHECKED, name, "--seeds", "1"], capture_output=True, text=True, check=False)
            self.assertEqual((ran.returncode, ran.stdout), (0, "1 seeds passed, 0 failed\n"), ran.stderr)


class Epidemic(seeds.SeedsTest):
    command = ["epidemic", "run"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 12)


class Guests(unittest.TestCase):
    def test_a_sanitizer_error_names_its_seed(self) -> None:
        ran = subprocess.run([seeds.CHECKED, "guests", "--seeds", "7"], capture_output=True, text=True, check=False,
                             env={**os.environ, "ASAN_OPTIONS": "max_allocation_size_mb=1"})
        self.assertIn("AddressSanitizer", ran.stderr)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("reproduce it: brusio-sim guests --seeds 7", ran.stdout)


if __name__ == "__main__":
    unittest.main()
