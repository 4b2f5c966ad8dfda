"""Runs a few seeds of each simulator under the sanitizers. tests/long runs many more in an optimized build."""

import unittest

import seeds


class Strong(seeds.SeedsTest):
    command = ["strong"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 5, 10)


class Optimistic(seeds.SeedsTest):
    command = ["optimistic"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 5)


class Epidemic(seeds.SeedsTest):
    command = ["epidemic", "run"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 40)


if __name__ == "__main__":
    unittest.main()
