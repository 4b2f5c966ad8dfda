"""A guest peer gives back what its cluster has lost in a restore from a backup or in a rollback of its disks."""

import glob
import json
import os
import shutil
import unittest
from typing import Any

import cluster
import guests
import people

RECOVERED = ("edited", "by the owner", "by Anna", "from the phone", "reply", "unsent")


def path_of(note: Any) -> str:
    return f"/v1/annotations/{note['id']}?channel=films"


def sign_in(client: cluster.Client) -> str:
    answer = client.ask("POST", "/v1/session", json.dumps({"token": client.token}).encode(), X_Brusio_Page="1")
    return str(answer.headers["Set-Cookie"].split(";")[0])


def session(nodes: cluster.Cluster, cookie: str) -> tuple[bool | None, bool]:
    """Returns whether the cookie is signed in (None if the node cannot tell yet), and whether it was revoked."""
    answer = nodes.client(1).ask("GET", "/v1/session", Authorization=None, Cookie=cookie).json()
    return answer.get("signed_in"), answer.get("revoked", False)


class Recovery(people.PeopleTest):
    def begin(self, members: int) -> None:
        self.old = self.new_cluster(members)
        self.bruno = guests.Guest()
        self.own_clusters.append(self.bruno)
        self.addCleanup(self.bruno.end)
        self.ids: dict[str, str] = {}
        self.clients: dict[str, cluster.Client] = {}
        for name in ("Anna", "Bruno", "Spammer", "Leaver"):
            self.ids[name], self.clients[name] = self.add_person(name, "films", nodes=self.old)
        self.bruno.join(guests.invite(self.old, "films", person=self.ids["Bruno"]))
        self.parent = people.write(self.old.client(1), "films", "parent")
        self.regret = people.write(self.clients["Anna"], "films", "regret")
        people.write(self.clients["Spammer"], "films", "spam")
        for client in (*self.old.all_clients(), self.bruno.own()):
            people.await_texts(client, "films", "parent", "regret", "spam")

    def write_and_lose(self) -> None:
        people.ask(self.old.client(1), "PATCH", path_of(self.parent), {"text": "edited"})
        people.ask(self.clients["Anna"], "DELETE", path_of(self.regret), status=204)
        self.old.succeed("people", "revoke", "Leaver")
        self.old.succeed("moderation", "ban", "Spammer", "--channel", "films")
        people.write(self.old.client(1), "films", "by the owner")
        people.write(self.clients["Anna"], "films", "by Anna")
        people.write(self.clients["Bruno"], "films", "from the phone")
        people.write(self.bruno.own(), "films", "reply", replies_to=self.parent["id"])
        people.await_texts(self.bruno.own(), "films", *RECOVERED[:-1])
        self.old.stop()
        people.write(self.bruno.own(), "films", "unsent")
        self.before = people.notes(self.bruno.own(), "films")
        self.bruno.disconnect()

    def check_recovered(self, nodes: cluster.Cluster) -> None:
        for client in (*nodes.all_clients(), self.bruno.own()):
            people.await_texts(client, "films", *RECOVERED)
        self.bruno.await_state("healthy")
        for text, note in people.notes(nodes.client(1), "films").items():
            for field in ("id", "author", "replies_to", "created", "modified"):
                self.assertEqual(note.get(field), self.before[text].get(field), (text, field))
        leaver = self.client_of(self.clients["Leaver"].token, nodes=nodes)
        cluster.wait_for("the revocation is in force", lambda: "films" not in people.channels(leaver))
        people.ask(nodes.client(nodes.count), "PATCH", path_of(self.parent), {"text": "still mine"})
        nodes.succeed("moderation", "unban", "Spammer", "--channel", "films")
        people.await_texts(self.bruno.own(), "films", "still mine", "spam", *RECOVERED[1:])
        self.assertEqual(len(glob.glob(os.path.join(self.bruno.directory, "node-1", "before-restore-*"))), 1)

    def back_up(self) -> str:
        path = os.path.join(self.old.scratch, "backup")
        self.old.succeed("backup", path)
        return path

    def restore(self, backup: str, members: int, *options: str) -> cluster.Cluster:
        new: cluster.Cluster = self.new_cluster(members)
        self.assertNotIn("guest peers", new.succeed("restore", backup, *options).errors)
        self.bruno.join(guests.invite(new, "films"))
        return new

    def roll_back(self, members: int) -> None:
        self.begin(members)
        snapshot = os.path.join(self.old.scratch, "snapshot")
        self.old.stop()
        shutil.copytree(self.old.directory, snapshot)
        self.old.start()
        for client in self.clients.values():
            client.close()
        self.write_and_lose()
        shutil.rmtree(self.old.directory)
        os.rename(snapshot, self.old.directory)
        self.check_recovered(self.old.start())

    def test_a_rollback_of_the_only_member(self) -> None:
        self.roll_back(1)

    def test_a_rollback_of_all_members(self) -> None:
        self.roll_back(2)

    def test_a_restore_under_a_new_identity_gets_copies(self) -> None:
        self.begin(1)
        backup = self.back_up()
        self.bruno.join(guests.invite(self.old, "music"))
        people.write(self.old.client(1), "music", "newer")
        people.await_texts(self.bruno.own(), "music", "newer")
        self.write_and_lose()
        self.check_recovered(self.restore(backup, 1, "--rehearsal"))
        self.assertIn("does not grant all channels", self.bruno.log(1))

    def test_what_a_stale_phone_gives_back_yields_to_the_guests_later_changes(self) -> None:
        self.begin(1)
        backup = self.back_up()
        anna = self.clients["Anna"]
        typo, mistake = (people.write(anna, "films", text) for text in ("typo", "mistake"))
        (copy,) = people.ask(anna, "POST", "/v1/annotation-changes", {})["channels"]
        people.ask(anna, "PATCH", path_of(typo), {"text": "mended"})
        people.ask(anna, "DELETE", path_of(mistake), status=204)
        people.await_texts(self.bruno.own(), "films", "parent", "regret", "spam", "mended")
        self.old.stop()
        new = self.new_cluster(1)
        new.succeed("restore", backup)
        anna = self.client_of(anna.token, nodes=new)
        for note in (note for note in copy["annotations"] if note["text"] in ("typo", "mistake")):
            offer = {name: note[name] for name in ("write", "created", "modified")}
            offer["annotation"] = {"channel": "films", "link": people.LINK, "text": note["text"]}
            people.ask(anna, "POST", f"/v1/annotations/{note['id']}/recover?channel=films", offer, 201)
        self.bruno.join(guests.invite(new, "films"))
        people.await_texts(anna, "films", "parent", "regret", "spam", "mended")
        self.assertFalse(people.notes(anna, "films")["mended"].get("conflicts"))

    def test_a_channel_that_was_deleted_and_created_again_keeps_its_people(self) -> None:
        old, new = self.new_cluster(1), self.new_cluster(1)
        _, former = self.add_person("Former", "films", nodes=old)
        people.write(former, "films", "first")
        old.succeed("channels", "delete", "films", "--yes")
        _, anna = self.add_person("Anna", "films", nodes=old)
        people.write(anna, "films", "second")
        self.old = old
        self.assertEqual(new.succeed("restore", self.back_up()).errors, "")
        for client in self.add_person("Carla", "films", nodes=new)[1], self.client_of(anna.token, nodes=new):
            people.await_texts(client, "films", "second")
        self.assertNotIn("films", people.channels(self.client_of(former.token, nodes=new)))

    def test_a_channel_that_is_newer_than_the_backup_returns(self) -> None:
        self.begin(1)
        backup = self.back_up()
        self.bruno.join(guests.invite(self.old, "music"))
        people.write(self.old.client(1), "music", "by the owner")
        people.await_texts(self.bruno.own(), "music", "by the owner")
        people.write(self.bruno.own(), "music", "by Bruno")
        self.old.stop()
        new = self.restore(backup, 1)
        phone = self.client_of(self.clients["Bruno"].token, nodes=new)
        cluster.wait_for("the registry has the grant", lambda: "music" in people.channels(phone))
        for client in phone, self.bruno.own():
            people.await_texts(client, "music", "by the owner", "by Bruno")
        new.succeed("people", "revoke", "Bruno")
        cluster.wait_for("the revocation covers the channel", lambda: (
            b'channel_lost{channel="music"' in self.bruno.own().ask("GET", "/metrics").body))

    def test_a_restore_keeps_notes_authors_bans_and_sessions(self) -> None:
        self.begin(1)
        cookie, ended = sign_in(self.clients["Anna"]), sign_in(self.clients["Anna"])
        self.expect(self.old.client(1).ask("DELETE", "/v1/session", Authorization=None, Cookie=ended), 204)
        backup = self.back_up()
        late_cookie = sign_in(self.add_person("Late", "films", nodes=self.old)[1])
        self.write_and_lose()
        new = self.restore(backup, 2)
        self.check_recovered(new)
        cluster.wait_for("the session is valid", lambda: session(new, cookie) == (True, False))
        cluster.wait_for("the other one stays signed out", lambda: session(new, ended) == (False, False))
        cluster.wait_for("a lost session is not revoked", lambda: session(new, late_cookie) == (False, False))
        signed_out = new.client(1).ask("DELETE", "/v1/session", Authorization=None, Cookie=cookie, X_Brusio_Page="1")
        self.assertTrue(signed_out.headers["Set-Cookie"].startswith(cookie.split("=")[0] + "=;"))
        new.succeed("people", "revoke", "Anna")
        cluster.wait_for("the session is revoked", lambda: session(new, cookie) == (False, True))

    def test_a_stale_guest_does_not_revive_what_was_deleted_or_lifted_before_the_backup(self) -> None:
        self.begin(1)
        self.old.succeed("moderation", "ban", "Spammer", "--channel", "films")
        people.await_texts(self.bruno.own(), "films", "parent", "regret")
        self.bruno.stop()
        self.old.succeed("moderation", "unban", "Spammer", "--channel", "films")
        people.ask(self.clients["Anna"], "DELETE", path_of(self.regret), status=204)
        backup = self.back_up()
        self.old.stop()
        new = self.restore(backup, 1)
        cluster.wait_for("the recovery has ended", lambda: "recovered 0 notes" in self.bruno.log(1))
        self.assertEqual(set(people.notes(new.client(1), "films")), {"parent", "spam"})


if __name__ == "__main__":
    unittest.main()
