"""Members, honest guests and a faulty guest over many seeds, and the rules whose removal a seed must detect."""

import unittest

import seeds

SEEDS = 20
RULES = ("grant", "revocation", "author", "origin", "context", "claim", "bare", "repair", "keep-unknown", "quota",
         "relay-origin", "relay-ban", "relay-device", "recover", "recover-obsolete")


class Guests(seeds.SeedsTest):
    command = ["guests"]
    broken_seeds = 40

    def test_many_seeds(self) -> None:
        self.run_all(seeds.FAST, 1, SEEDS)

    def test_a_stale_guest_relays_an_edit_of_a_lost_note(self) -> None:
        self.assert_pass("8500104")

    def test_a_large_group_converges_and_stays_quiet_with_and_without_its_cluster(self) -> None:
        self.assertIn("1 seeds passed", self.simulate(seeds.FAST, "--seeds", "1", "--crowd", "60").stdout)

    def test_a_seed_prints_the_same_trace_every_time(self) -> None:
        first, second = (self.simulate(seeds.FAST, "--seeds", "9", "--trace", "--verbose").stdout for _ in range(2))
        self.assertGreater(len(first.splitlines()), 100)
        self.assertEqual(first, second)

    @seeds.searches_mutants
    def test_each_disabled_rule_is_detected(self) -> None:
        for rule in RULES:
            with self.subTest(rule=rule):
                self.caught(f"guest-{rule}")


class Devices(seeds.SeedsTest):
    command = ["guests", "--devices"]
    broken_seeds = 40

    def test_many_seeds_restart_a_device_in_every_stage_of_its_recovery(self) -> None:
        trace = self.run_all(seeds.FAST, 1, SEEDS, "--trace")
        if seeds.ALL_SEEDS:
            for stage in ("noticed", "downloading", "moving", "uploading", "waiting", "resuming", "finished"):
                self.assertTrue(f"restart in stage {stage}" in trace, stage)

    def test_a_lost_sale_is_reported_although_the_seat_has_been_sold_again(self) -> None:
        self.run_all(seeds.FAST, 898128207, 898128207)

    def test_a_sold_seat_stays_sold_while_its_later_sales_are_hidden_or_skipped(self) -> None:
        for seed in 278685756, 810020, 820246, 900117:
            self.run_all(seeds.FAST, seed, seed)

    def test_a_device_that_starts_over_twice_lists_the_decisions_of_its_first_store(self) -> None:
        self.run_all(seeds.FAST, 900383, 900383)

    def test_a_device_applies_no_decision_of_a_rolled_back_member(self) -> None:
        self.run_all(seeds.FAST, 901392, 901392)

    def test_a_write_that_arrives_before_its_parent_is_no_sign_of_a_rollback(self) -> None:
        self.run_all(seeds.FAST, 901799, 901799)

    @seeds.searches_mutants
    def test_each_disabled_rule_is_detected(self) -> None:
        for rule in ("device-tentative", "device-version", "device-context", "device-parent", "device-clock",
                     "queue-together", "queue-recover", "guest-origin", "guest-recover"):
            with self.subTest(rule=rule):
                self.caught(rule)
        self.caught("guest-late-drop", start=31)


if __name__ == "__main__":
    unittest.main()
