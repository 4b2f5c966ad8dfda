"""Transactions in first-wins keyspaces, and the retention period of outcomes."""

import json
import unittest

import cluster
from test_first_wins import OFFICE, VAN, Case


def writes(**values):
    return [{"op": "delete", "key": key} if value is None else {"op": "put", "key": key, "value": value}
            for key, value in values.items()]


def reads(keys):
    return [{"op": "get", "key": key} for key in keys]


class Transactions(Case):
    def send(self, node, body, status=200):
        return self.expect(self.nodes.client(node).post("/v1/txn", {"keyspace": "s", **body}), status).json()

    def commit(self, node, conditions=(), **values):
        return self.send(node, {"if": list(conditions), "then": writes(**values)})["version"]

    def read(self, node, keys, view="stable", keyspace="s"):
        results = self.send(node, {"then": reads(keys), "view": view, "keyspace": keyspace})["results"]
        return [result.get("value") for result in results]

    def test_offline_transactions_have_one_outcome_and_survive_a_restore(self):
        self.open_shop(first_wins=True)
        self.commit(OFFICE, a="Anna", show="open")
        self.settle()
        self.isolate(OFFICE)
        self.outcome(OFFICE, ("b", self.commit(OFFICE, b="Bruno", show="closed")))
        self.isolate(VAN)
        move = self.commit(VAN, a=None, b="Anna")
        resale = self.commit(VAN, a="Carla", c="Carla")
        late = self.commit(VAN, [{"key": "show", "value": "open"}], d="Dora")
        pair = self.commit(VAN, e="Emil", f="Emil")
        self.assertEqual(self.read(VAN, "abcdef", "latest"), ["Carla", "Anna", "Carla", "Dora", "Emil", "Emil"])
        self.assertEqual(self.read(VAN, "ab"), ["Anna", None])
        self.nodes.restart(OFFICE)
        for version, keys, reason in (move, "ab", "conflict"), (resale, "ac", "dependent"), (pair, "ef", None):
            self.assertEqual([self.outcome(VAN, (key, version)).get("reason") for key in keys], [reason] * 2)
        self.assertEqual(self.outcome(VAN, ("d", late))["value"], "Dora")
        self.settle()
        final = ["Anna", "Bruno", None, None, "Emil", "Emil"]
        self.assertEqual(self.read(VAN, "abcdef"), final)
        self.assertEqual(sorted(each["key"] for each in self.changes(VAN, query="conflicts=true")["changes"]),
                         list("aabcd"))
        self.assertEqual({each["key"] for each in self.changes(VAN)["changes"]}, {*"abcdef", "show"})
        backup = self.nodes.path("backup")
        self.assertEqual(self.brusio(OFFICE, "backup", backup, "--keyspace", "s").status, 0)
        restored = self.brusio(OFFICE, "restore", backup, "--keyspace", "s", "--as", "copy")
        self.assertEqual(restored.status, 0, restored)
        self.assertEqual(self.read(OFFICE, "abcdef", keyspace="copy"), final)

    def test_a_mirror_learns_that_another_key_has_displaced_a_transaction(self):
        self.open_shop(first_wins=True, paused=True)
        self.isolate(OFFICE)
        self.write(OFFICE, "b", "Bruno")
        self.isolate(VAN)
        self.write(VAN, "other", "raises the logical clock")
        self.commit(VAN, a="Anna", b="Anna")
        page = self.changes(VAN, query="prefix=a")
        self.assertEqual([each["value"] for each in page["changes"]], ["Anna"])
        self.nodes.restart(OFFICE)
        cluster.wait_for("the van has the rival", lambda: self.read(VAN, "ab", "latest") == [None, "Bruno"])
        self.assertEqual(self.changes(VAN, page["cursor"], "prefix=a")["changes"], [{"event": "delete", "key": "a"}])

    def test_branches_limits_and_the_command(self):
        self.open_shop(first_wins=True)
        sale = {"keyspace": "s", "if": [{"key": "a", "exists": False}], "then": writes(a="Anna", b="Anna") + reads("a")}
        sold = self.brusio(VAN, "txn", json.dumps(sale), "--wait", "1m", "--json").json()
        self.assertEqual((sold["outcome"], sold["results"][2]["value"]), ("final", "Anna"))
        self.assertEqual({each["etag"] for each in sold["results"]}, {sold["version"]})
        self.assertEqual(self.brusio(VAN, "txn", json.dumps(sale), "--wait", "1m").status, 4)
        self.assertEqual(self.brusio(VAN, "txn", json.dumps(sale), "--stable").status, 1)
        other = self.send(VAN, {**sale, "else": writes(waiting="Bruno")})
        self.assertEqual((other["failed_condition"], other["outcome"]), (0, "final"))
        self.assertTrue(self.outcome(VAN, ("a", other["version"]))["condition"])
        self.assertNotIn("version", self.send(VAN, {"then": writes(x=None, y=None)}))
        largest = {f"{number:0460}": "v" * 2**15 for number in range(32)}
        self.assertEqual(self.outcome(VAN, ("0" * 460, self.commit(VAN, **largest)))["outcome"], "final")
        for body, status in (({"then": writes(x="", **largest)}, 413), ({"then": writes(x="v" * 2**20, y="v")}, 413),
                             ({"then": writes(x="") + reads(["k" * 461])}, 400), ({"then": reads([""])}, 400),
                             ({"then": reads("x"), "view": "new"}, 400)):
            self.send(VAN, body, status)
        self.send(OFFICE, {"keyspace": "default", "then": reads("x"), "view": "stable"}, 400)
        self.assertEqual(self.read(VAN, "xy", "latest"), [None, None])


class Retention(Case):
    def test_outcomes_are_forgotten_unless_a_value_remains(self):
        self.open_shop(first_wins=True, outcome_retention_ms=100)
        self.isolate(OFFICE)
        first, last = self.write(OFFICE, "seat", "held"), self.write(OFFICE, "seat", "Anna")
        self.settle()
        self.isolate(VAN)
        rival = self.write(VAN, "seat", "Bruno")
        self.nodes.restart(OFFICE)
        self.assertEqual(self.outcome(VAN, rival)["outcome"], "rejected")
        later, _ = self.write(VAN, "later", "1"), self.write(VAN, "later", None)

        def await_forgotten(write):
            cluster.wait_for("the outcome is forgotten", lambda: self.outcome(VAN, write)["outcome"] == "forgotten")
            self.settle()

        await_forgotten(later)
        self.assertEqual([self.brusio(VAN, "outcome", "--keyspace", "s", *write).status
                          for write in (first, last, rival)], [3, 0, 4])
        cursor = self.changes(VAN, query="prefix=seat")["cursor"]
        self.assertEqual(self.brusio(VAN, "dismiss", "--keyspace", "s", *rival).status, 0)
        await_forgotten(rival)
        self.assertEqual([each["event"] for each in self.changes(VAN, cursor, "prefix=seat")["changes"]], ["forgotten"])
        create = ["keyspaces", "create", "t", "--mode", "optimistic", "--outcome-retention", "1h"]
        self.assertEqual([self.brusio(OFFICE, *create, *more).status for more in ([], ["--first-wins"])], [1, 0])


if __name__ == "__main__":
    unittest.main()
