"""Runs the seeds under the sanitizers that `make test` leaves out."""

import unittest

import seeds
from sanitized_seeds import GOSSIP, ONLY_LONG, REDIS, REPLICATION, SanitizedTest


class Remaining(SanitizedTest):
    @seeds.needs_all_seeds
    def test_remaining_seeds(self) -> None:
        for arguments, (first, last) in (REPLICATION | REDIS | GOSSIP).items():
            if last > first:
                self.run_seeds(arguments, first + 1, last)

    def test_first_seeds_of_the_other_scripts(self) -> None:
        self.run_first_seeds(ONLY_LONG)


if __name__ == "__main__":
    unittest.main()
