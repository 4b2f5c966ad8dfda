"""Runs one seed of each simulator of optimistic replication under the sanitizers."""

import os
import subprocess
import unittest

import sanitized_seeds
import seeds


class Gossip(sanitized_seeds.SanitizedTest):
    def test_first_seeds(self) -> None:
        self.run_first_seeds(sanitized_seeds.GOSSIP)


class Guests(unittest.TestCase):
    def test_a_sanitizer_error_names_its_seed(self) -> None:
        ran = subprocess.run([seeds.CHECKED, "guests", "--seeds", "7"], capture_output=True, text=True, check=False,
                             env={**os.environ, "ASAN_OPTIONS": "max_allocation_size_mb=1"})
        self.assertIn("AddressSanitizer", ran.stderr)
        self.assertEqual(ran.returncode, 1)
        self.assertIn("reproduce it: brusio-sim guests --seeds 7", ran.stdout)


if __name__ == "__main__":
    unittest.main()
