"""Runs Redis commands in the simulator over many seeds, and checks that their checker detects broken rules."""

import re
import unittest

import seeds


class Commands(seeds.SeedsTest):
    command = ["commands"]


class Seeds(Commands):
    def test_many_seeds(self) -> None:
        self.run_all(seeds.FAST, 1, 80)

    def test_rollbacks_while_other_replicas_fail(self) -> None:
        self.run_all(seeds.FAST, 1, 6, "--only", "old-copy,crash")

    def test_failovers_of_busy_nodes(self) -> None:
        self.run_all(seeds.FAST, 1, 6, "--with", "one-primary,failovers,long-steps")


class Repeatability(Commands, seeds.RepeatabilityTest):
    trace_lines_least = 1000


@seeds.searches_mutants
class BrokenRules(Commands):
    def expect_anomaly(self, rule: str, anomaly: str) -> None:
        """The history checker must find the broken rule."""
        choices = ["--with", "one-primary,failovers"]
        # Another check usually fails first. Without takeovers, only one seed in 20 gets as far as the history checker.
        for seed in range(1, 334):
            run = self.simulate(seeds.FAST, "--seeds", str(seed), "--break", rule, *choices)
            if re.search(rf"not strictly serializable: T\d+ {anomaly}", run.stdout):
                self.run_all(seeds.FAST, seed, seed, *choices)
                return
        self.fail(f"no seed detects that {rule} is broken")

    def test_retries_that_ignore_receipts(self) -> None:
        self.expect_anomaly("done-once", "took effect twice")

    def test_replies_that_do_not_wait_for_what_they_read(self) -> None:
        self.expect_anomaly("hold-reads", "(is a stale read|saw a state that never committed)")

    def test_a_group_member_that_gets_the_results_of_others(self) -> None:
        self.expect_anomaly("group-results", "took effect twice")

    def test_takeover_left_out(self) -> None:
        self.expect_anomaly("takeover", "(is a stale read|precedes a transaction)")


if __name__ == "__main__":
    unittest.main()
