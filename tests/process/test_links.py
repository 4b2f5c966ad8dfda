"""The routes that the web page relies on: links, tags, titles, chosen ids, further devices and lost access."""

import json
from typing import Any

import cluster
import people
from people import ask, write


class Links(people.PeopleTest):
    NODES = 1

    def setUp(self) -> None:
        self.owner = self.cluster.client(1)
        self.channel = self.id().rsplit(".test_", 1)[1][:40].strip("_")

    def links(self, query: str = "") -> list[Any]:
        """Returns the links of all pages."""
        found: list[Any] = []
        cursor = ""
        while cursor is not None:
            page = ask(self.owner, "GET", f"/v1/links?channel={self.channel}{query}{cursor}")
            found += page["links"]
            cursor = page["cursor"] and "&cursor=" + page["cursor"]
        return found

    def import_notes(self, items: list[Any]) -> None:
        collection = ask(self.owner, "GET", "/v1/annotations/export?channel=" + self.channel)
        collection["first"]["items"] = items
        collection["total"] = len(items)
        ask(self.owner, "POST", "/v1/annotations/import", collection)

    def convert(self, table: str) -> Any:
        answer = self.owner.ask("POST", "/v1/annotation-files?channel=" + self.channel, table.encode())
        self.expect(answer, 200)
        return answer.json()["items"]

    def test_each_link_is_listed_once_with_its_summary(self) -> None:
        person_id, person = self.add_person("Ada", self.channel)
        write(person, self.channel, "link", link="https://example.org/first")
        self.import_notes(self.convert(
            "url,title,comment,date,rating,tags\n"
            "https://example.org/film,A film,Long.,2020-01-01,1,drama\n"
            "https://example.org/other,,Only a comment.,2020-01-02,,\n"
            'http://www.example.org/film/,Renamed,Better now.,2020-01-03,5,"drama,old"\n'))
        latest = write(person, self.channel, "Fine.", rating=2)
        for limit in 1, 2, 100:
            film, _, other = self.links(f"&limit={limit}")
            self.assertEqual((film["title"], film["annotations"], film["rating"], film["ratings"]),
                             ("A film", 3, 3.5, 2))
            self.assertEqual((film["latest"]["id"], film["latest"]["author_name"]), (latest["id"], "Ada"))
            self.assertEqual((other["title"], other["annotations"], other["rating"]), (None, 1, None))
        self.assertEqual([(link["latest"]["text"], link["annotations"]) for link in self.links("&tag=old")],
                         [("Renamed\n\nBetter now.", 3)])
        self.assertEqual(self.links("&tag=ol"), [])
        self.assertEqual(ask(person, "GET", "/v1/tags")["tags"],
                         [{"name": "drama", "annotations": 2}, {"name": "old", "annotations": 1}])
        ask(self.owner, "PUT", f"/v1/authors/{person_id}/mute")
        self.assertEqual([(link["annotations"], link["rating"]) for link in self.links()], [(2, 5), (1, None)])

    def test_tags_and_searches_ignore_the_spelling(self) -> None:
        write(self.owner, self.channel, "Perché Europe's trains が", tags=["Été", "ÉTÉ"])
        write(self.owner, self.channel, "Cafe\u0301 l’été", tags=["été", "SQL"], link="https://example.org/2")
        for name, value, count in [("tag", "éTé", 2), ("tag", "ete", 0), ("q", "PERCHE", 1), ("q", "“café l'ete”", 1),
                                   ("q", "Europe’s", 1), ("q", "か", 0), ("q", "#sql cafe", 1), ("q", "#sq", 0),
                                   ("q", "#trains", 0)]:
            self.assertEqual(len(self.links(f"&{name}={cluster.encoded(value)}")), count, value)
        self.assertEqual(ask(self.owner, "GET", "/v1/tags?channel=" + self.channel)["tags"],
                         [{"name": "été", "annotations": 2}, {"name": "SQL", "annotations": 1}])

    def test_a_future_time_does_not_pin_a_note(self) -> None:
        write(self.owner, self.channel, "now")
        self.import_notes(self.convert("url,title,date\nhttps://example.org/future,future,2090-01-01\n"))
        self.assertEqual([link["latest"]["text"] for link in self.links("&limit=1")], ["now", "future"])

    def test_a_title_survives_edits_and_an_export(self) -> None:
        note = write(self.owner, self.channel, "Title\n\nComment", has_title=True)
        path = "/v1/annotations/" + note["id"]
        self.assertEqual(ask(self.owner, "PATCH", path, {"rating": 3})["annotation"]["text"], "Title\n\nComment")
        exported = ask(self.owner, "GET", "/v1/annotations/export?channel=" + self.channel)
        self.assertEqual(self.convert(json.dumps(exported))[0]["dcterms:title"], "Title")
        ask(self.owner, "DELETE", path, status=204)
        ask(self.owner, "POST", "/v1/annotations/import", exported)
        self.assertEqual(self.links()[0]["title"], "Title")
        self.assertNotIn("has_title", ask(self.owner, "PATCH", path, {"text": "Comment"})["annotation"])

    def test_an_empty_title_survives_an_export(self) -> None:
        """The author's signature covers the mark, so a restore would otherwise refuse the note."""
        note = write(self.owner, self.channel, "\nComment", has_title=True)
        exported = ask(self.owner, "GET", "/v1/annotations/export?channel=" + self.channel)
        ask(self.owner, "DELETE", "/v1/annotations/" + note["id"], status=204)
        ask(self.owner, "POST", "/v1/annotations/import", exported)
        self.assertTrue(self.links()[0]["latest"].get("has_title"))

    def test_a_chosen_id_creates_one_note(self) -> None:
        person_id, person = self.add_person("Ada", self.channel)
        fields = {"channel": self.channel, "link": people.LINK, "text": "once", "id": person_id + "-00000000000000a1"}
        self.assertEqual(ask(person, "POST", "/v1/annotations", fields, 201)["annotation"]["id"], fields["id"])
        ask(person, "POST", "/v1/annotations", fields, 412)
        ask(self.owner, "POST", "/v1/annotations", fields, 403)
        ask(person, "POST", "/v1/annotations", {**fields, "id": "a1"}, 400)
        listing = ask(person, "GET", "/v1/annotations")
        counter, origin = (int(part, 16) for part in listing["annotations"][0]["version"].split("-"))
        self.assertEqual(listing["total"], 1)
        self.assertEqual(int(listing["checksum"], 16), 0xa1 * (2 * (counter + origin) + 1) % 2**64)

    def test_a_person_adds_a_device(self) -> None:
        person_id, person = self.add_person("Ada", self.channel, "read")
        ask(self.owner, "POST", "/v1/device-invitations", {}, 403)
        secrets = [people.secret_of(ask(person, "POST", "/v1/device-invitations", {}, 201)["link"]) for _ in range(5)]
        self.assertLessEqual(len(set(secrets)), 2, "requests must not fill the registry")
        stranger = self.client_of("no token")
        accepted = ask(stranger, "POST", "/v1/invitation/accept", {"secret": secrets[-1]}, 201)
        self.assertEqual((accepted["person"]["id"], accepted["person"]["channels"][0]["role"]), (person_id, "read"))
        unused = people.secret_of(ask(person, "POST", "/v1/device-invitations", {}, 201)["link"])
        ask(stranger, "POST", "/v1/invitation/accept", {"secret": secrets[-1]}, 404)
        ask(self.owner, "DELETE", "/v1/people/" + person_id)
        ask(stranger, "POST", "/v1/invitation/accept", {"secret": unused}, 404)

    def test_a_person_learns_why_access_has_ended(self) -> None:
        person_id, person = self.add_person("Ada", self.channel)

        def await_reasons(*reasons: str) -> None:
            expected = [{"name": self.channel, "reason": reason} for reason in reasons]
            cluster.wait_for(f"lost is {expected}", lambda: ask(person, "GET", "/v1/channels")["lost"] == expected)

        await_reasons()
        ask(self.owner, "PUT", f"/v1/moderation/{self.channel}/bans/{person_id}")
        await_reasons("banned")
        ask(self.owner, "PATCH", "/v1/people/" + person_id, {"channels": {self.channel: None}})
        await_reasons("removed")
        self.owner.post(f"/v1/channels/{self.channel}/delete", {})
        await_reasons("deleted")
        ask(self.owner, "DELETE", "/v1/people/" + person_id)
        for refusal in (ask(person, "GET", "/v1/channels", status=401),
                        ask(person, "POST", "/v1/session", {"token": person.token}, 401)):
            self.assertIn("new invitation link", refusal["message"])
