"""Peers of optimistic keyspaces over many seeds, their repeatability, and the rules that must be seen broken."""

import json
import re
import unittest

import seeds

SEEDS = 150


class Epidemic(seeds.SeedsTest):
    command = ["epidemic", "run"]
    broken_seeds = 2000
    chunk = 10  # this simulator does not stop at the first failure


class Seeds(Epidemic):
    def test_many_seeds_meet_every_fault(self):
        printed = self.run_all(seeds.FAST, 1, SEEDS)
        for fault in re.search(r"faults: (.*)", printed).group(1).split(", "):
            self.assertFalse(fault.startswith("0 "), f"never met: {fault}")

    def test_large_values_on_links_with_seconds_of_delay(self):
        self.assert_pass("264923695", "264924150", "264925014")

    def test_a_disk_loses_the_only_copy_of_a_write_that_superseded_stable_versions(self):
        self.assert_pass("316970463")

    @seeds.searches_mutants
    def test_a_member_that_acknowledges_the_only_copy(self) -> None:
        self.caught("second-copy")

    def test_fifty_peers(self):
        self.run_all(seeds.FAST, 1, 4, "--peers", "50")

    @seeds.needs_all_seeds
    def test_a_thousand_peers(self):
        self.run_all(seeds.FAST, 29, 29, "--peers", "1000")


class FirstWins(Epidemic):
    command = ["epidemic", "run", "--first-wins"]

    def test_no_peer_sees_a_decision_change(self) -> None:
        self.run_all(seeds.FAST, 1, 25)

    def test_retries_of_large_decisions_do_not_congest_a_slow_link(self) -> None:
        self.assert_pass("26", "30", "36", "326")

    def test_decisions_do_not_resend_large_values_on_a_slow_link(self) -> None:
        self.assert_pass("7000063", "7000328")

    def test_long_sessions_do_not_send_operations_back(self) -> None:
        self.assert_pass("1077")

    def test_long_sessions_omit_what_has_arrived_from_elsewhere(self) -> None:
        self.assert_pass("7001118")

    def test_a_late_record_of_a_former_primary_leaves_no_write_unconfirmed(self) -> None:
        self.assert_pass("900737")

    @seeds.searches_mutants
    def test_a_write_that_has_not_seen_the_final_value(self) -> None:
        self.caught("final-base")

    @seeds.searches_mutants
    def test_decisions_that_no_majority_has_stored(self) -> None:
        self.caught("final-quorum")

    @seeds.searches_mutants
    def test_a_primary_that_decides_by_wrong_clocks(self) -> None:
        self.caught("cluster-time")


class Transactions(Epidemic):
    command = ["epidemic", "run", "--transactions"]

    def test_no_view_shows_a_part_of_a_transaction(self) -> None:
        self.run_all(seeds.FAST, 1, 20)

    @seeds.searches_mutants
    def test_parts_that_are_decided_separately(self) -> None:
        self.caught("final-together")

    @seeds.searches_mutants
    def test_decisions_that_are_shown_as_they_arrive(self) -> None:
        self.caught("final-checkpoint", start=8)

    @seeds.searches_mutants
    def test_outcomes_that_are_forgotten_without_a_trace(self) -> None:
        self.caught("final-watermark")


class Fleet(seeds.SeedsTest):
    command = ["epidemic", "fleet", "--vans", "10", "--days", "70"]

    def test_costs_do_not_grow_with_restarts(self) -> None:
        for options in ([], ["--first-wins"]):
            run = self.simulate(seeds.FAST, *options)
            self.assertEqual(run.returncode, 0, run.stdout)

    def test_all_costs_grow_without_baselines(self) -> None:
        run = self.simulate(seeds.FAST, "--no-baselines")
        self.assertEqual((run.returncode, run.stdout.count("more than doubled")), (1, 3), run.stdout)


class QuietNetwork(Epidemic):
    """One write among peers with the settings that keyspaces have by default: soon everywhere, and sent about once."""

    def test_a_write_reaches_a_thousand_peers_in_time_and_is_sent_to_each_about_once(self):
        run = self.simulate(seeds.FAST, "--quiet-network", "--peers", "1000", "--seeds", "1", "--json")
        self.assertEqual(run.returncode, 0, run.stdout)
        print(run.stdout)
        for line in run.stdout.splitlines():
            quiet = json.loads(line)
            self.assertEqual(quiet["peers"], 1000)
            self.assertLessEqual(quiet["spread_rounds"], 20)
            # The rumor can miss a few peers by chance. They get the write within one anti-entropy interval.
            self.assertLessEqual(quiet["residue"], 4)
            self.assertIn(quiet["rounds"] - quiet["spread_rounds"], range(14))
            self.assertLessEqual(quiet["payloads_per_peer"], 1.10)
            self.assertGreater(quiet["payloads_per_peer"], 0.9)
            self.assertLess(quiet["control_bytes_per_peer"], quiet["idle_bytes_per_peer"] + 1000)

    def test_it_is_told_for_people_and_the_same_each_time(self):
        runs = [self.simulate(seeds.FAST, "--quiet-network", "--peers", "100", "--seeds", "4").stdout for _ in range(2)]
        self.assertRegex(runs[0], r"every peer has it after \d+ rounds")
        self.assertEqual(runs[0], runs[1])


class Repeatability(Epidemic, seeds.RepeatabilityTest):
    trace_lines_least = 100

    def test_totals_are_told_as_json(self):
        totals = json.loads(self.simulate(seeds.FAST, "--seeds", "1..3", "--json").stdout)
        self.assertEqual((totals["seeds"], totals["failed"]), (3, 0))
        self.assertGreater(totals["operations"], 0)

    def test_unusable_arguments_are_refused(self):
        for arguments in (["--seeds", "2..1"], ["--seeds", "x"], ["--seeds", "1", "--peers", "1"], ["--peers", "3"],
                          ["--seeds", "1", "--jobs", "0"], ["--seeds", "1..2", "--trace"], ["--seeds"], [],
                          ["--seeds", "1", "--peers", "5001"], ["--quiet-network", "--trace"]):
            self.assertEqual(self.simulate(seeds.FAST, *arguments).returncode, 2, arguments)


@seeds.searches_mutants
class BrokenRules(Epidemic):
    """Rules that random seeds see broken; tests/core/{causal,space,gossip} have a schedule for every rule, `horizon` (R10)
    included, which seeds hardly ever meet: a rumor whose cause comes only after the rumor itself is under the horizon."""

    def test_origins_that_a_restored_disk_uses_again(self):
        self.caught("fresh-origin")

    def test_headers_that_go_before_others_say_all_they_cover(self):
        self.caught("tidy-context")

    def test_knowledge_that_is_taken_over_before_a_session_ends(self):
        self.caught("close-last")

    def test_peers_that_missed_what_was_dropped_and_compare_nothing(self):
        self.caught("behind")

    def test_what_is_dead_elsewhere_and_is_not_dropped(self):
        self.caught("drop-under-horizon")

    def test_what_became_live_behind_the_list_and_is_not_listed_again(self):
        self.caught("list-again")

    def test_one_wrong_clock_that_removes_what_has_not_expired(self):
        self.caught("most-clocks")

    def test_bundles_that_claim_what_they_left_out(self):
        self.caught("bundle-since")


if __name__ == "__main__":
    unittest.main()
