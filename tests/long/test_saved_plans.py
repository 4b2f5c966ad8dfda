"""Replays the plans in tests/sim/plans, and checks the plan files that brusio-sim writes and reads."""

import pathlib
import re
import tempfile
import unittest

import seeds

PLANS = pathlib.Path(seeds.ROOT, "tests/sim/plans")


class Plans(seeds.SeedsTest):
    command = ["run"]


@seeds.needs_mutants
class Regressions(Plans):
    def test_each_plan_reaches_its_case_and_passes(self) -> None:
        paths = sorted(PLANS.glob("*.plan"))
        self.assertTrue(paths)
        for path in paths:
            with self.subTest(path.name):
                text = path.read_text(encoding="utf-8")
                notes = dict(re.findall(r"^# (mutant|symptom): (.*)", text, re.MULTILINE))
                seed = int(re.findall(r"^run seed=(\d+)", text, re.MULTILINE)[0])
                self.assert_found(notes["mutant"], notes["symptom"], "--load", str(path), first=seed)


class Files(Plans):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.path = pathlib.Path(directory.name, "saved.plan")

    def summary(self, *arguments: str) -> str:
        run = self.simulate(seeds.FAST, *arguments, "--verbose")
        self.assertEqual(run.returncode, 0, run.stdout)
        return run.stdout.splitlines()[0]

    def save(self, *arguments: str) -> None:
        run = self.simulate(seeds.FAST, *arguments, "--save", str(self.path))
        self.assertEqual(run.returncode, 0, run.stdout)

    def test_a_saved_plan_replays_the_same_trace(self) -> None:
        for options in (["--without", "2-3"], ["--with", "failovers"], ["--with", "optimistic", "--rounds", "1"],
                        ["--only", "one-way-split,lost-messages", "--nodes", "4", "--steps", "50"]):
            self.save("--seeds", "4", *options)
            self.assertEqual(self.summary("--load", str(self.path)), self.summary("--seeds", "4", *options))

    def test_a_plan_that_was_edited_on_windows_is_the_same(self) -> None:
        self.save("--seeds", "4")
        self.path.write_bytes(b"\xef\xbb\xbf" + self.path.read_bytes().replace(b"\n", b" \r\n\r\n"))
        self.assertEqual(self.summary("--load", str(self.path)), self.summary("--seeds", "4"))

    def test_an_invalid_plan_is_refused_with_its_line(self) -> None:
        for text, message in (("", "has no round"), ("with random-faults\n", "has no round"),
                              ("run seed=x\n", "line 1 "), ("with jobs,renames\n", "line 1 "),
                              ("fault kind=crash\n", "line 1 "), ("round\nfault kind=storm\n", "line 2 "),
                              ("round\n" * 4, "line 4 ")):
            self.path.write_text(text, encoding="utf-8")
            run = self.simulate(seeds.FAST, "--load", str(self.path))
            self.assertEqual(run.returncode, 2, text)
            self.assertIn(message, run.stdout)


if __name__ == "__main__":
    unittest.main()
