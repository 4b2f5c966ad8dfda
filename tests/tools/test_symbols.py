"""No symbol is defined in two of the daemon's libraries, because the linker would silently use the first one."""

import collections
import glob
import os
import subprocess
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.abspath(os.environ.get("BRUSIO_BUILD_DIR") or os.path.join(ROOT, "build"))
OF_OTHER_PROGRAMS = ("libcli_", "libsim_")


class SymbolsTest(unittest.TestCase):
    def test_no_name_is_defined_twice(self) -> None:
        places = collections.defaultdict(set)
        for library in glob.glob(os.path.join(BUILD, "lib*.a")):
            if os.path.basename(library).startswith(OF_OTHER_PROGRAMS):
                continue
            listed = subprocess.run(["nm", "--defined-only", "--extern-only", "--format=posix", library],
                                    check=True, stdout=subprocess.PIPE, text=True).stdout
            for line in listed.splitlines():
                name, *rest = line.split()
                if rest and rest[0] in "BDRT":
                    places[name].add(os.path.basename(library))
        self.assertGreater(len(places), 1000)
        self.assertEqual({name: files for name, files in places.items()
                          if len(files) > 1 and not name.startswith("_")}, {})


if __name__ == "__main__":
    unittest.main()
