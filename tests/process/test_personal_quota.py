"""A personal token can store as much in a channel as the person's devices."""

import json

import cluster
import people

TEXT = "x" * 4000


class PersonalQuotaTest(people.PeopleTest):
    NODES = 1
    ARGUMENTS = ("--durability", "interval")

    def test_a_person_fills_only_their_own_quota_and_can_free_it(self) -> None:
        _, ada = self.add_person("Ada", "films")
        _, bob = self.add_person("Bob", "films")
        note = json.dumps({"channel": "films", "link": people.LINK + "?" + TEXT[:1900], "text": TEXT}).encode()
        written = []
        while (answer := ada.ask("POST", "/v1/annotations", note)).status == 201:
            written.append(answer.json()["annotation"]["id"])
            self.assertLess(len(written) * len(TEXT), 64 << 20)
        self.expect_error(answer, 507)
        self.assertIn(b"64 MiB per person", answer.body)
        self.assertGreater(len(written) * len(note), 32 << 20)
        people.write(bob, "films", TEXT)
        people.ask(ada, "DELETE", f"/v1/annotations/{written[0]}?channel=films", status=204)
        cluster.wait_for("the delete makes room", lambda: ada.ask("POST", "/v1/annotations", note).status == 201)
