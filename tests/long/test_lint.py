"""tools/lint reports planted defects, so that a clean run means something."""

import json
import os
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

CORRECT = """#include <stdlib.h>
static inline int take(int *number)
{
    int value = *number;
    free(number);
    return value;
}
"""
USE_AFTER_FREE = CORRECT.replace("return value;", "return value + *number;")

UNCHECKED_NONE = """import re


def first_word(text: str) -> str:
    return re.match("[a-z]+", text).group()
"""


def lint(name: str, text: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Lints one file in a temporary directory, which also serves as the build directory."""
    with tempfile.TemporaryDirectory(prefix="brusio-lint-") as folder:
        path = os.path.join(folder, name)
        with open(path, "w", encoding="utf-8") as stream:
            stream.write(text)
        source = os.path.join(folder, "planted.c")
        with open(os.path.join(folder, "compile_commands.json"), "w", encoding="utf-8") as stream:
            json.dump([{"directory": folder, "file": source, "arguments": ["cc", "-c", source]}], stream)
        return subprocess.run([sys.executable, os.path.join(ROOT, "tools", "lint"), *options, folder, path],
                              capture_output=True, text=True, check=False)


class Lint(unittest.TestCase):
    def expect_finding(self, name: str, text: str, check: str) -> None:
        ran = lint(name, text)
        self.assertEqual(ran.returncode, 1, ran)
        self.assertIn(check, ran.stdout)

    def test_accepts_correct_code(self) -> None:
        for name in ("planted.c", "planted.h"):
            ran = lint(name, CORRECT)
            self.assertEqual(ran.returncode, 0, ran)

    def test_reports_a_use_after_free_in_a_source_file(self) -> None:
        self.expect_finding("planted.c", USE_AFTER_FREE, "clang-analyzer-unix.Malloc")

    def test_reports_a_use_after_free_in_a_header(self) -> None:
        self.expect_finding("planted.h", USE_AFTER_FREE, "clang-analyzer-unix.Malloc")

    def test_without_the_analyzer_the_other_checks_still_run(self) -> None:
        ran = lint("planted.c", USE_AFTER_FREE.replace("value +", "(value - value) +"), "--no-analyzer")
        self.assertEqual(ran.returncode, 1, ran)
        self.assertIn("misc-redundant-expression", ran.stdout)
        self.assertNotIn("clang-analyzer", ran.stdout)

    def test_reports_an_attribute_of_a_value_that_may_be_none(self) -> None:
        self.expect_finding("planted.py", UNCHECKED_NONE, "union-attr")


if __name__ == "__main__":
    unittest.main()
