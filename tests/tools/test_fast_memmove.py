"""AddressSanitizer still reports an invalid memmove() in a program with tests/testing/fast_memmove.c."""

import pathlib
import subprocess
import tempfile
import unittest

WRAPPER = pathlib.Path(__file__).resolve().parents[1] / "testing" / "fast_memmove.c"
SOURCE = """
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
int main(int argc, char **argv)
{
    char text[] = "abcdefg";
    memmove(text + atoi(argv[1]), text + atoi(argv[2]), atoi(argv[3]));
    puts(text);
}
"""


class FastMemmoveTest(unittest.TestCase):
    def test_moves_valid_ranges_and_reports_the_others(self) -> None:
        program = self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")) + "/move"  # TMPDIR may be noexec
        subprocess.run(["gcc", "-fsanitize=address", "-static-libasan", "-no-pie", "-Wl,--wrap=memmove", "-o", program,
                        WRAPPER, "-xc", "-"], input=SOURCE, text=True, check=True)
        for arguments, expected in (("1 0 6", "aabcdef"), ("0 1 6", "bcdefgg"), ("1 0 8", "WRITE of size 8"),
                                    ("0 1 8", "READ of size 8"), ("0 1 -1", "negative-size-param")):
            ran = subprocess.run([program, *arguments.split()], capture_output=True, text=True, check=False)
            self.assertIn(expected, ran.stdout + ran.stderr)


if __name__ == "__main__":
    unittest.main()
