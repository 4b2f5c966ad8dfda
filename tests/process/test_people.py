"""People and invitations in a cluster of three members."""

import contextlib
import json
import re
import socket
from typing import Any

import cluster
import people
import ports
from people import ask


class People(people.PeopleTest):
    NODES = 3

    def setUp(self) -> None:
        self.owner = self.cluster.client(1)
        self.visitor = self.client_of("no token")

    def invite(self, channel: str, **more: Any) -> str:
        """Returns the secret of a new invitation."""
        created = ask(self.owner, "POST", "/v1/invitations", {"channels": [channel], **more}, 201)
        return people.secret_of(created["link"])

    def accept(self, secret: str, status: int = 201, client: cluster.Client | None = None, **more: str) -> Any:
        return ask(client or self.visitor, "POST", "/v1/invitation/accept", {"secret": secret, **more}, status)

    def test_a_person_is_one_author_on_every_member(self) -> None:
        ada_id, ada = self.add_person("Ada", "authors")
        _, bob = self.add_person("Bob", "authors")
        note = people.write(ada, "authors", "first")
        self.assertEqual((note["author"], note["author_name"]), (ada_id, "Ada"))
        for other in bob, self.owner:
            ask(other, "PATCH", "/v1/annotations/" + note["id"], {"text": "not mine"}, 403)
        elsewhere = self.at_node(ada, 3, "authors")
        people.await_texts(elsewhere, "authors", "first")
        ask(elsewhere, "PATCH", "/v1/annotations/" + note["id"], {"text": "edited"})
        ask(elsewhere, "PUT", "/v1/authors/name", {"name": "Ada L."})
        cluster.wait_for("Bob sees the edit and the new name",
                         lambda: people.notes(bob, "authors").get("edited", {}).get("author_name") == "Ada L.")

    def test_each_person_mutes_for_themselves(self) -> None:
        ada_id, ada = self.add_person("Ada", "muting")
        _, bob = self.add_person("Bob", "muting")
        people.write(ada, "muting", "loud")
        ask(bob, "PUT", f"/v1/authors/{ada_id}/mute")
        self.assertEqual([list(people.notes(client, "muting")) for client in (bob, ada, self.owner)],
                         [[], ["loud"], ["loud"]])

    def test_events_follow_the_mutes_and_the_author_of_each_client(self) -> None:
        ada_id, ada = self.add_person("Ada", "events")
        bob_id, bob = self.add_person("Bob", "events")
        _, eve = self.add_person("Eve", "events")
        ask(self.owner, "PUT", f"/v1/authors/{ada_id}/mute")
        ask(eve, "PUT", f"/v1/authors/{bob_id}/mute")
        with contextlib.ExitStack() as stack:
            streams = [stack.enter_context(people.follow(client, "/v1/events")) for client in (ada, eve, self.owner)]
            for stream in streams:
                people.read_until(stream, "id: ")
            question = people.write(ada, "events", "question")
            people.write(bob, "events", "answer", replies_to=question["id"])
            last = people.write(self.owner, "events", "last")
            seen = [re.findall(f'"author":"({ada_id}|{bob_id})","deleted".*"answers_me":(true|false)',
                               people.read_until(stream, last["id"])) for stream in streams]
        self.assertEqual(seen, [[(ada_id, "false"), (bob_id, "true")], [(ada_id, "false")], [(bob_id, "false")]])

    def test_roles_can_be_changed_and_removed(self) -> None:
        person_id, reader = self.add_person("Rae", "roles", "read")
        note = {"channel": "roles", "link": people.LINK, "text": "x"}
        self.assertEqual(people.channels(reader)["roles"]["role"], "read")
        ask(reader, "POST", "/v1/annotations", note, 403)
        ask(self.owner, "PATCH", "/v1/people/" + person_id, {"channels": {"roles": "write", "more": "read"}})
        ask(reader, "POST", "/v1/annotations", note, 201)
        ask(reader, "GET", "/v1/moderation/roles", status=403)
        ask(self.owner, "PATCH", "/v1/people/" + person_id, {"channels": {"roles": None}})
        self.assertEqual(list(people.channels(reader)), ["more"])

    def test_a_revoked_token_stops_working_on_every_member(self) -> None:
        person_id, first = self.add_person("Tom", "tokens")
        added = ask(self.owner, "POST", f"/v1/people/{person_id}/credentials", status=201)
        second = self.at_node(self.client_of(added["token"]), 2, "tokens")
        ask(self.owner, "DELETE", f"/v1/people/{person_id}/credentials/{added['person']['credentials'][0]['id']}")
        ask(first, "GET", "/v1/channels", status=401)
        ask(self.client_of(added["token"][:-1] + ("0" if added["token"][-1] != "0" else "1")), "GET", "/v1/channels",
            status=401)
        note = people.write(second, "tokens", "stays")
        self.assertTrue(ask(self.owner, "DELETE", "/v1/people/" + person_id)["person"]["revoked"])
        cluster.wait_for("node 2 refuses the token", lambda: second.ask("GET", "/v1/channels").status == 401)
        people.await_texts(self.owner, "tokens", "stays")

        back = self.client_of(self.accept(self.invite("tokens", person=person_id))["token"])
        ask(back, "PATCH", "/v1/annotations/" + note["id"], {"text": "still mine"})

    def test_an_invitation_signs_a_browser_in_once(self) -> None:
        secret = self.invite("welcome", role="read", name="Guest")
        self.assertEqual(ask(self.visitor, "POST", "/v1/invitation", {"secret": secret})["invitation"]["role"], "read")
        self.accept(secret, 400, name="two\nlines")
        accepted = self.expect(self.visitor.post("/v1/invitation/accept", {"secret": secret, "name": " Zoë "}), 201)
        cookie = accepted.headers["Set-Cookie"].split(";")[0]
        session = self.visitor.ask("GET", "/v1/session", Cookie=cookie).json()
        self.assertEqual(session["person"], {"id": accepted.json()["person"]["id"], "name": "Zoë"})
        self.accept(secret, 404)
        ask(self.visitor, "POST", "/v1/invitation", {"secret": secret}, 404)

        more = json.dumps({"secret": self.invite("second")}).encode()
        self.expect(self.visitor.ask("POST", "/v1/invitation/accept", more, Cookie=cookie, X_Brusio_Page="1"), 200)
        listed = self.visitor.ask("GET", "/v1/channels", Cookie=cookie).json()["channels"]
        self.assertEqual({channel["name"]: channel["role"] for channel in listed},
                         {"welcome": "read", "second": "write"})
        ask(self.owner, "DELETE", "/v1/people/" + session["person"]["id"])
        self.expect(self.visitor.ask("GET", "/v1/channels", Cookie=cookie), 401)

    def test_concurrent_redemptions_on_all_members_create_one_person(self) -> None:
        secret = self.invite("race", name="Racer")
        statuses: list[int] = []
        threads = cluster.Threads()
        for attempt in range(12):
            client = self.client_of("no token", 1 + attempt % 3)
            threads.start(lambda client=client: statuses.append(
                client.post("/v1/invitation/accept", {"secret": secret}).status))
        threads.join()
        self.assertEqual(sorted(statuses), [201] + [404] * 11)
        names = [person["name"] for person in ask(self.owner, "GET", "/v1/people")["people"]]
        self.assertEqual(names.count("Racer"), 1)

    def test_expired_and_cancelled_invitations_are_refused(self) -> None:
        expiring = self.invite("late", expires_s=1)
        cancelled = self.invite("late", name="Cancelled")
        listed = {item["name"]: item["id"] for item in ask(self.owner, "GET", "/v1/invitations")["invitations"]}
        ask(self.owner, "DELETE", "/v1/invitations/" + listed["Cancelled"], status=204)
        cluster.wait_for("the invitation expires",
                         lambda: self.visitor.post("/v1/invitation", {"secret": expiring}).status == 404)
        for secret in expiring, cancelled, "0" * 64:
            self.accept(secret, 404)
        self.assertIn("copy the whole link", self.accept(cancelled[:40], 400)["message"])

    def test_people_work_through_a_failover_and_without_a_quorum(self) -> None:
        nodes = self.new_cluster(3)
        nodes.set_lease(cluster.DEFAULT_LEASE_MS)
        _, ada = self.add_person("Ada", "films", nodes=nodes)
        note = people.write(ada, "films", "before")
        ada = self.at_node(ada, 3, "films", nodes)
        people.await_texts(ada, "films", "before")
        nodes.kill(1)
        cluster.wait_for("the registry has a new primary",
                         lambda: nodes.client(2).post("/v1/people", {"name": "Bob"}).status == 201)
        nodes.kill(2)
        cluster.wait_for("node 3 has no quorum",
                         lambda: ada.ask("PUT", "/v1/authors/name", b'{"name": "A"}').status == 503)
        ask(ada, "PATCH", "/v1/annotations/" + note["id"], {"text": "alone"})

    def test_the_name_of_the_owner_is_published_in_a_shared_channel(self) -> None:
        _, person = self.add_person("Ada", "signed")
        with people.follow(person, "/v1/events") as stream:
            people.read_until(stream, "id: ")
            ask(self.owner, "PUT", "/v1/authors/name", {"name": "The Owner"})
            people.write(self.owner, "signed", "hello")
            people.read_until(stream, "The Owner")

    def test_redis_clients_cannot_reach_the_registry(self) -> None:
        port = ports.free(1)[0]
        nodes = self.new_cluster(1, "--redis-port", str(port))
        _, ada = self.add_person("Ada", "films", nodes=nodes)

        def converse(*commands: str) -> str:
            with socket.create_connection(("127.0.0.1", port), timeout=cluster.ANSWER_SECONDS) as connection:
                connection.sendall("".join(command + "\r\n" for command in (*commands, "QUIT")).encode())
                return connection.makefile().read()

        self.assertIn("WRONGPASS", converse("AUTH " + ada.token))
        replies = converse("AUTH " + nodes.client(1).token, "SELECT 1", "DBSIZE", "SELECT 2", "DBSIZE", "SELECT 3",
                           "DBSIZE", "FLUSHALL")
        self.assertEqual(replies.count(":0\n"), 3, replies)
        copied = converse("AUTH " + nodes.client(1).token, "SET root x", "COPY root root DB 2 REPLACE", "MOVE root 2",
                          "SWAPDB 0 2", "INFO keyspace databases")
        self.assertEqual(copied.count("-ERR"), 3, copied)
        self.assertNotIn("db2", copied)
        with socket.create_connection(("127.0.0.1", port), timeout=cluster.ANSWER_SECONDS) as subscriber:
            subscriber.sendall(f"AUTH {nodes.client(1).token}\r\nPSUBSCRIBE __key*\r\n".encode())
            people.read_until(subscriber, "psubscribe")
            self.add_person("Bob", "films", nodes=nodes)
            nodes.client(1).put("marker", b"x")
            self.assertNotIn("revision", people.read_until(subscriber, "marker"))
        people.write(ada, "films", "the token has survived FLUSHALL")
