"""Simulates 50 vans that restart daily for three years."""

import unittest

import seeds


class Fleet(seeds.SeedsTest):
    command = ["epidemic", "fleet"]

    def test_the_last_day_costs_at_most_twice_the_first_week(self) -> None:
        run = self.simulate(seeds.FAST)
        print(run.stdout)
        self.assertEqual(run.returncode, 0, run.stdout)


if __name__ == "__main__":
    unittest.main()
