"""The page at /, in a real browser, as somebody sees it who opens it for the first time."""

import unittest

import pages


class FirstVisit(unittest.TestCase):
    def test_needs_nothing_but_the_page(self) -> None:
        with pages.Served(members=3, peers=0) as served:
            served.run("first_visit.mjs")


if __name__ == "__main__":
    unittest.main()
