"""`make test-release` continues after the steps that have passed, unless the code has changed."""

import pathlib
import subprocess
import tempfile
import unittest

TOOL = pathlib.Path(__file__).resolve().parents[2] / "tools" / "once-per-commit"


class OncePerCommitTest(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.tree = pathlib.Path(scratch.name)
        (self.tree / ".gitignore").write_text("build\n")
        self.git("init")
        self.commit()

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *words], cwd=self.tree,
                       check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--message", "change")

    def runs(self, script="true", name="check", status=0):
        done = subprocess.run([TOOL, name, "sh", "-c", f"echo ran; {script}"], cwd=self.tree, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout == "ran\n"

    def test_only_a_step_that_passed_is_skipped(self):
        self.assertTrue(self.runs("exit 3", status=3))
        self.assertTrue(self.runs())
        self.assertFalse(self.runs())
        self.assertTrue(self.runs(name="other"))

    def test_changed_code_is_checked_again(self):
        self.assertTrue(self.runs())
        (self.tree / "source").write_text("new")
        self.assertTrue(self.runs())
        self.assertTrue(self.runs())
        self.commit()
        self.assertTrue(self.runs())

    def test_a_step_during_which_the_code_changed_is_not_recorded(self):
        self.assertTrue(self.runs("touch source"))
        (self.tree / "source").unlink()
        self.assertTrue(self.runs())


if __name__ == "__main__":
    unittest.main()
