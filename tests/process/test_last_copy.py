"""The last in-sync replica is destroyed, or a quorum is rolled back to older copies of its directories."""

import concurrent.futures
import os
import shutil
import signal
import unittest

import cluster
import test_recovery


class LastCopyTest(test_recovery.FleetTest):
    def brusio(self, node, *words):
        fleet = self.fleet
        endpoint = "http://" + fleet.address(node, fleet.http_port(node))
        return cluster.run_program(cluster.BRUSIO, "--endpoint", endpoint, "--token-file", fleet.path("token"), *words)

    def metrics(self, node):
        return self.fleet.client(node).ask("GET", "/metrics").body.decode()

    def await_values(self, nodes):
        for node in nodes:
            cluster.wait_for(f"node {node} reads", lambda n=node: self.fleet.client(n).read("key-1").status == 200)
        self.expect_kept(nodes)


class DestroyedReplica(LastCopyTest):
    def test_with_two_copies_required_the_replica_that_was_down_takes_over(self):
        fleet = self.fleet
        fleet.begin(3, "--min-in-sync", "2")
        fleet.client(1).post("/v1/keyspaces", {"name": "other"})
        keyspaces = fleet.client(1).ask("GET", "/v1/keyspaces").json()["keyspaces"]
        self.assertEqual({each["name"]: each["min_in_sync"] for each in keyspaces if each["mode"] == "strong"},
                         {"default": 2, "other": 2})
        self.fail_node(3, cluster=fleet)
        self.write_kept([1])
        # A write is in flight when node 2 fails.
        fleet.send(2, signal.SIGSTOP)
        self.assertEqual(fleet.client(1).write("late", "1").status, 504)
        self.assertEqual(fleet.client(1).read("late").json()["awaited"], [2])
        self.expect_kept([1])
        fleet.kill(2)
        fleet.destroy(1)
        fleet.start_node(2)
        cluster.wait_for("node 2 takes over", lambda: fleet.client(2).read("key-1").status == 200)
        # Node 2 may have missed the commit of the last write, and needs a second replica to repeat it.
        self.recover_node(3, through=2, cluster=fleet)
        self.write_through(2, "after", "1")
        for key in self.values:
            cluster.wait_for(f"{key} is committed", lambda key=key: fleet.client(2).read(key).status == 200)
        self.expect_kept([2])

    def test_recovery_keeps_the_newest_complete_copy_and_saves_the_other(self):
        fleet = self.fleet
        fleet.begin(3)
        self.write_kept([1])
        oldest = self.values
        self.fail_node(3, cluster=fleet)
        self.rewrite([1], "recent")
        self.assertNotIn("one complete copy", self.brusio(1, "nodes").output)
        self.fail_node(2, cluster=fleet)
        self.write_through(1, "lost", "1")
        self.assertIn("one complete copy", self.brusio(1, "nodes").output)
        self.assertIn("one complete copy", fleet.client(1).ask("GET", "/v1/cluster").json()["sentence"])
        self.assertIn('brusio_keyspace_single_copy{keyspace="default"} 1', self.metrics(1))
        fleet.destroy(1)
        fleet.stop_node(2)
        fleet.stop_node(3)
        self.refused(refusal := fleet.recover([1], [3, 2], "--yes"), "--accept-loss")
        self.assertIn("16384 slots continue from the complete copy of node 2", refusal.output)
        self.recovered(fleet.recover([1], [3, 2], "--yes", "--accept-loss"))
        self.end_drills([2, 3])
        self.await_values([2, 3])
        self.assertEqual(fleet.client(3).read("lost").status, 404)
        self.assertFalse(os.path.exists(fleet.home(2, "before-recovery-1")))

        # The saved directory still has the copy of node 3.
        fleet.kill(2)
        fleet.kill(3)
        os.rename(fleet.home(3, "before-recovery-1"), fleet.home("saved"))
        shutil.rmtree(fleet.home(3))
        os.rename(fleet.home("saved"), fleet.home(3))
        self.recovered(fleet.recover([1, 2], [3], "--yes", "--accept-loss"))
        self.end_drills([3])
        self.values = oldest
        self.await_values([3])

    def end_drills(self, nodes):
        for node in nodes:
            self.fleet.launch(node)
        for node in nodes:
            cluster.wait_for(f"the drill of node {node} ends",
                             lambda n=node: self.brusio(n, "recover", str(n)).status == 0)


class DefaultMinimum(LastCopyTest):
    def test_one_of_two_nodes_acknowledges_no_write(self):
        fleet = self.fleet
        fleet.begin(2)
        self.write_kept([1])
        fleet.stop_node(2)
        self.assertIn(fleet.client(1).write("alone", "1").status, (503, 504))
        self.assertEqual(self.brusio(1, "keyspaces", "change", "default", "--min-in-sync", "1").status, 0)
        self.write_through(1, "alone", "1")

    def test_a_shard_below_its_minimum_is_copied_before_the_repair_delay_ends(self):
        fleet = self.fleet
        fleet.begin(3, "--strategy", "consistent", "--replication-factor", "2", "--repair-delay", "1h")
        self.write_kept([1])
        fleet.kill(3)
        self.rewrite([1], "repaired")
        fleet.stop_node(2)
        fleet.destroy(1)
        fleet.launch(2)
        fleet.launch(3)
        fleet.await_serving(2, 3)
        for key in self.values:
            cluster.wait_for(f"{key} is committed", lambda key=key: fleet.client(2).read(key).status == 200)
        self.expect_kept([2])

    def test_writes_in_progress_wait_for_the_repair(self):
        fleet = self.fleet
        fleet.begin(3, "--strategy", "consistent", "--replication-factor", "2")
        self.write_kept([1])
        clients = {key: fleet.new_client(1) for key in self.values}
        for client in clients.values():
            self.addCleanup(client.close)
        fleet.kill_silently(3)
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            statuses = set(pool.map(lambda key: clients[key].write(key, "new").status, clients))
        self.assertNotIn(504, statuses)


class Rollback(LastCopyTest):
    def test_the_cluster_halts_until_an_operator_keeps_the_intact_node(self):
        fleet = self.fleet
        fleet.begin(3)
        self.write_kept([1])
        self.refused(self.brusio(1, "resolve-rollback", "3"), "no rollback")
        for node in (1, 2):
            fleet.send(node, signal.SIGSTOP)
        for node in (1, 2):
            shutil.copytree(fleet.home(node), fleet.home(f"{node}-copy"))
        for node in (1, 2):
            fleet.send(node, signal.SIGCONT)
        self.rewrite([1], "new")
        fleet.settle()
        fleet.kill_silently(3)
        fleet.destroy(1, 2)
        for node in (1, 2):
            os.rename(fleet.home(f"{node}-copy"), fleet.home(node))
            fleet.launch(node)
        fleet.await_serving(1, 2)
        self.write_through(1, "discarded", "1")
        fleet.launch(3)
        for node in (1, 2, 3):
            cluster.wait_for(f"node {node} halts", lambda n=node: "resolve-rollback 3" in fleet.log(n))
            self.assertEqual(self.expect(fleet.client(node).read("key-1"), 503).json()["error"], "halted")
            self.assertIn("\nbrusio_halted 1", self.metrics(node))
        self.assertIn("resolve-rollback 3", self.brusio(1, "nodes").output)
        self.refused(self.brusio(1, "resolve-rollback", "9"), "does not know node 9")
        self.assertEqual(self.brusio(1, "resolve-rollback", "3").status, 0)
        fleet.settle()
        self.expect_kept([1, 2, 3])
        self.assertEqual(fleet.client(1).read("discarded").status, 404)


if __name__ == "__main__":
    unittest.main()
