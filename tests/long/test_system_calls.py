"""The main features work under the system call filter of packaging/brusiod.service.in.

systemd does not run in the test system. strace refuses the calls that the unit forbids, and records them. It runs the
programs of `make release`, because the leak checker cannot run under a tracer.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import cluster

OPTIMIZED = os.environ.get("BRUSIO_OPTIMIZED_DIR")
UNIT = pathlib.Path(cluster.ROOT, "packaging/brusiod.service.in")
DISK = "/var/tmp"  # a store in memory never leaves the page cache
UNCACHED_READS = "test_long_reads.LongReadsTest.test_worker_threads_read_what_is_not_in_the_page_cache"


def calls_of(word):
    if not word.startswith("@"):
        return {word}
    lines = subprocess.check_output(["systemd-analyze", "syscall-filter", word], text=True).splitlines()[1:]
    return {call for line in map(str.strip, lines) if line and not line.startswith("#") for call in calls_of(line)}


def allowed_calls():
    allowed = set()
    for line in re.findall(r"^SystemCallFilter=(.*)", UNIT.read_text(encoding="utf-8"), re.MULTILINE):
        calls = {call for word in line.lstrip("~").split() for call in calls_of(word)}
        allowed = allowed - calls if line.startswith("~") else allowed | calls
    return allowed | calls_of("@default")


@unittest.skipUnless(OPTIMIZED, "BRUSIO_OPTIMIZED_DIR is not set")
class UnitFilter(unittest.TestCase):
    def run_filtered(self, *command):
        """Returns the finished process, and the calls that were refused to it and its descendants."""
        forbidden = "!" + ",".join(f"?{call}" for call in sorted(allowed_calls()))
        with tempfile.NamedTemporaryFile("r") as trace:
            ran = subprocess.run(["strace", "--follow-forks", "--seccomp-bpf", "--quiet=all", "--signal=none",
                                  f"--trace={forbidden}", f"--inject={forbidden}:error=EPERM", f"--output={trace.name}",
                                  *command],
                                 cwd=os.path.dirname(cluster.__file__), capture_output=True, text=True, check=False,
                                 env={**os.environ, "BRUSIO_BUILD_DIR": OPTIMIZED, "TMPDIR": DISK})
            return ran, set(re.findall(r"^\d+ +(\w+)\(", trace.read(), re.MULTILINE))

    def test_a_forbidden_call_is_refused_and_named(self):
        ran, refused = self.run_filtered(sys.executable, "-c", "import os; os.nice(1)")
        self.assertIn("PermissionError", ran.stderr)
        self.assertEqual(refused, {"setpriority"})

    def test_no_feature_needs_a_forbidden_call(self):
        ran, refused = self.run_filtered(sys.executable, "-m", "unittest", "test_whole_product", UNCACHED_READS)
        self.assertEqual(refused, set())
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)


if __name__ == "__main__":
    unittest.main()
