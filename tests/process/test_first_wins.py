"""First-wins keyspaces, conditional writes among conflicts, and the changes of optimistic keyspaces."""

import http.client
import json
import os
import shutil
import unittest

import cluster
import daemons

FAST = {"mode": "optimistic", "rumor_ms": 50, "anti_entropy_ms": 300, "stability_ms": 50}
OFFICE, VAN = 1, 2


class Case(cluster.ClusterTest):
    NODES = 0

    def begin(self, nodes):
        self.nodes = nodes
        self.own_clusters = [nodes]
        self.addCleanup(nodes.end)

    def ask(self, node, method, path, body=None, **headers):
        return self.nodes.client(node).ask(method, path, body, **headers)

    def create(self, **options):
        self.expect(self.nodes.client(1).post("/v1/keyspaces", {"name": "s", **FAST, **options}), 201)

    def open_shop(self, **options):
        self.begin(daemons.MemberAndPeers(2))
        self.nodes.restart(OFFICE)
        self.create(**options)
        self.nodes.restart(VAN)
        self.settle()

    def isolate(self, node):
        """Leaves this node running, and makes sure that the two never run at the same time."""
        if OFFICE + VAN - node in self.nodes.running():
            self.nodes.stop_node(OFFICE + VAN - node)
        if node not in self.nodes.running():
            self.nodes.restart(node)

    def report(self, node):
        return self.ask(node, "GET", "/v1/keyspaces/s/stability").json()

    def has_replica(self, node: int) -> bool:
        try:
            return "operations" in self.report(node)
        except OSError:
            self.nodes.disconnect()
            return False

    def settle(self):
        def is_settled():
            reports = [self.report(node) for node in self.nodes.running()]
            return (all(report.get("operations", {}).get("tentative") == 0 for report in reports) and
                    len({report["operations"]["known"] for report in reports}) == 1)
        cluster.wait_for("all writes are stable everywhere", is_settled)

    def write(self, node, key, value, **headers):
        answer = self.ask(node, "DELETE" if value is None else "PUT", f"/v1/kv/s/{key}", value, **headers)
        self.assertIn(answer.status, (201, 204), answer)
        return key.split("?")[0], answer.headers.get("ETag", "").strip('"')

    def outcome(self, node, write, wait=25):
        return self.expect(self.ask(node, "GET", f"/v1/writes/s/{write[0]}?version={write[1]}&wait={wait}"), 200).json()

    def value(self, node, key, view="stable"):
        answer = self.ask(node, "GET", f"/v1/kv/s/{key}?view={view}")
        return None if answer.status == 404 else answer.body.decode()

    def changes(self, node, cursor="", query=""):
        return self.expect(self.ask(node, "GET", f"/v1/changes/s?cursor={cursor}&{query}"), 200).json()

    def brusio(self, node, *words):
        return cluster.run_program(cluster.BRUSIO, "--endpoint", f"http://127.0.0.1:{self.nodes.http_port(node)}",
                                   "--token-file", self.nodes.path("token"), *words)


class FirstWins(Case):
    def test_late_writes_are_rejected_and_stay_so(self):
        self.open_shop(first_wins=True, retention_ms=100, audit_ms=500)
        self.write(OFFICE, "cancelled", "Carla")
        self.settle()
        self.isolate(OFFICE)
        anna = self.write(OFFICE, "seat", "Anna")
        self.assertEqual(self.outcome(OFFICE, self.write(OFFICE, "cancelled", None))["outcome"], "final")
        self.settle()
        self.isolate(VAN)
        writes = [self.write(VAN, key, value) for key, value in (
            ("seat", "Bruno"), ("seat", None), ("seat", "Dora"), ("cancelled", "edit"), ("free", "1"), ("free", "2"))]
        self.assertEqual((self.value(VAN, "seat", "latest"), self.value(VAN, "seat")), ("Dora", None))
        self.assertEqual(self.brusio(VAN, "outcome", "--keyspace", "s", *writes[0]).status, 6)
        cursor = self.changes(VAN)["cursor"]
        self.nodes.restart(OFFICE)
        reasons = ["conflict", "dependent", "dependent", "conflict", None, None]
        self.assertEqual([self.outcome(VAN, write).get("reason") for write in writes], reasons)
        self.settle()
        events = [change["event"] for change in self.changes(OFFICE, cursor, "prefix=seat")["changes"]]
        self.assertEqual(sorted(events), ["final", "put", "rejected", "rejected", "rejected"])
        rejected = self.brusio(VAN, "outcome", "--keyspace", "s", *writes[0])
        self.assertEqual((rejected.status, rejected.output.splitlines()[-1]), (4, "Bruno"))
        self.assertEqual(self.brusio(VAN, "dismiss", "--keyspace", "s", *writes[0]).status, 0)
        self.settle()
        for node in (OFFICE, VAN):
            self.assertEqual([self.value(node, key) for key in ("seat", "cancelled", "free")], ["Anna", None, "2"])
            self.assertEqual(sorted(entry["key"] for entry in self.nodes.client(node).pages("s")), ["free", "seat"])
            self.assertEqual(len(self.brusio(node, "conflicts", "--keyspace", "s", "--json").json()["conflicts"]), 3)
        first = self.ask(OFFICE, "GET", "/v1/rejected/s?limit=2").json()
        rest = self.ask(OFFICE, "GET", "/v1/rejected/s?cursor=" + first["cursor"]).json()
        self.assertCountEqual([(each["key"], each["version"]) for each in first["writes"] + rest["writes"]],
                              writes[1:4])
        cluster.wait_for("the tombstones are collected", lambda: self.report(OFFICE)["versions"]["certificates"] == 0)
        self.assertEqual([self.outcome(OFFICE, write).get("reason") for write in writes], reasons)
        self.assertTrue(self.outcome(OFFICE, writes[0])["dismissed"])
        deleted = self.brusio(VAN, "delete", "--keyspace", "s", "seat", "--if-match", anna[1], "--wait", "1m")
        self.assertEqual(deleted.status, 0)

    def test_the_example_confirms_no_seat_twice(self):
        example = os.path.join(os.path.dirname(__file__), "../../examples/seat-booking.py")
        ran = cluster.run_program(example, "--build", os.path.dirname(cluster.BRUSIO))
        self.assertIn("Sold: 1A Anna, 2A Dario, 3A Giulia, 3B Giulia, 4A Irene, 5A Elena, 5B Bruno.", ran.output, ran)
        self.assertIn("6A Thief", ran.output)
        self.assertEqual(ran.output.count("went to someone else"), 3)

    def test_limits_scopes_and_a_pause(self):
        self.open_shop(first_wins=True, paused=True)
        writes = [self.write(OFFICE, "hot", str(number)) for number in range(256)]
        large = self.write(VAN, "k" * 460, "v" * 2**20)
        for key, value, status in (("hot", "", 413), ("k", "v" * (2**20 + 1), 413), ("k" * 461, "", 400),
                                   ("%FF%FFo", "", 400), ("k?wait=1", "", 400)):
            self.expect(self.ask(OFFICE, "PUT", f"/v1/kv/s/{key}", value), status)
        for path, status in (("s/hot", 400), ("s/hot?version=1-1", 404), ("s/hot?version=1-1&wait=61", 400),
                             ("default/hot?version=1-1", 400)):
            self.expect(self.ask(OFFICE, "GET", "/v1/writes/" + path), status)
        self.assertEqual(self.brusio(OFFICE, "put", "k", "v", "--wait", "1").status, 1)
        self.expect(self.nodes.client(OFFICE).get("k"), 404)
        self.assertEqual(self.outcome(OFFICE, writes[0], wait=1)["outcome"], "tentative")
        self.assertEqual([self.brusio(OFFICE, "keyspaces", "resume", "s", "--yes").status for _ in range(2)], [0, 1])
        self.assertEqual({self.outcome(OFFICE, write)["outcome"] for write in [*writes, large]}, {"final"})
        current = self.changes(OFFICE, query="prefix=hot&outcomes=false")["changes"]
        self.assertEqual([(change["event"], change["value"]) for change in current], [("put", "255")])
        token = self.brusio(OFFICE, "--json", "tokens", "create", "t", "--role", "write",
                            "--keyspace", "s", "--prefix", "k")
        scoped = cluster.Client(self.nodes.http_port(OFFICE), token.json()["token"])
        self.addCleanup(scoped.close)
        for method in ("GET", "DELETE"):
            self.expect(scoped.ask(method, f"/v1/writes/s/hot?version={writes[0][1]}"), 403)
        self.expect(scoped.ask("GET", "/v1/rejected/s?prefix=h"), 403)
        self.assertEqual({change["key"] for change in scoped.ask("GET", "/v1/changes/s").json()["changes"]}, {large[0]})

    def test_decisions_follow_failovers_and_changes_of_members(self):
        # Without gossip, only the decision log can tell a new primary what is final.
        self.begin(daemons.Daemons(3, lease_ms=1000))
        self.nodes.restart(1)
        self.create(first_wins=True, rumor_ms=3600000, anti_entropy_ms=3600000)
        for node in (2, 3):
            self.nodes.restart(node)
        self.nodes.settle()

        def primary():
            return cluster.wait_for("there is a primary", lambda: next(
                (node for node in self.nodes.running() if self.report(node).get("primary") == node), None))

        def book(key):
            node = primary()
            write = self.write(node, key, "Anna")
            self.assertEqual(self.outcome(node, write)["outcome"], "final")
            return node

        book("first")
        cluster.wait_for("each node has the booking", lambda: all(self.value(node, "first") for node in (1, 2, 3)))
        late = {node: self.write(node, "seat", "Bruno") for node in {1, 2, 3} - {primary()}}
        old = book("seat")
        self.nodes.kill(old)
        new = primary()
        self.assertEqual(self.outcome(new, late[new])["outcome"], "rejected")
        self.nodes.restart(old)
        self.nodes.settle()
        for node in late:
            self.assertEqual(self.brusio(old, "nodes", "remove", str(node), "--yes").status, 0)
            self.nodes.processes[node].wait(cluster.DEADLINE_SECONDS)
        self.assertEqual(self.value(book("last"), "seat"), "Anna")

    def test_a_voter_on_a_snapshot_does_not_sell_a_seat_twice(self) -> None:
        self.begin(daemons.Daemons(3, lease_ms=1000))
        self.nodes.start()
        self.create(first_wins=True)
        home, snapshot = self.nodes.path("node-2"), self.nodes.path("snapshot")
        self.nodes.stop_node(2)
        shutil.copytree(home, snapshot)
        self.nodes.restart(2)
        cluster.wait_for("node 2 is ready", lambda: self.ask(2, "GET", "/readyz").status == 200)
        self.assertEqual(self.outcome(3, self.write(3, "other", "Carla"))["outcome"], "final")
        self.nodes.stop_node(3)
        self.assertEqual(self.outcome(1, self.write(1, "seat", "Anna"))["outcome"], "final")
        self.nodes.kill_silently(1, 2)
        for process in self.nodes.processes.values():
            process.wait()
        shutil.rmtree(home)
        os.rename(snapshot, home)
        before = self.nodes.log(2)
        self.nodes.spawn(2)
        self.nodes.spawn(3)
        cluster.wait_for("both nodes answer", lambda: self.has_replica(2) and self.has_replica(3))
        second = self.write(3, "seat", "Bruno")

        # Node 2 may have to abstain from the cluster map too.
        def has_settled() -> bool:
            return bool(self.report(2)["stalled"] or self.report(3)["stalled"] or self.value(3, "seat") or
                        "waiting to compare its data" in self.nodes.log(2).partition(before)[2])
        cluster.wait_for("a stall or a decision", has_settled)
        self.nodes.restart(1)
        self.assertEqual((self.outcome(3, second)["outcome"], self.value(3, "seat")), ("rejected", "Anna"))

    def test_nothing_is_decided_after_a_lost_quorum_until_an_operator_resumes(self):
        self.begin(daemons.Daemons(3, lease_ms=1000))
        self.nodes.start()
        self.create(first_wins=True)
        self.assertEqual(self.outcome(1, self.write(1, "seat", "Anna"))["outcome"], "final")
        self.nodes.kill_silently(1, 2, 3)
        for process in self.nodes.processes.values():
            process.wait()
        recovered = cluster.run_program(cluster.BRUSIO, "recover-voters", "--destroyed", "2,3", "--yes",
                                        self.nodes.path("node-1"))
        self.assertEqual(recovered.status, 0, recovered)
        self.nodes.restart(1)
        write = self.write(1, "other", "Bruno")
        cluster.wait_for("the primary reports the stall", lambda: self.report(1)["stalled"])
        self.assertEqual(self.outcome(1, write, wait=0)["outcome"], "tentative")
        self.assertEqual(self.brusio(1, "keyspaces", "resume", "s", "--yes").status, 0)
        self.assertEqual((self.outcome(1, write)["outcome"], self.value(1, "seat")), ("final", "Anna"))


class Conflicts(Case):
    def test_a_conditional_write_replaces_only_what_its_writer_has_seen(self):
        self.open_shop()
        self.isolate(VAN)
        self.write(VAN, "k", "van")
        self.isolate(OFFICE)
        _, version = [self.write(OFFICE, "k", "office") for _ in range(2)][-1]
        tag = self.ask(OFFICE, "GET", "/v1/kv/s/k?format=json").etag
        self.nodes.restart(VAN)
        self.settle()
        for stale in (tag, f'"1-1", {tag}'):
            self.expect(self.ask(OFFICE, "PUT", "/v1/kv/s/k", "merged", If_Match=stale), 412)
        self.write(OFFICE, "k", "edited", If_Match=f'"{version}"')
        shown = self.brusio(OFFICE, "get", "--keyspace", "s", "k", "--json").json()
        self.assertEqual([shown["value"], shown["conflicts"][0]["value"]], ["edited", "van"])
        self.assertRegex(self.brusio(OFFICE, "conflicts", "--keyspace", "s").output, r"^conflict k .*: 2 versions\n$")
        self.settle()
        self.write(VAN, "k", "merged", If_Match=f'"{shown["etag"]}"')
        self.assertEqual(self.changes(VAN, query="conflicts=true")["changes"], [])

    def watch(self, node, event_id=""):
        connection = http.client.HTTPConnection("127.0.0.1", self.nodes.http_port(node),
                                                timeout=cluster.DEADLINE_SECONDS)
        self.addCleanup(connection.close)
        connection.request("GET", f"/v1/watch/s?prefix=w&from={event_id}",
                           headers={"Authorization": "Bearer " + self.nodes.token})
        lines = connection.getresponse()
        return ((line[7:].strip().decode(), json.loads(lines.readline()[6:]))
                for line in lines if line.startswith(b"event: "))

    def test_changes_and_watches_continue_on_another_node(self):
        self.open_shop()
        for number in range(25):
            self.write(OFFICE, str(number), "v")
        self.settle()
        pages = [self.changes(OFFICE, query="limit=10")]
        while pages[-1]["more"]:
            pages.append(self.ask(VAN, "POST", "/v1/changes/s?limit=10", pages[-1]["cursor"]).json())
        self.assertEqual([(page["reset"], len(page["changes"])) for page in pages],
                         [(True, 10), (False, 10), (False, 5)])
        self.write(OFFICE, "7", None)
        page = self.changes(VAN, pages[-1]["cursor"], "wait=25")
        self.assertEqual(page["changes"], [{"event": "delete", "key": "7"}])
        self.expect(self.ask(VAN, "GET", "/v1/changes/s?cursor=x"), 400)
        self.isolate(VAN)
        events = self.watch(VAN)
        self.write(VAN, "w", "v")
        self.assertEqual(next(events)[1]["state"], "tentative")
        self.nodes.restart(OFFICE)
        self.assertEqual(next(events)[1]["state"], "stable")
        self.assertEqual(next(self.watch(OFFICE, page["cursor"]))[1]["key"], "w")
        events = self.watch(OFFICE, "unknown")
        self.assertEqual([next(events)[0] for _ in range(3)], ["reset", "put", "current"])

    def test_changes_report_the_expiry_of_a_conflicting_version(self) -> None:
        self.open_shop()
        self.isolate(VAN)
        self.write(VAN, "winner", "lasting")
        for _ in range(4):
            self.write(VAN, "loser", "lasting")
        self.isolate(OFFICE)
        for key in ("loser", "winner"):
            self.write(OFFICE, f"{key}?ttl=5", "brief")
        self.nodes.restart(VAN)
        self.settle()
        mirror, cursor = {}, ""
        while mirror != {"winner": ("lasting", 0), "loser": ("lasting", 0)}:
            page = self.changes(VAN if cursor else OFFICE, cursor, "wait=20")
            self.assertTrue(page["changes"], mirror)
            self.assertEqual(page["reset"], not cursor)
            mirror.update({change["key"]: (change["value"], change["conflicts"]) for change in page["changes"]})
            cursor = page["cursor"]

    def test_a_cursor_from_before_a_collected_tombstone_is_reset(self):
        self.open_shop(retention_ms=100, audit_ms=500)
        self.write(OFFICE, "k", "v")
        cursor = self.changes(OFFICE)["cursor"]
        self.write(OFFICE, "k", None)
        cluster.wait_for("the tombstone is collected", lambda: self.report(OFFICE)["versions"]["certificates"] == 0)
        page = self.changes(OFFICE, cursor)
        self.assertEqual((page["reset"], page["changes"]), (True, []))


if __name__ == "__main__":
    unittest.main()
