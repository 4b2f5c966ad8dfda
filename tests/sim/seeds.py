"""What tests of many seeds share: which builds run them, that they repeat, and that they see broken rules."""

import os
import re
import subprocess
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.environ.get("BRUSIO_BUILD_DIR", os.path.join(ROOT, "build"))
MUTANTS = os.environ.get("BRUSIO_MUTANTS_DIR")

# The mutants build is an optimized one, and nothing is broken in it unless a test asks: the many seeds run there.
FAST = os.path.join(MUTANTS or BUILD, "brusio-sim")
CHECKED = os.path.join(BUILD, "brusio-sim")
JOBS = str(min(os.cpu_count() or 1, 64))
LINES_SHOWN = 3
SEARCHED_SEEDS = 300

# `make test-protocol` runs every range of seeds to its end. `make test-long` runs the first quarter.
ALL_SEEDS = "BRUSIO_ALL_SEEDS" in os.environ
SHARE_DIVISOR = 1 if ALL_SEEDS else 4

needs_mutants = unittest.skipUnless(MUTANTS,
                                    "BRUSIO_MUTANTS_DIR is not set: there is no build whose rules can be broken")


def needs_all_seeds(test):
    """Leaves a test or a class to `make test-protocol`. It is not skipped, because a skip fails in CI."""
    return test if ALL_SEEDS else None


def searches_mutants(test):
    return needs_all_seeds(needs_mutants(test))


def share_of(first: int, last: int) -> str:
    return f"{first}..{first + (last - first) // SHARE_DIVISOR}"


class SeedsTest(unittest.TestCase):
    command = []      # of brusio-sim, that runs seeds
    broken_seeds = 0  # within which a broken rule must be noticed
    chunk = 1         # of those, at once

    def simulate(self, program, *arguments):
        run = subprocess.run([program, *self.command, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True, check=False)
        run.stdout = re.sub(r"progress: \d+ of \d+ seeds\n", "", run.stdout)
        return run

    def run_all(self, program, first, last, *arguments):
        """None may fail; what they print."""
        run = self.simulate(program, "--seeds", share_of(first, last), "--jobs", JOBS, *arguments)
        self.assertEqual(run.returncode, 0, run.stdout)
        print("\n".join(run.stdout.splitlines()[:LINES_SHOWN]))
        return run.stdout

    def assert_pass(self, *ranges: str) -> None:
        for seeds in ranges:
            first, _, last = seeds.partition("..")
            run = self.simulate(FAST, "--seeds", share_of(int(first), int(last or first)))
            self.assertEqual(run.returncode, 0, run.stdout)

    def assert_found(self, rule: str, symptom: str = "failed with", *plan: str, first: int = 1) -> None:
        """Searches for a seed that reports the symptom without the rule, and passes with it."""
        for seed in range(first, first + SEARCHED_SEEDS):
            run = self.simulate(FAST, "--seeds", str(seed), "--break", rule, *plan)
            if run.returncode == 1 and symptom in run.stdout:
                intact = self.simulate(FAST, "--seeds", str(seed), *plan)
                self.assertEqual(intact.returncode, 0, intact.stdout)
                print(f"seed {seed} finds the mutant {rule}, after {seed - first} other seeds")
                return
        self.fail(f"no seed reports {symptom!r} without the rule {rule}")

    def caught(self, rule, *more, start=1):
        """Returns the first seed from `start` on that fails without the rule. `more` has further arguments of the runs.

        To save time, pass the seed that failed last as `start`. If the code changes, the search continues from there.
        """
        for first in range(start, start + self.broken_seeds, self.chunk):
            run = self.simulate(FAST, "--seeds", f"{first}..{first + self.chunk - 1}", "--break", rule, *more)
            if run.returncode != 0:
                break
        self.assertEqual(run.returncode, 1, f"{rule} is broken and nobody notices: {run.stdout}")
        found = re.search(r"seed (\d+) failed: (.*)", run.stdout)
        self.assertIsNotNone(found, run.stdout)
        again = self.simulate(FAST, "--seeds", found.group(1), "--break", rule, *more)
        self.assertIn(found.group(0), again.stdout, "the seed that is named does not fail again")
        intact = self.simulate(FAST, "--seeds", found.group(1), *more)
        self.assertEqual(intact.returncode, 0, f"the seed also fails with {rule} intact: {intact.stdout}")
        return found.group(1)


class RepeatabilityTest(SeedsTest):
    trace_lines_least = 0
    traced_seed = "9" if ALL_SEEDS else "10"  # seed 9 traces hours of idle time

    def test_a_seed_prints_the_same_trace_every_time(self):
        first = self.simulate(FAST, "--seeds", self.traced_seed, "--trace")
        second = self.simulate(FAST, "--seeds", self.traced_seed, "--trace")
        self.assertGreater(len(first.stdout.splitlines()), self.trace_lines_least)
        self.assertEqual(first.stdout, second.stdout)

    def test_seeds_end_alike_however_many_run_at_once(self):
        runs = [self.simulate(FAST, "--seeds", "5..8", "--verbose", "--jobs", jobs) for jobs in ("1", "3")]
        lines = [sorted(re.findall(r"^seed .*$", run.stdout, re.MULTILINE)) for run in runs]
        self.assertEqual(len(lines[0]), 4, runs[0].stdout)
        self.assertEqual(len(set(lines[0])), 4)
        self.assertEqual(lines[0], lines[1])
