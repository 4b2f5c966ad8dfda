"""tools/format wraps long comments and keeps deliberate layout."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LONG = "as many words as it takes for a line that is longer than one hundred columns"


class Format(unittest.TestCase):
    def expect(self, before: list[str], after: list[str]) -> None:
        """Runs a copy of the tool in a temporary tree, because it reads the style from its own checkout."""
        with tempfile.TemporaryDirectory(prefix="brusio-format-") as tree:
            os.mkdir(os.path.join(tree, "tools"))
            tool = shutil.copy(os.path.join(ROOT, "tools", "format"), os.path.join(tree, "tools"))
            shutil.copy(os.path.join(ROOT, ".clang-format"), tree)
            source = os.path.join(tree, "a.c")
            with open(source, "w", encoding="utf-8") as stream:
                stream.write("\n".join(before) + "\n")
            subprocess.run([sys.executable, tool, source], check=True, stdout=subprocess.DEVNULL)
            with open(source, encoding="utf-8") as stream:
                self.assertEqual(stream.read().splitlines(), after)

    def test_wraps_a_paragraph_and_an_item(self) -> None:
        self.expect([f"// The first, {LONG}, and more.", "// Two.", f"//  1. Three, {LONG}, and more.", "//     Four."],
                    [f"// The first, {LONG}, and", "// more. Two.", f"//  1. Three, {LONG}, and", "//     more. Four."])

    def test_keeps_the_rows_of_a_table(self) -> None:
        self.expect(["// What there is:", "//", "//     channel   those of one channel",
                     f"//     link      those about a link, {LONG}", "//               and of its author",
                     "//     written   when"],
                    ["// What there is:", "//", "//     channel   those of one channel",
                     "//     link      those about a link, as many words as it takes for a line that is "
                     "longer than one",
                     "//               hundred columns and of its author",
                     "//     written   when"])

    def test_does_not_cut_a_text(self) -> None:
        help_text = ["static const char help[] =", f'    "  --seeds A..B   these seeds, {LONG}\\n"', '    "\\n";']
        self.expect(help_text, help_text)


if __name__ == "__main__":
    unittest.main()
