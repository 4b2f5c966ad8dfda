"""Runs every simulator on seeds that no earlier run has tried. A failure names its seed."""

import os
import secrets
import unittest

import seeds

# The number of seeds, and the arguments of brusio-sim.
PARALLEL_RUNS = [
    (500, "run"),
    (500, "strong"),
    (6, "strong --nodes 9"),
    (25, "strong --only stop-of-all"),
    (25, "strong --only disk-lost-in-a-loop"),
    (25, "strong --only old-copy"),
    (400, "commands"),
    (400, "optimistic"),
    (40, "guests"),
    (40, "guests --devices"),
    (1000, "epidemic run"),
    (400, "epidemic run --first-wins"),
    (400, "epidemic run --transactions"),
    (1, "epidemic run --peers 5000"),
    (3, "epidemic run --quiet-network --peers 1000"),
]
SCENARIOS = [(60, "liveness"), (90, "recovery"), (30, "jobs"), (30, "busy"), (30, "clocks"), (400, "damage"),
             (60, "connections"), (100, "crashes"), (90, "eviction"), (100, "expiry"), (100, "pipelines")]
SANITIZED_RUNS = [(6, "run"), (6, "strong"), (4, "commands"), (5, "optimistic"), (40, "epidemic run"),
                  (10, "epidemic run --first-wins"), (10, "epidemic run --transactions"), (2, "guests"),
                  (2, "guests --devices")]
# The shipped build has all hash slots, the production limits and no mutants.
SHIPPED_RUNS = [(200, "run"), (20, "strong"), (20, "commands"), (20, "optimistic"), (40, "epidemic run"),
                (40, "epidemic run --first-wins"), (5, "guests")]


class FreshSeeds(seeds.SeedsTest):
    def failure(self, program: str, count: int, command: str, *options: str) -> str:
        """Returns the output of a run that failed, or an empty string."""
        first = 1 + secrets.randbelow(10**9)
        arguments = [*command.split(), "--seeds", f"{first}..{first + count - 1}", *options]
        print(" ".join(["brusio-sim", *arguments]), flush=True)
        run = self.simulate(program, *arguments)
        return f"{command}: {run.stdout}\n" if run.returncode != 0 else ""

    def check(self, program: str, runs: list[tuple[int, str]]) -> None:
        failures = "".join(self.failure(program, *run, "--jobs", seeds.JOBS) for run in runs)
        self.assertFalse(failures, failures)

    def test_random_faults(self) -> None:
        self.check(seeds.FAST, PARALLEL_RUNS)

    def test_scenarios(self) -> None:
        self.check(seeds.FAST, SCENARIOS)

    @unittest.skipUnless("BRUSIO_OPTIMIZED_DIR" in os.environ, "BRUSIO_OPTIMIZED_DIR is not set")
    def test_the_shipped_build(self) -> None:
        self.check(os.path.join(os.environ["BRUSIO_OPTIMIZED_DIR"], "brusio-sim"), SHIPPED_RUNS)

    def test_under_the_sanitizers(self) -> None:
        self.check(seeds.CHECKED, SANITIZED_RUNS)


if __name__ == "__main__":
    unittest.main()
