"""Runs many seeds of clusters with an optimistic keyspace, and checks that they detect disabled rules."""

import re
import unittest

import seeds

SEEDS = 60


class Optimistic(seeds.SeedsTest):
    command = ["optimistic"]
    broken_seeds = 300
    chunk = 10


class Seeds(Optimistic):
    def test_many_seeds_cover_every_fault(self) -> None:
        printed = self.run_all(seeds.FAST, 1, SEEDS)
        never = re.findall(r"[ ,]0 ([a-z -]+)", printed.splitlines()[1])
        if seeds.ALL_SEEDS:
            self.assertEqual(never, [], "these faults never occurred")

    def test_more_members_than_voters(self) -> None:
        self.run_all(seeds.FAST, 1, 4, "--nodes", "9")


class Repeatability(Optimistic, seeds.RepeatabilityTest):
    trace_lines_least = 1000

    def test_invalid_arguments_are_refused(self) -> None:
        refused: list[list[str]] = [["--seeds", "2..1"], ["--seeds", "1", "--nodes", "13"],
                                    ["--seeds", "1", "--coverage"], []]
        for arguments in refused:
            self.assertEqual(self.simulate(seeds.FAST, *arguments).returncode, 2, arguments)


@seeds.searches_mutants
class BrokenRules(Optimistic):
    def test_version_vector_merged_before_a_session_ends(self) -> None:
        self.caught("close-last", start=7)

    def test_origin_reused_after_a_disk_restore(self) -> None:
        self.caught("fresh-origin")

    def test_no_full_repair_after_missed_garbage_collection(self) -> None:
        self.caught("behind", start=155)

    def test_versions_collected_elsewhere_are_kept(self) -> None:
        self.caught("drop-under-horizon", start=73)


if __name__ == "__main__":
    unittest.main()
