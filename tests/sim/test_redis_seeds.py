"""Runs one seed of the simulators of Redis commands and job queues under the sanitizers."""

import unittest

import sanitized_seeds


class Redis(sanitized_seeds.SanitizedTest):
    def test_first_seeds(self) -> None:
        self.run_first_seeds(sanitized_seeds.REDIS)


if __name__ == "__main__":
    unittest.main()
