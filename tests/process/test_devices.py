"""Devices that use optimistic keyspaces without the cluster key, and the listing of devices and roaming peers."""

import glob
import json
import os
import pathlib
import unittest
import urllib.parse
from typing import Any
from unittest import mock

import cluster
import daemons
import guests
import people
import ports

FAST = {"mode": "optimistic", "rumor_ms": 50, "anti_entropy_ms": 300, "stability_ms": 50}
LOST = "/v1/keyspaces/seats/lost-decisions"
RELEASE = r"^\d+\.\d+\.\d+"


def create(nodes: cluster.Cluster, name: str, **options: bool) -> None:
    people.ask(nodes.client(1), "POST", "/v1/keyspaces", {"name": name, **FAST, **options}, 201)


def await_value(client: cluster.Client, path: str, value: bytes) -> None:
    cluster.wait_for(f"{path} is {value!r}", lambda: client.ask("GET", f"/v1/kv/{path}").body == value)


def await_entry(client: cluster.Client, **fields: Any) -> Any:
    """Waits for an entry of the listing that has these fields."""
    def matching() -> list[Any]:
        entries = client.ask("GET", "/v1/devices").json().get("devices", [])
        return [entry for entry in entries if fields.items() <= entry.items()]
    return cluster.wait_for(f"the listing has {fields}", matching)[0]


class Devices(cluster.ClusterTest):
    NODES = 0

    def begin(self, members: int) -> None:
        self.office = self.new_cluster(members)
        create(self.office, "seats", first_wins=True)

    def invite(self, *options: str) -> str:
        return str(self.office.succeed("invite", *options).output.strip())

    def join(self, name: str, keyspaces: str = "seats", *options: str) -> guests.Guest:
        device = guests.Guest()
        self.own_clusters.append(device)
        self.addCleanup(device.end)
        device.join(self.invite("--keyspace", keyspaces, "--name", name, *options)).await_state("healthy")
        return device

    def put(self, client: cluster.Client, path: str, value: str) -> str:
        """Returns the URL path of the write's outcome."""
        answer = client.ask("PUT", f"/v1/kv/{path}", value)
        self.assertIn(answer.status, (201, 204), answer)
        return f"/v1/writes/{path}?wait=25&version=" + str(answer.headers["ETag"].strip('"'))

    def await_lists(self, count: int) -> Any:
        client = self.office.client(1)
        cluster.wait_for("the lists have arrived", lambda: len(people.ask(client, "GET", LOST)["devices"]) == count)
        return people.ask(client, "GET", LOST)

    def test_a_device_works_offline_and_sees_only_its_keyspaces(self) -> None:
        self.begin(3)
        for name in ("carts", "wages"):
            create(self.office, name)
        van, board = self.join("van", "seats,carts"), self.join("board", "seats", "--read-only")
        self.assertIn("Applications connect to http://", van.succeed("join").output)
        self.assertNotIn("catching up", van.succeed("nodes").output)
        self.expect(van.own().ask("GET", "/v1/changes/wages"), 404)
        self.assertNotIn(b"wages", van.own().ask("GET", "/v1/keyspaces").body)
        self.expect(board.own().ask("PUT", "/v1/kv/seats/1A", "no"), 403)
        self.expect(board.own().post("/v1/txn", {"keyspace": "seats", "then": [{"op": "get", "key": "1A"}]}), 200)
        self.expect(board.own().post("/v1/txn", {"keyspace": "seats", "then": [{"op": "delete", "key": "1A"}]}), 403)
        van.stop()
        self.assertIn("brusio join --dir", van.command("keyspaces").errors)
        anna = self.put(self.office.client(1), "seats/1A", "Anna")
        self.assertEqual(people.ask(self.office.client(1), "GET", anna)["outcome"], "final")
        self.assertGreater(await_entry(self.office.client(1), name="van", keyspace="seats", unsent=0)["behind"], 0)
        self.office.stop()
        self.assertCountEqual(van.succeed("join", "--json").json()["keyspaces"], ["seats", "carts"])
        writes = [self.put(van.own(), f"seats/{seat}", "Bruno") for seat in ("1A", "2A")]
        self.put(van.own(), "carts/bruno", "tea")
        cursor = people.ask(van.own(), "GET", "/v1/changes/seats")["cursor"]
        self.office.start()
        self.assertEqual([people.ask(van.own(), "GET", write)["outcome"] for write in writes], ["rejected", "final"])
        changes = people.ask(van.own(), "GET", f"/v1/changes/seats?cursor={cursor}")["changes"]
        self.assertIn(("rejected", "1A"), [(change["event"], change["key"]) for change in changes])
        self.expect(van.own().ask("DELETE", writes[0].replace("wait=25&", "")), 204)
        cluster.wait_for("the dismissal arrives", lambda: board.own().ask("GET", writes[0]).json().get("dismissed"))
        await_value(self.office.client(2), "carts/bruno", b"tea")
        for client in self.office.all_clients():
            entry = await_entry(client, name="van", keyspace="seats", access="write", unsent=0, behind=0)
            self.assertRegex(entry["release"], RELEASE)
        cluster.wait_for("the van knows that its writes are confirmed", lambda: people.ask(
            van.own(), "GET", "/v1/keyspaces/seats/stability")["operations"]["tentative"] == 0)
        warning = self.office.succeed("keyspaces", "delete", "seats", "--yes").errors
        self.assertIn("van", warning)
        self.assertNotIn("board", warning)
        create(self.office, "seats")
        cluster.wait_for("the copies are removed",
                         lambda: all(each.own().ask("GET", "/v1/changes/seats").status == 404 for each in (van, board)))
        van.join(self.invite("--keyspace", "seats"))
        cluster.wait_for("the download", lambda: van.own().ask("PUT", "/v1/kv/seats/1A", "new").status == 201)
        await_value(self.office.client(1), "seats/1A", b"new")

    def test_transactions_of_several_runs_exceed_one_upload_and_the_quota_of_a_key(self) -> None:
        self.begin(1)
        van = self.join("van")
        self.office.stop()
        for run in range(3):
            van.stop()
            van.join()
            puts = [{"op": "put", "key": key, "value": str(run)} for key in "abcdef"]
            for _ in range(20):
                people.ask(van.own(), "POST", "/v1/txn",
                           {"keyspace": "seats", "if": [{"key": "closed", "exists": False}], "then": puts})
        await_value(self.office.start().client(1), "seats/f?view=stable", b"2")
        await_entry(self.office.client(1), unsent=0, behind=0)

    def test_joining_waits_for_an_added_keyspace_or_reports_that_it_is_missing(self) -> None:
        self.begin(1)
        van = self.join("van")
        for name in ("carts", "prices"):
            create(self.office, name)
        self.assertIn("carts", van.succeed("join", self.invite("--keyspace", "carts"), "--json").json()["keyspaces"])
        link = self.invite("--keyspace", "prices")
        self.office.succeed("keyspaces", "delete", "prices", "--yes")
        self.assertIn("It still waits for keyspaces of the invitation", van.succeed("join", link).output)

    def test_a_revoked_device_keeps_its_unsent_writes(self) -> None:
        self.begin(1)
        van = self.join("van")
        self.office.stop()
        self.put(van.own(), "seats/1A", "unsent")
        van.stop()
        self.office.start().succeed("devices", "revoke", "van")
        self.put(self.office.client(1), "seats/2A", "secret")
        cluster.wait_for("the van knows", lambda: van.succeed("join", "--json").json()["lost"] ==
                         [{"name": "seats", "reason": "revoked"}])
        self.expect(van.own().ask("PUT", "/v1/kv/seats/3A", "late"), 403)
        changes = people.ask(van.own(), "GET", "/v1/changes/seats")["changes"]
        self.assertEqual([(change["value"], change["state"]) for change in changes], [("unsent", "tentative")])
        self.expect(self.office.client(1).ask("GET", "/v1/kv/seats/1A"), 404)
        self.assertRegex(self.office.succeed("devices").output, r"van +seats +revoked")

    def test_a_device_keeps_its_unsent_writes_to_a_deleted_keyspace(self) -> None:
        self.begin(1)
        van = self.join("van")
        self.office.stop()
        self.put(van.own(), "seats/1A", "unsent")
        van.stop()
        self.office.start().succeed("keyspaces", "delete", "seats", "--yes")
        cluster.wait_for("the van knows", lambda: van.succeed("join", "--json").json()["lost"] ==
                         [{"name": "seats", "reason": "deleted"}])
        self.assertIn(b"was deleted", van.own().ask("PUT", "/v1/kv/seats/2A", "late").body)
        await_value(van.own(), "seats/1A", b"unsent")
        create(self.office, "seats")
        van.join(self.invite("--keyspace", "seats"))
        self.expect(van.own().ask("PUT", "/v1/kv/seats/1A", "new"), 201)
        kept = van.succeed("join", "--json").json()["lost"][0]["name"]
        self.assertRegex(kept, r"^seats\.deleted-\d+$")
        changes = people.ask(van.own(), "GET", f"/v1/changes/{kept}")["changes"]
        self.assertEqual([(change["value"], change["state"]) for change in changes], [("unsent", "tentative")])
        self.expect(van.own().ask("DELETE", "/v1/keyspaces/seats/subscription"), 403)
        van.succeed("unsubscribe", kept)
        self.expect(van.own().ask("GET", f"/v1/changes/{kept}"), 404)
        van.stop()
        van.join()
        cluster.wait_for("the name is gone", lambda: kept.encode() not in van.own().ask("GET", "/v1/keyspaces").body)

    def test_unsent_writes_survive_a_restore(self) -> None:
        self.begin(1)
        van = self.join("van")
        backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", backup)
        self.put(self.office.client(1), "seats/1A", "lost")
        await_value(van.own(), "seats/1A?view=stable", b"lost")
        self.office.stop()
        writes = [self.put(van.own(), f"seats/{seat}", "unsent") for seat in ("1A", "2A")]
        self.office = self.new_cluster(1)
        self.office.succeed("restore", backup)
        van.join(self.invite("--keyspace", "seats"))
        await_value(self.office.client(1), "seats/2A", b"unsent")
        self.assertIn("van", self.office.succeed("keyspaces", "resume", "seats", "--discard-lost").errors)
        self.assertEqual([people.ask(van.own(), "GET", write)["outcome"] for write in writes], ["rejected", "final"])

    def test_a_device_answers_503_until_it_has_downloaded_a_restored_keyspace(self) -> None:
        relay = guests.Relay(ports.free(1)[0])
        self.addCleanup(relay.end)
        behind_relay = mock.patch.dict(os.environ, BRUSIOD_GUEST_LISTEN=f"127.0.0.1:{relay.target}",
                                       BRUSIOD_ADVERTISE_GUEST=f"127.0.0.1:{relay.server_address[1]}")
        with behind_relay:
            self.begin(1)
        self.put(self.office.client(1), "seats/1A", "x" * 30000)
        van = self.join("van")
        backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", backup)
        self.office.stop()
        unsent = self.put(van.own(), "seats/2A", "Anna")
        relay.bytes_max = 12000
        with behind_relay:
            self.office = self.new_cluster(1)
        self.office.succeed("restore", backup)
        cluster.wait_for("the van has started over", lambda: "running as" in van.log(1).partition("before-restore")[2])
        van.disconnect()
        self.assertIn(b"not finished downloading", van.own().ask("GET", "/readyz").body)
        for path in ("/v1/kv/seats/1A", "/v1/kv/seats", "/v1/changes/seats", "/v1/rejected/seats", unsent):
            self.expect(van.own().ask("GET", path), 503, path)
        self.expect(van.own().ask("PUT", "/v1/kv/seats/2A", "Bruno"), 503)
        relay.bytes_max = 1 << 30
        await_value(van.own(), "seats/2A", b"Anna")
        self.expect(van.own().ask("GET", "/readyz"), 200)

    def test_a_device_lists_the_decisions_that_a_restore_has_lost(self) -> None:
        self.begin(1)
        van = self.join("van")
        for seat in ("1A", "2A", "3A"):
            people.ask(van.own(), "GET", self.put(van.own(), f"seats/{seat}", "Anna"))
        backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", backup)
        van.stop()
        self.office.succeed("delete", "--keyspace", "seats", "2A", "--wait", "25s")
        self.office.stop()
        van.succeed("join")
        writes = [self.put(van.own(), f"seats/{seat}", "Bruno") for seat in ("2A", "3A", "%FF")]
        self.office.start()
        self.assertEqual([people.ask(van.own(), "GET", write)["outcome"] for write in writes],
                         ["rejected", "final", "final"])
        self.office.stop()
        self.office = self.new_cluster(1)
        self.office.succeed("restore", backup)
        van.join(self.invite("--keyspace", "seats"))
        pattern = os.path.join(van.directory, "node-1", "before-restore-*", "lost-seats.jsonl")
        with open(cluster.wait_for("the list exists", lambda: glob.glob(pattern))[0], encoding="utf-8") as lines:
            lost = [json.loads(line) for line in lines]
        self.assertCountEqual([(line["event"], line.get("key") or line["key_base64"], line["value"]) for line in lost],
                              [("delete", "2A", "Anna"), ("rejected", "2A", "Bruno"), ("put", "3A", "Bruno"),
                               ("put", "/w==", "Bruno")])
        self.await_lists(1)
        self.office.succeed("keyspaces", "resume", "seats", "--yes")
        self.assertEqual([people.ask(van.own(), "GET", write)["outcome"] for write in writes],
                         ["rejected", "final", "final"])
        self.assertEqual(people.ask(self.office.client(1), "GET", writes[0])["value"], "Bruno")
        self.expect(self.office.client(1).ask("GET", "/v1/kv/seats/2A"), 404)
        await_value(van.own(), "seats/3A?view=stable", b"Bruno")

    def restore(self, device: guests.Guest) -> None:
        self.office.stop()
        self.office = self.new_cluster(1)
        self.office.succeed("restore", self.backup)
        device.join(self.invite("--keyspace", "seats"))

    def lose_sales(self, *sales: tuple[str, str]) -> tuple[guests.Guest, list[str]]:
        """Restores a backup that predates a device's final sales, and waits for the device's list."""
        self.begin(1)
        van = self.join("van")
        self.backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", self.backup)
        writes = [self.put(van.own(), f"seats/{seat}", value) for seat, value in sales]
        self.assertEqual({people.ask(van.own(), "GET", write)["outcome"] for write in writes}, {"final"})
        self.restore(van)
        self.await_lists(1)
        return van, writes

    def test_a_device_that_knows_of_lost_sales_answers_503_until_a_long_list_has_restored_them(self) -> None:
        plans = [(f"plan{i}", str(i) * 1000000) for i in range(9)]
        van, writes = self.lose_sales(("1A", "Anna"), *plans)
        refusal = self.office.command("keyspaces", "resume", "seats")
        self.assertEqual(refusal.status, 1, refusal)
        self.assertIn("--discard-lost", refusal.errors)
        van.stop()
        van.succeed("join")
        for path in ("/readyz", "/v1/kv/seats/1A", "/v1/changes/seats", writes[0].replace("wait=25&", "")):
            self.assertIn(b"keyspaces resume", self.expect(van.own().ask("GET", path), 503, path).body)
        self.expect(van.own().ask("PUT", "/v1/kv/seats/1A", "Bruno"), 503)
        self.office.succeed("keyspaces", "resume", "seats", "--yes")
        for seat, value in [("1A", "Anna"), *plans]:
            await_value(van.own(), f"seats/{seat}?view=stable", value.encode())
        self.expect(van.own().ask("GET", "/readyz"), 200)

    def test_a_second_restore_before_the_resume_gets_the_list_again(self) -> None:
        van, writes = self.lose_sales(("1A", "Anna"))
        cluster.wait_for("the van knows that its list has arrived", lambda: "uploaded the list" in van.log(1))
        self.restore(van)
        self.assertEqual(self.await_lists(2)["puts"], 1)
        self.expect(van.own().ask("GET", "/v1/kv/seats/1A"), 503)
        self.office.succeed("keyspaces", "resume", "seats", "--yes")
        await_value(van.own(), "seats/1A?view=stable", b"Anna")
        self.assertEqual(people.ask(van.own(), "GET", writes[0])["outcome"], "final")
        markers = os.path.join(van.directory, "node-1", "before-restore-*", "recovered-*")
        cluster.wait_for("both stores are recovered, with their grants", lambda: len(glob.glob(markers)) == 4)

    def test_discarded_sales_are_rejected(self) -> None:
        van, writes = self.lose_sales(("1A", "Anna"), ("1A", "Bruno"))
        self.office.succeed("keyspaces", "resume", "seats", "--discard-lost")
        answers = [people.ask(van.own(), "GET", write) for write in writes]
        self.assertEqual([(answer["outcome"], answer["reason"], answer.get("value")) for answer in answers],
                         [("rejected", "discarded", None), ("rejected", "discarded", "Bruno")])
        cluster.wait_for("the seat is free", lambda: van.own().ask("GET", "/v1/kv/seats/1A").status == 404)

    def test_a_write_that_no_list_has_brought_back_does_not_stay_tentative(self) -> None:
        van, writes = self.lose_sales(("1A", "Anna"))
        self.expect(self.office.client(1).ask("POST", "/v1/keyspaces/seats/resume"), 200)
        cluster.wait_for("the van is ready", lambda: van.own().ask("GET", "/readyz").status == 200)
        self.assertEqual(people.ask(van.own(), "GET", self.put(van.own(), "seats/1A", "Bruno"))["outcome"], "final")
        lost = writes[0].replace("wait=25&", "")
        cluster.wait_for("the write is unknown", lambda: van.own().ask("GET", lost).status == 404)

    def test_resuming_follows_the_device_that_knew_more_and_precedes_competing_bookings(self) -> None:
        self.begin(1)
        early, late = self.join("early"), self.join("late")
        backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", backup)
        self.put(self.office.client(1), "seats/1A", "Anna")
        await_value(early.own(), "seats/1A?view=stable", b"Anna")
        early.stop()
        self.expect(self.office.client(1).ask("PUT", "/v1/kv/seats/plan", "é".encode() * 40000), 201)
        people.ask(self.office.client(1), "POST", "/v1/txn", {"keyspace": "seats", "then": [
            {"op": "delete", "key": "1A"}, {"op": "put", "key": "2A", "value": "Anna"}]})
        await_value(late.own(), "seats/2A?view=stable", b"Anna")
        await_value(late.own(), "seats/plan?view=stable", "é".encode() * 40000)
        self.office.stop()
        payment = self.put(late.own(), "seats/2A", "Anna, paid")
        self.office = self.new_cluster(1)
        self.office.succeed("restore", backup)
        client, resume = self.office.client(1), ("keyspaces", "resume", "seats")
        competitor = self.put(client, "seats/2A", "Bruno")
        early.join(self.invite("--keyspace", "seats"))
        digest = self.await_lists(1)["digest"]
        self.assertIn("lost decisions has arrived from late", self.office.succeed(*resume, "--dry-run").errors)
        late.join(self.invite("--keyspace", "seats"))
        self.await_lists(2)
        self.expect(client.ask("POST", f"{LOST}?digest={digest}"), 409)
        self.assertRegex(self.office.succeed(*resume, "--yes").output,
                         r"1A +overruled +early +Anna\n2A +put +late +Anna\nplan +put +late +é{64}\.\.\.")
        self.assertEqual([people.ask(client, "GET", write)["outcome"] for write in (competitor, payment)],
                         ["rejected", "final"])
        self.expect(client.ask("GET", "/v1/kv/seats/1A"), 404)
        await_value(early.own(), "seats/plan?view=stable", "é".encode() * 40000)

    def damage(self, pattern: bytes) -> None:
        """Changes every copy of these bytes in the only member's store."""
        self.office.succeed("compact")
        self.office.stop()
        store = pathlib.Path(self.office.directory, "node-1", "data", "data.mdb")
        store.write_bytes(store.read_bytes().replace(pattern, pattern.swapcase()))
        self.assertEqual(self.office.start().command("verify").status, 1)

    def test_resuming_a_damaged_keyspace_offers_the_newest_copies_of_devices(self) -> None:
        def sell(seat: str, value: str) -> None:
            people.ask(self.office.client(1), "POST", "/v1/txn", {"keyspace": "seats", "then": [
                {"op": "put", "key": seat, "value": value}, {"op": "put", "key": "last", "value": seat}]})
            await_value(self.office.client(1), f"seats/{seat}?view=stable", value.encode())

        self.begin(1)
        early, late = self.join("early"), self.join("late")
        for seat in ("1A", "2A", "3A"):
            sell(seat, "Anna")
        await_value(early.own(), "seats/3A?view=stable", b"Anna")
        early.stop()
        self.office.succeed("delete", "--keyspace", "seats", "3A", "--wait", "25s")
        sell("1A", "holder Bruno")
        await_value(late.own(), "seats/1A?view=stable", b"holder Bruno")
        version = late.own().ask("GET", "/v1/kv/seats/1A").headers["ETag"]
        late.stop()
        self.damage(b"holder")
        resume = ("keyspaces", "resume", "seats")
        early.succeed("join")
        self.await_lists(1)
        preview = self.office.succeed(*resume, "--dry-run")
        self.assertIn("the copies of early may be outdated", preview.errors)
        self.assertIn("has arrived from late", preview.errors)
        late.succeed("join")
        self.await_lists(2)
        self.assertIn("--discard-lost", self.office.command(*resume).errors)
        ran = self.office.succeed(*resume, "--yes")
        self.assertRegex(ran.output, r"1A +put +late +holder Bruno\n1A +overruled +early +Anna\nlost values: 1,")
        self.assertNotIn("copies of late", ran.errors)
        for client in (self.office.client(1), early.own(), late.own()):
            await_value(client, "seats/1A?view=stable", b"holder Bruno")
            self.assertEqual(client.ask("GET", "/v1/kv/seats/1A").headers["ETag"], version)
            self.expect(client.ask("GET", "/v1/kv/seats/3A"), 404)
        edit = self.put(late.own(), "seats/1A", "Bruno, paid")
        self.assertEqual(people.ask(late.own(), "GET", edit)["outcome"], "final")
        self.office.succeed("verify")

    def test_a_device_offers_values_and_rejections_if_the_lost_keys_have_no_names(self) -> None:
        self.begin(1)
        van = self.join("van")
        self.office.stop()
        rejected = self.put(van.own(), "seats/1A", "holder Bruno")
        van.stop()
        client = self.office.start().client(1)
        seats = [f"{number:0450}" for number in range(40)]  # more than the member's list of names holds
        for seat in ["1A", *seats]:
            self.put(client, f"seats/{seat}", "Anna" if seat == "1A" else "holder Anna")
        van.succeed("join")
        await_value(van.own(), f"seats/{seats[-1]}?view=stable", b"holder Anna")
        self.assertEqual(people.ask(van.own(), "GET", rejected)["outcome"], "rejected")
        self.damage(b"holder")
        self.assertIn("may have lost keys", self.office.command("verify").output)
        van.stop()
        van.succeed("join")
        self.assertEqual(self.await_lists(1)["puts"], len(seats))
        self.office.succeed("keyspaces", "resume", "seats", "--yes")
        for seat in seats:
            await_value(self.office.client(1), f"seats/{seat}?view=stable", b"holder Anna")
        self.assertEqual(people.ask(self.office.client(1), "GET", rejected)["value"], "holder Bruno")

    def test_a_rebuilt_node_has_the_same_guest_port_and_an_older_one_keeps_its_own(self) -> None:
        nodes = daemons.Daemons(1).start()
        self.addCleanup(nodes.end)
        self.assertEqual(guests.port_of(guests.invite(nodes, "films")), nodes.http_port(1) + 200)
        nodes.stop_node(1)
        earlier, = ports.free(1)
        with open(nodes.path("node-1/guest.port"), "w", encoding="ascii") as saved:
            saved.write(f"{earlier}\n")
        nodes.restart(1)
        self.assertEqual(guests.port_of(guests.invite(nodes, "films")), earlier)

    def test_an_invitation_is_for_one_device_and_a_suitable_keyspace(self) -> None:
        self.begin(1)
        client = self.office.client(1)
        link = self.invite("--keyspace", "seats")
        secret = urllib.parse.parse_qs(urllib.parse.urlsplit(link).fragment)["invite"][0]
        self.assertIn(b"single device", client.post("/v1/invitation/accept", {"secret": secret}).body)
        self.assertEqual(people.ask(client, "GET", "/v1/invitations")["invitations"][0]["keyspaces"], ["seats"])
        for names in (["default"], ["missing"], ["annotations"], ["_control"], [7], "seats", ["seats"] * 17):
            self.expect(client.post("/v1/invitations", {"keyspaces": names}), 400, str(names))
        self.expect(client.post("/v1/invitations", {"keyspaces": ["seats"], "role": "moderate"}), 400)
        self.join("van")
        second = guests.Guest()
        self.addCleanup(second.end)
        self.assertIn("It adds no channel", self.office.succeed("invite", "--person", "van").errors)
        self.assertIn("single device", second.command("join", self.invite("--person", "van")).errors)

    def test_an_absent_roaming_peer_is_listed_even_after_a_restore(self) -> None:
        nodes = daemons.MemberAndPeers(2)
        self.addCleanup(nodes.end)
        nodes.restart(1)
        create(nodes, "seats", first_wins=True)
        nodes.restart(2)
        cluster.wait_for("the release is known", lambda: "release" in await_entry(nodes.client(1), unsent=0, behind=0))
        peer = await_entry(nodes.client(1), access="roaming", keyspace="seats")["id"]
        nodes.stop_node(2)
        brusio = (cluster.BRUSIO, "--endpoint", f"127.0.0.1:{nodes.http_port(1)}", "--token-file", nodes.path("token"))
        self.assertIn("has the cluster key", cluster.run_program(*brusio, "devices", "revoke", peer).errors)
        nodes.stop_node(1)
        nodes.restart(1)
        self.assertEqual(cluster.run_program(*brusio, "backup", nodes.path("backup")).status, 0)
        restored = self.new_cluster(1)
        restored.succeed("restore", nodes.path("backup"))
        self.assertIn(peer, restored.succeed("keyspaces", "resume", "seats", "--yes", "--discard-lost").errors)


if __name__ == "__main__":
    unittest.main()
