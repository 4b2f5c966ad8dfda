"""tools/run-tests counts what it should, and fails when it should."""

import glob
import importlib.machinery
import importlib.util
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOOL = os.path.join(ROOT, "tools", "run-tests")


def load_tool():
    loader = importlib.machinery.SourceFileLoader("run_tests", TOOL)
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("run_tests", loader))
    sys.dont_write_bytecode = True
    sys.path.append(os.path.dirname(TOOL))
    loader.exec_module(module)
    return module


run_tests = load_tool()


def cmocka(status, *lines):
    outcome = run_tests.Outcome()
    run_tests.count_cmocka(outcome, status, list(lines))
    return outcome


class CmockaCounting(unittest.TestCase):
    def expect(self, outcome, passed, failed, skipped=0):
        self.assertEqual((outcome.passed, outcome.failed, len(outcome.skipped)), (passed, failed, skipped))

    def test_counts_functions_of_several_groups(self):
        group = ["[==========] Running 2 test(s).", "[ RUN      ] test_a", "[       OK ] test_a",
                 "[ RUN      ] test_b", "[       OK ] test_b", "[==========] 2 test(s) run.",
                 "[  PASSED  ] 2 test(s)."]
        self.expect(cmocka(0, *group, *group), 4, 0)

    def test_accepts_the_group_name_that_newer_releases_print(self):
        self.expect(cmocka(0, "[==========] tests: Running 1 test(s).", "[ RUN      ] test_a", "[       OK ] test_a"), 1, 0)

    def test_counts_a_failure_once_though_the_summary_repeats_it(self):
        self.expect(cmocka(1, "[==========] Running 2 test(s).", "[ RUN      ] test_a", "[  FAILED  ] test_a",
                           "[ RUN      ] test_b", "[       OK ] test_b", "[==========] 2 test(s) run.",
                           "[  PASSED  ] 1 test(s).", "[  FAILED  ] 1 test(s), listed below:",
                           "[  FAILED  ] test_a"), 1, 1)

    def test_counts_what_never_ended_as_failed(self):
        self.expect(cmocka(-6, "[==========] Running 3 test(s).", "[ RUN      ] test_a", "[       OK ] test_a",
                           "[ RUN      ] test_b", "it crashed"), 1, 2)

    def test_fails_when_there_is_no_test(self):
        self.expect(cmocka(0), 0, 1)

    def test_fails_when_only_the_exit_code_does(self):
        self.expect(cmocka(1, "[==========] Running 1 test(s).", "[ RUN      ] test_a", "[       OK ] test_a"), 1, 1)

    def test_wants_a_reason_for_skipping(self):
        head = ["[==========] Running 1 test(s).", "[ RUN      ] test_a"]
        self.expect(cmocka(0, *head, "no IPv6 here", "[  SKIPPED ] test_a"), 0, 0, 1)
        self.expect(cmocka(0, *head, "[  SKIPPED ] test_a"), 0, 1, 0)


class Skips(unittest.TestCase):
    def judge(self, **environment):
        outcome = run_tests.Outcome()
        outcome.skipped = ["test_a: no IPv6 here", "test_b: no amuled"]
        run_tests.fail_unexpected_skips(outcome, environment)
        return outcome.failed, len(outcome.skipped)

    def test_a_skip_fails_only_in_ci(self):
        self.assertEqual(self.judge(), (0, 2))
        self.assertEqual(self.judge(CI="false"), (0, 2))
        self.assertEqual(self.judge(CI="true"), (2, 0))

    def test_an_expected_skip_is_allowed_in_ci(self):
        self.assertEqual(self.judge(CI="true", BRUSIO_EXPECTED_SKIPS="IPv6"), (1, 1))
        self.assertEqual(self.judge(CI="true", BRUSIO_EXPECTED_SKIPS=""), (2, 0))


class Selection(unittest.TestCase):
    def checked(self, *options):
        """Maps the name of each selected unittest file to whether its processes are checked for leaks."""
        with tempfile.TemporaryDirectory() as scratch, unittest.mock.patch.object(sys, "argv", [TOOL, *options]), \
                unittest.mock.patch.dict(os.environ, clear=True):
            suites = run_tests.python_suites(run_tests.parse_arguments(), scratch)
        return {suite.name: "detect_leaks=0" not in suite.environment.get("ASAN_OPTIONS", "") for suite in suites}

    def test_every_process_test_is_checked_on_request(self):
        quick = {name: checked for name, checked in self.checked().items() if name.startswith("tests/process/")}
        self.assertIn(False, quick.values())
        for options in (["--thorough"], ["--thorough", "--long"]):
            checked = self.checked(*options)
            self.assertTrue(all(checked[name] for name in quick))
        self.assertFalse(quick.keys() & self.checked("--long").keys())

    def test_ci_runs_every_file_once_and_leaves_the_release_tests(self):
        files = {os.path.relpath(path, ROOT) for path in glob.glob(f"{ROOT}/tests/**/test_*.py", recursive=True)}
        files |= {f"tests/process/test_{name}.py{run_tests.THREADED}" for name in run_tests.THREADED_PROCESS_TESTS}
        release = {name for name in files if name.startswith("tests/release/")}
        clients = {name for name in files if name.startswith("tests/clients/")}
        self.assertCountEqual(self.checked("--clients"), clients)
        arm64 = {name for name in files if name.startswith("tests/arm64/")}
        self.assertCountEqual(self.checked("--arm64", "build"), arm64)
        files -= arm64
        self.assertCountEqual([*self.checked("--thorough"), *self.checked("--long")], files - release - clients)
        self.assertEqual({*self.checked(), *self.checked("--long", "--thorough", "--deep")}, files - clients)

    def unit_tests(self, *options):
        build = os.environ.get("BRUSIO_BUILD_DIR", os.path.join(ROOT, "build", "test"))
        with unittest.mock.patch.object(sys, "argv", [TOOL, "--build", build, *options]):
            return [suite.name for suite in run_tests.cmocka_suites(run_tests.parse_arguments())]

    def test_ci_runs_every_unit_test_once(self):
        names = {path.removesuffix(".c") for path in glob.glob("tests/**/test_*.c", root_dir=ROOT, recursive=True)}
        self.assertCountEqual(self.unit_tests("--thorough") + self.unit_tests("--long"), names)
        self.assertEqual({*self.unit_tests(), *self.unit_tests("--long", "--thorough")}, names)
        self.assertEqual(names - {*self.unit_tests(), *self.unit_tests("--long")}, run_tests.SLOW_UNIT_TESTS)

    def test_the_listed_process_tests_exist(self):
        for options, listed in (([], run_tests.MAIN_PROCESS_TESTS),
                                (["--long", "--optimized", "build"], run_tests.OPTIMIZED_PROCESS_TESTS)):
            self.assertEqual(sum(name.startswith("tests/process/") for name in self.checked(*options)), len(listed))


UNITTEST = """
import os, sys, time, unittest
class Some(unittest.TestCase):
    def test_good(self): pass
    def test_bad(self): self.fail("on purpose")
    def test_error(self): raise ValueError("on purpose")
    @unittest.skip("a reason")
    def test_skipped(self): pass
    def test_with_bad_subtests(self):
        for i in range(3):
            with self.subTest(i): self.assertEqual(i, 1)
    {extra}
"""
INTERRUPTED = """
import signal, unittest
class Some(unittest.TestCase):
    def test_first(self):
        self.addCleanup(print, "ran the test's cleanup")
        self.addClassCleanup(print, "ran the class's cleanup")
        with self.subTest(): signal.raise_signal(signal.SIGINT)
        print("ran the rest")
    def test_second(self): print("ran the next test")
"""


class Running(unittest.TestCase):
    def run_file(self, text, timeout=60):
        with tempfile.TemporaryDirectory() as scratch:
            path = os.path.join(scratch, "test_sample.py")
            results = os.path.join(scratch, "results")
            with open(path, "w", encoding="utf-8") as stream:
                stream.write(text)
            open(results, "w", encoding="utf-8").close()
            suite = run_tests.Suite("sample", [sys.executable, TOOL, "--unittest-file", path, "--results", results],
                                    timeout, run_tests.count_unittest(results))
            outcome, self.output, _ = run_tests.execute(suite)
            return outcome

    def test_prints_every_failed_subtest(self):
        self.run_file(UNITTEST.format(extra=""))
        self.assertLessEqual({"AssertionError: 0 != 1", "AssertionError: 2 != 1"}, set(self.output))

    def test_counts_each_test_of_a_unittest_file(self):
        outcome = self.run_file(UNITTEST.format(extra=""))
        self.assertEqual((outcome.passed, outcome.failed), (1, 3))
        self.assertEqual(outcome.skipped, ["Some.test_skipped: a reason"])

    def test_fails_a_file_that_is_cut_off(self):
        outcome = self.run_file(UNITTEST.format(extra="def test_z(self): os._exit(0)"))
        self.assertEqual((outcome.passed, outcome.failed), (1, 4))

    def test_an_interrupted_file_runs_only_its_cleanups(self):
        outcome = self.run_file(INTERRUPTED)
        self.assertEqual([line for line in self.output if line.startswith("ran ")],
                         ["ran the test's cleanup", "ran the class's cleanup"])
        self.assertIn("the suite exited before its last test finished", outcome.notes)

    def test_fails_a_file_that_cannot_be_loaded(self):
        self.assertEqual(self.run_file("import nothing_of_that_name").failed, 1)
        self.assertEqual(self.run_file("").failed, 1)

    def test_ends_what_takes_too_long_with_its_children(self):
        text = UNITTEST.format(extra="def test_z(self): import subprocess; subprocess.run(['sleep', '1000.125'])")
        outcome = self.run_file(text, timeout=2)
        self.assertEqual(outcome.failed, 4)
        listed = subprocess.run(["ps", "-A", "-o", "stat=,args="], capture_output=True, text=True, check=True).stdout
        left = [line for line in listed.split("\n") if "sleep 1000.125" in line and not line.startswith("Z")]
        self.assertEqual(left, [])


# The last step of this build waits for a file that the suite creates.
PROJECT = """
cmake_minimum_required(VERSION 3.22)
project(sample C)
enable_testing()
foreach(program brusiod brusio brusio-sim)
  add_custom_target(${program})
endforeach()
add_executable(test_sample sample.c)
set_target_properties(test_sample PROPERTIES RUNTIME_OUTPUT_DIRECTORY tests)
target_compile_definitions(test_sample PRIVATE MARK="${CMAKE_BINARY_DIR}/ran")
add_test(NAME tests/test_sample COMMAND test_sample)
add_custom_target(last ALL timeout 120 sh -c "until [ -e ran ]; do sleep 0.1; done" DEPENDS test_sample VERBATIM)
"""
SAMPLE = r"""
#include <stdio.h>
int main(void)
{
    for (int i = 0; i < 1000; i++)
        puts("a detail");
    puts("[==========] Running 1 test(s).\n[ RUN      ] test_a\n[ RESULT ] test_a");
    return fopen(MARK, "w") == NULL;
}
"""


class Compiling(unittest.TestCase):
    def setUp(self):
        self.project = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))  # TMPDIR may be noexec
        (self.project / "CMakeLists.txt").write_text(PROJECT)

    def run_tool(self, source):
        (self.project / "sample.c").write_text(source)
        subprocess.run(["cmake", "-G", "Ninja", "."], cwd=self.project, check=True, capture_output=True)
        ran = subprocess.run([sys.executable, TOOL, "--compile", "--build", self.project, "tests/test_sample"],
                             capture_output=True, text=True, check=False)
        return ran.returncode, ran.stdout

    def test_a_suite_runs_during_the_build_but_never_on_an_outdated_program(self):
        status, output = self.run_tool(SAMPLE.replace("RESULT", "OK"))
        self.assertEqual(status, 0, output)
        self.assertIn("[1/1]\n", output)
        status, output = self.run_tool("#error on purpose\n")
        self.assertEqual(status, 1)
        self.assertIn("#error on purpose", output)
        self.assertNotIn("passed", output)

    def test_a_failure_is_printed_in_full_and_listed_at_the_end(self):
        status, output = self.run_tool(SAMPLE.replace("RESULT", "FAILED"))
        self.assertEqual((status, output.count("a detail")), (1, 1000))
        self.assertEqual(output.splitlines()[-2:], ["failed: tests/test_sample", "0 passed, 1 failed"])


if __name__ == "__main__":
    unittest.main()
