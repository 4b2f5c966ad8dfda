"""Guest peers on real processes: joining, working offline, moderation, and the TLS of the guest port."""

import contextlib
import glob
import os
import socket
import ssl
import unittest
from typing import Any

import cluster
import guests
import people
import test_discovery

ANONYMOUS_MAX = 128
REFUSED = {"link": people.LINK, "text": "refused"}


class GuestTest(cluster.ClusterTest):
    def new_guest(self) -> guests.Guest:
        guest = guests.Guest()
        self.own_clusters = [*getattr(self, "own_clusters", []), guest]
        self.addCleanup(guest.end)
        return guest

    def person(self, nodes: cluster.Cluster, name: str) -> Any:
        listed = people.ask(nodes.client(1), "GET", "/v1/people")["people"]
        return next(person for person in listed if person["name"] == name)

    def await_read_only(self, guest: guests.Guest, channel: str) -> None:
        cluster.wait_for("the guest knows that it has lost its access", lambda: "no channel" in guest.log(1))
        people.ask(guest.own(), "POST", "/v1/annotations", {**REFUSED, "channel": channel}, 403)

    def await_denial(self, guest: guests.Guest, port: int) -> None:
        def is_denied() -> bool:
            with guests.Connection(port, guest.certificate_file()) as connection:
                return not connection.channels()
        cluster.wait_for(f"port {port} grants the guest no channel", is_denied)

    def expect_failure(self, guest: guests.Guest, link: str, message: str) -> None:
        ran = guest.command("join", link)
        self.assertNotEqual(ran.status, 0, ran)
        self.assertIn(message, ran.errors)
        self.assertNotIn(people.secret_of(link), ran.errors)


class Story(GuestTest):
    def test_invite_join_write_offline_sync_between_guests_ban_and_revoke(self) -> None:
        nodes = self.new_cluster(2)
        people.write(nodes.client(1), "films", "welcome")
        people.write(nodes.client(1), "diary", "a private entry")
        links = [guests.invite(nodes, "films", node=node) for node in (1, 2)]
        self.assertNotEqual(*map(guests.port_of, links))
        anna = self.new_guest().join(links[0], "--name", "Anna")
        ben = self.new_guest().join(links[1], "--name", "Ben")
        first = people.write(anna.own(), "films", "by Anna")
        for client in (nodes.client(1), nodes.client(2), ben.own()):
            people.await_texts(client, "films", "welcome", "by Anna")
        for guest in (anna, ben):
            guest.await_contact()
        cluster.wait_for("Ben knows Anna", lambda: people.notes(ben.own(), "films")["by Anna"]["author_name"] == "Anna")
        self.assertEqual(list(people.channels(ben.own())), ["films"])
        ben.await_state("healthy")
        self.assertIn("guest peer, and it is connected", ben.succeed("nodes").output)

        nodes.stop()
        anna.stop()
        ben.await_state("cut_off")
        people.ask(ben.own(), "PUT", "/v1/authors/name", {"name": "Benjamin"})
        self.assertEqual(people.write(ben.own(), "films", "by Ben, offline")["author_name"], "Benjamin")
        anna.join()
        people.ask(anna.own(), "PATCH", f"/v1/annotations/{first['id']}?channel=films", {"text": "edited offline"})
        for guest in (anna, ben):
            people.await_texts(guest.own(), "films", "welcome", "edited offline", "by Ben, offline")
        nodes.start()
        people.await_texts(nodes.client(2), "films", "welcome", "edited offline", "by Ben, offline")
        cluster.wait_for("Anna knows Ben's new name",
                         lambda: people.notes(anna.own(), "films")["by Ben, offline"]["author_name"] == "Benjamin")

        ban = f"/v1/moderation/films/bans/{self.person(nodes, 'Benjamin')['id']}"
        people.ask(nodes.client(1), "PUT", ban)
        people.await_texts(anna.own(), "films", "welcome", "edited offline")
        self.await_read_only(ben, "films")
        people.ask(nodes.client(1), "DELETE", ban)
        people.await_texts(ben.own(), "films", "welcome", "edited offline", "by Ben, offline")

        people.ask(nodes.client(1), "DELETE", f"/v1/people/{self.person(nodes, 'Anna')['id']}")
        self.await_read_only(anna, "films")
        # A node serves a revoked guest until the revocation reaches it, which takes a rumor round or more.
        for port in (*map(guests.port_of, links), ben.peer_port(1)):
            self.await_denial(anna, port)
        people.write(nodes.client(1), "films", "after the revocation")
        cluster.wait_for("Ben has the new note", lambda: "after the revocation" in people.notes(ben.own(), "films"))
        self.assertNotIn("after the revocation", people.notes(anna.own(), "films"))
        self.expect_no_secret(anna, nodes)

    def test_guests_that_have_never_met_find_each_other_by_beacon(self) -> None:
        if (why := test_discovery.why_no_broadcast()) is not None:
            self.skipTest(f"this machine cannot broadcast on the loopback interface: {why}")
        nodes = self.new_cluster(1)
        anna = self.new_guest().join(guests.invite(nodes, "films"))
        anna.stop()
        people.write(nodes.client(1), "films", "by the member")
        ben = self.new_guest().join(guests.invite(nodes, "films"))
        cluster.wait_for("the note is stable", lambda: people.notes(ben.own(), "films").get(
            "by the member", {}).get("state") == "stable")
        nodes.stop()
        people.write(ben.own(), "films", "by Ben, before a crash")
        ben.kill(1)
        beacon = ["--beacon", str(test_discovery.free_datagram_port()),
                  "--beacon-address", test_discovery.LOOPBACK_BROADCAST]
        for guest in (anna, ben):
            daemon = guest.run_daemon("--guest-listen", "127.0.0.1:0", *beacon)
            self.addCleanup(daemon.wait)
            self.addCleanup(daemon.terminate)
        people.write(anna.own(), "films", "by Anna")
        for guest in (anna, ben):
            people.await_texts(guest.own(), "films", "by the member", "by Ben, before a crash", "by Anna")

    def expect_no_secret(self, guest: guests.Guest, nodes: cluster.Cluster) -> None:
        with open(os.path.join(nodes.directory, "key"), "rb") as stream:
            secrets = [stream.read().strip(), nodes.token.encode(), b"diary", b"a private entry"]
        guest.stop()
        stored = b""
        for path in filter(os.path.isfile, glob.glob(os.path.join(guest.directory, "**"), recursive=True)):
            with open(path, "rb") as stream:
                stored += stream.read()
        self.assertIn(b"welcome", stored)
        for secret in secrets:
            self.assertFalse(secret in stored, secret)

    def test_a_guest_repeats_its_notes_edits_and_deletions_in_a_restored_cluster(self) -> None:
        old = self.new_cluster(1)
        anna = self.new_guest().join(guests.invite(old, "films"), "--name", "Anna")
        paths = {text: f"/v1/annotations/{people.write(anna.own(), 'films', text)['id']}?channel=films"
                 for text in ("kept", "to edit", "to delete", "to delete later")}
        people.await_texts(old.client(1), "films", *paths)
        backup = os.path.join(old.scratch, "backup")
        old.succeed("backup", backup)
        people.write(anna.own(), "films", "uploaded")
        people.ask(anna.own(), "DELETE", paths["to delete"], status=204)
        people.await_texts(old.client(1), "films", "kept", "to edit", "to delete later", "uploaded")
        old.stop()
        people.ask(anna.own(), "PATCH", paths["to edit"], {"text": "edited"})
        unsent = people.write(anna.own(), "films", "unsent")
        new = self.new_cluster(1)
        new.succeed("restore", backup)
        anna.join(guests.invite(new, "films"))
        people.await_texts(new.client(1), "films", "kept", "edited", "to delete later", "uploaded", "unsent")
        cluster.wait_for("the recovery is recorded", lambda: "recovered 4 notes" in anna.log(1))
        recovered = people.notes(new.client(1), "films")
        self.assertEqual(recovered["unsent"]["id"], unsent["id"])
        self.assertEqual({note["author_name"] for note in recovered.values()}, {"Anna"})
        people.await_texts(anna.own(), "films", *recovered)

        # In a second restore of the same backup, the first directory must not bring anything back.
        people.ask(anna.own(), "DELETE", paths["to delete later"], status=204)
        people.ask(anna.own(), "DELETE", f"/v1/annotations/{unsent['id']}?channel=films", status=204)
        new.stop()
        third = self.new_cluster(1)
        third.succeed("restore", backup)
        anna.join(guests.invite(third, "films"))
        people.await_texts(third.client(1), "films", "kept", "edited", "uploaded")


class OneMember(GuestTest):
    NODES = 1
    cluster: Any

    def test_a_link_works_once(self) -> None:
        link = guests.invite(self.cluster, "once")
        anna = self.new_guest().join(link)
        self.expect_failure(self.new_guest(), link, "used")
        anna.join(link)
        self.assertEqual({name: each["subscribed"] for name, each in people.channels(anna.own()).items()},
                         {"once": True})
        self.assertIn("this node is a guest", anna.command("subscribe", "annotations/other").errors)

    def test_invitations_add_channels_and_devices(self) -> None:
        laptop = self.new_guest().join(guests.invite(self.cluster, "first"), "--name", "Cleo")
        laptop.join(guests.invite(self.cluster, "second", role="read"))
        cluster.wait_for("both channels", lambda: set(people.channels(laptop.own())) == {"first", "second"})
        note = people.write(laptop.own(), "first", "from the laptop")
        for channel in ("second", "other"):
            people.ask(laptop.own(), "POST", "/v1/annotations", {**REFUSED, "channel": channel}, 403)
        link = guests.invite(self.cluster, "first", person=self.person(self.cluster, "Cleo")["id"])
        desktop = self.new_guest().join(link)
        people.await_texts(desktop.own(), "first", "from the laptop")
        people.ask(desktop.own(), "PATCH", f"/v1/annotations/{note['id']}?channel=first", {"text": "from the desktop"})
        people.await_texts(laptop.own(), "first", "from the desktop")
        exported = laptop.command("bundle", "export", "--keyspace", "annotations/first", laptop.scratch + "/bundle")
        self.assertEqual(exported.status, 1, exported)

    def test_a_guest_removes_a_deleted_channel_but_keeps_one_that_it_has_lost(self) -> None:
        owner = self.cluster.client(1)
        link = people.ask(owner, "POST", "/v1/invitations", {"channels": ["early", "late", "lost"]}, 201)["link"]
        emil = self.new_guest().join(link, "--name", "Emil")
        for channel in ("early", "late", "lost"):
            people.write(owner, channel, "old")
            people.await_texts(emil.own(), channel, "old")
        person = self.person(self.cluster, "Emil")
        people.ask(owner, "PATCH", "/v1/people/" + person["id"], {"channels": {"lost": None}})
        with guests.Connection(guests.port_of(link), emil.certificate_file()) as connection:
            control = connection.channels(of_control=True)["early"]
            people.ask(owner, "POST", "/v1/channels/early/delete")
            without_proof = bytes([guests.INQUIRE, 5]) + b"early" + guests.varint(control) + bytes([0])
            self.assertEqual(connection.ask(without_proof), guests.DENIED_MESSAGE)
        cluster.wait_for("the first channel is gone", lambda: set(people.channels(emil.own())) == {"late", "lost"})
        emil.stop()
        people.ask(owner, "POST", "/v1/channels/late/delete")
        people.write(owner, "late", "in a new channel of the same name")
        emil.join()
        cluster.wait_for("the second channel is gone", lambda: set(people.channels(emil.own())) == {"lost"})
        people.await_texts(emil.own(), "lost", "old")

    def test_a_certificate_of_another_authority_is_rejected_in_both_directions(self) -> None:
        other = self.new_cluster(1)
        link = guests.invite(self.cluster, "foreign")
        foreign_link = guests.invite(other, "foreign")
        self.expect_failure(self.new_guest(), guests.with_port(link, guests.port_of(foreign_link)), "another cluster")
        stranger = self.new_guest().join(foreign_link)
        with guests.Connection(guests.port_of(foreign_link), stranger.certificate_file()) as connection:
            self.assertEqual(list(connection.channels()), ["foreign"])
        with guests.Connection(guests.port_of(link), stranger.certificate_file()) as connection:
            self.assertIsNone(connection.ask(guests.HELLO_MESSAGE))
        self.expect_failure(stranger, link, "a guest of another cluster")

    def test_a_guest_cannot_pose_as_a_member_or_use_the_peer_port(self) -> None:
        anna = self.new_guest().join(guests.invite(self.cluster, "posing"))
        link = guests.invite(self.cluster, "posing")
        ben = self.new_guest()
        self.expect_failure(ben, guests.with_port(link, anna.peer_port(1)), "it is a guest, not a member")
        self.expect_failure(ben, guests.with_port(link, self.cluster.peer_port(1)), "cannot connect")
        with self.assertRaises(OSError):
            guests.Connection(self.cluster.peer_port(1), anna.certificate_file())
        self.assertEqual(len(self.cluster.client(1).nodes()), 1)
        ben.join(link)

    def test_a_client_without_a_certificate_gets_only_a_rejection(self) -> None:
        port = guests.port_of(guests.invite(self.cluster, "anonymous"))
        with guests.Connection(port, None) as connection:
            self.assertIn(b"the input is malformed", connection.ask(guests.HELLO_MESSAGE) or b"")
            self.assertIsNone(connection.receive())
        with guests.Connection(port, None) as connection:
            self.assertIsNone(connection.ask(bytes(2000)))
        with self.assertRaises(OSError):
            guests.Connection(port, None, ssl.TLSVersion.TLSv1_2)

    def test_silent_connections_displace_only_each_other(self) -> None:
        link = guests.invite(self.cluster, "crowded")
        address = ("127.0.0.1", guests.port_of(link))
        anna = self.new_guest().join(link)
        with contextlib.ExitStack() as stack:
            connection = stack.enter_context(guests.Connection(address[1], anna.certificate_file()))
            connection.channels()
            silent = [stack.enter_context(socket.create_connection(address, 5)) for _ in range(ANONYMOUS_MAX + 1)]
            self.assertEqual(silent[0].recv(1), b"")
            self.assertEqual(list(connection.channels()), ["crowded"])
            self.new_guest().join(guests.invite(self.cluster, "crowded"))

    def test_a_revoked_device_loses_its_open_connection_and_gets_nothing_on_a_new_one(self) -> None:
        link = guests.invite(self.cluster, "revoked")
        dora = self.new_guest().join(link, "--name", "Dora")
        people.write(self.cluster.client(1), "revoked", "only for Dora")
        person = self.person(self.cluster, "Dora")
        with guests.Connection(guests.port_of(link), dora.certificate_file()) as connection:
            space = connection.channels()["revoked"]
            self.assertIn(b"only for Dora", connection.pull(space) or b"")
            people.ask(self.cluster.client(1), "DELETE",
                       f"/v1/people/{person['id']}/credentials/{person['credentials'][0]['id']}")
            self.assertIn(connection.pull(space), (guests.DENIED_MESSAGE, None))
            self.assertIsNone(connection.receive())
        with guests.Connection(guests.port_of(link), dora.certificate_file()) as connection:
            self.assertIn(connection.pull(space), (guests.DENIED_MESSAGE, None))
        with guests.Connection(guests.port_of(link), dora.certificate_file()) as connection:
            self.assertEqual(connection.ask(bytes([guests.RENAME, 3]) + b"Eve"), guests.DENIED_MESSAGE)
        self.expect_failure(dora, guests.invite(self.cluster, "revoked"), "revoked")


if __name__ == "__main__":
    unittest.main()
