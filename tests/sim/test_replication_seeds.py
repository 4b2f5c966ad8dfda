"""Runs one seed of the main simulators of strong replication under the sanitizers."""

import unittest

import sanitized_seeds


class Replication(sanitized_seeds.SanitizedTest):
    def test_first_seeds(self) -> None:
        self.run_first_seeds(sanitized_seeds.REPLICATION)


if __name__ == "__main__":
    unittest.main()
