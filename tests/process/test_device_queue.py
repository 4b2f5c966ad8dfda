"""An offline till sells from one stock key, and its readers follow the queued transactions."""

import os
import shutil
import unittest

import cluster
import guests
import people

SALES = 300


class Mirror:
    def __init__(self, limit):
        self.limit = limit
        self.cursor = ""
        self.values = {}
        self.events = 0
        self.resets = 0

    def pull(self, client):
        while True:
            page = people.ask(client, "GET", f"/v1/changes/shop?outcomes=false&limit={self.limit}{self.cursor}")
            if page["reset"] and self.cursor:
                self.values.clear()
                self.resets += 1
            self.cursor = f"&cursor={page['cursor']}"
            self.events += len(page["changes"])
            self.values.update((change["key"], change.get("value")) for change in page["changes"])
            if not page["more"]:
                return {key: value for key, value in self.values.items() if value is not None}


def state_after(sales):
    return {"stock": str(-sales), **{f"receipt{sale}": "paid" for sale in range(1, sales + 1)}}


class Queue(cluster.ClusterTest):
    NODES = 0

    def setUp(self):
        super().setUp()
        self.office = self.new_cluster(1)
        self.office.succeed("keyspaces", "create", "shop", "--mode", "optimistic", "--first-wins")
        self.till = guests.Guest()
        self.own_clusters.append(self.till)
        self.addCleanup(self.till.end)
        self.join()

    def join(self):
        self.till.join(self.office.succeed("invite", "--keyspace", "shop").output.strip()).await_state("healthy")

    def sell(self, first, last):
        """Returns the URL path of the last sale's outcome."""
        for sale in range(first, last + 1):
            puts = [{"op": "put", "key": "stock", "value": str(-sale)},
                    {"op": "put", "key": f"receipt{sale}", "value": "paid"}]
            reply = people.ask(self.till.own(), "POST", "/v1/txn", {"keyspace": "shop", "then": puts})
        return f"/v1/writes/shop/stock?version={reply['version']}"

    def await_outcome(self, write, outcome):
        cluster.wait_for(f"the sale is {outcome}",
                         lambda: self.till.own().ask("GET", write).json().get("outcome") == outcome)

    def test_mirrors_follow_the_queue_and_continue_on_a_member(self):
        self.office.stop()
        mirrors = [Mirror(1), Mirror(1000)]
        self.sell(1, SALES - 1)
        for mirror in mirrors:
            self.assertEqual(mirror.pull(self.till.own()), state_after(SALES - 1))
            mirror.events = 0
        last = self.sell(SALES, SALES)
        for mirror in mirrors:
            self.assertEqual((mirror.pull(self.till.own()), mirror.events), (state_after(SALES), 2))
        operations = people.ask(self.till.own(), "GET", "/v1/keyspaces/shop/stability")["operations"]
        self.assertEqual(operations["tentative"], 2 * SALES)
        self.office.start()
        self.await_outcome(last, "final")
        for mirror, client in zip(mirrors, (self.till.own(), self.office.client(1)), strict=True):
            self.assertEqual((mirror.pull(client), mirror.resets), (state_after(SALES), 0))

    def test_the_queue_outlasts_a_restore_and_shows_a_conflict_before_the_decision(self):
        backup = os.path.join(self.office.scratch, "backup")
        self.office.succeed("backup", backup)
        self.office.stop()
        last = self.sell(1, SALES)
        self.office = self.new_cluster(1)
        self.office.succeed("restore", backup)
        self.join()
        cluster.wait_for("the member counts the queue", lambda: 2 * (SALES - 15) in [
            device.get("unsent") for device in people.ask(self.office.client(1), "GET", "/v1/devices")["devices"]])
        mirror = Mirror(100)
        self.assertEqual(mirror.pull(self.till.own()), state_after(SALES))
        self.office.succeed("put", "--keyspace", "shop", "receipt200", "void")
        expected = {**state_after(199), "receipt200": "void"}
        cluster.wait_for("the later sales are hidden", lambda: mirror.pull(self.till.own()) == expected)
        self.office.succeed("keyspaces", "resume", "shop", "--yes")
        self.await_outcome(last, "rejected")
        self.assertEqual((mirror.pull(self.till.own()), mirror.resets), (expected, 0))

    def test_a_mirror_starts_over_if_an_older_disk_lacks_queued_writes(self):
        data, image = (os.path.join(self.till.directory, name) for name in ("node-1", "image"))
        self.office.stop()
        self.sell(1, 20)
        self.till.stop()
        shutil.copytree(data, image)
        self.till.join()
        self.sell(21, 30)
        mirror = Mirror(100)
        self.assertEqual(mirror.pull(self.till.own()), state_after(30))
        self.till.stop()
        shutil.rmtree(data)
        os.rename(image, data)
        self.assertEqual(mirror.pull(self.till.join().own()), state_after(20))


if __name__ == "__main__":
    unittest.main()
