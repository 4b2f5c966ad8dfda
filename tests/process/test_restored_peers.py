"""A restored cluster keeps the identity and history of its optimistic keyspaces, and roaming peers join it."""

import json
import time
import unittest
from typing import Any

import cluster
import fleet
import people
from people import ask

OFFICE, TILL, SPARE = 1, 2, 3
STAY_SECONDS = 6  # a peer moves at its third ping, after 4 seconds


class RestoredPeers(cluster.ClusterTest):
    def setUp(self) -> None:
        self.nodes = fleet.Fleet()
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.backup = self.nodes.path("backup")
        self.nodes.start_node(OFFICE, "--init")
        self.create("shop")

    def command(self, node: int, *words: str) -> cluster.Command:
        result: cluster.Command = cluster.run_program(
            cluster.BRUSIO, *words, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(node)}",
            "--token-file", self.nodes.path("token"))
        return result

    def succeed(self, node: int, *words: str) -> cluster.Command:
        result = self.command(node, *words)
        self.assertEqual(result.status, 0, result)
        return result

    def create(self, name: str, **more: Any) -> None:
        fields = {"name": name, "mode": "optimistic", "anti_entropy_ms": 300, "stability_ms": 100, **more}
        ask(self.nodes.client(OFFICE), "POST", "/v1/keyspaces", fields, 201)

    def put(self, node: int, key: str, value: str, keyspace: str = "shop") -> None:
        cluster.wait_for(f"node {node} stores {key}", lambda: self.nodes.client(node).kv(
            "PUT", key, value.encode(), keyspace).status < 300)

    def values(self, node: int, key: str, keyspace: str = "shop") -> list[str]:
        answer = self.nodes.client(node).ask("GET", f"/v1/kv/{keyspace}/{key}?format=json")
        versions = [answer.json(), *answer.json()["conflicts"]] if answer.status == 200 else []
        return sorted(version["value"] for version in versions)

    def await_values(self, node: int, key: str, *values: str, keyspace: str = "shop") -> None:
        cluster.wait_for(f"node {node} has {key} = {values}", lambda: self.values(node, key, keyspace) == list(values))

    def report(self, node: int, keyspace: str = "shop") -> Any:
        return ask(self.nodes.client(node), "GET", f"/v1/keyspaces/{keyspace}/stability")

    def await_log(self, text: str) -> None:
        cluster.wait_for(f"the till logs '{text}'", lambda: text in self.nodes.log(TILL))

    def replace_office(self, *options: str) -> cluster.Command:
        self.nodes.destroy(OFFICE)
        self.nodes.start_node(OFFICE, "--init")
        return self.succeed(OFFICE, "restore", self.backup, *options)

    def test_a_peer_brings_back_what_the_backup_lacks(self) -> None:
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.put(OFFICE, "offer", "ended")
        kept = people.write(self.nodes.client(OFFICE), "films", "kept")
        self.await_values(TILL, "offer", "ended")
        self.succeed(OFFICE, "backup", self.backup)
        self.create("newer")
        self.put(TILL, "stock", "7", "newer")
        self.put(TILL, "sale", "1")
        self.nodes.client(TILL).kv("DELETE", "offer", keyspace="shop")
        people.write(self.nodes.client(TILL), "music", "from the till")
        self.succeed(TILL, "bundle", "export", "--keyspace", "shop", self.nodes.path("bundle"))
        for restarts in False, True:
            if restarts:
                self.nodes.stop_node(TILL)
            self.assertEqual(self.replace_office().errors, "")
            if restarts:
                self.succeed(OFFICE, "bundle", "import", "--keyspace", "shop", self.nodes.path("bundle"))
                self.assertEqual(self.values(OFFICE, "sale"), ["1"])
                self.nodes.start_node(TILL, "--peer")
            self.await_values(OFFICE, "stock", "7", keyspace="newer")
            self.await_values(OFFICE, "sale", "1")
            self.await_values(OFFICE, "offer")
            people.await_texts(self.nodes.client(OFFICE), "music", "from the till")
            self.put(TILL, "later", str(restarts))
            cluster.wait_for("the new primary confirms", lambda: self.report(TILL)["operations"]["tentative"] == 0)
        ask(self.nodes.client(OFFICE), "PATCH", f"/v1/annotations/{kept['id']}", {"text": "still mine"})

    def test_a_rehearsal_has_the_conflicts_but_not_the_peers(self) -> None:
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.put(TILL, "sale", "1")
        self.nodes.stop_node(TILL)
        self.put(OFFICE, "price", "10")
        self.nodes.stop_node(OFFICE)
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.put(TILL, "price", "12")
        self.nodes.start_node(OFFICE)
        self.await_values(OFFICE, "price", "10", "12")
        self.succeed(OFFICE, "backup", self.backup, "--keyspace", "shop")
        self.succeed(OFFICE, "restore", self.backup, "--keyspace", "copy")
        self.assertEqual(self.values(OFFICE, "price", "copy"), ["10", "12"])
        replaced = self.succeed(OFFICE, "restore", self.backup, "--keyspace", "copy", "--replace")
        self.assertIn("losing versions", replaced.errors)
        self.succeed(OFFICE, "backup", self.backup)
        self.put(TILL, "sale", "2")
        self.replace_office("--rehearsal")
        self.await_log("another cluster answers")
        self.assertEqual((self.values(OFFICE, "price"), self.values(OFFICE, "sale")), (["10", "12"], ["1"]))
        self.succeed(OFFICE, "bundle", "export", "--keyspace", "shop", self.nodes.path("bundle"))
        refused = self.command(TILL, "bundle", "import", "--keyspace", "shop", self.nodes.path("bundle"))
        self.assertIn("another", refused.errors)
        self.replace_office()
        self.await_values(OFFICE, "sale", "2")
        self.assertEqual(self.values(OFFICE, "price"), ["10", "12"])

    def test_a_peer_stays_while_its_own_cluster_runs(self) -> None:
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.nodes.stop_node(TILL)
        self.succeed(OFFICE, "backup", self.backup)
        self.nodes.start_node(SPARE, "--init")
        self.succeed(SPARE, "restore", self.backup)
        self.put(SPARE, "test", "1")
        self.nodes.start_node(TILL, "--peer", join=SPARE)
        self.put(TILL, "sale", "1")
        self.await_values(OFFICE, "sale", "1")
        time.sleep(STAY_SECONDS)
        self.assertEqual((self.values(TILL, "test"), self.values(SPARE, "sale")), ([], []))
        self.nodes.stop_node(OFFICE)
        self.await_values(SPARE, "sale", "1")

    def test_a_peer_keeps_a_keyspace_that_the_restored_cluster_cannot_take(self) -> None:
        self.succeed(OFFICE, "backup", self.backup)
        self.create("newer")
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.put(TILL, "stock", "7", "newer")
        self.nodes.stop_node(TILL)
        self.replace_office()
        self.create("other")
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.await_log("keyspace 'newer' is newer than the backup")
        self.succeed(TILL, "export", "--keyspace", "newer", self.nodes.path("keys.jsonl"))
        self.assertEqual(self.values(OFFICE, "stock", "other"), [])
        self.succeed(OFFICE, "import", "--keyspace", "other", self.nodes.path("keys.jsonl"))
        self.assertEqual(self.values(OFFICE, "stock", "other"), ["7"])

    def test_a_collected_deletion_holds_against_a_stale_peer(self) -> None:
        self.create("brief", retention_ms=200, audit_ms=200)
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.put(TILL, "gone", "x", "brief")
        self.await_values(OFFICE, "gone", "x", keyspace="brief")
        self.nodes.stop_node(TILL)
        self.nodes.client(OFFICE).kv("DELETE", "gone", keyspace="brief")
        self.nodes.start_node(SPARE, "--peer", join=OFFICE)
        cluster.wait_for("the retention has passed", lambda: self.report(OFFICE, "brief")["operations"]["horizon"] == 2)
        self.nodes.stop_node(SPARE)
        self.nodes.stop_node(OFFICE)
        self.nodes.start_node(OFFICE)
        cluster.wait_for("the tombstone is gone", lambda: self.report(OFFICE, "brief")["versions"]["certificates"] == 0)
        self.succeed(OFFICE, "backup", self.backup)
        self.replace_office()
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.await_values(TILL, "gone", keyspace="brief")
        self.assertEqual(self.values(OFFICE, "gone", "brief"), [])

    def book(self, node: int, seat: str, name: str) -> str:
        answer = self.nodes.client(node).kv("PUT", seat, name.encode(), "seats")
        self.expect(answer, 201)
        return seat + "?version=" + str(answer.headers["ETag"]).strip('"')

    def outcome(self, node: int, write: str) -> Any:
        return self.nodes.client(node).ask("GET", f"/v1/writes/seats/{write}").json().get("outcome")

    def await_outcome(self, node: int, write: str, outcome: str) -> None:
        cluster.wait_for(f"{write} is {outcome} on node {node}", lambda: self.outcome(node, write) == outcome)

    def test_outcomes_survive_a_restore(self) -> None:
        self.create("seats", first_wins=True)
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.nodes.stop_node(TILL)
        anna = self.book(OFFICE, "1", "Anna")
        self.await_outcome(OFFICE, anna, "final")
        self.nodes.stop_node(OFFICE)
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        bruno = self.book(TILL, "1", "Bruno")
        self.nodes.start_node(OFFICE)
        self.await_outcome(OFFICE, bruno, "rejected")
        self.succeed(OFFICE, "backup", self.backup)
        self.assertIn("first-wins", self.command(OFFICE, "restore", self.backup, "--replace").errors)
        carla = self.book(TILL, "2", "Carla")
        self.await_outcome(TILL, carla, "final")
        self.nodes.stop_node(TILL)
        for options in ["--rehearsal"], []:
            self.assertIn("keyspaces resume seats", self.replace_office(*options).errors)
            self.assertEqual((self.outcome(OFFICE, anna), self.outcome(OFFICE, bruno)), ("final", "rejected"))
            self.assertIn("Bruno", json.dumps(ask(self.nodes.client(OFFICE), "GET", "/v1/rejected/seats")))
        dario = self.book(OFFICE, "2", "Dario")
        self.nodes.start_node(TILL, "--peer", join=OFFICE)
        self.await_outcome(OFFICE, carla, "final")
        self.assertEqual(self.outcome(OFFICE, dario), "tentative")
        self.succeed(OFFICE, "keyspaces", "resume", "seats", "--yes")
        self.await_outcome(TILL, dario, "rejected")
        self.assertEqual(self.values(TILL, "2", "seats"), ["Carla"])

    def test_an_interrupted_restore_continues(self) -> None:
        self.put(OFFICE, "price", "10")
        saved = ask(self.nodes.client(OFFICE), "GET", "/v1/lineage")
        self.succeed(OFFICE, "backup", self.backup)
        self.nodes.start_node(SPARE, "--init")
        spare = self.nodes.client(SPARE)
        begin = {"begin": {name: saved[name] for name in ("root", "restored_ms", "next_keyspace_id")}}
        for invalid in {}, {"finish": True}, {"begin": {"root": "1"}}:
            self.expect(spare.ask("POST", "/v1/lineage", json.dumps(invalid).encode()), 400)
        ask(self.nodes.client(OFFICE), "POST", "/v1/lineage", begin, 409)
        ask(spare, "POST", "/v1/lineage", begin)
        ask(spare, "POST", "/v1/lineage", {"keyspace": {"definition": "AAAA"}}, 400)
        ask(spare, "POST", "/v1/lineage", {"keyspace": saved["keyspaces"][0]})
        self.assertIn("--replace", ask(spare, "GET", "/v1/nodes")["warning"])
        self.succeed(SPARE, "restore", self.backup, "--replace")
        self.assertNotIn("warning", ask(spare, "GET", "/v1/nodes"))
        self.assertEqual(self.report(SPARE)["versions"], self.report(OFFICE)["versions"])


if __name__ == "__main__":
    unittest.main()
