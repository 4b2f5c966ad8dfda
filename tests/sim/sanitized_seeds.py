"""The seeds that run under the sanitizers.

`make test` runs the first seed of most ranges, `make test-long` that of the others, and `make test-protocol` the rest.
"""

import subprocess
import unittest

import seeds

# The arguments of brusio-sim, with the first and the last seed.
Runs = dict[str, tuple[int, int]]

REPLICATION: Runs = {
    "strong": (8, 10),
    "run --with counters,jobs,renames,expiry,bit-rot --without idle-hours": (1, 2),
    "run --with backups,listings,gossip,heal-quorum,real-engine --without others --only crash,power-loss"
    " --nodes 3 --rounds 1": (1, 2),
    "liveness": (5, 8),
    "recovery": (9, 11),
}
REDIS: Runs = {
    "commands": (1, 3),
    "jobs": (1, 1),
}
GOSSIP: Runs = {
    "optimistic": (1, 2),
    "epidemic run": (1, 12),
}
ONLY_LONG: Runs = dict.fromkeys(["damage", "clocks", "eviction", "expiry", "connections", "pipelines"], (1, 1))


class SanitizedTest(unittest.TestCase):
    def run_seeds(self, arguments: str, first: int, last: int) -> None:
        with self.subTest(arguments):
            ran = subprocess.run([seeds.CHECKED, *arguments.split(), "--seeds", f"{first}..{last}"],
                                 capture_output=True, text=True, check=False)
            self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
            self.assertRegex(ran.stdout, f"(?m)^{last - first + 1} seeds passed(:|, 0 failed$)")

    def run_first_seeds(self, runs: Runs) -> None:
        for arguments, (first, _) in runs.items():
            self.run_seeds(arguments, first, first)
