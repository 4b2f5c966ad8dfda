"""A cluster is upgraded node by node while clients read and write.

BRUSIO_OLDER_DIR contains the brusiod of a release, which `make test-long` builds from git history with
tools/build-release. The programs under test also have the test-only protocol additions of src/base/level.h.
"""

import os
import unittest
import unittest.mock
from typing import Any

import redis  # type: ignore[import]

import cluster
import daemons
import guests
import history
import people
import ports

OLDER = os.path.join(os.environ.get("BRUSIO_OLDER_DIR", ""), "brusiod")
OLDER_CLUSTER_VERSION = 18
RUNS_FOR_A_BASELINE = 17
UPGRADED = "all members run the new release"
UNSURE_SHARE_MAX = 0.05
PAUSE_SECONDS = 0.01
NO_EFFECT = ("TRYAGAIN", "CLUSTERDOWN")

# Creates a node's next job, and records it in a collection of each type.
ADD_JOB = """
local job = ARGV[1] .. ':' .. redis.call('HINCRBY', 'job-counts', ARGV[1], 1)
redis.call('RPUSH', 'waiting', job)
redis.call('SADD', 'job-set', job)
redis.call('ZADD', 'job-order', redis.call('ZCARD', 'job-order'), job)
redis.call('XADD', 'job-stream', '*', 'job', job)
return job
"""


class RedisWorker:
    """A Redis client of one node that repeats one command, and keeps the replies."""

    def __init__(self, nodes: daemons.Daemons, node: int) -> None:
        self.node = node
        self.client = redis.Redis(port=nodes.redis_ports[node - 1], password=nodes.token,
                                  socket_timeout=history.ANSWER_SECONDS, decode_responses=True)
        self.replies: list[Any] = []
        self.unknown = 0

    def send(self) -> Any:
        """Returns the reply, or None if the command had nothing to do."""
        raise NotImplementedError

    def run(self, threads: cluster.Threads) -> None:
        with self.client:
            while not threads.stopping.wait(PAUSE_SECONDS):
                self.attempt()

    def attempt(self) -> None:
        """Counts an attempt as unknown only if it was sent, and no reply says that it had no effect."""
        try:
            self.client.ping()
        except redis.RedisError:
            return
        try:
            reply = self.send()
        except redis.exceptions.ExecAbortError:  # redis-py removes the code EXECABORT from the message
            return
        except redis.RedisError as error:
            self.unknown += not any(code in str(error) for code in NO_EFFECT)
            return
        if reply is not None:
            self.replies.append(reply)


class Incrementer(RedisWorker):
    """Each transaction increments the client's own counter and the shared `total`."""

    @property
    def key(self) -> str:
        return f"counter-{self.node}"

    def send(self) -> Any:
        return self.client.pipeline().incr(self.key).incr("total").execute()


class Producer(RedisWorker):
    def send(self) -> Any:
        return self.client.register_script(ADD_JOB)(args=[self.node])


class Consumer(RedisWorker):
    """Blocks until a job is waiting, and moves it to `done`. Two consumers for each producer keep the queue empty."""

    def send(self) -> Any:
        return self.client.blmove("waiting", "done", 1)


@unittest.skipUnless(os.path.isfile(OLDER), "BRUSIO_OLDER_DIR contains no brusiod: see tools/build-release")
class Upgrade(cluster.ClusterTest):
    """Each test starts its own cluster on the older release."""

    def begin(self, *options: str) -> None:
        """Starts three nodes of the older release, an HTTP workload and the Redis workloads."""
        self.nodes = daemons.Daemons(3, *options, redis_ports=ports.free(3))
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.programs = {node: OLDER for node in self.nodes.numbers()}
        self.nodes.start()
        self.load = history.Load(self.nodes).start()
        self.addCleanup(self.load.stopping.set)
        self.incrementers = [Incrementer(self.nodes, node) for node in self.nodes.numbers()]
        self.producers = [Producer(self.nodes, node) for node in self.nodes.numbers()]
        self.consumers = [Consumer(self.nodes, node) for node in [*self.nodes.numbers()] * 2]
        self.workers = [*self.incrementers, *self.producers, *self.consumers]
        self.threads = cluster.Threads()
        self.addCleanup(self.threads.stop)
        for worker in self.workers:
            self.threads.start(worker.run, self.threads)
        self.await_progress("before the upgrade")

    def await_progress(self, when: str) -> None:
        """Waits until all workloads have written through every node."""
        counts = [len(each.replies) for each in self.workers]
        self.load.await_writes(self.nodes.numbers(), when)
        cluster.wait_for(f"Redis replies through every node {when}",
                         lambda: all(len(each.replies) > count for each, count in zip(self.workers, counts)))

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
        self.change(1, cluster.BRUSIOD)
        self.change(2, cluster.BRUSIOD)
        self.change(1, OLDER)
        self.change(3, cluster.BRUSIOD)
        self.assertEqual(self.upgraded_nodes(), [])
        self.change(1, cluster.BRUSIOD)
        cluster.wait_for("the cluster speaks what is new", lambda: len(self.upgraded_nodes()) >= 2)
        self.nodes.settle()
        self.await_progress("after the upgrade")
        self.threads.stop()
        self.load.verify(f"upgraded node by node, {durability}")
        self.expect_no_protocol_errors()
        self.expect_exact_counts()
        self.expect_each_job_once()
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

    def expect_each_job_once(self) -> None:
        """Each script ran whole and at most once, and the blocked clients took the jobs in order, once each."""
        with RedisWorker(self.nodes, 1).client as client:
            counts = client.hgetall("job-counts")
            jobs = client.zrange("job-order", 0, -1)
            done = client.lrange("done", 0, -1)
            self.assertEqual(done + client.lrange("waiting", 0, -1), jobs)
            self.assertEqual([fields["job"] for _, fields in client.xrange("job-stream")], jobs)
            self.assertEqual(client.smembers("job-set"), set(jobs))
        self.assertEqual(len(jobs), sum(map(int, counts.values())))
        for each in self.producers:
            self.assertIn(int(counts[str(each.node)]) - len(each.replies), range(each.unknown + 1))
            self.assertEqual(len(set(each.replies) & set(jobs)), len(each.replies))
        taken = [job for each in self.consumers for job in each.replies]
        unknown = sum(each.unknown for each in self.consumers)
        print(f"{len(jobs)} jobs: {len(taken)} taken, {unknown} attempts with an unknown outcome")
        self.assertEqual(len(set(taken) & set(done)), len(taken))
        self.assertIn(len(done) - len(taken), range(unknown + 1))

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
        self.assertIn("newer release", self.nodes.log(2).splitlines()[-1])

    def test_upgrades_node_by_node_with_durability_interval(self) -> None:
        self.upgrade_all("interval")

    def test_a_roaming_peer_of_the_older_release_syncs_and_books(self) -> None:
        nodes = daemons.MemberAndPeers(2)
        self.addCleanup(nodes.end)
        nodes.programs = {1: OLDER, 2: OLDER}
        options = {"mode": "optimistic", "anti_entropy_ms": 300}
        nodes.restart(1)
        self.expect(nodes.client(1).post("/v1/keyspaces", {"name": "carts", **options}), 201)
        self.expect(nodes.client(1).post("/v1/keyspaces", {"name": "seats", "first_wins": True, **options}), 201)
        nodes.restart(2)

        def upgrade(node: int) -> None:
            nodes.stop_node(node)
            del nodes.programs[node]
            nodes.restart(node)

        def await_stable(path: str, node: int = 2) -> None:
            cluster.wait_for(f"{path} is stable on node {node}",
                             lambda: nodes.client(node).ask("GET", f"/v1/kv/{path}?view=stable").body == b"Anna")

        upgrade(1)
        cluster.wait_for("the cluster version is raised",
                         lambda: nodes.client(1).metrics()["brusio_cluster_version"] > OLDER_CLUSTER_VERSION)
        self.expect(nodes.client(1).put("1A", "Anna", keyspace="seats"), 201)
        for node in (1, 2):
            self.expect(nodes.client(node).put(f"by-{node}", "Anna", keyspace="carts"), 201)
            await_stable(f"carts/by-{node}")
        cursor = nodes.client(2).ask("GET", "/v1/changes/carts").json()["cursor"]
        for run in range(RUNS_FOR_A_BASELINE):
            nodes.stop_node(2)
            nodes.restart(2)
            for keyspace in ("carts", "seats"):
                self.expect(nodes.client(2).put(f"run-{run}", "Anna", keyspace=keyspace), 201)
        for run in range(RUNS_FOR_A_BASELINE):
            await_stable(f"carts/run-{run}")
        page = nodes.client(1).ask("GET", f"/v1/changes/carts?cursor={cursor}").json()
        self.assertEqual((page["reset"], len(page["changes"])), (False, RUNS_FOR_A_BASELINE))
        self.expect(nodes.client(2).put("2B", "Anna", keyspace="seats"), 201)
        await_stable("seats/2B")
        move = [{"op": "delete", "key": "2B"}, {"op": "put", "key": "3C", "value": "Anna"}]
        self.expect(nodes.client(2).post("/v1/txn", {"keyspace": "seats", "then": move}), 200)
        for node in (1, 2):
            await_stable("seats/3C", node)
            self.expect(nodes.client(node).ask("GET", "/v1/kv/seats/2B?view=stable"), 404)
        upgrade(2)
        for seat in ("1A", "3C"):
            await_stable(f"seats/{seat}")

    def test_a_guest_of_the_older_release_syncs_with_this_one(self) -> None:
        nodes, guest = self.new_cluster(1), guests.Guest()
        self.addCleanup(guest.end)
        people.write(nodes.client(1), "films", "by the member")
        with unittest.mock.patch.object(cluster, "BRUSIO", os.path.join(os.path.dirname(OLDER), "brusio")):
            guest.join(guests.invite(nodes, "films"), "--name", "Anna")
        self.assertTrue(os.path.samefile(f"/proc/{guest.described[0]['pid']}/exe", OLDER))
        people.await_texts(guest.own(), "films", "by the member")
        people.write(guest.own(), "films", "by the guest")
        people.await_texts(nodes.client(1), "films", "by the member", "by the guest")

    def test_a_device_of_the_older_release_uploads_a_chain_of_sales(self) -> None:
        nodes, device = self.new_cluster(1), guests.Guest()
        self.addCleanup(device.end)
        nodes.succeed("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins")
        nodes.succeed("put", "--keyspace", "seats", "1A", "Anna")
        with unittest.mock.patch.object(cluster, "BRUSIO", os.path.join(os.path.dirname(OLDER), "brusio")):
            device.join(nodes.succeed("invite", "--keyspace", "seats", "--name", "van").output.strip())
        self.assertTrue(os.path.samefile(f"/proc/{device.described[0]['pid']}/exe", OLDER))
        cluster.wait_for("the download", lambda: device.own().ask("GET", "/v1/kv/seats/1A").body == b"Anna")
        nodes.stop()
        for sold in range(1, 41):
            self.assertIn(device.own().ask("PUT", "/v1/kv/seats/stock", str(sold)).status, (201, 204))
        for client in (nodes.start().client(1), device.own()):
            cluster.wait_for("the last sale is final",
                             lambda client=client: client.ask("GET", "/v1/kv/seats/stock?view=stable").body == b"40")


if __name__ == "__main__":
    unittest.main()
