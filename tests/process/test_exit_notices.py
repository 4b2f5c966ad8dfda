"""The process that reports a node's death to the voters (rule 65)."""

import os
import signal
import subprocess
import unittest

import cluster
import daemons

# A failover that had to wait for this lease would miss the deadline of the tests.
LEASE_MS = 60000
FAILOVER_SECONDS = 40
CONTAINER = ["unshare", "--pid", "--kill-child", "--mount-proc"]


class ExitNotices(cluster.ClusterTest):
    def begin(self, *options: str, lease_ms: int = LEASE_MS, prefix: tuple[str, ...] = ()) -> None:
        self.nodes = daemons.Daemons(3, "--durability", "interval", *options, lease_ms=lease_ms,
                                     prefixes=[[*prefix], [], []])
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()
        self.expect(self.nodes.client(1).write("key", "before"), 200)

    def expect_failover(self, victim: int) -> None:
        client = self.nodes.client(victim % 3 + 1)
        cluster.wait_for("the failover", lambda: client.nodes()[victim - 1]["state"] == "down", FAILOVER_SECONDS)
        cluster.wait_for("a write", lambda: client.write("key", f"without {victim}").status == 200)

    def test_each_crash_is_reported_and_leaves_no_process(self) -> None:
        self.begin()
        for victim in 1, 2, 1:
            (notifier,) = cluster.children_of(self.nodes.pid(victim))
            os.kill(notifier, signal.SIGTERM)  # as systemd does
            self.nodes.kill(victim)
            self.expect_failover(victim)
            cluster.wait_for("the notifier exits", lambda: not cluster.is_alive(notifier))
            self.assertIn("notified 2 of 2 other voters", self.nodes.log(victim))
            self.nodes.restart(victim)
            self.nodes.settle()
            self.expect_values({"key": f"without {victim}"}, self.nodes)
        (notifier,) = cluster.children_of(self.nodes.pid(3))
        self.nodes.stop_node(3)
        self.assertFalse(cluster.is_alive(notifier))
        self.assertNotIn("has died", self.nodes.log(3))

    def test_the_lease_applies_without_a_notice_and_a_late_one_spares_the_next_process(self) -> None:
        self.begin("--plain-peers", lease_ms=cluster.LONG_LEASE_MS)
        (notifier,) = cluster.children_of(self.nodes.pid(1))
        os.kill(notifier, signal.SIGSTOP)
        try:
            self.nodes.kill(1)
            self.expect_failover(1)
            self.nodes.restart(1)
            self.nodes.settle()
        finally:
            os.kill(notifier, signal.SIGCONT)
        cluster.wait_for("the notice", lambda: "notified 2 of 2" in self.nodes.log(1))
        for number in range(20):
            self.expect(self.nodes.client(2).write("key", str(number)), 200)
            self.assertEqual(self.nodes.client(2).nodes()[0]["state"], "up")

    def test_the_first_process_of_a_container_reports_and_forwards_signals(self) -> None:
        if subprocess.run([*CONTAINER, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this user cannot create a PID namespace")
        self.begin(prefix=tuple(CONTAINER))
        (first,) = cluster.children_of(self.nodes.pid(1))
        (node,) = cluster.children_of(first)
        subprocess.run(["nsenter", "--pid", f"--target={first}", "sh", "-c", "sleep 1000 &"], check=True)
        (orphan,) = set(cluster.children_of(first)) - {node}
        os.kill(orphan, signal.SIGKILL)
        cluster.wait_for("the orphan is reaped", lambda: not os.path.exists(f"/proc/{orphan}"))
        cluster.end_by_force([node])
        self.expect_failover(1)
        self.assertEqual(self.nodes.processes[1].wait(daemons.ENDS_SECONDS), 128 + signal.SIGKILL)

        self.nodes.restart(1)
        (first,) = cluster.children_of(self.nodes.pid(1))
        os.kill(first, signal.SIGTERM)
        self.assertEqual(self.nodes.processes[1].wait(daemons.ENDS_SECONDS), 0)
        self.assertEqual(self.nodes.log(1).count("has died"), 1)


if __name__ == "__main__":
    unittest.main()
