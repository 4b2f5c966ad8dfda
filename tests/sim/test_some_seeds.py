"""Runs a few seeds of each simulator under the sanitizers. tests/long runs many more in an optimized build."""

import subprocess
import unittest

import seeds


class Strong(seeds.SeedsTest):
    command = ["strong"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 5, 10)


class Commands(seeds.SeedsTest):
    command = ["commands"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 4)


class Optimistic(seeds.SeedsTest):
    command = ["optimistic"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 5)


class Liveness(unittest.TestCase):
    def test_each_kind_of_lasting_fault(self) -> None:
        command = [seeds.CHECKED, "liveness", "--seeds", "5..8"]
        ran = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((ran.returncode, ran.stdout), (0, "4 seeds passed, 0 failed\n"), ran.stderr)


class Epidemic(seeds.SeedsTest):
    command = ["epidemic", "run"]

    def test_some_seeds(self) -> None:
        self.run_all(seeds.CHECKED, 1, 40)


if __name__ == "__main__":
    unittest.main()
