"""The routes that keep a browser's copy current, and that take back what a restore has lost."""

import gzip
import json
from typing import Any

import cluster
import people
from people import ask, write

CHANGES = "/v1/annotation-changes"
UNKNOWN_WRITE = "1" * 32


class Copy:
    """A client's copy of one channel."""

    def __init__(self, client: cluster.Client, channel: str) -> None:
        self.client = client
        self.channel = channel
        self.cursor = ""
        self.notes: dict[str, Any] = {}
        self.before_reset: dict[str, Any] = {}

    def step(self) -> Any:
        (page,) = ask(self.client, "POST", CHANGES, {"cursors": {self.channel: self.cursor}})["channels"]
        self.cursor = page.get("cursor", self.cursor)
        if page["reset"]:
            self.before_reset, self.notes = self.notes, {}
        self.notes.update({key: self.notes.get(key) or self.before_reset[key] for key in page.get("unchanged", [])})
        self.notes.update({note["id"]: note for note in page.get("annotations", [])})
        for key in page.get("deleted", []) + page.get("hidden", []):
            self.notes.pop(key, None)
        return page

    def settle(self) -> None:
        cluster.wait_for("a complete copy of stable notes", lambda: not self.step()["more"] and all(
            note["state"] == "stable" for note in self.notes.values()))

    def texts(self) -> list[str]:
        return sorted(note["text"] for note in self.notes.values())


class Changes(people.PeopleTest):
    NODES = 1

    def setUp(self) -> None:
        self.owner = self.cluster.client(1)
        self.channel = self.id().rsplit(".test_", 1)[1][:40].strip("_")
        self.person_id, self.person = self.add_person("Ada", self.channel)
        self.copy = Copy(self.person, self.channel)

    def offer(self, note: Any, text: str | None, status: int, **more: str) -> None:
        content = text and {"channel": self.channel, "link": people.LINK, "text": text}
        fields = {"annotation": content, **{name: note[name] for name in ("write", "created", "modified")}, **more}
        ask(self.person, "POST", f"/v1/annotations/{note['id']}/recover?channel={self.channel}", fields, status)

    def test_only_changes_are_sent(self) -> None:
        table = "url,comment\n" + "".join(f"https://example.org/{n},note {n}\n" for n in range(600))
        self.cluster.succeed("annotate", "import", "-", "--channel", self.channel, standard_input=table.encode())
        self.assertTrue(self.copy.step()["more"])
        early, old = list(self.copy.notes)[:2]
        ask(self.owner, "DELETE", "/v1/annotations/" + early, status=204)
        write(self.owner, self.channel, "during the download")
        self.copy.settle()
        self.assertEqual((len(self.copy.notes), early in self.copy.notes), (600, False))
        ask(self.owner, "DELETE", "/v1/annotations/" + old, status=204)
        write(self.owner, self.channel, "ok")
        page = self.copy.step()
        self.assertEqual((page["deleted"], [note["text"] for note in page["annotations"]]), ([old], ["ok"]))
        self.assertLess(len(json.dumps(page)), 1500)

    def test_moderation_reaches_the_copy(self) -> None:
        write(self.person, self.channel, "fine")
        spam = write(self.add_person("Bob", self.channel)[1], self.channel, "spam")
        self.copy.settle()
        for subject in "hidden/" + spam["id"], "bans/" + spam["author"]:
            ask(self.owner, "PUT", f"/v1/moderation/{self.channel}/{subject}")
            self.assertNotIn("annotations", self.copy.step())
            self.assertEqual(self.copy.texts(), ["fine"])
            self.assertNotIn("spam", json.dumps(Copy(self.person, self.channel).step()))
            ask(self.owner, "DELETE", f"/v1/moderation/{self.channel}/{subject}")
            self.copy.step()
            self.assertEqual(self.copy.texts(), ["fine", "spam"])

    def test_a_cursor_outlives_tombstones_and_its_node(self) -> None:
        nodes = self.new_cluster(3)
        owner = nodes.client(1)
        ask(owner, "POST", "/v1/keyspaces", {"name": "annotations", "mode": "optimistic", "family": True,
                                             "signed": True, "retention_ms": 1000, "audit_ms": 1000}, 201)
        kept, gone = (write(owner, "films", text) for text in ("kept", "gone"))
        copy = Copy(owner, "films")
        copy.settle()
        ask(owner, "DELETE", "/v1/annotations/" + gone["id"], status=204)
        cluster.wait_for("the retention has passed", lambda: nodes.client(3).ask(
            "GET", "/v1/keyspaces/annotations%2Ffilms/stability").json().get("operations", {}).get("horizon") == 3)
        nodes.restart(3)  # A node collects garbage when it starts, and then only once a minute.
        copy.client = nodes.client(3)
        cluster.wait_for("the tombstone is collected", lambda: "deleted" not in Copy(copy.client, "films").step())
        page = copy.step()
        self.assertEqual((page["expired"], page["behind"], page["unchanged"]), (True, False, [kept["id"]]))
        self.assertEqual(copy.texts(), ["kept"])
        self.assertFalse(copy.step()["reset"])

    def test_bad_requests(self) -> None:
        note = {**write(self.person, self.channel, "note"), "write": UNKNOWN_WRITE}
        self.copy.cursor = "AQID"
        self.assertTrue(self.copy.step()["reset"])
        for name in "cursors", "authors", "other":
            ask(self.person, "POST", CHANGES, {name: 1}, 400)
        for name in "write", "created", "modified", "annotation":
            self.offer(note, "note", 400, **{name: ""})
        self.offer({**note, "id": write(self.owner, self.channel, "other")["id"]}, None, 403)
        for query in "", "?link=", "?link=ed2k://x":
            ask(self.person, "GET", "/v1/link" + query, status=400)

    def test_spellings_of_a_file_share_a_key(self) -> None:
        write(self.person, self.channel, "hybrid", link=f"magnet:?xt=urn:btih:{'a' * 40}&xt=urn:btmh:1220{'b' * 64}")
        link = ask(self.person, "GET", "/v1/link?link=" + cluster.encoded("magnet:?xt=urn:btih:" + "A" * 40))["link"]
        self.assertIn(link["keys"][0], self.copy.step()["annotations"][0]["link"]["keys"])

    def test_only_responses_without_secrets_are_compressed(self) -> None:
        write(self.person, self.channel, "long " * 200)
        packed = self.person.ask("POST", CHANGES, b"{}", Accept_Encoding="br, gzip;q=0.5")
        self.assertIn(b"long " * 200, gzip.decompress(packed.body))
        self.assertIn("channels", self.person.ask("POST", CHANGES, b"{}", Accept_Encoding="gzip;q=0, br;q=1").json())
        self.assertIn("status", self.owner.ask("GET", "/v1/registry", Accept_Encoding="gzip").json())

    def test_a_retry_does_not_revive_a_note(self) -> None:
        fields = {"channel": self.channel, "link": people.LINK, "text": "regret", "id": f"{self.person_id}-{1:016}"}
        ask(self.person, "POST", "/v1/annotations", fields, 201)
        ask(self.person, "DELETE", "/v1/annotations/" + fields["id"], status=204)
        ask(self.person, "POST", "/v1/annotations", fields, 410)
        ask(self.person, "POST", "/v1/annotations", {**fields, "undelete": True}, 201)

    def test_only_what_was_lost_is_taken_back(self) -> None:
        write(self.person, self.channel, "known")
        (known,) = self.copy.step()["annotations"]
        lost, deleted = ({**known, "id": f"{self.person_id}-{n:016}", "write": UNKNOWN_WRITE} for n in (1, 2))
        self.offer(lost, "stale", 204, write=known["write"])
        self.offer(lost, "lost", 201)
        self.offer(lost, "edited", 200, modified="2100-01-01T00:00:00Z")
        self.offer(lost, "lost", 204)
        self.offer(lost, None, 204)
        self.offer(deleted, None, 204)
        self.offer(deleted, "from a stale device", 204)
        self.offer(known, None, 204)
        self.copy.step()
        self.assertEqual(self.copy.texts(), ["edited"])
        self.assertEqual(self.copy.notes[lost["id"]]["created"], known["created"])
