"""A personal token gets only its own channels, on every route of the OpenAPI document."""

import json
import re
from typing import Any

import cluster
import people
from people import ask, follow, read_until

HIDDEN_CHANNEL = "boardroom"
HIDDEN_TEXT = "the merger is on Friday"
HIDDEN_KEYSPACE = "payroll"
OK = {200, 201, 204}

# The operations of the OpenAPI document that a person may use, each with the query and body of a request. Every other
# operation that requires a token must return 403. CHANNEL and VERSION stand for the channel and version of a note.
NOTE_FIELDS = {"channel": "CHANNEL", "link": people.LINK, "text": "new"}
IN_CHANNEL: dict[tuple[str, str], tuple[str, Any]] = {
    ("get", "/v1/annotations"): ("?channel=CHANNEL", None),
    ("post", "/v1/annotations"): ("", NOTE_FIELDS),
    ("get", "/v1/annotations/scan"): ("?channel=CHANNEL", None),
    ("get", "/v1/links"): ("?channel=CHANNEL", None),
    ("get", "/v1/tags"): ("?channel=CHANNEL", None),
    ("get", "/v1/annotations/export"): ("?channel=CHANNEL&hidden=true", None),
    ("post", "/v1/annotations/import"): ("?as=own", "EXPORT"),
    ("get", "/v1/annotations/{annotation}"): ("?channel=CHANNEL", None),
    ("patch", "/v1/annotations/{annotation}"): ("?channel=CHANNEL", {"rating": 1}),
    ("post", "/v1/annotations/{annotation}/restore"): ("?channel=CHANNEL", {"version": "VERSION"}),
    ("post", "/v1/annotations/{annotation}/recover"): (
        "?channel=CHANNEL", {"write": "1" * 32, "modified": "2020-01-01T00:00:00Z", "annotation": None}),
    ("delete", "/v1/annotations/{annotation}"): ("?channel=CHANNEL", None),
    ("get", "/v1/annotation-files"): ("?channel=CHANNEL&format=csv", None),
    ("post", "/v1/annotation-files"): ("?channel=CHANNEL", [{"href": people.LINK, "description": "a bookmark"}]),
    ("get", "/v1/moderation/{channel}"): ("", None),
    ("put", "/v1/moderation/{channel}/bans/{author}"): ("", None),
    ("delete", "/v1/moderation/{channel}/bans/{author}"): ("", None),
    ("put", "/v1/moderation/{channel}/hidden/{id}"): ("", None),
    ("delete", "/v1/moderation/{channel}/hidden/{id}"): ("", None),
}
# These name no channel. Their responses must not mention any other channel.
FILTERED: dict[tuple[str, str], tuple[str, Any]] = {
    ("get", "/v1/channels"): ("", None),
    ("post", "/v1/annotation-changes"): ("", {"cursors": {HIDDEN_CHANNEL: ""}}),
    ("get", "/v1/link"): ("?link=" + people.LINK, None),
    ("post", "/v1/device-invitations"): ("", None),
    ("get", "/v1/atom"): ("?channel=films", None),
    ("get", "/v1/authors/name"): ("", None),
    ("put", "/v1/authors/name"): ("", {"name": "Mo"}),
    ("delete", "/v1/authors/name"): ("", None),
    ("get", "/v1/authors/muted"): ("", None),
    ("put", "/v1/authors/{author}/mute"): ("", None),
    ("delete", "/v1/authors/{author}/mute"): ("", None),
}
STREAMS = {("get", "/v1/events"), ("get", "/v1/annotations/feed")}


class PersonalRoutes(people.PeopleTest):
    NODES = 1

    def setUp(self) -> None:
        self.owner = self.cluster.client(1)
        self.owner.post("/v1/keyspaces", {"name": HIDDEN_KEYSPACE})
        self.person_id, self.person = self.add_person("Mo", "films", "moderate")
        self.foreign = people.write(self.owner, HIDDEN_CHANNEL, HIDDEN_TEXT)
        document = ask(self.owner, "GET", "/openapi.json")
        self.operations = {(method, path): operation for path, item in document["paths"].items()
                           for method, operation in item.items() if method != "parameters"}

    def expect_no_leak(self, text: str) -> None:
        for secret in HIDDEN_CHANNEL, HIDDEN_TEXT, HIDDEN_KEYSPACE, self.foreign["id"], self.owner.token:
            self.assertNotIn(secret, text)

    def send(self, operation: tuple[str, str], request: tuple[str, Any], note: Any) -> cluster.Answer:
        """Sends the person's request about `note` and its channel."""
        method, path = operation
        query, fields = request
        values = {"{id}": note["id"], "{annotation}": note["id"], "{channel}": note["channel"], "{author}": "7" * 32,
                  "CHANNEL": note["channel"], "VERSION": note["version"]}
        if fields == "EXPORT":
            fields = ask(self.owner, "GET", "/v1/annotations/export?channel=" + note["channel"])
        target, body = path + query, json.dumps(fields)
        for name, value in values.items():
            target, body = target.replace(name, value), body.replace(name, value)
        return self.person.ask(method.upper(), target, None if fields is None else body.encode())

    def test_all_other_routes_refuse_a_personal_token(self) -> None:
        self.assertLessEqual({*IN_CHANNEL, *FILTERED, *STREAMS}, set(self.operations))
        for (method, path), operation in self.operations.items():
            if operation.get("security") == [] or (method, path) in {*IN_CHANNEL, *FILTERED, *STREAMS}:
                continue
            for name in "films", "annotations%2Ffilms", self.person_id:
                with self.subTest(method=method, path=path, name=name):
                    body = b'{"name": "films"}' if method in ("post", "put", "patch") else None
                    answer = self.person.ask(method.upper(), re.sub(r"{\w+}", name, path), body)
                    self.expect(answer, 403)
                    self.expect_no_leak(answer.body.decode())

    def test_channel_routes_work_only_in_the_own_channels(self) -> None:
        for operation, request in IN_CHANNEL.items():
            with self.subTest(operation):
                self.assertIn(self.send(operation, request, people.write(self.person, "films", "own")).status, OK)
                refused = self.send(operation, request, self.foreign)
                self.assertIn(refused.status, (403, 404), refused)
                self.expect_no_leak(refused.body.decode())
                if request[1] != "EXPORT":
                    absent = self.send(operation, request, {**self.foreign, "channel": "absent"})
                    self.assertEqual(absent.body, refused.body, "the response must not show that the channel exists")
        self.assertEqual({note["author"] for note in people.notes(self.owner, HIDDEN_CHANNEL).values()},
                         {self.foreign["author"]})
        self.assertNotIn("absent", people.channels(self.owner))

    def test_routes_without_a_channel_omit_the_other_channels(self) -> None:
        for operation, request in FILTERED.items():
            with self.subTest(operation):
                answer = self.send(operation, request, self.foreign)
                self.assertIn(answer.status, OK, answer)
                self.expect_no_leak(answer.body.decode())
        queries = ["", "?q=merger", "?link=" + people.LINK, "?author=" + self.foreign["author"]]
        for path in [route + query for route in ("/v1/annotations", "/v1/annotations/scan", "/v1/links")
                     for query in queries]:
            if not path.startswith("/v1/annotations/scan?link"):
                self.expect_no_leak(json.dumps(ask(self.person, "GET", path)))
        ask(self.person, "GET", "/v1/annotations/" + self.foreign["id"], status=404)

    def test_atom_feeds_omit_the_other_channels_and_end_with_the_token(self) -> None:
        own = people.write(self.person, "films", "in the feed")
        reader = self.client_of("no token")
        addresses = [ask(self.person, "GET", "/v1/atom?" + subject)["address"] for subject in (
            "link=" + people.LINK, "author=" + self.foreign["author"], "channel=" + HIDDEN_CHANNEL)]
        feeds = [reader.ask("GET", address) for address in addresses]
        self.assertEqual([feed.status for feed in feeds], [200, 200, 404])
        self.assertIn(own["id"], feeds[0].body.decode())
        for feed in feeds:
            self.expect_no_leak(feed.body.decode())
        self.expect(reader.ask("GET", re.sub("&for=[^&]*", "", addresses[0])), 403)
        ask(self.owner, "DELETE", "/v1/people/" + self.person_id)
        self.expect(reader.ask("GET", addresses[0]), 403)

    def test_streams_omit_the_other_channels_and_end_with_the_token(self) -> None:
        streams = [follow(self.person, path) for _, path in STREAMS]
        for stream in streams:
            self.addCleanup(stream.close)
        starts = [read_until(stream, "id: ") for stream in streams]
        self.foreign = people.write(self.owner, HIDDEN_CHANNEL, HIDDEN_TEXT)
        ask(self.owner, "PUT", f"/v1/moderation/{HIDDEN_CHANNEL}/hidden/{self.foreign['id']}")
        ask(self.owner, "DELETE", f"/v1/moderation/{HIDDEN_CHANNEL}/hidden/{self.foreign['id']}")
        own = people.write(self.owner, "films", "for everyone")
        for stream, start in zip(streams, starts):
            seen = start + read_until(stream, own["id"])
            self.expect_no_leak(seen)
            self.assertNotIn("event: cluster", seen)
        ask(self.owner, "DELETE", "/v1/people/" + self.person_id)
        for stream in streams:
            read_until(stream, "0\r\n\r\n")  # the last chunk

    def test_only_a_backup_can_reach_the_reserved_keyspaces(self) -> None:
        token = ask(self.owner, "POST", "/v1/tokens", {"name": "writer", "role": "write"}, 201)["token"]
        writer = self.client_of(token)
        for name in "_registry", "_control", "_control%2Ffilms":
            for (method, path), operation in self.operations.items():
                if path == "/v1/replicas/{keyspace}" and name == "_control%2Ffilms":
                    self.assertEqual(writer.ask(method.upper(), "/v1/replicas/" + name).status, 403)
                elif "{keyspace}" in path or path.startswith("/v1/keyspaces/{"):
                    with self.subTest(method=method, path=path, name=name):
                        target = re.sub(r"{\w+}", "root", re.sub(r"{\w+}", name, path, count=1))
                        body = b"{}" if method in ("post", "put", "patch") else None
                        self.assertIn(self.owner.ask(method.upper(), target, body).status, (400, 404))
        ask(self.owner, "POST", "/v1/keyspaces", {"name": "_registry"}, 400)
        ask(self.owner, "POST", "/v1/tokens", {"name": "t", "role": "read", "keyspaces": ["_registry"]}, 404)
        ask(self.owner, "POST", "/v1/snapshots", {"keyspaces": ["_registry"]}, 404)
        snapshot = json.dumps(ask(self.owner, "POST", "/v1/snapshots", {}, 201))
        listings = [self.owner.ask("GET", path).body.decode() for path in (
            "/v1/keyspaces", "/v1/cluster", "/v1/cluster/events", "/v1/peers", "/v1/channels")]
        for text in snapshot, *listings:
            self.assertNotRegex(text, '"_registry|"_control')
