"""The simulator over many seeds, its repeatability, and the rules that it must see broken."""

import re
import unittest

import seeds

SEEDS = 120


class Strong(seeds.SeedsTest):
    command = ["strong"]
    broken_seeds = 200
    chunk = 20


class Seeds(Strong):
    def test_many_seeds_meet_every_fault_message_and_step(self):
        self.run_all(seeds.FAST, 1, SEEDS, *(["--coverage"] if seeds.ALL_SEEDS else []))

    def test_hours_without_a_fault(self):
        self.run_all(seeds.FAST, 1, 4, "--with", "idle-hours")

    def test_more_nodes_than_vote(self):
        self.run_all(seeds.FAST, 1, 3, "--nodes", "9")


class OrdinaryOperation(Strong):
    """What operators do and what happens to them, with nothing else amiss: who runs must serve by itself."""

    def test_all_are_stopped_in_order_and_most_come_back(self):
        self.run_all(seeds.FAST, 1, 10, "--only", "stop-of-all")

    def test_new_voters_that_have_not_learned_of_their_votes_wait_for_the_old_one(self) -> None:
        self.assert_pass("409708240")

    def test_a_node_loses_its_disk_again_and_again(self):
        self.run_all(seeds.FAST, 1, 10, "--only", "disk-lost-in-a-loop")

    @seeds.needs_all_seeds
    def test_a_disk_that_is_lost_after_its_last_confirmation_is_excused(self):
        printed = self.run_all(seeds.FAST, 1, 100, "--only", "disk-lost-in-a-loop", "--nodes", "3")
        self.assertRegex(printed, r'excused: [1-9]\d* seeds lost data by the row "A node loses data just as')

    def test_a_disk_is_lost_during_a_shrink_in_a_cluster_with_an_older_member(self):
        self.run_all(seeds.FAST, 11, 16, "--only", "disk-lost-in-a-loop", "--with", "upgrade")

    def test_changes_of_the_map_with_the_slowest_supported_disks_and_links(self):
        self.run_all(seeds.FAST, 700025, 700035, "--with", "fsync-us=450000,round-trip-us=290000,keyspaces",
                     "--without", "idle-hours")

    def test_an_old_copy_of_a_node_is_put_back(self):
        self.run_all(seeds.FAST, 1, 10, "--only", "old-copy")


class Liveness(seeds.SeedsTest):
    command = ["liveness"]

    def test_writes_continue_during_lasting_faults(self):
        self.assert_pass("1..20")

    def test_an_excluded_node_loses_its_lease_during_a_write(self):
        self.assert_pass("481634723")

    def test_writes_continue_while_the_slots_of_a_lost_zone_move(self):
        self.run_all(seeds.FAST, 21, 24, "--with", "liveness=4")

    @seeds.searches_mutants
    def test_partial_failures_stall_writes_without_exclusions(self):
        for variant, fault in (1, "one broken link"), (3, "one slow disk"), (5, "slow links to one node"):
            self.assert_found("exclusion", f"failed with {fault}", "--with", f"liveness={variant}")


class Minority(seeds.SeedsTest):
    command = ["minority"]

    def test_writes_resume_after_each_lasting_fault(self) -> None:
        for fault in range(1, 10):
            self.run_all(seeds.FAST, 2 * fault, 2 * fault + 1, "--with", f"minority={fault}")

    @seeds.searches_mutants
    def test_each_mutant_is_found(self) -> None:
        for rule, choices in (("yield-ballot", "minority=2,fsync-us=300000"), ("blame-reporter", "minority=8"),
                              ("auto-minimum", "minority=8"), ("ready-in-sync", "minority=9")):
            with self.subTest(rule):
                self.assert_found(rule, "failed with", "--with", choices)


class Pipelines(seeds.SeedsTest):
    command = ["pipelines"]

    def test_each_write_is_applied_once_while_shards_split(self) -> None:
        self.assert_pass("1..10")

    @seeds.searches_mutants
    def test_each_mutant_is_found(self) -> None:
        for rule in "probe-shards", "divide-receipt":
            self.assert_found(rule, "failed with")


class Damage(seeds.SeedsTest):
    command = ["damage"]

    def test_every_key_with_an_intact_copy_is_repaired(self):
        self.assert_pass("1..100")

    @seeds.searches_mutants
    def test_each_missing_check_is_found(self):
        for rule in ("check-digest", "hold-damaged", "check-source", "compare-learner", "journal-version"):
            self.assert_found(rule)


class Eviction(seeds.SeedsTest):
    command = ["eviction"]

    def test_limits_hold_through_failovers(self) -> None:
        self.assert_pass("1..9")

    @seeds.searches_mutants
    def test_each_wrong_choice_of_keys_is_found(self) -> None:
        for rule, symptom in (("evict-by-policy", "has version 0"), ("reclaim-first", "with no fault"),
                              ("report-reads", "hot key")):
            self.assert_found(rule, symptom, "--with", "eviction=3")

    @seeds.searches_mutants
    def test_writes_that_exceed_the_limit_while_reports_are_lost_are_found(self) -> None:
        self.assert_found("estimate-sizes", "the size is", "--with", "eviction=1", "--without", "one-primary")


class Jobs(seeds.SeedsTest):
    command = ["jobs"]

    def test_only_a_crash_loses_a_job(self):
        self.assert_pass("1..15")

    @seeds.searches_mutants
    def test_a_pop_without_a_confirmation_is_found(self):
        self.assert_found("confirm-waiter", "was acknowledged and is lost")

    @seeds.searches_mutants
    def test_an_exit_before_the_replies_is_found(self) -> None:
        self.assert_found("finish-writes", "during a long step: job")

    def test_no_job_is_lost_with_redelivery(self) -> None:
        self.run_all(seeds.FAST, 1, 8, "--with", "redelivery")

    @seeds.searches_mutants
    def test_an_early_or_missing_confirmation_is_found(self) -> None:
        self.assert_found("await-pop-ack", "was acknowledged and is lost", "--with", "redelivery")
        self.assert_found("drain-pops", "a planned stop: job", "--with", "redelivery")
        self.assert_found("prompt-ack", "was delivered twice", "--with", "redelivery")

    @seeds.searches_mutants
    def test_a_missing_or_stale_delivery_note_is_found(self) -> None:
        self.assert_found("send-notes", "a crash: job", "--with", "redelivery")
        self.assert_found("withdraw-notes", "was acknowledged and is lost", "--with", "redelivery")

    @seeds.searches_mutants
    def test_a_combined_or_flushed_pending_pop_is_found(self) -> None:
        self.assert_found("separate-pops", "pr-each", "--with", "redelivery")
        self.assert_found("flush-pops", "pr-flush", "--with", "redelivery,one-primary")

    def test_removals_and_stops_of_all_nodes_repeat_no_job(self) -> None:
        self.run_all(seeds.FAST, 1, 6, "--with", "planned-steps,redelivery")

    def test_removals_lose_no_job_without_redelivery(self) -> None:
        self.run_all(seeds.FAST, 1, 4, "--with", "planned-steps")

    @seeds.searches_mutants
    def test_a_step_that_does_not_wait_for_the_clients_is_found(self) -> None:
        self.assert_found("await-permits", "all nodes: job", "--with", "planned-steps,redelivery")
        self.assert_found("drain-removed", "a removal: job", "--with", "planned-steps,redelivery")


class Expiry(seeds.SeedsTest):
    command = ["expiry"]

    def test_keys_and_fields_expire_on_time_and_for_good(self) -> None:
        self.assert_pass("1..9")

    @seeds.searches_mutants
    def test_each_mutant_is_found(self) -> None:
        for rule in "early-entry", "field-primary", "field-timer":
            self.assert_found(rule)


class Connections(seeds.SeedsTest):
    command = ["connections"]

    def test_pipelines_keep_their_order_and_caches_are_invalidated(self) -> None:
        self.assert_pass("1..40")

    @seeds.searches_mutants
    def test_each_mutant_is_found(self) -> None:
        for rule, finding in (("stale-input", "ran a stale write"), ("flush-caches", "missed an invalidation"),
                              ("stay-withdrawn", "accepts clients before it serves")):
            self.assert_found(rule, finding)


class Crashes(seeds.SeedsTest):
    command = ["crashes"]

    def test_a_notice_ends_the_lease_of_its_process_at_once(self) -> None:
        self.assert_pass("1..12")

    @seeds.searches_mutants
    def test_a_notice_that_hits_a_later_process_is_found(self) -> None:
        self.assert_found("exit-incarnation", "which is stale")


class Busy(seeds.SeedsTest):
    command = ["busy"]

    def test_long_steps_only_make_clients_wait(self):
        self.assert_pass("1..16")

    @seeds.searches_mutants
    def test_ignored_busy_messages_and_early_timeouts_are_found(self):
        for rule, fault in (("busy", "long steps"), ("resume", "long steps"), ("write-stall", "a write stall")):
            self.assert_found(rule, f"failed with {fault}")


class Clocks(seeds.SeedsTest):
    command = ["clocks"]

    def test_one_wrong_clock_does_not_move_the_cluster_time(self):
        self.assert_pass("1..15")

    @seeds.searches_mutants
    def test_expiry_by_the_primarys_clock_is_found(self):
        self.assert_found("cluster-time", "has expired early")


class Recovery(seeds.SeedsTest):
    command = ["recovery"]

    def test_a_write_is_lost_only_if_that_is_unavoidable_and_reported(self):
        run = self.simulate(seeds.FAST, "--seeds", seeds.share_of(1, 90), "--verbose")
        self.assertEqual(run.returncode, 0, run.stdout)
        for outcome in ("from an older complete copy", "from before the rollback", "from after the rollback",
                        "with new disks", "without the full nodes", "once there was space"):
            if seeds.ALL_SEEDS:
                self.assertIn(outcome, run.stdout)

    @seeds.searches_mutants
    def test_each_mutant_is_found(self):
        for variant, rule in enumerate(("keep-minimum", "newest-copy", "halt-on-rollback", "ready-optimistic"), 1):
            self.assert_found(rule, "failed with", "--with", f"recovery={variant}")


class Coverage(Strong):
    def test_what_was_never_met_fails_the_run_and_is_named(self):
        run = self.simulate(seeds.FAST, "--seeds", "3", "--steps", "1", "--coverage")
        self.assertEqual(run.returncode, 1)
        self.assertRegex(run.stdout, r"not covered: fault: ")


class Repeatability(Strong, seeds.RepeatabilityTest):
    trace_lines_least = 1000

    def test_seeds_differ(self):
        first = self.simulate(seeds.FAST, "--seeds", self.traced_seed, "--trace")
        second = self.simulate(seeds.FAST, "--seeds", str(int(self.traced_seed) + 1), "--trace")
        self.assertNotEqual(first.stdout, second.stdout)

    def test_a_fault_that_is_left_out_leaves_the_others_what_they_were(self):
        whole = self.simulate(seeds.FAST, "--seeds", "9", "--plan").stdout.splitlines()
        part = self.simulate(seeds.FAST, "--seeds", "9", "--plan", "--without", "2-3,5").stdout.splitlines()
        self.assertGreater(len(whole), 5)
        self.assertEqual(sum(line.endswith("(skipped)") for line in part), 3)
        self.assertEqual([line.replace(" (skipped)", "") for line in part], whole)

    def test_faults_that_are_asked_for_are_the_only_ones(self):
        plan = self.simulate(seeds.FAST, "--seeds", "9", "--plan", "--only", "crash,stop-of-all").stdout
        self.assertEqual(set(re.findall(r": ([a-z -]+) for \d+ ms", plan)), {"crash", "stop of all"}, plan)

    def test_unusable_arguments_are_refused(self):
        for arguments in (["--seeds", "2..1"], ["--seeds", "x"], ["--nodes", "2", "--seeds", "1"], ["--steps", "0"],
                          ["--seeds", "1", "--jobs", "0"], ["--seeds", "1", "--without", "3-"],
                          ["--seeds", "1..2", "--shrink"], ["--seeds", "1", "--only", "crash,storm"], ["--seeds", "1", "--rounds", "4"], []):
            self.assertEqual(self.simulate(seeds.FAST, *arguments).returncode, 2, arguments)


@seeds.searches_mutants
class BrokenRules(Strong):
    """Rules that random seeds see broken within 200; tests/core/strong has a schedule for every rule."""

    def caught_as_a_cycle(self, rule):
        """The serializability checker must find the broken rule."""
        choices = ["--with", "one-primary,failovers,transactions"]
        for seed in range(1, self.broken_seeds):
            run = self.simulate(seeds.FAST, "--seeds", str(seed), "--break", rule, *choices)
            if run.returncode != 0:
                break
        self.assertEqual(run.returncode, 1, f"no seed detects that {rule} is broken")
        self.assertIn(f"seed {seed} failed: not strictly serializable: dependency cycle", run.stdout)
        intact = self.simulate(seeds.FAST, "--seeds", str(seed), *choices)
        self.assertEqual(intact.returncode, 0, intact.stdout)

    def test_commits_that_count_live_replicas_only(self):
        self.caught("whole-list")

    def test_takeover_left_out(self):
        self.caught("takeover", start=6)

    def test_serving_without_a_lease(self):
        self.caught("lease", start=11)

    def test_marks_that_a_restart_forgets(self):
        self.caught("keep-marks", start=10)

    def test_replicas_that_skip_a_batch(self):
        self.caught("no-gaps")

    def test_commits_that_cover_later_batches(self):
        self.caught("commit-by-batch")

    def test_replies_that_do_not_wait_for_what_they_read(self):
        self.caught("hold-reads")

    def test_retries_that_ignore_receipts(self):
        self.caught("done-once")

    def test_takeovers_that_keep_an_older_record(self):
        self.caught("greatest-record", start=17)

    def test_watches_that_miss_a_key_that_was_created_and_deleted(self):
        self.caught_as_a_cycle("watch-absent")

    def test_any_prefix_that_a_loss_of_power_left(self):
        self.caught("longest-prefix", "--only", "power-loss", "--with", "durability-interval")

    def test_prefixes_that_forget_the_deletes_swept_from_them(self):
        self.caught("prefix-swept", "--only", "power-loss", "--with", "durability-interval")

    def test_early_acknowledgments_before_the_lag_note_is_synced(self):
        self.caught("sync-lag-note", "--only", "slow-disk,crash,power-loss", "--with", "durability-quorum")

    def test_deleted_keyspaces_that_leave_their_data(self):
        self.caught("clear-deleted", "--with", "keyspaces")

    def test_a_shrink_trusts_the_release_of_a_node_that_has_lost_its_disk(self):
        self.caught("confirm-ballot", "--only", "disk-lost-in-a-loop")

    def test_older_copies_that_claim_to_be_whole(self):
        self.caught("known-data", "--only", "old-copy")

    def test_a_failing_run_is_made_smaller_and_its_command_repeats_it(self):
        seed = self.caught("whole-list")
        run = self.simulate(seeds.FAST, "--seeds", seed, "--break", "whole-list", "--shrink")
        command = re.search(r"fails the same way: brusio-sim strong (.*)", run.stdout)
        self.assertIsNotNone(command, run.stdout)
        again = self.simulate(seeds.FAST, *command.group(1).split())
        self.assertEqual(again.returncode, 1)
        violation = re.search(r"failed: (.*)", run.stdout).group(1)
        self.assertIn(violation, again.stdout)


if __name__ == "__main__":
    unittest.main()
