"""Runs seeds that mix all settings, workloads and faults."""

import pathlib
import re
import unittest

import seeds

DEFAULT_SETTINGS = ("--with", "auto-minimum,redelivery,one-primary",
                    "--without", "durability-interval,durability-quorum,mixed-durability")


class Mixed(seeds.SeedsTest):
    command = ["run"]


class Seeds(Mixed):
    def test_many_seeds(self) -> None:
        printed = self.run_all(seeds.FAST, 1, 100)
        for fault in "settings", "slow links", "scrub", "bit rot", "blackout":
            self.assertRegex(printed, rf" [1-9]\d* {fault}")
        self.assertRegex(printed, r"healed quorums that served: [1-9]")
        met, legal = map(int, re.findall(r"pairs: (\d+) of (\d+) legal", printed)[0])
        self.assertGreater(met, legal // 2 // seeds.SHARE_DIVISOR)

    def test_backups_and_cleanup_finish_although_the_page_cache_keeps_nothing(self) -> None:
        self.run_all(seeds.FAST, 1, 10, "--with", "harsh-cache,miss-one-in=2,backups", "--without", "idle-hours")

    def test_pairs_that_have_not_met_are_named(self) -> None:
        run = self.simulate(seeds.FAST, "--seeds", "1", "--with", "jobs,renames", "--without", "others", "--coverage")
        self.assertEqual(run.returncode, 1)
        self.assertIn("not covered: pair: jobs, bit rot\n", run.stdout)
        self.assertNotIn("pair: jobs, renames\n", run.stdout)
        self.assertNotIn("pair: commands, jobs\n", run.stdout)

    def test_a_quorum_resumes_without_a_suspect_that_stops_answering(self) -> None:
        self.assert_pass("9100280", "9100601", "9100832")
        self.run_all(seeds.FAST, 9100467, 9100467, "--without", "groups")  # that choice changes the seed's faults

    def test_the_backlog_of_an_outage_drains_through_a_tiny_tail(self) -> None:
        self.assert_pass("31604")

    def test_a_keyspace_without_its_replicas_does_not_block_another(self) -> None:
        self.assert_pass("561965932")

    def test_a_shard_does_not_split_before_the_takeover_of_its_restarted_primary(self) -> None:
        self.assert_pass("946382024")

    def test_a_script_waits_for_a_catch_up_that_still_copies(self) -> None:
        self.assert_pass("830319")

    def test_a_primary_with_a_wrong_mtu_does_not_become_the_only_copy(self) -> None:
        self.assert_pass("298241124")

    def test_a_damaged_slot_does_not_block_the_catch_up_of_other_keyspaces(self) -> None:
        self.assert_pass("293800586")

    def test_writes_resume_beside_slow_disks_and_nodes_that_drop_large_packets(self) -> None:
        self.run_all(seeds.FAST, 5060, 5060, "--with", "fsync-us=240000,minority=8", "--without", "idle-hours")
        self.run_all(seeds.FAST, 730014, 730014, "--with", "fsync-us=450000,round-trip-us=290000,minority=8",
                     "--without", "idle-hours")

    def test_a_voter_that_no_quorum_hears_causes_no_series_of_maps(self) -> None:
        self.run_all(seeds.FAST, 8301554, 8301554, *DEFAULT_SETTINGS)

    def test_a_removal_beside_members_without_a_zone_keeps_the_minimum(self) -> None:
        self.run_all(seeds.FAST, 9701115, 9701115, *DEFAULT_SETTINGS)

    def test_a_pop_does_not_return_while_its_pipeline_waits_for_another_shard(self) -> None:
        self.run_all(seeds.FAST, 8801703, 8801703, *DEFAULT_SETTINGS)

    def test_a_switch_that_waits_for_a_lost_key_reads_little(self) -> None:
        self.run_all(seeds.FAST, 8701869, 8701869, *DEFAULT_SETTINGS)

    def test_the_pages_of_a_lost_head_are_freed_without_its_relocation_record(self) -> None:
        self.run_all(seeds.FAST, 8700706, 8700706, *DEFAULT_SETTINGS)

    def test_an_operator_trusts_the_suspect_that_has_kept_its_store(self) -> None:
        self.run_all(seeds.FAST, 9300107, 9300107, *DEFAULT_SETTINGS)

    def test_writes_wait_for_a_second_copy_while_its_catch_up_advances(self) -> None:
        self.run_all(seeds.FAST, 9400008, 9400008, *DEFAULT_SETTINGS)

    def test_a_final_booking_whose_outcome_record_is_lost_does_not_stay_tentative(self) -> None:
        self.run_all(seeds.FAST, 9400152, 9400152, *DEFAULT_SETTINGS)

    def test_a_rolled_back_voter_that_has_missed_its_admission_needs_all_other_voters(self) -> None:
        self.run_all(seeds.FAST, 9400268, 9400268, *DEFAULT_SETTINGS)

    def test_a_node_that_restarts_before_its_admission_remembers_its_rollback(self) -> None:
        self.run_all(seeds.FAST, 9706540, 9706540, *DEFAULT_SETTINGS)

    def test_a_node_with_pops_once_redelivers_nothing_during_an_upgrade(self) -> None:
        self.assert_pass("9410380")

    def test_a_booking_whose_decision_is_hidden_is_not_reported_as_unknown(self) -> None:
        self.run_all(seeds.FAST, 9401600, 9401600, *DEFAULT_SETTINGS)

    def test_a_lease_that_new_voters_renew_delays_no_refusal(self) -> None:
        self.run_all(seeds.FAST, 9621594, 9621594, *DEFAULT_SETTINGS)

    def test_an_old_lost_answer_does_not_exclude_a_member_from_the_count_of_publish(self) -> None:
        self.run_all(seeds.FAST, 9621720, 9621720, *DEFAULT_SETTINGS)

    def test_an_almost_full_replica_does_not_keep_a_full_one_in_sync(self) -> None:
        self.assert_pass("8750533")

    def test_a_removed_node_exits_although_the_end_of_its_session_is_lost(self) -> None:
        self.assert_pass("338415696")

    def test_a_change_is_not_starved_by_the_promotions_of_a_distant_voter(self) -> None:
        self.assert_pass("298241282")

    def test_writes_resume_when_a_restarted_node_has_caught_up_during_a_partition(self) -> None:
        self.assert_pass("596493161")
        self.run_all(seeds.FAST, 596493161, 596493161, "--without", "range-items")

    def test_a_check_finds_a_record_that_rots_before_its_commit(self) -> None:
        self.run_all(seeds.FAST, 9714157, 9714157, *DEFAULT_SETTINGS)

    def test_a_takeover_overwrites_one_of_two_damaged_records_of_the_last_replica(self) -> None:
        self.run_all(seeds.FAST, 9716748, 9716748, *DEFAULT_SETTINGS)

    def test_the_missed_rollback_of_an_only_voter_without_data_halts_the_cluster(self) -> None:
        printed = self.run_all(seeds.FAST, 9725603, 9725603, *DEFAULT_SETTINGS)
        self.assertIn('excused: 1 seeds lost data by the row "Data directories are rolled back"', printed)

    def test_a_shrink_is_not_starved_by_promotions(self) -> None:
        self.run_all(seeds.FAST, 720038, 720038, "--with", "fsync-us=450000,round-trip-us=290000,minority=8",
                     "--without", "idle-hours")

    def test_a_quorum_resumes_without_a_suspect_in_a_drill(self) -> None:
        self.assert_pass("9100882")

    def test_messages_for_a_lost_peer_delay_no_strong_write(self) -> None:
        self.assert_pass("10000645")

    def test_a_loss_is_not_accepted_while_a_replica_waits_to_catch_up(self) -> None:
        self.assert_pass("10100345")

    def test_a_full_replica_does_not_rejoin_with_the_space_that_it_freed_by_leaving(self) -> None:
        self.assert_pass("10902151")

    @seeds.needs_all_seeds
    def test_each_excuse_is_a_row_of_the_guarantees(self) -> None:
        printed = self.run_all(seeds.FAST, 1, 40, "--with", "unguarded,bit-rot,counters", "--without", "idle-hours")
        manual = pathlib.Path(seeds.ROOT, "docs/internals/data-loss.md").read_text(encoding="utf-8")
        excuses = re.findall(r'excused: (\d+) seeds lost data by the row "(.*)"', printed)
        self.assertGreater(sum(int(count) for count, _ in excuses), 0, printed)
        for _, row in excuses:
            self.assertIn(f"\n| {row}", manual)


@seeds.searches_mutants
class BrokenRules(Mixed):
    def test_a_direct_read_of_an_uncommitted_record(self) -> None:
        self.assert_found("direct-committed", "a read is stale", "--with", "counters")


class Choices(Mixed):
    def choices(self, seed: int, *options: str) -> set[str]:
        plan = self.simulate(seeds.FAST, "--seeds", str(seed), "--plan", *options).stdout
        return set(plan.splitlines()[1].split()[1:])

    def test_a_pinned_choice_changes_no_other(self) -> None:
        for seed in range(1, 30):
            self.assertEqual(self.choices(seed, "--with", "miss-one-in=3"),
                             self.choices(seed, "--without", "miss-one-in") | {"miss-one-in=3"})

    def test_a_pinned_choice_displaces_those_that_exclude_it(self) -> None:
        for seed in range(1, 30):
            self.assertEqual(self.choices(seed, "--with", "jobs") & {"jobs", "commands"}, {"jobs"})

    def test_unusable_choices_are_refused(self) -> None:
        for choices in "zone", "zones=9", "3", "commands,jobs":
            self.assertEqual(self.simulate(seeds.FAST, "--seeds", "1", "--with", choices).returncode, 2, choices)


class Repeatability(Mixed, seeds.RepeatabilityTest):
    trace_lines_least = 1000
    traced_seed = "10"  # seed 9 traces hours of idle time


if __name__ == "__main__":
    unittest.main()
