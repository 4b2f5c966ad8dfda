"""Invitations, guests and moderation, in a real browser and on real processes."""

import unittest

import cluster
import guests
import pages


class People(unittest.TestCase):
    def test_a_guest_who_uses_the_inviters_page(self) -> None:
        with pages.Served(members=1, peers=0) as served:
            served.run("people.mjs")

    def test_a_phone_that_goes_offline(self) -> None:
        with pages.Served(members=1, peers=0) as served:
            served.run("offline.mjs")

    def test_a_phone_loses_nothing(self) -> None:
        pages.browser()
        server, spare = cluster.Cluster(1), cluster.Cluster(2)
        for nodes in server, spare:
            self.addCleanup(nodes.end)
            nodes.start()
        pages.run_script("phone_faults.mjs", server, BRUSIO_SPARE=spare.directory)

    def test_guests_with_their_own_nodes(self) -> None:
        pages.browser()
        members, ada, bob = cluster.Cluster(3), guests.Guest(), guests.Guest()
        for nodes in members, ada, bob:
            self.addCleanup(nodes.end)
        members.start()
        pages.run_script("guests.mjs", members, BRUSIO_GUEST_ADA=ada.directory, BRUSIO_GUEST_BOB=bob.directory)


if __name__ == "__main__":
    unittest.main()
