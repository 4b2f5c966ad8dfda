"""Bans, hidden notes and channel deletion, on two members and a roaming peer."""

import json

import cluster
import fleet
import people
from cluster import Client
from people import ask

ROAMING = 3


class Moderation(people.PeopleTest):
    cluster: fleet.Fleet

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = fleet.Fleet()
        cls.addClassCleanup(cls.cluster.end)
        cls.cluster.begin(2)
        cls.cluster.set_lease(cls.LEASE_MS)
        people.write(cls.cluster.client(1), "start", "creates the keyspace")
        cls.start_roaming_peer()

    @classmethod
    def start_roaming_peer(cls) -> None:
        cls.cluster.launch(ROAMING, "--peer", "--keyspace", "annotations/doomed", join=1)

        def has_keyspace() -> bool:
            try:
                return bool(cls.cluster.client(ROAMING).ask("GET", "/v1/keyspaces/annotations").status == 200)
            except OSError:
                return False
        cluster.wait_for("the roaming peer has the cluster map", has_keyspace)

    def await_everywhere(self, channel: str, *texts: str) -> None:
        for node in 1, 2, ROAMING:
            people.await_texts(self.cluster.client(node), channel, *texts)

    def expect_absent(self, client: Client, note: dict[str, str]) -> None:
        channel = note["channel"]
        feed = ask(client, "GET", "/v1/atom?channel=" + channel)["address"]
        for path in ("/v1/annotations", "/v1/annotations?q=" + note["text"], "/v1/annotations?link=" + people.LINK,
                     "/v1/annotations?author=" + note["author"], "/v1/annotations/scan?channel=" + channel,
                     "/v1/annotations/export?channel=" + channel, feed):
            self.assertNotIn(note["id"], self.expect(client.ask("GET", path), 200).body.decode(), path)
        ask(client, "GET", "/v1/annotations/" + note["id"], status=404)
        self.assertEqual(people.channels(client)[channel]["annotations"], len(people.notes(client, channel)))

    def test_a_hidden_note_leaves_every_view_until_it_is_shown_again(self) -> None:
        _, moderator = self.add_person("Mo", "hiding", "moderate")
        _, writer = self.add_person("Will", "hiding")
        ask(self.cluster.client(ROAMING), "POST", "/v1/channels", {"name": "hiding"}, 201)
        people.write(writer, "hiding", "fine")
        spam = people.write(writer, "hiding", "spam")
        self.await_everywhere("hiding", "fine", "spam")
        path = "/v1/moderation/hiding/hidden/" + spam["id"]
        ask(writer, "PUT", path, status=403)
        ask(moderator, "PUT", path)
        self.await_everywhere("hiding", "fine")
        for client in writer, self.cluster.client(2), self.cluster.client(ROAMING):
            self.expect_absent(client, spam)
        hidden = ask(moderator, "GET", "/v1/moderation/hiding")["hidden"]
        self.assertEqual([(item["id"], item["text"], item["author_name"]) for item in hidden],
                         [(spam["id"], "spam", "Will")])
        export = "/v1/annotations/export?channel=hiding&hidden=true"
        self.assertIn(spam["id"], json.dumps(ask(moderator, "GET", export)))
        ask(writer, "GET", export, status=403)
        ask(self.at_node(moderator, 2, "hiding"), "DELETE", path)
        self.await_everywhere("hiding", "fine", "spam")

    def test_only_an_administrator_reads_the_stored_values_of_a_channel(self) -> None:
        owner = self.cluster.client(1)
        people.write(owner, "raw", "may be hidden")
        token = ask(owner, "POST", "/v1/tokens", {"name": "raw", "role": "write"}, 201)["token"]
        for path in ("kv/{}", "kv/{}/key", "values/{}", "changes/{}", "watch/{}", "keyspaces/{}/bundle"):
            refusal = ask(self.client_of(token), "GET", "/v1/" + path.format("annotations%2Fraw"), status=403)
            self.assertIn("hidden notes", refusal["message"])
        ask(self.client_of(token), "POST", "/v1/values/annotations%2Fraw", status=403)
        self.expect(owner.ask("GET", "/v1/kv/annotations%2Fraw"), 200)
        self.assertEqual(list(people.notes(self.client_of(token), "raw")), ["may be hidden"])

    def test_a_ban_hides_an_author_and_ends_their_access_in_one_channel(self) -> None:
        owner, roaming = self.cluster.client(1), self.cluster.client(ROAMING)
        troll_id, troll = self.add_person("Troll", "banning")
        ask(owner, "PATCH", "/v1/people/" + troll_id, {"channels": {"elsewhere": "write"}})
        rude = people.write(troll, "banning", "rude")
        people.write(troll, "elsewhere", "polite")
        peer = people.write(roaming, "banning", "from a peer")
        self.await_everywhere("banning", "rude", "from a peer")
        for author in troll_id, peer["author"]:
            ask(owner, "PUT", "/v1/moderation/banning/bans/" + author)
        ask(troll, "POST", "/v1/annotations", {"channel": "banning", "link": people.LINK, "text": "more"}, 403)
        self.assertEqual(list(people.channels(troll)), ["elsewhere"])
        people.write(roaming, "banning", "during the ban")
        self.await_everywhere("banning")
        self.expect_absent(owner, rude)
        people.await_texts(owner, "elsewhere", "polite")
        ask(roaming, "DELETE", "/v1/moderation/banning/bans/" + peer["author"], status=503)
        for ban in ask(owner, "GET", "/v1/moderation/banning")["bans"]:
            ask(owner, "DELETE", "/v1/moderation/banning/bans/" + ban["author"])
        self.await_everywhere("banning", "rude", "from a peer", "during the ban")
        self.assertIn("banning", people.channels(troll))

    def test_a_returning_peer_does_not_bring_a_deleted_channel_back(self) -> None:
        person_id, person = self.add_person("Dee", "doomed")
        people.write(person, "doomed", "old")
        self.await_everywhere("doomed", "old")
        owner = self.cluster.client(1)
        ask(owner, "PUT", "/v1/moderation/doomed/bans/" + ask(owner, "GET", "/v1/channels")["author"])
        link = ask(owner, "POST", "/v1/invitations", {"channels": ["doomed"]}, 201)["link"]
        self.cluster.stop_node(ROAMING)
        ask(self.cluster.client(1), "POST", "/v1/channels/doomed/delete")
        ask(self.cluster.client(1), "POST", "/v1/channels/doomed/delete", status=404)
        self.start_roaming_peer()
        for node in ROAMING, 2, 1:
            cluster.wait_for(f"node {node} drops the channel",
                             lambda node=node: "doomed" not in people.channels(self.cluster.client(node)))

        people.write(self.cluster.client(1), "doomed", "new")
        self.await_everywhere("doomed", "new")
        self.assertEqual(people.channels(person), {})
        self.assertEqual(ask(self.cluster.client(1), "GET", "/v1/people/" + person_id)["person"]["channels"], [])
        ask(person, "POST", "/v1/invitation/accept", {"secret": people.secret_of(link)}, 404)
        self.cluster.stop_node(ROAMING)
        self.start_roaming_peer()
        people.write(self.cluster.client(ROAMING), "doomed", "after a restart")
        self.await_everywhere("doomed", "new", "after a restart")

    def test_a_feed_reports_that_its_reader_has_lost_the_channel(self) -> None:
        owner = self.cluster.client(1)
        for channel, method, path in (("own-ban", "PUT", "/v1/moderation/own-ban/bans/{}"),
                                      ("vanishing", "POST", "/v1/channels/vanishing/delete")):
            person_id, person = self.add_person("Fay", channel)
            with people.follow(person, "/v1/annotations/feed?channel=" + channel) as feed:
                people.read_until(feed, "id: ")
                ask(owner, method, path.format(person_id))
                people.read_until(feed, "event: lagged")
