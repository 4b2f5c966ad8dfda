"""Runs the seeds under the sanitizers that `make test` leaves out."""

import unittest

from sanitized_seeds import GOSSIP, ONLY_LONG, REDIS, REPLICATION, SanitizedTest


class Remaining(SanitizedTest):
    def test_remaining_seeds(self) -> None:
        for arguments, (first, last) in (REPLICATION | REDIS | GOSSIP).items():
            if last > first:
                self.run_seeds(arguments, first + 1, last)
        self.run_first_seeds(ONLY_LONG)


if __name__ == "__main__":
    unittest.main()
