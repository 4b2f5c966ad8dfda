"""The commands for people, invitations and moderation, and their backup."""

import os
from typing import Any

import cluster
import people
from people import ask


class PeopleCommands(people.PeopleTest):
    NODES = 1

    def brusio(self, *words: str) -> Any:
        return self.cluster.succeed(*words, "--json").json()

    def refusal(self, *words: str) -> str:
        ran = self.cluster.command(*words)
        self.assertNotEqual(ran.status, 0, ran)
        return str(ran.errors)

    def test_invite_prints_a_link_and_explains_loopback(self) -> None:
        ran = self.cluster.succeed("invite", "--channel", "plays, poems", "--read-only",
                                   "--expires", "2h", "--name", "Eve")
        port = self.cluster.http_port(1)
        self.assertRegex(ran.output, rf"\Ahttp://127.0.0.1:{port}/#invite=[0-9a-f]{{64}}&\S+\n\Z")
        self.assertIn("cluster restart --host HOST", ran.errors)
        self.assertRegex(self.cluster.succeed("invitations").output, r"Eve +plays,poems +read")
        self.cluster.succeed("invitations", "revoke", "eve")
        ask(self.cluster.client(1), "POST", "/v1/invitation", {"secret": people.secret_of(ran.output.strip())}, 404)
        self.assertIn("--channel", self.refusal("invite"))
        self.assertIn("use only a to z", self.refusal("invite", "--channel", "Plays"))

    def test_commands_accept_what_listings_print(self) -> None:
        token = self.cluster.succeed("people", "add", "Ada Lovelace", "--channel", "naming").output.strip()
        note = people.write(self.client_of(token), "naming", "by Ada")
        short = note["author"][:8]
        self.assertIn(f"Ada Lovelace ({short}...)", self.cluster.succeed("annotate", "ls").output)
        self.assertRegex(self.cluster.succeed("people").output, rf"{short} +Ada Lovelace .* naming \(write\)")
        for typed in "Ada Lovelace", "ada lovelace", short, short.upper(), short + "...", f"Ada Lovelace ({short}...)":
            with self.subTest(typed):
                self.assertEqual(len(self.brusio("annotate", "ls", "--author", typed)["annotations"]), 1)
                self.assertEqual(self.brusio("people", "show", typed)["person"]["id"], note["author"])
        for on, off in (("annotate", "mute"), ("annotate", "unmute")), (("moderation", "ban"), ("moderation", "unban")):
            channel = ("--channel", "naming") if on[0] == "moderation" else ()
            self.brusio(*on, "Ada Lovelace", *channel)
            self.assertEqual(self.brusio("annotate", "ls", "--channel", "naming")["annotations"], [])
            self.brusio(*off, short + "...", *channel)
            self.assertEqual(len(self.brusio("annotate", "ls", "--channel", "naming")["annotations"]), 1)
        self.assertIn("no author has", self.refusal("annotate", "mute", "Nobody"))

        # A name that imitates a short id makes the plain id ambiguous, but not the form that listings print.
        people.write(self.add_person(short, "naming")[1], "naming", "by an impostor")
        self.assertIn("more than one author", self.refusal("moderation", "ban", short, "--channel", "naming"))
        self.assertEqual(self.brusio("people", "show", short + "...")["person"]["id"], note["author"])

    def test_a_moderator_hides_and_unhides_without_naming_the_channel(self) -> None:
        _, writer = self.add_person("Walt", "talks")
        note = people.write(writer, "talks", "off topic")
        as_writer = ("--token", writer.token)
        self.assertIn("moderates", self.refusal("moderation", "hide", note["id"], *as_writer))
        self.brusio("people", "grant", "Walt", "--channel", "talks", "--moderator")
        self.brusio("moderation", "hide", note["id"], *as_writer)
        self.assertIn("off topic", self.cluster.succeed("moderation", "list", "--channel", "talks", *as_writer).output)
        self.brusio("moderation", "unhide", note["id"], *as_writer)
        self.assertEqual(list(people.notes(writer, "talks")), ["off topic"])

    def test_revoke_ends_a_token_a_channel_or_everything(self) -> None:
        person_id, first = self.add_person("Rita", "one")
        self.brusio("people", "grant", "Rita", "--channel", "two")
        second = self.client_of(self.brusio("people", "token", "Rita")["token"])
        credentials = self.brusio("people", "show", "Rita")["person"]["credentials"]
        self.brusio("people", "revoke", "Rita", credentials[0]["id"][:6])
        ask(first, "GET", "/v1/channels", status=401)
        self.brusio("people", "revoke", "Rita", "--channel", "one")
        self.assertEqual(list(people.channels(second)), ["two"])
        self.brusio("people", "rename", person_id, "Former Rita")
        self.brusio("people", "revoke", "Former Rita")
        ask(second, "GET", "/v1/channels", status=401)

    def test_the_owner_of_a_local_cluster_is_one_author(self) -> None:
        nodes = self.new_cluster(2)
        note = people.write(nodes.client(1), "mine", "first")
        nodes.add()
        for node in 2, 3:
            cluster.wait_for(f"node {node} has the note", lambda node=node: people.notes(nodes.client(node), "mine"))
            ask(nodes.client(node), "PATCH", "/v1/annotations/" + note["id"], {"rating": node})

    def test_deleting_a_channel_makes_room_at_the_limit(self) -> None:
        nodes = self.new_cluster(1)
        owner = nodes.client(1)
        for number in range(1023):  # the display names take one more
            ask(owner, "POST", "/v1/channels", {"name": f"c{number}"}, 201)
        refused = nodes.command("annotate", "add", people.LINK, "x", "--channel", "more")
        self.assertIn("brusio channels delete", refused.errors)
        nodes.succeed("keyspaces", "create", "late", "--mode", "optimistic")
        nodes.succeed("put", "key", "value", "--keyspace", "late")
        nodes.succeed("channels", "delete", "c7")
        nodes.succeed("annotate", "add", people.LINK, "x", "--channel", "more")

    def test_hidden_notes_stay_hidden_in_a_cluster_that_is_not_new(self) -> None:
        old = self.new_cluster(1)
        owner = old.client(1)
        troll_id, troll = self.add_person("Troll", "films", nodes=old)
        people.write(owner, "films", "visible")
        people.write(troll, "films", "rude")
        hidden = people.write(owner, "films", "hidden")
        ask(owner, "PUT", "/v1/moderation/films/bans/" + troll_id)
        ask(owner, "PUT", "/v1/moderation/films/hidden/" + hidden["id"])
        path, only = os.path.join(old.scratch, "backup"), ("--keyspace", "annotations")
        for saved, restored in (((), ("--replace",)), ((), only), (only, ())):
            with self.subTest(saved=saved, restored=restored):
                used = self.new_cluster(1)
                used.succeed("put", "probe", "1")
                old.succeed("backup", path, *saved)
                used.succeed("restore", path, *restored)
                self.assertEqual(list(people.notes(used.client(1), "films")), ["visible"])
                used.succeed("moderation", "unhide", hidden["id"])
                used.succeed("moderation", "unban", troll_id, "--channel", "films")
                people.await_texts(used.client(1), "films", "visible", "rude", "hidden")

    def test_people_and_moderation_survive_a_backup(self) -> None:
        old, new = self.new_cluster(1), self.new_cluster(2)
        owner = old.client(1)
        self.add_person("Gone", "films", nodes=old)
        ask(owner, "POST", "/v1/channels/films/delete")
        ada_id, ada = self.add_person("Ada", "films", nodes=old)
        troll_id, troll = self.add_person("Troll", "films", nodes=old)
        revoked_id, revoked = self.add_person("Revoked", "films", nodes=old)
        question = people.write(ada, "films", "question")
        people.write(owner, "films", "answer", replies_to=question["id"])
        people.write(troll, "films", "rude")
        hidden = people.write(owner, "films", "hidden")
        ask(owner, "PUT", "/v1/moderation/films/bans/" + troll_id)
        ask(owner, "PUT", "/v1/moderation/films/hidden/" + hidden["id"])
        ask(owner, "DELETE", "/v1/people/" + revoked_id)
        link = ask(owner, "POST", "/v1/invitations", {"channels": ["films"]}, 201)["link"]
        path = os.path.join(old.scratch, "backup")
        old.succeed("backup", path)
        self.assertEqual(new.succeed("restore", path, "--json").json()["not_restored"], [])
        self.assertEqual(new.succeed("digest").output, old.succeed("digest").output)
        self.assertEqual(new.succeed("people").output, old.succeed("people").output)

        ada = self.at_node(ada, 2, "films", new)
        people.await_texts(ada, "films", "question", "answer")
        restored = people.notes(ada, "films")
        self.assertEqual([restored["question"][field] for field in ("id", "author_name", "via")],
                         [question["id"], "Ada", None])
        self.assertEqual(restored["answer"]["replies_to"], question["id"])
        ask(ada, "PATCH", "/v1/annotations/" + question["id"], {"rating": 5})
        ask(self.client_of(revoked.token, 1, new), "GET", "/v1/channels", status=401)
        self.assertEqual(people.channels(self.client_of(troll.token, 1, new)), {})
        ask(new.client(1), "POST", "/v1/invitation", {"secret": people.secret_of(link)}, 404)
        new.succeed("moderation", "unban", "Troll", "--channel", "films")
        new.succeed("moderation", "unhide", hidden["id"])
        people.await_texts(ada, "films", "question", "answer", "rude", "hidden")

        # A restored note can be hidden too.
        new.succeed("moderation", "hide", restored["answer"]["id"])
        people.await_texts(ada, "films", "question", "rude", "hidden")
        new.succeed("moderation", "unhide", restored["answer"]["id"])
        self.assertEqual(ask(new.client(1), "GET", "/v1/moderation/films")["hidden"], [])

        # A second restore must not undo a revocation.
        new.succeed("people", "revoke", ada_id)
        self.assertIn("people: ", new.succeed("restore", path, "--replace").errors)
        self.assertTrue(ask(new.client(1), "GET", "/v1/people/" + ada_id)["person"]["revoked"])
