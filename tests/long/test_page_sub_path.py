"""The web page in a real browser, behind a reverse proxy that serves it under a sub-path."""

import unittest

import pages


class SubPath(unittest.TestCase):
    def test_every_tab_works(self) -> None:
        with pages.Served(members=1, peers=0) as served:
            served.run("sub_path.mjs")


if __name__ == "__main__":
    unittest.main()
