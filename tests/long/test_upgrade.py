"""A cluster is upgraded node by node while clients read and write.

BRUSIO_OLDER_DIR contains the brusiod of a release, which `make test-long` builds from git history with
tools/build-release. The programs under test also have the test-only protocol additions of src/base/level.h.
"""

import os
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import history
import ports

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
UPGRADED = "all members run the new release"
UNSURE_SHARE_MAX = 0.05
PAUSE_SECONDS = 0.01
NO_EFFECT = ("TRYAGAIN", "CLUSTERDOWN")


class Incrementer:
    """A Redis client of one node. Each transaction increments the client's own counter and the shared `total`."""

    def __init__(self, nodes: daemons.Daemons, node: int) -> None:
        self.key = f"counter-{node}"
        self.client = redis.Redis(port=nodes.redis_ports[node - 1], password=nodes.token,
                                  socket_timeout=history.ANSWER_SECONDS)
        self.replies: list[tuple[int, int]] = []
        self.unknown = 0

    def run(self, threads: cluster.Threads) -> None:
        with self.client:
            while not threads.stopping.wait(PAUSE_SECONDS):
                self.increment()

    def increment(self) -> None:
        """Counts an attempt as unknown only if it was sent, and no reply says that it had no effect."""
        try:
            self.client.ping()
        except redis.RedisError:
            return
        try:
            own, total = self.client.pipeline().incr(self.key).incr("total").execute()
            self.replies.append((own, total))
        except redis.exceptions.ExecAbortError:  # redis-py removes the code EXECABORT from the message
            pass
        except redis.RedisError as error:
            self.unknown += not any(code in str(error) for code in NO_EFFECT)


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class Upgrade(cluster.ClusterTest):
    """Each test starts its own cluster on the older release."""

    def begin(self, *options: str) -> None:
        """Starts three nodes of the older release, an HTTP workload and a Redis workload."""
        self.nodes = daemons.Daemons(3, *options, redis_ports=ports.free(3))
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = {node: OLDER for node in self.nodes.numbers()}
        self.nodes.start()
        self.load = history.Load(self.nodes).start()
        self.addCleanup(self.load.stopping.set)
        self.incrementers = [Incrementer(self.nodes, node) for node in self.nodes.numbers()]
        self.threads = cluster.Threads()
        self.addCleanup(self.threads.stop)
        for incrementer in self.incrementers:
            self.threads.start(incrementer.run, self.threads)
        self.await_progress("before the upgrade")

    def await_progress(self, when: str) -> None:
        """Waits until both workloads have written through every node."""
        counts = [len(each.replies) for each in self.incrementers]
        self.load.await_writes(self.nodes.numbers(), when)
        cluster.wait_for(f"increments through every node {when}",
                         lambda: all(len(each.replies) > count for each, count in zip(self.incrementers, counts)))

    def change(self, node: int, program: str) -> None:
        """Stops a node gracefully and restarts it with `program`."""
        self.nodes.stop_node(node)
        self.nodes.programs[node] = program
        self.nodes.restart(node)
        self.await_progress(f"after node {node} was restarted")

    def upgraded_nodes(self) -> list[int]:
        """Returns the nodes that have logged the new cluster version, which excludes older releases."""
        return [node for node in self.nodes.numbers() if UPGRADED in self.nodes.log(node)]

    def upgrade_all(self, durability: str) -> None:
        """Upgrades two nodes, downgrades one of them while that is still possible, and then upgrades all."""
        self.begin("--durability", durability)
        has_tokens = self.nodes.client(1).ask("GET", "/v1/tokens").status == 200
        self.change(1, cluster.BRUSIOD)
        self.change(2, cluster.BRUSIOD)
        self.change(1, OLDER)
        self.change(3, cluster.BRUSIOD)
        self.assertEqual(self.upgraded_nodes(), [])
        token = {"name": "reader", "role": "read"}
        if not has_tokens:  # an older member could not read a map that contains a token
            self.expect_error(self.nodes.client(2).post("/v1/tokens", token), 503, "a token before all know tokens:")
        self.assertFalse(self.expect(self.nodes.client(2).page(), 200).json()["sorted"])
        self.expect_error(self.nodes.client(2).page(delimiter="/"), 503, "a sorted listing during the upgrade:")
        self.change(1, cluster.BRUSIOD)
        cluster.wait_for("the cluster speaks what is new", lambda: len(self.upgraded_nodes()) >= 2)
        self.expect(self.nodes.client(2).post("/v1/tokens", token), 201)
        self.nodes.settle()
        self.await_progress("after the upgrade")
        self.threads.stop()
        self.load.verify(f"upgraded node by node, {durability}")
        self.expect_no_protocol_errors()
        self.expect_exact_counts()
        for node in self.nodes.numbers():
            listed = [entry["key"] for entry in self.nodes.client(node).pages(prefix="counter-", start="")]
            self.assertEqual(listed, [each.key for each in self.incrementers])

    def expect_exact_counts(self) -> None:
        """Each acknowledged transaction took effect once, each refused one never, and none in part."""
        client = self.nodes.client(1)
        values = [int(client.get(each.key).body) for each in self.incrementers]
        self.assertEqual(int(client.get("total").body), sum(values))
        for each, value in zip(self.incrementers, values):
            print(f"{each.key} is {value}: {len(each.replies)} acknowledged, {each.unknown} unknown")
            self.assertIn(value - len(each.replies), range(each.unknown + 1), each.key)
            own = [own for own, _ in each.replies]
            self.assertEqual(own, sorted(set(own)), each.key)
        totals = [total for each in self.incrementers for _, total in each.replies]
        self.assertEqual(len(totals), len(set(totals)))

    def expect_no_protocol_errors(self) -> None:
        """A message that a node cannot parse would show up as a 500 error or as a timeout."""
        answers = self.load.statuses()
        self.assertNotIn(500, answers)
        self.assertLess(answers.get(504, 0), UNSURE_SHARE_MAX * sum(answers.values()))

    def test_upgrades_node_by_node_with_durability_commit(self) -> None:
        self.upgrade_all("commit")
        # A downgrade is refused now.
        self.nodes.stop_node(2)
        self.nodes.programs[2] = OLDER
        self.nodes.spawn(2)
        self.assertEqual(self.nodes.processes.pop(2).wait(daemons.ENDS_SECONDS), 1)
        self.assertIn("newer version", self.nodes.log(2).splitlines()[-1])

    def test_upgrades_node_by_node_with_durability_interval(self) -> None:
        self.upgrade_all("interval")


if __name__ == "__main__":
    unittest.main()
