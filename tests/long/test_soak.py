"""tools/soak stops when its time is up, and prints a command that reproduces a failure."""

import os
import re
import shlex
import subprocess
import sys
import unittest

import seeds

# A run this small takes a few milliseconds.
SMALL = ["--only", "crash", "--rounds", "1", "--nodes", "3"]


def soak(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, os.path.join(seeds.ROOT, "tools", "soak"), "--simulator", seeds.FAST,
                           "--jobs", "1", *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)


class Soak(unittest.TestCase):
    def test_it_stops_when_the_time_is_up(self) -> None:
        run = soak("--seconds", "1", "--first-seed", "1", "--", *SMALL)
        self.assertEqual(run.returncode, 0, run.stdout)
        self.assertRegex(run.stdout, r"seeds passed in \d+ s: \d+ run, [1-9]\d* strong")

    def test_every_simulator_takes_its_turn(self) -> None:
        run = soak("--simulator", "/bin/true", "--seconds", "3")
        for kind in "run", "strong", "optimistic", "commands", "epidemic run", "epidemic run --first-wins", "guests":
            self.assertRegex(run.stdout, rf" [1-9]\d* {kind}[,\n]")

    @seeds.needs_mutants
    def test_a_failure_comes_with_the_command_that_reproduces_it(self) -> None:
        run = soak("--seconds", "120", "--first-seed", "1", "--", "--break", "watch-absent", *SMALL)
        self.assertEqual(run.returncode, 1, run.stdout)
        failure = re.search(r"strong (seed \d+ failed: .*)\nreproduce it: (.*)", run.stdout)
        self.assertIsNotNone(failure, run.stdout)
        again = subprocess.run(shlex.split(failure.group(2)), stdout=subprocess.PIPE, text=True, check=False)
        self.assertIn(failure.group(1), again.stdout)
        self.assertRegex(again.stdout, r"T\d+ must precede T\d+, because ")

    def test_invalid_options_are_usage_errors(self) -> None:
        self.assertEqual(soak("--seconds", "0").returncode, 2)
        self.assertEqual(soak("--", "--nodes", "1").returncode, 2)


if __name__ == "__main__":
    unittest.main()
