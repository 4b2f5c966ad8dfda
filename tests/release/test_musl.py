"""The programs' sources compile against musl's headers. Debian has no musl builds of the libraries to link with."""

import json
import pathlib
import platform
import shlex
import subprocess
import unittest

import cluster

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "src"
MUSL = pathlib.Path(f"/usr/include/{platform.machine()}-linux-musl")


def compile_with_musl(*arguments, text=""):
    """The headers of the libraries and the kernel are still found, behind those of musl."""
    return subprocess.run(["gcc", "-fsyntax-only", "-std=c2x", "-Werror", "-isystem", MUSL, *arguments],
                          input=text, capture_output=True, text=True, check=False)


@unittest.skipUnless(MUSL.is_dir(), "the package musl-dev is not installed")
class Musl(unittest.TestCase):
    def test_extensions_of_glibc_are_refused(self):
        for header, name in ("execinfo.h", "backtrace"), ("malloc.h", "malloc_trim"):
            ran = compile_with_musl("-xc", "-", text=f"#include <{header}>\nvoid *used = {name};\n")
            self.assertNotEqual(ran.returncode, 0, name)

    def test_all_sources_compile(self):
        entries = json.loads(pathlib.Path(cluster.BUILD, "compile_commands.json").read_text())
        commands = {entry["file"]: shlex.split(entry["command"].replace("-isystem ", "-isystem")) for entry in entries
                    if SOURCES in pathlib.Path(entry["file"]).resolve().parents}
        self.assertGreater(len(commands), 100)
        for file, words in commands.items():
            with self.subTest(file):
                ran = compile_with_musl(*(word for word in words if word.startswith(("-D", "-I", "-isystem"))), file)
                self.assertEqual(ran.returncode, 0, ran.stderr)


if __name__ == "__main__":
    unittest.main()
