"""Invitations, guests and moderation, in a real browser and on real processes."""

import unittest

import pages


class People(unittest.TestCase):
    def test_a_guest_who_uses_the_inviters_page(self) -> None:
        with pages.Served(members=1, peers=0) as served:
            served.run("people.mjs")


if __name__ == "__main__":
    unittest.main()
